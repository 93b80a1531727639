//! `GET /v1/epochs/N/explain`: explains each reward in plain text.
//!
//! The text is derived from the epoch's certified result and the weight vectors in its cut and
//! earlier ones (`docs/spec/ledger.md`, and the Yuma specification 4.6 to 4.13). Stake shares come
//! from the result's `stake_weight`, so percentages are accurate to about 0.01 %; payments are
//! exact.

mod marking;
mod payout;
mod tracks;

use std::collections::{BTreeMap, BTreeSet};

use axum::Json;
use axum::extract::rejection::{PathRejection, QueryRejection};
use axum::extract::{Path, Query, State};
use axum::http::{HeaderMap, header};
use axum::response::{IntoResponse, Response};
use ganglion_api::types::Amount;
use ganglion_api::{ExplainedRow, Explanation, TrackOutcome};
use ganglion_consensus::ledger::{EpochResult, ResultRow, State as Ledger};
use ganglion_runtime::history::epochs::{EffectiveWeights, not_kept, result};
use ganglion_types::extensions::Rules;
use ganglion_types::{Epoch, Hyperparameters, Rao, Role, Uid};
use serde::Deserialize;
use utoipa::{IntoParams, ToSchema};

use self::marking::Factors;
use self::payout::Contest;
use super::epochs::{epoch_of, load_complete};
use crate::{ApiError, App, Shared, committees};

/// The value of a 16-bit share that stands for 100 %.
const FULL_SHARE: u64 = 65_535;
/// Maximum number of uids named in one sentence.
const NAMED_MAX: usize = 3;

#[derive(Clone, Copy, Debug, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
enum Format {
    Json,
    Text,
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ExplainQuery {
    /// `json` or `text`; defaults to the `Accept` header.
    #[param(inline)]
    format: Option<Format>,
    /// Explain only this uid.
    #[param(maximum = 65_535)]
    uid: Option<u16>,
}

/// Explains each reward of an epoch in plain text.
#[utoipa::path(
    get, path = "/epochs/{epoch}/explain", operation_id = "explain_epoch", tag = "epochs",
    params(
        ("epoch" = u64, Path, description = "An epoch, 0 for genesis."),
        ExplainQuery,
    ),
    responses((
        status = 200,
        description = "A summary of the epoch and an explanation of each uid's reward.",
        content((Explanation = "application/json"), (String = "text/plain"))
    ))
)]
pub(crate) async fn get(
    State(app): Shared,
    path: Result<Path<String>, PathRejection>,
    query: Result<Query<ExplainQuery>, QueryRejection>,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    let epoch = epoch_of(&path?.0)?;
    let accepted = headers.get(header::ACCEPT).and_then(|value| value.to_str().ok());
    let Query(ExplainQuery { format, uid }) = query?;
    let as_text = match format {
        Some(Format::Text) => true,
        Some(Format::Json) => false,
        None => accepted.is_some_and(|kinds| kinds.starts_with("text/plain")),
    };
    let explanation = app.read(move |app| explanation(app, epoch, uid.map(Uid::new))).await?;
    Ok(if as_text {
        explanation.to_text().into_response()
    } else {
        Json(explanation).into_response()
    })
}

fn explanation(app: &App, epoch: Epoch, only: Option<Uid>) -> Result<Explanation, ApiError> {
    let now = app.now();
    let complete = load_complete(app, &now, epoch)?;
    let cut = complete.decided.id.to_hex();
    if epoch == Epoch::GENESIS {
        let summary =
            vec!["Epoch 0 is genesis: it follows from the manifest and pays nothing.".into()];
        return Ok(Explanation { epoch: 0, cut, summary, rows: Vec::new() });
    }
    if !complete.items_kept {
        let message = format!("the weights of epoch {epoch} are no longer kept by this node");
        return Err(ApiError::gone(message));
    }
    let permits = permits(app, &now.state, complete.result())?;
    let explainer = Explainer::new(&now.state, complete.result(), permits, &complete.weights);
    let mut summary = explainer.summary();
    let mut rows = explainer.rows(only);
    let unknown: Vec<Uid> = complete.weights_unknown().collect();
    if !unknown.is_empty() {
        let names = unknown.iter().take(NAMED_MAX).map(|uid| format!("uid {uid}"));
        let caveat = format!(
            "This text leaves out the weights of {}, which counted but are too old for this node \
             to find.",
            list(names, unknown.len())
        );
        rows.iter_mut().for_each(|row| row.text = format!("{} {caveat}", row.text));
        summary.push(caveat);
    }
    Ok(Explanation { epoch: epoch.get(), cut, summary, rows })
}

