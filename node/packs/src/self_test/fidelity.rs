//! Checks that a server runs the subnet's model: by the pins, and by verifying its answers.

use super::subject::Subject;
use super::{Check, Finding, Outcome, Plan};
use crate::calibrate::{self, Measurement, Row};
use crate::chat::reference::Reference;
use crate::served::params::{Params, fraction};
use crate::served::pins;

/// Warn if an answer exceeds this share of a threshold, because a longer run would probably cross
/// it.
const BORDERLINE: f64 = 0.75;

const QUANTISATION_REMEDY: &str =
    "Use the subnet's weights or a finer quantisation, and an unquantised KV cache.";

fn wrong_model(params: &Params) -> String {
    let name = params.model.as_deref().unwrap_or_default();
    let name = ganglion_worker::printable(name.as_bytes(), 80);
    format!("Serve the subnet's model, \"{name}\"; `ganglion subnet show` lists its pins.")
}

/// Parses Ollama's rounded parameter count, such as `7.6B` or `134.52M`. Returns `pinned` if it
/// matches within the rounding.
fn parse_parameter_count(size: &str, pinned: u64) -> Option<u64> {
    let (number, unit) = match size.strip_suffix('B') {
        Some(number) => (number, 1_000_000_000_u64),
        None => (size.strip_suffix('M')?, 1_000_000),
    };
    let step =
        unit / 10_u64.pow(number.split_once('.').map_or(0, |(_, rest)| rest.len().min(6) as u32));
    let shown = number.replace('.', "").parse::<u64>().ok()?.checked_mul(step)?;
    Some(if shown.abs_diff(pinned) <= step { pinned } else { shown })
}

/// Compares the server's model with the subnet's pins. Validators never check a miner's pins, so
/// different weights fail only if they cannot be the same model.
pub(super) async fn model(subject: &Subject) -> Finding {
    let described = &subject.model.described;
    let params = &subject.params;
    let rounded = subject.ollama_entry["details"]["parameter_size"].as_str();
    let rounded = rounded
        .zip(params.parameters)
        .and_then(|(size, pinned)| parse_parameter_count(size, pinned));
    let sizes = described.parameters.or(rounded).zip(params.parameters);
    if let Some((own, pinned)) = sizes.filter(|(own, pinned)| own != pinned) {
        let message = format!("the model has {own} parameters, and the subnet's has {pinned}");
        // A somewhat larger count is only a warning, because a conversion may store tied embeddings
        // twice.
        if own > pinned && own - pinned < pinned / 3 {
            return Finding::warning(message, wrong_model(params));
        }
        return Finding::failed(message, wrong_model(params));
    }

    let pinned = params.weights_sha256.as_ref();
    let digests = match pinned {
        Some(_) if subject.is_ollama => subject.ollama_file_digests().await,
        Some(_) => Vec::from_iter(pins::weights_sha256(described).await),
        None => Vec::new(),
    };

    let level = subject.ollama_entry["details"]["quantization_level"].as_str();
    let level = level
        .map(|level| format!("; yours are {}", ganglion_worker::printable(level.as_bytes(), 16)));
    match (pinned, sizes) {
        (Some(pinned), _) if digests.iter().any(|own| own.eq_ignore_ascii_case(pinned)) => {
            Finding::passed("the weights are the pinned file")
        }
        _ if !digests.is_empty() => Finding::warning(
            format!("the weights are not the pinned file{}", level.unwrap_or_default()),
            "Use that file, or test with --reference that yours stay within the thresholds.",
        ),
        (Some(_), Some(_)) => Finding::skipped(
            "the model has the pinned number of parameters, but its file cannot be compared from here",
        ),
        (None, Some(_)) => Finding::passed("the model has the pinned number of parameters"),
        (_, None) => Finding::skipped("the server reports nothing that the subnet pins"),
    }
}

