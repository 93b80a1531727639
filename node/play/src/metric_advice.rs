//! The warnings of `ganglion dev` about metrics that lack values.

use std::collections::BTreeMap;

use ganglion_worker::MissingValues;

use super::standings::Standing;

/// Warns once of each metric that lacks values, and once of failed answers without any metric.
pub(super) fn warnings(rows: &[Standing]) -> Vec<String> {
    // Each warning names the miner that lacks the largest share of the values.
    let share = |values: &MissingValues| f64::from(values.missing) / f64::from(values.answers);
    let mut worst: BTreeMap<String, (&str, MissingValues)> = BTreeMap::new();
    for row in rows {
        for values in row.metrics.missing_values() {
            if worst.get(&values.name).is_none_or(|(_, known)| share(&values) > share(known)) {
                worst.insert(values.name.clone(), (&row.name, values));
            }
        }
    }

    let missing = worst.values().map(|(miner, values)| missing_values(miner, values));
    missing.chain(failed_answers(rows)).collect()
}

fn missing_values(miner: &str, values: &MissingValues) -> String {
    let MissingValues { name, missing, answers, is_omitted } = values;
    let effect = if *is_omitted {
        "That is over a quarter, so the leaderboard omits the metric for this miner"
    } else {
        "Its mean leaves them out"
    };
    format!(
        "the metric {name} is infinite, NaN or missing for {missing} of {answers} answers of \
         {miner}. {effect}. Return a finite value for every answer, for example by capping it."
    )
}

fn failed_answers(rows: &[Standing]) -> Option<String> {
    // A scorer that has no metrics at all needs none for failed answers.
    let with_metrics = rows.iter().filter(|row| !row.metrics.is_empty());
    let row = with_metrics.max_by_key(|row| row.metrics.failed_answers())?;
    let failed = row.metrics.failed_answers();
    (failed > 0).then(|| {
        format!(
            "every metric is infinite, NaN or missing where {} scored 0, in {failed} of its \
             answers. The leaderboard withholds all the metrics of such a miner. Return finite \
             values for bad answers too.",
            row.name
        )
    })
}