/// Returns the uids that could set weights in an epoch, according to the previous result or else
/// the committee.
fn permits(app: &App, state: &Ledger, of: &EpochResult) -> Result<BTreeSet<Uid>, ApiError> {
    let reader = app.reader()?;
    let epoch = of.header.epoch;
    let select = |is_permitted: &dyn Fn(&ResultRow) -> bool| {
        of.rows.iter().filter(|row| is_permitted(row)).map(|row| row.uid).collect()
    };
    if epoch.previous() == Epoch::GENESIS {
        return Ok(select(&|row| role_of(state, row) == Some(Role::Validator)));
    }
    if let Some(before) = result(&reader, epoch.previous())? {
        return Ok(select(&|row| {
            before.row(row.uid).is_some_and(|old| old.hotkey == row.hotkey && old.validator_permit)
        }));
    }
    let committee = committees::of_epoch(app, &reader, epoch)?;
    let committee = committee.ok_or_else(|| not_kept(epoch.previous()))?;
    Ok(select(&|row| committee.stake_of(&row.hotkey).is_some()))
}

fn role_of(state: &Ledger, row: &ResultRow) -> Option<Role> {
    Some(state.participant(state.uid_of(&row.hotkey)?)?.role)
}

/// The data from which an epoch's explanation is generated.
struct Explainer<'a> {
    state: &'a Ledger,
    rules: &'a Hyperparameters,
    result: &'a EpochResult,
    weights: &'a BTreeMap<Uid, EffectiveWeights>,
    roles: BTreeMap<Uid, Role>,
    /// The uids that could set weights in this epoch.
    permits: BTreeSet<Uid>,
    /// The stake of each active validator with a permit, out of 65535 for all stake.
    stakes: BTreeMap<Uid, u64>,
    factors: Option<Factors<'a>>,
    contest: Option<Contest<'a>>,
    tracks: Vec<TrackOutcome>,
}

impl<'a> Explainer<'a> {
    fn new(
        state: &'a Ledger,
        result: &'a EpochResult,
        permits: BTreeSet<Uid>,
        weights: &'a BTreeMap<Uid, EffectiveWeights>,
    ) -> Self {
        let member = |row: &ResultRow| Some((row.uid, role_of(state, row)?));
        let roles: BTreeMap<Uid, Role> = result.rows.iter().filter_map(member).collect();
        let counts = |row: &&ResultRow| row.active && permits.contains(&row.uid);
        let stakes = result.rows.iter().filter(counts);
        let stakes = stakes.map(|row| (row.uid, u64::from(row.stake_weight)));
        let stakes = stakes.filter(|(_, stake)| *stake > 0).collect();
        let factors = Factors::of(result);
        let rules = state.hyperparameters();
        let contest = Contest::of(result, rules.extensions);
        let tracks = TrackOutcome::all(&result.header.extensions);
        Self { state, rules, result, weights, roles, permits, stakes, factors, contest, tracks }
    }

    fn all_stake(&self) -> u64 {
        self.stakes.values().sum::<u64>().max(1)
    }

    fn sum(&self, read: fn(&ResultRow) -> u64) -> u64 {
        self.result.rows.iter().map(read).fold(0, u64::saturating_add)
    }

    /// Returns whether rewards followed incentives and dividends, rather than falling back to stake
    /// alone.
    fn by_merit(&self) -> bool {
        self.sum(|row| u64::from(row.incentive) + u64::from(row.dividends)) > 0
    }

    fn summary(&self) -> Vec<String> {
        let mut text = vec![self.paid_out()];
        if self.tracks.is_empty() {
            text.extend(self.contest.as_ref().and_then(Contest::summary));
        } else {
            text.extend(self.tracks_summary());
        }
        if self.by_merit() {
            text.extend(self.yuma());
        }
        text.extend(self.factors.as_ref().map(Factors::summary));
        text
    }

