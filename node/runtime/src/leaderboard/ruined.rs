//! Hides the means that an infinite value has ruined.
//!
//! Release 0.6.0 counted infinity as 1e30. The reports that it stored keep such means.
//! Averaging has made them smaller, so only a comparison with the metric's other values tells them
//! from those of a metric that is really that large.

use std::collections::BTreeMap;

use ganglion_api::Reported;
use ganglion_api::scoreboard::MetricValue;
use ganglion_worker::Measure;

use super::details::measure;

/// Returns the metrics of every miner, submission and point of the history.
fn all_metrics(reported: &mut Reported) -> impl Iterator<Item = &mut Vec<MetricValue>> {
    let entries = reported.entries.values_mut().map(|entry| &mut entry.metrics);
    let points = reported.tracks.values_mut().flat_map(|track| &mut track.history);
    entries.chain(points.map(|point| &mut point.metrics))
}

/// Removes each value that is not finite, or is ruined beside its metric's smallest value. All
/// values are already medians, so no minority of the validators can hide one in this way.
pub(super) fn hide_ruined_means(reported: &mut Reported) {
    let mut smallest: BTreeMap<String, Measure> = BTreeMap::new();
    for metric in all_metrics(reported).flat_map(|metrics| metrics.iter().map(measure)) {
        let size = metric.value.abs();
        if size > 0.0 && smallest.get(&metric.name).is_none_or(|known| size < known.value.abs()) {
            smallest.insert(metric.name.clone(), metric);
        }
    }

    for metrics in all_metrics(reported) {
        metrics.retain(|metric| {
            let metric = measure(metric);
            let other = smallest.get(&metric.name);
            metric.is_valid() && !other.is_some_and(|other| metric.is_ruined_beside(other))
        });
    }
}
