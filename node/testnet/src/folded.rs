//! Rows for the table of a large testnet: one for each group of alike nodes.

use std::collections::BTreeMap;

use ganglion_api::types::MetagraphRow;

use crate::observe::{NodeView, Observation};
use crate::spec::Role;
use crate::table::{row, share, state, units, units_short};

/// Number of nodes from which the table is folded.
pub(crate) const FOLDED_FROM: usize = 33;

/// Returns one row for all nodes of the same role, model and state. Shares, stake and pay are their
/// sums, and the score is their mean.
pub(crate) fn rows(seen: &Observation, graph: &BTreeMap<&str, &MetagraphRow>) -> Vec<Vec<String>> {
    let kind = |node: &NodeView| (node.record.role, node.record.does(), state(node));
    let mut groups: Vec<(_, Vec<&NodeView>)> = Vec::new();
    for node in &seen.nodes {
        let kind = kind(node);
        match groups.iter_mut().find(|(other, _)| *other == kind) {
            Some((_, nodes)) => nodes.push(node),
            None => groups.push((kind, vec![node])),
        }
    }
    groups.iter().map(|(_, nodes)| group_row(seen, nodes, graph)).collect()
}

fn group_row(
    seen: &Observation,
    nodes: &[&NodeView],
    graph: &BTreeMap<&str, &MetagraphRow>,
) -> Vec<String> {
    let entry = |node: &NodeView| graph.get(node.record.hotkey.as_str()).copied();
    let first = nodes[0];
    let mut cells = row(seen, first, entry(first));
    let entries: Vec<&MetagraphRow> = nodes.iter().filter_map(|node| entry(node)).collect();
    let total = |value: fn(&MetagraphRow) -> u64| entries.iter().map(|row| value(row)).sum::<u64>();
    let total_share = |value| share(u16::try_from(total(value)).unwrap_or(u16::MAX));
    let [uid, name, _, _, _, weight, incentive, dividends, last, paid, _] = cells.as_mut_slice()
    else {
        return cells;
    };
    if nodes.len() == 1 {
        return cells;
    }
    uid.clear();
    *name = format!("{name} +{}", nodes.len() - 1);
    let scores: Vec<f64> =
        nodes.iter().filter_map(|node| seen.score(&node.record.hotkey)).collect();
    if first.record.role == Role::Validator {
        let stake =
            |node: &&NodeView| entry(node).map_or(node.record.stake_rao, |row| row.stake_rao);
        *weight = units_short(nodes.iter().map(|node| stake(node).0).sum());
    } else if !scores.is_empty() {
        *weight = format!("{:.3}", scores.iter().sum::<f64>() / scores.len() as f64);
    }
    if !entries.is_empty() {
        *incentive = total_share(|row| row.incentive.into());
        *dividends = total_share(|row| row.dividends.into());
        *last = units(total(|row| row.paid_rao.0));
        *paid = units(nodes.iter().map(|node| seen.paid(&node.record.hotkey, u64::MAX)).sum());
    }
    cells
}

#[cfg(test)]
mod tests {
    use crate::observe::Life;
    use crate::table::{render, render_short, tests::observation};

    #[test]
    fn a_large_testnet_fits_a_screen_and_shows_the_node_that_differs() {
        let mut seen = observation();
        let miner = seen.node("m1").unwrap().clone();
        for number in 2..=240 {
            seen.nodes.push(miner.clone());
            seen.nodes.last_mut().unwrap().record.name = format!("m{number}");
        }
        seen.node_mut("m77").unwrap().end_life(Life::Stopped);
        let text = render_short(&seen, 0, 120);
        assert!(text.lines().count() < 12, "{text}");
        assert!(text.contains("m1 +238") && text.contains("m77"), "{text}");
        assert!(render(&seen, 0, 120).lines().count() > 240);
    }
}
