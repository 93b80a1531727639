//! The warnings of `ganglion dev`. Each names what to change.

use ganglion_base::diagnostics::Code;
use ganglion_consensus::ledger::score_to_exceed;
use ganglion_packs::{Pack, pack_of};

use super::headroom::Reader;
use super::plan::Plan;
use super::standings::{Standing, USELESS};

/// A useless miner may earn this much of what the best one earns.
const USELESS_MAX: f64 = 0.02;
/// The number of hotkeys that cost a miner next to nothing.
const HOTKEYS: f64 = 3.0;
/// Below this, the millionths in which scores are kept hide small improvements.
const SCORE_MIN: f64 = 0.01;
/// Two miners are close if the second earns more than this much of the first's pay.
const CLOSE: f64 = 0.9;
const POWER_MAX: i32 = 8;
/// How the Python SDK's reason begins if an answer lacks the scorer's type. Reasons are only text.
const INVALID_ANSWER: &str = "invalid answer";

pub(super) fn show_score(score: f64) -> String {
    if score > 0.0 && score < SCORE_MIN { format!("{score:.6}") } else { format!("{score:.3}") }
}

/// Warns of the lesser miners' failures, and of time that is short. `rows` has the best paid first.
pub(super) fn of_each(rows: &[Standing], reader: &Reader) -> Vec<String> {
    let mut warnings = Vec::new();
    for (rank, row) in rows.iter().enumerate() {
        // An error of the validator is in every row, and the best one reports it.
        let is_own = |message| rows[0].problems.iter().all(|best| best.message != message);
        let mut problems = row.problems.iter().filter(|it| it.code != Code::WORKER_ZERO);
        if let Some(problem) = problems.find(|it| is_own(it.message.clone()))
            && !row.is_vital(rank)
        {
            let hint = row.hint.as_deref().unwrap_or("Correct or remove that miner.");
            warnings.push(format!("{}: {}. {hint}", row.name, problem.message));
        }
    }

    if let Some(row) = rows.get(main_rank(rows)) {
        warnings.extend(row.times.iter().filter_map(|time| time.warning(&row.name, reader)));
    }
    warnings
}

/// Returns the rank of the miner that the user asked about, or else of the best paid one.
fn main_rank(rows: &[Standing]) -> usize {
    rows.iter().position(|row| row.is_main).unwrap_or(0)
}

/// Names the shortages of headroom that do not fail `--strict`: those of memory and scratch space,
/// and for a reader who can raise the limits, those of the other miners' time.
pub(super) fn headroom_notes(rows: &[Standing], reader: &Reader) -> Vec<String> {
    let mut notes = Vec::new();
    for (rank, row) in rows.iter().enumerate().filter(|(_, row)| row.problems.is_empty()) {
        let is_main = rank == main_rank(rows);
        if !is_main && *reader == Reader::Miner {
            continue;
        }
        if !is_main {
            notes.extend(row.times.iter().filter_map(|time| time.warning(&row.name, reader)));
        }
        notes.extend(row.spaces.iter().filter_map(|space| space.warning(&row.name, reader)));
    }
    notes
}

/// Warns if pay does not follow the quality of the models. `rows` has the best paid first.
pub(super) fn of_pay(plan: &Plan, rows: &[Standing]) -> Vec<String> {
    let Some(best) = rows.first().filter(|best| best.share > 0.0) else { return Vec::new() };
    let mut warnings = Vec::from_iter(useless(plan, rows, best));
    if best.weighed.is_some() {
        return warnings;
    }

    if best.score < SCORE_MIN {
        warnings.push(format!(
            "scores are too small: the best is {}, and nodes keep six decimals. Scale score() so \
             that a good model gets about 0.5.",
            show_score(best.score)
        ));
    }
    if let Some(track) = plan.track_rules().filter(|track| track.least_score == 0) {
        warnings.push(format!(
            "track {} has no least_score, so a poor miner that is alone there takes its whole \
             share. Set one above the score of useless answers.",
            track.name
        ));
    }
    if !has_one_model(plan) {
        warnings.extend(many_hotkeys(plan, rows, best));
        warnings.extend(close(plan, rows, best));
    }
    warnings
}

