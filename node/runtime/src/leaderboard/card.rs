//! A validator's *card*: its figures for one track, as they are sent (`docs/spec/leaderboard.md`).
//!
//! A card is not signed, because the connection authenticates the validator and nobody relays
//! cards. A false card can therefore not be shown to others as proof. Certifying the figures would
//! have changed the ledger. A card ends at the last published weights, and not at the last round
//! without an open commit, which can be later if `weights_rate_limit` exceeds 1.

use std::collections::BTreeMap;

use ganglion_api::EntryId;
use ganglion_api::ranking::ProgressPoint;
use ganglion_types::{Epoch, Hotkey, Uid};
use ganglion_worker::{Better, METRICS_MAX, Measure};
use serde::{Deserialize, Serialize};

use super::details::{measure, metric_value};
use super::history::POINTS_MAX;
use super::live::{LiveReports, TrackAverages};
use super::medians::Figures;

/// Maximum size of an encoded card, in bytes.
const CARD_BYTES: usize = 1 << 20;
/// Maximum length of the id of a task or of test data.
const ID_BYTES: usize = 32;
const MILLION: u32 = 1_000_000;

/// Values of metrics, each with its position in [`Columns`].
type Values = Vec<(u8, f64)>;

/// The name, unit and direction of each metric in a card.
#[derive(Debug, Default, Serialize, Deserialize)]
struct Columns(Vec<(String, String, Better)>);

impl Columns {
    fn pack(&mut self, metrics: impl IntoIterator<Item = Measure>) -> Values {
        let values = metrics.into_iter().filter_map(|Measure { name, unit, better, value }| {
            let column = (name, unit, better);
            let known = self.0.iter().position(|known| *known == column);
            let position = u8::try_from(known.unwrap_or(self.0.len())).ok()?;
            self.0.extend(known.is_none().then_some(column));
            Some((position, value))
        });
        values.collect()
    }

    fn unpack(&self, values: &Values) -> Vec<Measure> {
        let metrics = values.iter().take(METRICS_MAX).filter_map(|(position, value)| {
            let (name, unit, better) = self.0.get(usize::from(*position))?;
            // Check the lengths before copying, because every row can name the same long text.
            (name.len() + unit.len() <= 256).then(|| Measure {
                name: name.clone(),
                unit: unit.clone(),
                better: *better,
                value: *value,
            })
        });
        metrics.filter(Measure::is_valid).collect()
    }
}

/// Uid, epoch of registration, score, rounds, service factor, whether metrics have gaps, metrics.
type MinerRow = (u16, u64, u32, u32, Option<u32>, bool, Values);
/// Epoch, score, reporting stake, hotkey, task version, metrics.
type PointRow = (u64, u32, u32, Option<String>, String, Values);

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
struct Encoded {
    epoch: u64,
    task: String,
    data: Option<String>,
    metrics: Columns,
    miners: Vec<MinerRow>,
    history: Vec<PointRow>,
}

/// A peer's card, within its bounds.
#[derive(Debug, Default)]
pub(super) struct Card {
    /// The last epoch that the validator had certified.
    pub(super) epoch: u64,
    pub(super) task: String,
    pub(super) data: Option<String>,
    pub(super) miners: BTreeMap<EntryId, Figures>,
    pub(super) history: Vec<ProgressPoint>,
}

pub(super) fn encode(all: &LiveReports, own: &TrackAverages, points: &[ProgressPoint]) -> Vec<u8> {
    let mut metrics = Columns::default();
    let miners = own.miners.iter().filter(|(_, miner)| miner.last_epoch >= all.oldest_epoch).map(
        |(uid, miner)| {
            let score = u32::try_from(miner.score).unwrap_or(0);
            let values = metrics.pack(miner.metrics.get());
            (*uid, miner.since, score, miner.rounds, miner.service, miner.has_gaps(), values)
        },
    );
    let miners = miners.collect();

    let history = points.iter().map(|point| {
        let ProgressPoint { epoch, score_ppm, reporting_stake_ppm, .. } = *point;
        let values = metrics.pack(point.metrics.iter().map(measure));
        let version = point.task_version.clone();
        (epoch, score_ppm, reporting_stake_ppm, point.hotkey.clone(), version, values)
    });
    let history = history.collect();

    let task = own.task.clone();
    let card = Encoded { epoch: all.epoch, task, data: all.data.clone(), metrics, miners, history };
    serde_json::to_vec(&card).unwrap_or_default()
}

fn is_id(text: &str) -> bool {
    text.len() <= ID_BYTES && text.bytes().all(|byte| byte.is_ascii_hexdigit() || byte == b'-')
}

impl Card {
    /// Decodes a card, and keeps the miners that `is_wanted` accepts. Returns `None` if `bytes` is
    /// empty, oversized or invalid.
    pub(super) fn read(bytes: &[u8], is_wanted: impl Fn(EntryId) -> bool) -> Option<Self> {
        if bytes.len() > CARD_BYTES {
            return None;
        }
        let Encoded { epoch, task, data, metrics, miners, history } =
            serde_json::from_slice(bytes).ok()?;

        let mut found = BTreeMap::new();
        for (uid, since, score, rounds, service, has_gaps, values) in miners {
            let id = EntryId::Live(Uid::new(uid), Epoch::new(since));
            if !found.contains_key(&id) && is_wanted(id) {
                let mut figures = Figures::recent(score, metrics.unpack(&values));
                figures.rounds = rounds;
                figures.service = service.map(|factor| factor.min(MILLION));
                figures.has_gaps = has_gaps;
                found.insert(id, figures);
            }
        }

        let history = history.into_iter().take(POINTS_MAX).map(|row| point(row, &metrics));
        let card = Self { epoch, task, data, miners: found, history: history.collect() };
        (is_id(&card.task) && card.data.as_deref().is_none_or(is_id)).then_some(card)
    }
}

fn point(row: PointRow, columns: &Columns) -> ProgressPoint {
    let (epoch, score, stake, hotkey, version, values) = row;
    ProgressPoint {
        epoch,
        score_ppm: score.min(MILLION),
        reporting_stake_ppm: stake.min(MILLION),
        hotkey: hotkey.filter(|text| text.len() <= 64 && text.parse::<Hotkey>().is_ok()),
        task_version: if is_id(&version) { version } else { String::new() },
        metrics: columns.unpack(&values).into_iter().filter_map(metric_value).collect(),
        ..ProgressPoint::default()
    }
}

/// Decodes a peer's card and returns the metrics in its history. Exposed for the fuzz targets.
#[must_use]
pub fn reported_cards(bytes: &[u8]) -> Vec<Measure> {
    let card = Card::read(bytes, |_| true).unwrap_or_default();
    card.history.iter().flat_map(|point| &point.metrics).map(measure).collect()
}
