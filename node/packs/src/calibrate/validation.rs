//! Checks whether proposed thresholds are safe to put in a manifest.

use ganglion_openai::Description;

use super::{Params, Plan, Row};

/// Returns each threshold's name, its value, and the limit above which other models would pass. A
/// model of a third the size has a mean gap of about 0.4, and vectors of unrelated texts can be as
/// close as 0.2.
fn thresholds(params: &Params, embeds: bool) -> Vec<(&'static str, u32, u32)> {
    if embeds {
        return vec![("max_distance", params.max_distance, 100_000)];
    }
    vec![
        ("token_gap", params.token_gap, 4_000_000),
        ("window_gap", params.window_gap, 250_000),
        ("sampled_gap", params.sampled_gap, 3_000_000),
        ("pooled_gap", params.pooled_gap, 250_000),
    ]
}

/// Lists the problems with the thresholds. They apply even if the substitute is rejected, because
/// that substitute may be unusually easy to detect.
pub(super) fn problems(plan: &Plan, proposal: &Params, honest: &[Row]) -> Vec<String> {
    let mut problems = Vec::new();
    let given = thresholds(&plan.params, plan.embeddings);
    for ((key, proposed, most), (_, given, _)) in
        thresholds(proposal, plan.embeddings).into_iter().zip(given)
    {
        if given > most {
            problems.push(format!(
                "the given {key} of {given} accepts other models; its limit is {most}"
            ));
        } else if proposed > most {
            problems.push(format!(
                "the honest server needs a {key} of {proposed}, which accepts other models; its limit is {most}"
            ));
        }
    }
    let rejected: Vec<_> = honest.iter().filter(|row| row.rejected_by_proposal).collect();
    if rejected.len() * 10 > honest.len() {
        let reason = rejected.iter().find_map(|row| row.rejected.as_deref());
        let reason = reason.map_or_default(|reason| format!(": {reason}"));
        let count = rejected.len();
        let all = honest.len();
        problems.push(format!("the proposal rejects {count} of {all} honest answers{reason}"));
    }
    problems
}

/// Returns a message if the proposal rejects fewer than half of the substitute's answers. Failed
/// requests are not counted, because they do not test the thresholds.
pub(super) fn substitute_passes(substitute: &[Row]) -> Option<String> {
    let measured = substitute.iter().filter(|row| row.kind != "failed");
    let caught = measured.clone().filter(|row| row.rejected_by_proposal).count();
    let all = measured.count();
    (caught * 2 < all)
        .then(|| format!("the proposal rejects only {caught} of the substitute's {all} answers"))
}

/// Returns the reference's model name, unless it is a file name or a local path.
pub(super) fn model_name(described: &Description) -> Option<String> {
    let name = described.model.trim_end_matches(":latest");
    let lowercase = name.to_lowercase();
    let is_file =
        [".gguf", ".bin", ".safetensors", ".onnx"].iter().any(|end| lowercase.ends_with(end));
    let is_path =
        name.starts_with(['/', '.', '~']) || name.contains('\\') || name.matches('/').count() > 2;
    (!name.is_empty() && !is_file && !is_path).then(|| name.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ServerOptions;

    fn row(kind: &'static str, is_rejected: bool) -> Row {
        Row {
            kind,
            worst: 0.0,
            window: 0.0,
            text: String::new(),
            gaps: Vec::new(),
            rejected: is_rejected.then(|| "why".into()),
            rejected_by_proposal: is_rejected,
        }
    }

    fn plan(embeddings: bool, params: &Params) -> Plan {
        let reference = ServerOptions::default();
        let honest = ServerOptions::default();
        let params = params.clone();
        Plan { reference, honest, substitute: None, embeddings, prompts: 2, seed: 0, params }
    }

    #[test]
    fn each_threshold_has_a_limit_whether_proposed_or_given() {
        let good = Params::default();
        for (embeds, key, loose) in [
            (false, "token_gap", Params { token_gap: 15_000_000, ..good.clone() }),
            (false, "window_gap", Params { window_gap: 500_000, ..good.clone() }),
            (false, "sampled_gap", Params { sampled_gap: 9_000_000, ..good.clone() }),
            (false, "pooled_gap", Params { pooled_gap: 900_000, ..good.clone() }),
            (true, "max_distance", Params { max_distance: 400_000, ..good.clone() }),
        ] {
            assert_eq!(problems(&plan(embeds, &good), &good, &[]), [""; 0]);
            assert!(problems(&plan(embeds, &good), &loose, &[])[0].contains(key));
            assert!(problems(&plan(embeds, &loose), &good, &[])[0].contains(key));
        }
    }

    #[test]
    fn failed_requests_do_not_count_as_detecting_the_substitute() {
        let good = Params::default();
        let rows = [row("greedy", false), row("failed", true), row("failed", true)];
        assert_eq!(
            problems(&plan(false, &good), &good, &rows),
            ["the proposal rejects 2 of 3 honest answers: why"]
        );
        assert!(substitute_passes(&rows).unwrap().contains("0 of the substitute's 1"));
        assert_eq!(substitute_passes(&[row("greedy", true), row("sampled", false)]), None);
    }

    #[test]
    fn a_file_is_not_proposed_as_the_model() {
        let name = |model: &str| {
            model_name(&Description { model: model.into(), ..Description::default() })
        };
        for file in ["360m-q8_0.gguf", "models/A.GGUF", "/srv/model", "./model", r"C:\model", ""] {
            assert_eq!(name(file), None, "{file}");
        }
        assert_eq!(name("Qwen/Qwen2.5-7B").as_deref(), Some("Qwen/Qwen2.5-7B"));
        assert_eq!(name("minilm:latest").as_deref(), Some("minilm"));
    }
}
