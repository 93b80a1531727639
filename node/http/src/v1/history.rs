//! `GET /v1/participants/ID/history` and `GET /v1/history`.
//!
//! Both read a bounded number of stored rows, however long the range is.

use std::ops::RangeInclusive;

use axum::Json;
use axum::extract::rejection::{PathRejection, QueryRejection};
use axum::extract::{Path, Query, State};
use ganglion_api::history::{HistoryPoint, ParticipantHistory, RecentHistory, RecentRow};
use ganglion_api::types::Amount;
use ganglion_consensus::ledger::{Participant, ResultRow, State as Ledger, TrackState};
use ganglion_persist::StoredResult;
use ganglion_runtime::history::epochs::{cut_time, first_result, result_row, result_rows};
use ganglion_storage::Reader;
use ganglion_types::{Epoch, Hotkey, Role, Uid};
use prost::Message;
use serde::Deserialize;
use utoipa::IntoParams;

use crate::{ApiError, App, Shared, committees};

const POINTS_MAX: u64 = 500;
const POINTS_DEFAULT: u64 = 100;
/// Maximum number of rows that one request reads to compute ranks. A rank needs every row of its
/// epoch.
const RANK_ROWS_MAX: u64 = 16_384;
const RECENT_UIDS_MAX: usize = 256;
const RECENT_EPOCHS_MAX: u64 = 64;
const RECENT_EPOCHS_DEFAULT: u64 = 24;
/// Maximum product of uids and epochs in one request.
const RECENT_ROWS_MAX: u64 = 8_192;

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct Range {
    /// First epoch; by default the first after the registration.
    from: Option<u64>,
    /// Last epoch; by default the latest.
    to: Option<u64>,
    /// Maximum number of points, 2 to 500; 100 by default.
    #[param(minimum = 2, maximum = 500)]
    points: Option<u64>,
}

/// A participant's results over a range of epochs. A long range is sampled, not averaged.
#[utoipa::path(
    get, path = "/participants/{participant}/history", operation_id = "participant_history",
    tag = "subnet",
    params(("participant" = String, Path, description = "A uid or a registered hotkey."), Range),
    responses((status = 200, description = "The sampled results.", body = ParticipantHistory))
)]
pub(crate) async fn participant(
    State(app): Shared,
    path: Result<Path<String>, PathRejection>,
    range: Result<Query<Range>, QueryRejection>,
) -> Result<Json<ParticipantHistory>, ApiError> {
    let Path(id) = path?;
    let Query(range) = range?;
    let points = range.points.unwrap_or(POINTS_DEFAULT);
    if !(2..=POINTS_MAX).contains(&points) {
        return Err(ApiError::bad_request("`points` must be 2 to 500"));
    }
    if range.from.zip(range.to).is_some_and(|(from, to)| from > to) {
        return Err(ApiError::bad_request("`from` must not be after `to`"));
    }
    app.read(move |app| {
        let reader = app.reader()?;
        let state = app.context.view.state();
        let (uid, holder) = find(app, &state, &id)?;
        let first = first_result(&reader, state.epoch())?.max(holder.registered_at.next().get());
        let from = range.from.unwrap_or(0).max(first);
        let to = range.to.unwrap_or(u64::MAX).min(state.epoch().get());
        let (step, epochs) = sample(from, to, points);
        let series = Series { app, reader: &reader, state: &state, uid, holder };
        let hotkey = holder.hotkey.to_string();
        let points = series.points(&epochs, step)?;
        Ok(Json(ParticipantHistory { uid: uid.get(), hotkey, from, to, step, points }))
    })
    .await
}

pub(super) fn find<'a>(
    app: &App,
    state: &'a Ledger,
    id: &str,
) -> Result<(Uid, &'a Participant), ApiError> {
    let uid = match (id.parse(), id.parse::<Hotkey>()) {
        (_, Ok(hotkey)) => state.uid_of(&hotkey),
        (Ok(uid), _) => Some(Uid::new(uid)),
        _ => return Err(ApiError::bad_request("invalid participant: expected a uid or a hotkey")),
    };
    let found = uid.and_then(|uid| Some((uid, state.participant(uid)?)));
    found.ok_or_else(|| app.absent("no such participant is registered"))
}

