//! Converts audit results to API types.

use ganglion_api::types::{ReplayReport, RootReport, RowReport, StageReport};

use super::replay::Verdict;

impl From<&Verdict> for ReplayReport {
    fn from(verdict: &Verdict) -> Self {
        let roots = verdict.roots.iter().map(|(name, certified, executed)| RootReport {
            name: (*name).into(),
            certified: certified.to_hex(),
            executed: executed.to_hex(),
        });
        let stages = verdict.stages.iter().map(|stage| StageReport {
            name: stage.name.into(),
            rows: stage.rows,
            executed: stage.digest.to_hex(),
            stored: stage.stored.map(|digest| digest.to_hex()),
        });
        Self {
            epoch: verdict.epoch.get(),
            cut: verdict.cut.to_hex(),
            holds: verdict.matches(),
            roots: roots.collect(),
            stages: stages.collect(),
            difference: verdict.difference.as_ref().map(RowReport::from),
        }
    }
}