    fn yuma(&self) -> Vec<String> {
        let mut text = vec![format!(
            "Miners: each validator's weights are normalized to sum to 1. A miner's consensus \
             weight is the highest share that validators with at least {} of the active stake \
             support; any weight above it is clipped. Incentive is a miner's share of the \
             stake-weighted sum of the clipped weights.",
            percent(u64::from(self.rules.kappa), FULL_SHARE)
        )];
        let new = 1_000_000_u64.saturating_sub(self.rules.bonds_moving_avg);
        let (times, liquid) = match (self.rules.yuma3_enabled, self.rules.liquid_alpha_enabled) {
            (true, true) => (", multiplied by stake", "part"),
            (true, false) => (", multiplied by stake", ""),
            (false, _) => (", which are weighted by stake", ""),
        };
        let step = if liquid.is_empty() { percent(new, 1_000_000) } else { format!("a {liquid}") };
        text.push(format!(
            "Validators: in each epoch {step} of a validator's bonds is recomputed from its \
             clipped weights. Dividends are a validator's share of each miner's incentive, in \
             proportion to its bonds in that miner{times}."
        ));
        text.push(self.describe_weight_setters());
        text
    }

    fn paid_out(&self) -> String {
        let header = &self.result.header;
        let epoch = header.epoch;
        if header.emitted.is_zero() {
            let why = if header.budget.is_zero() {
                "the manifest's emission is 0"
            } else {
                "no participant was eligible, or the supply has reached its cap"
            };
            return format!("Epoch {epoch} paid nothing out: {why}.");
        }
        if let Some(contest) = &self.contest {
            return contest.division(self.by_merit());
        }

        let shared = Rao::new(header.emitted.get().saturating_sub(header.owner_part.get()));
        let owner = if header.owner_part.is_zero() {
            String::new()
        } else {
            format!("; {} units of it went to the owner", header.owner_part)
        };
        if !self.by_merit() {
            return format!(
                "Epoch {epoch} paid out {} units{owner}. No weights counted and nobody had earned \
                 bonds, so all {shared} units went to validators by stake.",
                header.emitted
            );
        }

        let mining = self.sum(|row| u64::from(row.incentive));
        let all = mining + self.sum(|row| u64::from(row.dividends));
        format!(
            "Epoch {epoch} paid out {} units{owner}. Of {shared} units {} were shared by incentive \
             (mining) and {} by dividends (validating).",
            header.emitted,
            percent(mining, all),
            percent(all - mining, all),
        )
    }

    fn describe_weight_setters(&self) -> String {
        let epoch = self.result.header.epoch;
        let counted =
            |uid: &&Uid| self.weights.get(*uid).is_some_and(|row| !row.entries.is_empty());
        let here = |uid: &&Uid| self.weights.get(*uid).is_some_and(|row| row.epoch == epoch);
        let with: Vec<&Uid> = self.stakes.keys().filter(counted).collect();
        let old: Vec<&&Uid> = with.iter().filter(|uid| !here(uid)).collect();
        let mut text =
            format!("Weights of {} of {} active validators counted", with.len(), self.stakes.len());
        if !old.is_empty() {
            let names = list(old.iter().map(|uid| format!("uid {uid}")), old.len());
            let lack = if self.factors.is_some() { "revealed no sheet" } else { "set none" };
            text.push_str(&format!("; {names} {lack} in this epoch, so earlier weights were used"));
        }
        text + "."
    }

    fn rows(&self, only: Option<Uid>) -> Vec<ExplainedRow> {
        let explained = |row: &ResultRow| ExplainedRow {
            uid: row.uid.get(),
            hotkey: row.hotkey.to_string(),
            paid_rao: Amount(row.paid.get()),
            text: self.explain(row),
            marking: row.marking.map(Into::into),
        };
        let rows = self.result.rows.iter().filter(|row| only.is_none_or(|uid| uid == row.uid));
        rows.map(explained).collect()
    }