/// Returns a step and at most `points` epochs: the step's multiples in the range, and the last
/// epoch. Using multiples keeps a chart steady while its range advances.
fn sample(from: u64, to: u64, points: u64) -> (u64, Vec<u64>) {
    let Some(span) = to.checked_sub(from) else { return (1, Vec::new()) };
    let step = span.div_ceil(points - 1).max(1);
    let multiples = (from.div_ceil(step)..).map(|count| count.saturating_mul(step));
    (step, multiples.take_while(|epoch| *epoch < to).chain([to]).collect())
}

/// A partial result row, for decoding only the pay and the incentive.
#[derive(Message)]
struct Incentive {
    #[prost(uint64, tag = "4")]
    paid: u64,
    #[prost(uint32, tag = "6")]
    incentive: u32,
}

struct Series<'a> {
    app: &'a App,
    reader: &'a Reader,
    state: &'a Ledger,
    uid: Uid,
    holder: &'a Participant,
}

impl Series<'_> {
    fn points(&self, epochs: &[u64], step: u64) -> Result<Vec<HistoryPoint>, ApiError> {
        let rows = epochs.len() as u64 * u64::from(self.state.uid_count());
        let rank_step = step.saturating_mul(rows.div_ceil(RANK_ROWS_MAX));
        let track = TrackState::of_miner(self.state, self.uid);
        let mut points = Vec::with_capacity(epochs.len());
        for &number in epochs {
            let epoch = Epoch::new(number);
            let Some(row) = result_row(self.reader, epoch, self.uid)? else { continue };
            let has_rank = self.holder.role == Role::Miner
                && (track.name().is_none() || self.state.scored_since(self.uid) < epoch)
                && (number.is_multiple_of(rank_step) || epochs.last() == Some(&number));
            points.push(HistoryPoint {
                epoch: number,
                time: cut_time(self.reader, epoch)?.unwrap_or(0),
                incentive: row.incentive,
                dividends: row.dividends,
                consensus: row.consensus,
                validator_trust: row.validator_trust,
                stake_weight: row.stake_weight,
                paid_rao: Amount(row.paid.get()),
                rank: has_rank.then(|| self.rank(epoch, &row)).transpose()?,
                stake_rao: self.stake(epoch, &row)?.map(Amount),
                factor: row.marking.map(|marking| marking.factor),
            });
        }
        Ok(points)
    }

    /// Computes a miner's rank as the metagraph does. Results do not record roles, so current
    /// validators are excluded, and with tracks all who have not been on its track since then.
    fn rank(&self, epoch: Epoch, own: &ResultRow) -> Result<u16, ApiError> {
        let is_validator = |uid| {
            self.state.participant(Uid::new(uid)).is_some_and(|member| member.role != Role::Miner)
        };
        let track = TrackState::of_miner(self.state, self.uid);
        let is_better = |(uid, bytes): &&(u16, Vec<u8>)| {
            let Ok(row) = Incentive::decode(&**bytes) else { return false };
            if track.name().is_none() {
                return !is_validator(*uid) && row.incentive > own.incentive.into();
            }
            track.contains(Uid::new(*uid))
                && self.state.scored_since(Uid::new(*uid)) < epoch
                && (row.paid, row.incentive) > (own.paid.get(), own.incentive.into())
        };
        let better = StoredResult::read(self.reader, epoch)?.rows.iter().filter(is_better).count();
        Ok(u16::try_from(better + 1).unwrap_or(u16::MAX))
    }

    /// Returns a validator's stake after `epoch` from the next epoch's committee, the only record
    /// of past stakes.
    fn stake(&self, epoch: Epoch, row: &ResultRow) -> Result<Option<u64>, ApiError> {
        if !row.validator_permit {
            return Ok(None);
        }
        let committee = committees::of_epoch(self.app, self.reader, epoch.next())?;
        // The hotkey may have been rotated in this epoch.
        let hotkeys = [row.hotkey, self.holder.hotkey];
        Ok(committee.and_then(|members| hotkeys.iter().find_map(|hotkey| members.stake_of(hotkey))))
    }
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct Selection {
    /// 1 to 256 uids, separated by commas; the first 128 uids by default.
    #[param(pattern = "^[0-9]{1,5}(,[0-9]{1,5}){0,255}$")]
    uids: Option<String>,
    /// Number of epochs, 1 to 64; 24 by default. Multiplied by the number of uids, at most 8,192.
    #[param(minimum = 1, maximum = 64)]
    epochs: Option<u64>,
}