/// Verifies the server's answers as a validator would. Fails if a server becomes unreachable.
pub(super) async fn answers(
    subject: &Subject,
    reference: &Reference,
    (plan, earlier): (&Plan, &[Check]),
    progress: &mut impl FnMut(&str),
) -> Result<Finding, String> {
    let params = &subject.params;
    let seed = super::fresh_seed();
    let mut measured: Vec<Measurement> = Vec::new();
    for index in 0..plan.prompts {
        progress(&format!("verifying answer {} of {}", index + 1, plan.prompts));
        let body = calibrate::request(params, !subject.is_chat, (seed, index));
        measured.push(calibrate::measure(params, reference, &subject.model, &body).await?);
    }
    let is_cause = |check: &&Check| {
        check.outcome == Outcome::Failed && !matches!(check.name, "context" | "speed")
    };
    let cause = earlier.iter().find(is_cause).map(|check| check.name);
    Ok(judge(&calibrate::rows(&measured, params, params), params, cause))
}

/// Summarises the verified answers. `cause` names an earlier failed check that explains rejections.
fn judge(rows: &[Row], params: &Params, cause: Option<&str>) -> Finding {
    let rejected: Vec<_> = rows.iter().filter_map(|row| row.rejected.as_deref()).collect();
    let share = |row: &Row| match row.kind {
        "greedy" => f64::max(
            row.worst / fraction(params.token_gap),
            row.window / fraction(params.window_gap),
        ),
        "embedding" => row.worst / fraction(params.max_distance),
        _ => 0.0,
    };

    let all = rows.len();
    let nearest = rows.iter().map(share).fold(0.0, f64::max);
    let Some(first) = rejected.first() else {
        let percent = nearest * 100.0;
        let found = format!("{all} answers passed; the worst reached {percent:.0}% of a threshold");
        if nearest > BORDERLINE {
            let message = format!("the weights are borderline: {found}");
            return Finding::warning(message, QUANTISATION_REMEDY);
        }
        return Finding::passed(found);
    };

    let found =
        format!("{} of {all} answers were rejected, the first because {first}", rejected.len());
    // Sampled answers of another model often pass; its greedy ones hardly ever do.
    let exact = rows.iter().filter(|row| matches!(row.kind, "greedy" | "embedding"));
    let passed = exact.clone().filter(|row| row.rejected.is_none()).count();
    match cause {
        Some(cause) => {
            Finding::failed(found, format!("Correct what the check `{cause}` found first."))
        }
        None if rows.iter().all(|row| row.rejected.is_none() || row.kind == "failed") => {
            Finding::failed(found, "Read the logs of the server and of the reference.")
        }
        None if passed * 3 < exact.count() => Finding::failed(
            format!("this is another model, or a far coarser quantisation: {found}"),
            wrong_model(params),
        ),
        None => Finding::failed(
            format!("the quantisation is borderline, and one rejection costs a round: {found}"),
            QUANTISATION_REMEDY,
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn judged(gaps: &[f64], cause: Option<&str>) -> Finding {
        let row = |gap: &f64| Row {
            kind: "greedy",
            worst: *gap,
            window: 0.0,
            text: String::new(),
            gaps: Vec::new(),
            rejected: (*gap > 1.0).then(|| "of its gap".into()),
            rejected_by_proposal: false,
        };
        judge(&gaps.iter().map(row).collect::<Vec<_>>(), &Params::default(), cause)
    }

    #[test]
    fn a_rounded_size_matches_the_pin() {
        assert_eq!(parse_parameter_count("134.52M", 134_515_008), Some(134_515_008));
        assert_eq!(parse_parameter_count("134.52M", 361_821_120), Some(134_520_000));
        assert_eq!(parse_parameter_count("8B", 8_030_261_248), Some(8_030_261_248));
        assert_eq!(parse_parameter_count("7.6B", 8_030_261_248), Some(7_600_000_000));
        assert_eq!(parse_parameter_count("large", 1), None);
    }

    #[test]
    fn rejection_rate_distinguishes_quantisation_from_another_model() {
        for (gaps, cause, outcome, words) in [
            ([0.1, 0.0, 0.3, 0.0], None, Outcome::Passed, "30%"),
            ([0.1, 0.9, 0.3, 0.0], None, Outcome::Warning, "borderline"),
            ([0.1, 1.2, 0.3, 0.5], None, Outcome::Failed, "quantisation is borderline"),
            ([2.0, 1.2, 4.0, 0.5], None, Outcome::Failed, "another model"),
            ([2.0, 1.2, 4.0, 0.5], Some("template"), Outcome::Failed, "check `template`"),
        ] {
            let finding = judged(&gaps, cause);
            assert!(finding.0 == outcome && format!("{finding:?}").contains(words), "{finding:?}");
        }
    }
}