    fn explain(&self, row: &ResultRow) -> String {
        let role = self.roles.get(&row.uid).copied();
        let name = role.map_or("participant", Role::name);
        let hotkey = row.hotkey.to_string();
        let short = hotkey.get(..6).unwrap_or(&hotkey);
        let paid =
            if row.paid.is_zero() { "nothing".into() } else { format!("{} units", row.paid) };
        let mut text = format!("uid {} ({name} {short}..) earned {paid}.", row.uid);
        if !row.delegated.is_zero() {
            let kept = Rao::new(row.paid.get().saturating_sub(row.delegated.get()));
            let part = percent(row.delegated.get(), row.paid.get());
            text.push_str(&format!(
                " {} units of it ({part}) went to its delegators, {kept} to its owner.",
                row.delegated
            ));
        }

        if role != Some(Role::Validator) || row.incentive > 0 {
            text.push(' ');
            if self.tracks.is_empty() {
                text.push_str(&self.mining(row));
                let least = self.rules.extensions.rewards.least_score;
                if least > 0 && row.consensus == 0 {
                    let least = ganglion_base::units::show_millionths(least.into());
                    text +=
                        &format!(" An average below the least_score of {least} gets no weight.");
                }
                text.extend(self.contest.as_ref().map(|contest| contest.explain(row)));
            } else {
                text.push_str(&self.mining_on_track(row));
            }
        }
        if role == Some(Role::Validator) || row.dividends > 0 {
            text.push(' ');
            text.push_str(&self.validating(row));
            text.extend(self.factors.as_ref().map(|factors| factors.explain(row)));
        }
        text
    }

    /// Returns the weight of `target` in a validator's vector, normalized as in Yuma, out of 65535.
    fn share(&self, validator: Uid, target: Uid) -> u16 {
        let Some(row) = self.weights.get(&validator) else { return 0 };
        let all: u64 = row.entries.iter().map(|(_, weight)| u64::from(*weight)).sum();
        let found = row.entries.binary_search_by_key(&target.get(), |entry| entry.0);
        let weight = found.ok().and_then(|at| row.entries.get(at)).map_or(0, |entry| entry.1);
        let raw = (u64::from(weight) << 32).checked_div(all).unwrap_or(0);
        u16::try_from((u128::from(raw) * 65_535) >> 32).unwrap_or(u16::MAX)
    }

    fn mining(&self, row: &ResultRow) -> String {
        let all = self.all_stake();
        let gave = |least: u16| -> u64 {
            let stakes = self.stakes.iter();
            stakes.filter(|(uid, _)| self.share(**uid, row.uid) >= least).map(|(_, s)| *s).sum()
        };
        let any = gave(1);
        if row.consensus == 0 && any == 0 {
            return "No active validator gave it weight.".into();
        }
        let rules = self.rules.extensions;
        let needs_majority = rules.rules >= Rules::V4 && rules.competition.is_none();
        if needs_majority && self.result.rows.iter().all(|row| row.consensus == 0) {
            return "Some validators gave it weight, but miners are paid only while over half of \
                    the committee's stake has weights in force, and enough of it agrees on a miner."
                .into();
        }

        let kappa = percent(u64::from(self.rules.kappa), FULL_SHARE);
        if row.consensus == 0 {
            return format!(
                "Validators with {} of the active stake gave it weight, but no weight is supported \
                 by {kappa}, so its consensus weight is 0.",
                percent(any, all)
            );
        }

        let above: Vec<(Uid, u16)> = self
            .stakes
            .keys()
            .map(|uid| (*uid, self.share(*uid, row.uid)))
            .filter(|(_, share)| *share > row.consensus)
            .collect();
        let consensus = weight(row.consensus);
        let is_paid = !self.contest.as_ref().is_some_and(Contest::has_leader_rule);
        let of = if is_paid { " of the miner rewards" } else { "" };
        let mut text = format!(
            "Its incentive is {}{of}: validators with {} of the active stake gave it \
             {consensus} or more, which is therefore its consensus weight.",
            percent(u64::from(row.incentive), FULL_SHARE),
            percent(gave(row.consensus), all),
        );
        if !above.is_empty() {
            let names = above.iter().take(NAMED_MAX);
            let names = names.map(|(uid, share)| format!("uid {uid} ({})", weight(*share)));
            text.push_str(&format!(
                " {} gave more: the excess was clipped.",
                list(names, above.len())
            ));
        }
        text
    }

    fn validating(&self, row: &ResultRow) -> String {
        let vector = self.weights.get(&row.uid);
        let epoch = self.result.header.epoch;
        if vector.is_some_and(|vector| vector.equivocated && vector.epoch == epoch) {
            return "It signed two weight vectors with the same sequence number in this epoch: none \
                    of its weights count, and it is paid nothing for validating."
                .into();
        }
        let stake = percent(u64::from(row.stake_weight), FULL_SHARE);
        if !self.by_merit() {
            return format!("It holds {stake} of the validators' stake.");
        }
        let mut text = format!(
            "Its dividends are {} of the validator rewards, with {stake} of the stake.",
            percent(u64::from(row.dividends), FULL_SHARE)
        );
        if !self.permits.contains(&row.uid) {
            text.push_str(
                " It had no permit in this epoch, so its weights and stake did not count.",
            );
        } else if !row.active {
            text.push_str(&format!(
                " It set no weights for more than {} epochs: its stake did not count.",
                self.rules.activity_cutoff
            ));
        } else {
            text.push_str(&self.describe_weights(row, vector));
        }
        text
    }