/// Explains the share of the best paid row under the leader rule, if several miners run its model.
pub(super) fn tied_leaders(plan: &Plan, rows: &[Standing]) -> Option<String> {
    plan.rules.extensions.leader_rule()?;
    let best = rows.first().filter(|best| best.copies > 1 && best.share > 0.0)?;
    Some(format!(
        "the share of {} is an average over its {} miners. Under the leader rule, only one of them \
         leads and gets the leader's pay.",
        best.name, best.copies
    ))
}

/// Returns whether all miners serve one model. Pay is then for capacity, and equal scores are
/// intended.
fn has_one_model(plan: &Plan) -> bool {
    pack_of(&plan.task.task_type, Some(&plan.task.scorer)).is_some_and(Pack::needs_reference)
}

fn useless(plan: &Plan, rows: &[Standing], best: &Standing) -> Option<String> {
    let Some(row) = rows.iter().find(|row| row.is_useless()) else {
        // A competition pays only its leader, so its author may do without such an entry.
        if plan.rules.extensions.competition.is_some() {
            return None;
        }
        return Some(format!(
            "nothing shows what useless answers earn. Add a miner named {USELESS} to testnet.toml, \
             with the best answer that needs no model."
        ));
    };
    if row.share > best.share * USELESS_MAX {
        let cure = if row.weighed.is_some() || row.score >= best.score {
            "Make the validator give them 0".into()
        } else if has_one_model(plan) {
            "Check more answers or set stricter thresholds".into()
        } else {
            let power = power_for(plan, row.score / best.score, USELESS_MAX);
            let or = power.map(|power| format!(", or set score_power = {power}"));
            format!(
                "In score(), subtract what such an answer scores on the same task{}",
                or.unwrap_or_default()
            )
        };
        return Some(format!("useless answers earn {:.0} %. {cure}.", row.share * 100.0));
    }

    let is_invalid = row.reason.as_ref().is_some_and(|reason| reason.starts_with(INVALID_ANSWER));
    (is_invalid && row.score == 0.0).then(|| {
        format!(
            "the answers of {} have the wrong type, so they show nothing. Make it return the best \
             valid answer that needs no model.",
            row.name
        )
    })
}

/// Returns the lowest score power at which a ratio of scores gives at most this ratio of pay.
fn power_for(plan: &Plan, scores: f64, pay: f64) -> Option<i32> {
    if !can_set_power(plan) {
        return None;
    }
    (1..=POWER_MAX).find(|power| scores.powi(*power) <= pay)
}

/// A launch fixes the score power for good.
fn can_set_power(plan: &Plan) -> bool {
    plan.reader != Reader::Validator
}

fn many_hotkeys(plan: &Plan, rows: &[Standing], best: &Standing) -> Option<String> {
    let weakest = rows[1..].iter().rfind(|row| row.share > best.share * USELESS_MAX)?;
    if weakest.share * HOTKEYS <= best.share {
        return None;
    }
    let cure = match power_for(plan, weakest.score / best.score, 1.0 / HOTKEYS) {
        Some(power) => format!("Set score_power = {power} under [manifest.task]"),
        None => {
            "Make score() tell them further apart, or use `ganglion create --competition`".into()
        }
    };
    Some(format!(
        "three hotkeys of {} would earn {:.1} times as much as {}. {cure}.",
        weakest.name,
        weakest.share * HOTKEYS / best.share,
        best.name
    ))
}

fn close(plan: &Plan, rows: &[Standing], best: &Standing) -> Option<String> {
    let second = rows[1..].iter().find(|row| !row.is_useless())?;
    let (is_close, cure) = match plan.rules.extensions.leader_rule() {
        Some(rule) => {
            let extensions = &plan.rules.extensions;
            let needed = if extensions.competition.is_some() {
                let score = (second.score * 1e6) as u32;
                f64::from(score_to_exceed(extensions, plan.task.score_power, 0, score)) / 1e6
            } else {
                second.score * (1.0 + f64::from(rule.margin) / 1e6)
            };
            let is_close = best.score < needed.min(1.0) || best.score <= second.score;
            (is_close, "lower the margin under [payout] in testnet.toml")
        }
        None if can_set_power(plan) => (second.share > best.share * CLOSE, "raise score_power"),
        None => (second.share > best.share * CLOSE, "make score() tell them further apart"),
    };
    is_close.then(|| {
        format!(
            "scores are close: {} has {} and {} has {}, so a better model gains little. Make the \
             tasks harder, or {cure}.",
            best.name,
            show_score(best.score),
            second.name,
            show_score(second.score)
        )
    })
}
