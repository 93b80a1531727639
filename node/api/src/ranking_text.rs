//! Formats a ranking for terminals and reports.

use crate::ranking::{RankedMiner, Ranking};
use crate::score_text::{show_metric, show_score};
use crate::scoreboard::MetricValue;

/// Maximum number of metric columns.
const COLUMNS_MAX: usize = 8;

fn percent(millionths: u32) -> String {
    format!("{:.0} %", f64::from(millionths) / 1e4)
}

fn value(metric: &MetricValue) -> String {
    show_metric(metric.value.as_f64().unwrap_or_default(), &metric.unit)
}

/// One column for each metric that some row of a table has.
#[derive(Debug)]
pub struct MetricColumns<'a>(Vec<&'a MetricValue>);

impl<'a> MetricColumns<'a> {
    /// Takes the first eight names among `metrics`.
    pub fn of(metrics: impl IntoIterator<Item = &'a MetricValue>) -> Self {
        let mut columns: Vec<&MetricValue> = Vec::new();
        for metric in metrics {
            if columns.len() < COLUMNS_MAX && columns.iter().all(|it| it.name != metric.name) {
                columns.push(metric);
            }
        }
        Self(columns)
    }

    /// Returns the metrics' names.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|column| column.name.as_str())
    }

    /// Returns one row's cells.
    pub fn cells(&self, metrics: &[MetricValue]) -> impl Iterator<Item = String> {
        let find = |name| metrics.iter().find(|metric| metric.name == name);
        self.names().map(move |name| find(name).map_or_else(|| "-".into(), value))
    }

    /// Explains the empty cells of a row that lacks some metric, if there is one.
    pub fn omissions<'b>(
        &self,
        mut rows: impl Iterator<Item = &'b [MetricValue]>,
    ) -> Option<String> {
        let note =
            "A metric is omitted for a miner while many of its values are missing or not finite.";
        rows.any(|metrics| metrics.len() < self.0.len()).then(|| note.into())
    }

    /// Says which values are better, unless there are no metrics.
    #[must_use]
    pub fn directions(&self) -> Option<String> {
        let all: Vec<_> = self.0.iter().map(|it| format!("{} {}", it.better, it.name)).collect();
        (!all.is_empty()).then(|| format!("Better models have {}.", all.join(", ")))
    }
}

/// Formats a score, with `*` unless it is certified.
#[must_use]
pub fn show_marked_score(millionths: u32, is_certified: bool) -> String {
    show_score(millionths) + if is_certified { "" } else { "*" }
}

/// The first rows of a ranking, as text.
#[derive(Clone, Debug, Default)]
pub struct RankingTable {
    /// The columns' titles. Those of numbers begin with `>`.
    pub headers: Vec<String>,
    /// The cells.
    pub rows: Vec<Vec<String>>,
    /// Sentences that explain the figures.
    pub notes: Vec<String>,
}

impl RankingTable {
    /// Formats at most `limit` miners. `name` returns how a miner is called.
    pub fn new(ranking: &Ranking, limit: usize, name: impl Fn(&RankedMiner) -> String) -> Self {
        let shown = &ranking.miners[..ranking.miners.len().min(limit)];
        let metrics = MetricColumns::of(shown.iter().flat_map(|miner| &miner.metrics));
        let has_service = shown.iter().any(|miner| miner.service_ppm.is_some());

        let mut headers = Vec::from([">RANK", ">UID", "MINER", ">SCORE"].map(String::from));
        headers.extend(metrics.names().map(|name| format!(">{name}*")));
        headers.extend(has_service.then(|| ">SERVICE*".into()));
        headers.push(">SHARE OF PAY".into());

        let cells = |miner: &RankedMiner| {
            let or_dash = |cell: Option<String>| cell.unwrap_or_else(|| "-".into());
            let score = miner.score_ppm.map(|score| show_marked_score(score, miner.certified));
            let rank = miner.rank.map(|rank| rank.to_string());
            let rank = rank.or_else(|| score.as_ref().map(|_| "new".into()));

            let mut cells = vec![or_dash(rank), miner.uid.to_string(), name(miner), or_dash(score)];
            cells.extend(metrics.cells(&miner.metrics));
            cells.extend(has_service.then(|| or_dash(miner.service_ppm.map(percent))));
            cells.push(percent(miner.pay_share_ppm));
            cells
        };

        let mut notes = Vec::from_iter(metrics.directions());
        if shown.iter().any(|miner| miner.metrics_withheld) {
            notes.push(METRICS_WITHHELD.into());
        }
        let measured =
            shown.iter().filter(|miner| miner.reporting_stake_ppm > 0 && !miner.metrics_withheld);
        notes.extend(metrics.omissions(measured.map(|miner| &miner.metrics[..])));
        notes.push(source_of_figures(ranking));
        Self { headers, rows: shown.iter().map(cells).collect(), notes }
    }
}

/// Explains why a row has no metrics.
pub const METRICS_WITHHELD: &str =
    "A miner that often fails tasks has no metrics, because they would leave those out.";

/// Says which figures are certified, and how much stake reported the others.
#[must_use]
pub fn source_of_figures(ranking: &Ranking) -> String {
    let stake = percent(ranking.reporting_stake_ppm);
    if !ranking.has_scores {
        "This subnet's own programs set the weights, so only pay is known. It is certified.".into()
    } else if ranking.reporting_stake_ppm > 333_333 {
        format!(
            "Figures with * are only reported, by {stake} of the stake. All others are certified."
        )
    } else {
        format!(
            "Only {stake} of the stake has reported scores to this node, and over a third is \
             needed. Validators report after their first weights."
        )
    }
}
