//! A track's best score over the subnet's life, in a bounded number of points.
//!
//! Epochs are grouped into *spans*, each with one point. Their length depends only on the present
//! epoch, so all nodes have the same spans, and can take the median of each.

use std::collections::BTreeMap;

use ganglion_api::ranking::ProgressPoint;
use serde::{Deserialize, Serialize};

use super::details::measure;
use super::medians::{Figures, majority, median, medians};

/// Validators add a point every so many epochs. It is also the shortest span.
pub(super) const POINT_EPOCHS: u64 = 16;
/// Spans double before a curve would have more points.
pub(super) const POINTS_MAX: usize = 256;

/// Returns the length of the spans at `epoch`.
pub(super) const fn span_epochs(epoch: u64) -> u64 {
    POINT_EPOCHS * (epoch / (POINT_EPOCHS * POINTS_MAX as u64) + 1).next_power_of_two()
}

/// Points in the order of their epochs.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Curve(pub(super) Vec<ProgressPoint>);

/// Keeps one point of each span up to the epoch `now`: the best on that span's last task.
fn by_span(points: &[ProgressPoint], now: u64) -> BTreeMap<u64, &ProgressPoint> {
    let mut spans = BTreeMap::new();
    for point in points.iter().filter(|point| point.epoch <= now) {
        let kept = spans.entry(point.epoch / span_epochs(now)).or_insert(point);
        if point.task_version != kept.task_version || point.score_ppm > kept.score_ppm {
            *kept = point;
        }
    }
    spans
}

/// Returns the median of the validators' points for one span, and the stake that has one.
fn median_point(points: &[(&ProgressPoint, u64)], total: u64) -> Option<(ProgressPoint, u32)> {
    let figures = points.iter().map(|(point, _)| {
        Figures::recent(point.score_ppm, point.metrics.iter().map(measure).collect())
    });
    let figures: Vec<_> = figures.collect();
    let stakes = points.iter().map(|(_, stake)| *stake);
    let found = medians(&figures.iter().zip(stakes).collect::<Vec<_>>(), total)?;

    let median_of = |value: fn(&ProgressPoint) -> f64| {
        median(points.iter().map(|(point, stake)| (value(point), *stake)), total)
    };
    let hotkeys = points.iter().map(|(point, stake)| (&point.hotkey, *stake));
    let versions = points.iter().map(|(point, stake)| (&point.task_version, *stake));

    let mut point = ProgressPoint::default();
    point.epoch = median_of(|point| point.epoch as f64)? as u64;
    point.score_ppm = found.recent;
    point.reporting_stake_ppm = median_of(|point| point.reporting_stake_ppm.into())? as u32;
    point.hotkey = majority(hotkeys).cloned().flatten();
    point.task_version = majority(versions).cloned().unwrap_or_default();
    point.metrics = found.metrics;
    Some((point, found.stake_ppm))
}

impl Curve {
    /// Adds the point of the present epoch.
    pub(super) fn record(&mut self, mut point: ProgressPoint) {
        let now = point.epoch;
        // A copy has no proof, even of a score that the ledger once had.
        point.certified = false;
        self.0.retain(|earlier| earlier.epoch < now);
        self.0.push(point);
        self.0 = by_span(&self.0, now).into_values().cloned().collect();
    }

    /// Adopts the medians of the validators' curves. `total` is the committee's stake.
    pub(super) fn merge(&mut self, curves: &[(Vec<ProgressPoint>, u64)], total: u64, now: u64) {
        let mut offered: BTreeMap<u64, Vec<(&ProgressPoint, u64)>> = BTreeMap::new();
        for (curve, stake) in curves {
            for (span, point) in by_span(curve, now) {
                offered.entry(span).or_default().push((point, *stake));
            }
        }

        let own = by_span(&self.0, now).into_iter();
        let mut own: BTreeMap<_, _> = own.map(|(span, point)| (span, point.clone())).collect();
        for (span, points) in offered {
            let Some((mut point, stake_ppm)) = median_point(&points, total) else { continue };
            // Only among over two thirds of the stake are liars sure to be the minority.
            if stake_ppm > 666_666 {
                own.insert(span, point);
            } else {
                point.reporting_stake_ppm = point.reporting_stake_ppm.min(stake_ppm);
                own.entry(span).or_insert(point);
            }
        }

        // A node that syncs again has points from beyond its state.
        let later = self.since(now + 1).to_vec();
        self.0 = own.into_values().chain(later).collect();
    }

    /// Returns the points from `epoch` on.
    pub(super) fn since(&self, epoch: u64) -> &[ProgressPoint] {
        &self.0[self.0.partition_point(|point| point.epoch < epoch)..]
    }
}
