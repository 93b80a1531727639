//! Records the steps that `join --once` has applied, so that a restart does not undo a later
//! `unstake` or replace a later submission.

use std::collections::BTreeMap;
use std::path::Path;

use crate::cli::exit::Failure;
use crate::files::{self, Access};

const FILE: &str = "joined.json";

/// Returns the value of each flag with which its step last succeeded.
pub(super) fn applied(data_dir: &Path) -> BTreeMap<String, String> {
    let text = files::read_text(&data_dir.join(FILE), 4 << 10).unwrap_or_default();
    serde_json::from_str(&text).unwrap_or_default()
}

/// Runs `step`, unless it last succeeded with this `value` of the flag `name`.
pub(super) fn if_changed(
    data_dir: &Path,
    (name, value): (&str, String),
    step: impl FnOnce() -> Result<(), Failure>,
) -> Result<(), Failure> {
    let path = data_dir.join(FILE);
    let mut applied = applied(data_dir);
    if applied.insert(name.into(), value.clone()) == Some(value) {
        return Ok(());
    }
    step()?;
    Ok(files::write_atomic(
        &path,
        serde_json::json!(applied).to_string().as_bytes(),
        Access::Shared,
        true,
    )?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_is_repeated_only_after_a_failure_or_a_change() {
        let dir = tempfile::tempdir().unwrap();
        let mut ran = Vec::new();
        for (value, fails) in [("1", true), ("1", false), ("1", false), ("2", false)] {
            let step = || {
                ran.push(value);
                if fails { Err(anyhow::anyhow!("refused").into()) } else { Ok(()) }
            };
            assert_eq!(if_changed(dir.path(), ("stake", value.into()), step).is_err(), fails);
        }
        assert_eq!(ran, ["1", "1", "2"]);
    }
}