/// Incentive and dividends of several uids in the latest epochs.
#[utoipa::path(
    get, path = "/history", operation_id = "recent_history", tag = "subnet",
    params(Selection),
    responses((status = 200, description = "One series per uid.", body = RecentHistory))
)]
pub(crate) async fn recent(
    State(app): Shared,
    selection: Result<Query<Selection>, QueryRejection>,
) -> Result<Json<RecentHistory>, ApiError> {
    let Query(selection) = selection?;
    let state = app.context.view.state();
    let uids: Vec<u16> = match &selection.uids {
        Some(list) => list.split(',').map(str::parse).collect::<Result<_, _>>().map_err(|_| {
            ApiError::bad_request("invalid `uids`: expected uids separated by commas")
        })?,
        None => (0..state.uid_count().min(128)).collect(),
    };
    let count = selection.epochs.unwrap_or(RECENT_EPOCHS_DEFAULT);
    if uids.len() > RECENT_UIDS_MAX
        || !(1..=RECENT_EPOCHS_MAX).contains(&count)
        || uids.len() as u64 * count > RECENT_ROWS_MAX
    {
        return Err(ApiError::bad_request(
            "ask for at most 256 uids and 1 to 64 epochs, and at most 8192 uids times epochs",
        ));
    }
    app.read(move |app| {
        let reader = app.reader()?;
        let last = state.epoch().get();
        let first = first_result(&reader, state.epoch())?.max(last.saturating_sub(count - 1));
        let rows = recent_rows(&reader, &state, &uids, &(first..=last))?;
        Ok(Json(RecentHistory { rows, epochs: (first..=last).collect() }))
    })
    .await
}

fn recent_rows(
    reader: &Reader,
    state: &Ledger,
    uids: &[u16],
    epochs: &RangeInclusive<u64>,
) -> Result<Vec<RecentRow>, ApiError> {
    let registered =
        |uid| state.participant(Uid::new(uid)).map(|member| member.registered_at.get());
    let occupied = uids.iter().copied().filter(|uid| registered(*uid).is_some()).collect();
    let rows = result_rows(reader, epochs.clone(), &occupied)?;
    let series = |&uid| {
        // Earlier rows are those of the uid's previous holder.
        let registered = registered(uid).unwrap_or(u64::MAX);
        let own_row = |epoch: u64| if epoch > registered { rows.get(&(uid, epoch)) } else { None };
        let own = epochs.clone().map(own_row);
        let (incentive, dividends) =
            own.map(|row| row.map(|row| (row.incentive, row.dividends)).unzip()).unzip();
        RecentRow { uid, incentive, dividends }
    };
    Ok(uids.iter().map(series).collect())
}

#[cfg(test)]
mod tests {
    use ganglion_types::proto;

    use super::*;

    #[test]
    fn a_sample_is_bounded_and_ends_with_the_last_epoch() {
        for (from, to) in [(1, 1), (1, 2), (1, 100), (1, 101), (7, 10_000), (0, u64::MAX)] {
            for points in [2, 3, 100, 500] {
                let (_, epochs) = sample(from, to, points);
                assert!(epochs.len() as u64 <= points, "{from}..={to} in {points}: {epochs:?}");
                assert!(epochs.is_sorted_by(|a, b| a < b) && epochs[0] >= from, "{epochs:?}");
                assert_eq!(epochs.last(), Some(&to));
            }
        }
        assert_eq!(sample(1, 100, 100), (1, (1..=100).collect()));
        assert_eq!(sample(5, 4, 100), (1, Vec::new()));
    }

    #[test]
    fn the_partial_row_reads_the_incentive() {
        let row =
            proto::ResultRow { consensus: 1, incentive: 2, dividends: 3, ..Default::default() };
        assert_eq!(Incentive::decode(&*row.encode_to_vec()).unwrap().incentive, 2);
    }
}
