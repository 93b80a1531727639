//! The rows, result headers and roots of a contest, for the frozen encodings.

use super::{A, B, C, Contest, payout};
use crate::vectors::Line;

/// Runs a contest in which B overtakes A. Returns each epoch's result header and roots, and the
/// final rows.
fn run(name: &str, mut contest: Contest, ahead_from: u64) -> Vec<Line> {
    let mut lines = Vec::new();
    for epoch in 1..=8 {
        contest
            .run(1, &[(A, 1_000), (B, if epoch >= ahead_from { 1_070 } else { 900 }), (C, 1_000)]);
        let last = contest.last.as_ref().unwrap();
        let (header, roots) = (last.result.header.to_bytes(), last.roots);
        let name = |part| format!("{name}/{epoch:02}/{part}");
        lines.push(Line::new(name("result"), header, roots.result_root.as_bytes()));
        lines.push(Line::new(name("state"), Vec::new(), roots.state_root.as_bytes()));
    }
    assert_eq!(contest.leader(), Some(B));
    let rows =
        contest.state.rows().into_iter().filter(|((table, key), _)| *table == 1 && !key.is_empty());
    lines.extend(rows.map(|((_, key), value)| {
        Line::new(format!("{name}/row/{}", ganglion_types::hex(&key)), value, &[])
    }));
    lines
}

pub(crate) fn lines() -> Vec<Line> {
    let rules = |manifest: &mut ganglion_types::Manifest| {
        (payout(manifest).hold, payout(manifest).burn) = (2, 100_000);
        payout(manifest).shares = [700_000, 200_000, 0, 0];
        manifest.hyperparameters.extensions.records_per_uid = 1;
    };
    let mut trials = Contest::of_submissions(3, rules);
    let mut items = [A, B, C].map(|miner| trials.submit(miner, 1)).to_vec();
    items.extend(super::records::set(&trials, 0, &[("name", "first")]));
    trials.run_with(&[], &items);
    [run("leader", Contest::live(3, rules), 5), run("competition", trials, 1)]
        .into_iter()
        .flatten()
        .collect()
}