    /// Describes a validator's weight vector: its age, its validator trust and the clipped entries.
    fn describe_weights(&self, row: &ResultRow, vector: Option<&EffectiveWeights>) -> String {
        let Some(vector) = vector.filter(|vector| !vector.entries.is_empty()) else {
            return " It has no weights in effect: its dividends come from bonds of earlier epochs."
                .into();
        };

        let trust = percent(u64::from(row.validator_trust), FULL_SHARE);
        let mut text = if vector.epoch != self.result.header.epoch {
            format!(
                " Its weights are those of epoch {}; consensus kept {trust} of them (validator trust)",
                vector.epoch
            )
        } else if self.factors.is_some() {
            format!(" Consensus kept {trust} of the weights from its sheets (validator trust)")
        } else {
            format!(" Consensus kept {trust} of its weights (validator trust)")
        };

        let mut clipped = Vec::new();
        for (target, _) in &vector.entries {
            let target = Uid::new(*target);
            let Some(ResultRow { consensus, .. }) = self.result.row(target) else { continue };
            let gave = self.share(row.uid, target);
            if gave > *consensus {
                clipped.push(format!(
                    "uid {target} from {} to {}",
                    weight(gave),
                    weight(*consensus)
                ));
            }
        }
        if !clipped.is_empty() {
            let count = clipped.len();
            let names = list(clipped.into_iter().take(NAMED_MAX), count);
            text.push_str(&format!(": they were clipped for {names}"));
        }
        text + "."
    }
}

/// Formats `part / whole` as a percentage with one decimal. A non-zero part is never shown as 0.
fn percent(part: u64, whole: u64) -> String {
    let whole = u128::from(whole.max(1));
    // Rounded half up.
    let tenths = (u128::from(part) * 1_000 + whole / 2) / whole;
    match (part, tenths) {
        (1.., 0) => "less than 0.1 %".into(),
        _ => format!("{}.{} %", tenths / 10, tenths % 10),
    }
}

/// Formats a fraction of 65535 as a decimal from 0 to 1.
fn weight(share: u16) -> String {
    let thousandths = (u32::from(share) * 1_000 + 32_767) / 65_535;
    match (share, thousandths) {
        (1.., 0) => "less than 0.001".into(),
        (_, 1_000) => "1".into(),
        _ => format!("0.{thousandths:03}"),
    }
}

/// Joins names in English, given their total count: `a`, `a and b`, `a, b, c and 4 more`.
fn list(names: impl Iterator<Item = String>, all: usize) -> String {
    let mut names: Vec<String> = names.collect();
    if all > names.len() {
        names.push(format!("{} more", all - names.len()));
    }
    match names.split_last() {
        None => String::new(),
        Some((last, [])) => last.clone(),
        Some((last, first)) => format!("{} and {last}", first.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn non_zero_shares_are_not_rounded_to_zero() {
        assert_eq!(percent(0, 65_535), "0.0 %");
        assert_eq!(percent(1, 65_535), "less than 0.1 %");
        assert_eq!(percent(32_767, 65_535), "50.0 %");
        assert_eq!(percent(65_535, 65_535), "100.0 %");
        assert_eq!(percent(5, 0), "500.0 %");
        assert_eq!(weight(0), "0.000");
        assert_eq!(weight(3), "less than 0.001");
        assert_eq!(weight(19_661), "0.300");
        assert_eq!(weight(65_535), "1");
    }

    #[test]
    fn joins_names_with_commas_and_a_remainder() {
        let names = |count: usize| (0..count.min(3)).map(|n| format!("uid {n}"));
        assert_eq!(list(names(0), 0), "");
        assert_eq!(list(names(1), 1), "uid 0");
        assert_eq!(list(names(2), 2), "uid 0 and uid 1");
        assert_eq!(list(names(9), 9), "uid 0, uid 1, uid 2 and 6 more");
    }
}
