//! Rows for the table of a large testnet: one for each group of alike nodes.

use std::collections::BTreeMap;

use ganglion_api::types::MetagraphRow;

use crate::live::LiveFaults;
use crate::observe::{NodeView, Observation};
use crate::report::{RowReport, row_cells};
use crate::spec::Role;
use crate::table::{row, share, units, units_short};

/// Number of nodes from which the table is folded.
pub(crate) const FOLDED_FROM: usize = 33;

/// Returns one row for all nodes of the same role, model and state. Shares, stake and pay are their
/// sums, and the score is their mean.
pub(crate) fn rows(
    seen: &Observation,
    graph: &BTreeMap<&str, &MetagraphRow>,
    faults: &LiveFaults,
) -> Vec<Vec<String>> {
    let kind = |node: &NodeView| (node.record.role, node.record.does(), faults.state(node));
    let mut groups: Vec<(_, Vec<&NodeView>)> = Vec::new();
    for node in &seen.nodes {
        let kind = kind(node);
        match groups.iter_mut().find(|(other, _)| *other == kind) {
            Some((_, nodes)) => nodes.push(node),
            None => groups.push((kind, vec![node])),
        }
    }
    groups.iter().map(|(_, nodes)| group_row(seen, nodes, graph, faults)).collect()
}

fn group_row(
    seen: &Observation,
    nodes: &[&NodeView],
    graph: &BTreeMap<&str, &MetagraphRow>,
    faults: &LiveFaults,
) -> Vec<String> {
    let entry = |node: &NodeView| graph.get(node.record.hotkey.as_str()).copied();
    let first = nodes[0];
    let mut cells = row(seen, first, entry(first), faults);
    let [_, name, _, _, _, weight, incentive, dividends, last, paid, _] = cells.as_mut_slice()
    else {
        return cells;
    };
    if nodes.len() == 1 {
        return cells;
    }

    *name = format!("{name} +{} alike", nodes.len() - 1);
    let scores: Vec<f64> =
        nodes.iter().filter_map(|node| seen.score(&node.record.hotkey)).collect();
    if first.record.role == Role::Validator {
        let stakes = nodes
            .iter()
            .map(|node| entry(node).map_or(node.record.stake_rao, |row| row.stake_rao).0);
        *weight = units_short(stakes.sum());
    } else if !scores.is_empty() {
        *weight = format!("{:.3}", scores.iter().sum::<f64>() / scores.len() as f64);
    }

    let entries: Vec<&MetagraphRow> = nodes.iter().filter_map(|node| entry(node)).collect();
    let total = |value: fn(&MetagraphRow) -> u64| entries.iter().map(|row| value(row)).sum::<u64>();
    let total_share = |value| share(u16::try_from(total(value)).unwrap_or(u16::MAX));
    if !entries.is_empty() {
        *incentive = total_share(|row| row.incentive.into());
        *dividends = total_share(|row| row.dividends.into());
        *last = units(total(|row| row.paid_rao.0));
        *paid = units(nodes.iter().map(|node| seen.paid(&node.record.hotkey, u64::MAX)).sum());
    }
    cells
}

/// Returns the rows of the final report, added up in the same way if there are many.
pub(crate) fn report_rows(rows: Vec<&RowReport>, measured: bool) -> Vec<Vec<String>> {
    let is_folded = rows.len() >= FOLDED_FROM;
    let kind = |row: &RowReport| {
        let has =
            [row.dividends > 0, row.incentive > 0, row.score.is_some(), row.accuracy.is_some()];
        (row.model.clone(), row.behaviour.clone(), has)
    };

    let mut groups: Vec<(RowReport, u32)> = Vec::new();
    for row in rows {
        match groups.iter_mut().find(|(sum, _)| is_folded && kind(sum) == kind(row)) {
            Some((sum, count)) => {
                sum.incentive = sum.incentive.saturating_add(row.incentive);
                sum.dividends = sum.dividends.saturating_add(row.dividends);
                sum.paid_rao.0 = sum.paid_rao.0.saturating_add(row.paid_rao.0);
                sum.score = sum.score.into_iter().chain(row.score).reduce(|a, b| a + b);
                sum.accuracy = sum.accuracy.into_iter().chain(row.accuracy).reduce(|a, b| a + b);
                *count += 1;
            }
            None => groups.push((row.clone(), 1)),
        }
    }

    let cells = |(mut sum, count): (RowReport, u32)| {
        sum.score = sum.score.map(|score| score / f64::from(count));
        sum.accuracy = sum.accuracy.map(|accuracy| accuracy / f64::from(count));
        if count > 1 {
            sum.name = Some(format!("{} +{} alike", sum.name.unwrap_or_default(), count - 1));
        }
        row_cells(&sum, measured)
    };
    groups.into_iter().map(cells).collect()
}

#[cfg(test)]
mod tests {
    use crate::observe::Life;
    use crate::table::{render, render_short, tests::observation};

    #[test]
    fn the_report_adds_up_only_many_alike_rows() {
        let row = serde_json::json!({
            "uid": 4, "name": "m", "behaviour": "honest", "hotkey": "", "model": "knn", "score": 0.5,
            "incentive": 1_000, "dividends": 0, "paid_rao": "1000000000", "scored": 1,
        });
        let row = serde_json::from_value(row).unwrap();
        assert_eq!(super::report_rows(vec![&row; 32], false).len(), 32);
        assert_eq!(
            super::report_rows(vec![&row; 40], false),
            [["4", "m +39 alike", "knn", "0.500", "61.0 %", "", "40.000"]]
        );
        let unpaid = super::RowReport { incentive: 0, ..row.clone() };
        assert_eq!(super::report_rows([vec![&row; 40], vec![&unpaid]].concat(), false).len(), 2);
    }

    #[test]
    fn a_large_testnet_fits_a_screen_and_shows_the_node_that_differs() {
        let mut seen = observation();
        let miner = seen.node("m1").unwrap().clone();
        for number in 2..=240 {
            seen.nodes.push(miner.clone());
            seen.nodes.last_mut().unwrap().record.name = format!("m{number}");
        }
        seen.node_mut("m77").unwrap().end_life(Life::Stopped);
        let text = render_short(&seen, 0, 120, &super::LiveFaults::default());
        assert!(text.lines().count() < 12, "{text}");
        assert!(text.contains("m1 +238") && text.contains("m77"), "{text}");
        assert!(render(&seen, 0, 120).lines().count() > 240);
    }
}
