//! Records which of its flags `join` has applied, so that a restart by the same command does not
//! undo a later `unstake`, `submit` or other command.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use ganglion_base::exit::Failure;
use ganglion_base::files::{self, Access};

const FILE: &str = "joined.json";
/// Marks a file that has recorded every step since the node had no uid.
const COMPLETE: &str = "complete";

/// A flag that signs an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Flag {
    Name,
    Payee,
    Stake,
    Submit,
    Track,
}

impl Flag {
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Name => "name",
            Self::Payee => "payee",
            Self::Stake => "stake",
            Self::Submit => "submit",
            Self::Track => "track",
        }
    }
}

/// The value of each flag with which its step last succeeded.
pub(super) struct Applied {
    path: PathBuf,
    values: BTreeMap<String, String>,
}

impl Applied {
    pub(super) fn read(data_dir: &Path) -> Self {
        let path = data_dir.join(FILE);
        let text = files::read_text(&path, 16 << 10).unwrap_or_default();
        Self { path, values: serde_json::from_str(&text).unwrap_or_default() }
    }

    pub(super) fn get(&self, flag: Flag) -> Option<&str> {
        self.values.get(flag.name()).map(String::as_str)
    }

    /// Returns whether a flag without a value is known never to have been applied.
    pub(super) fn is_complete(&self) -> bool {
        self.values.contains_key(COMPLETE)
    }

    /// Records `assumed` values, and that every later step will be recorded.
    pub(super) fn complete(mut self, assumed: Vec<(Flag, String)>) -> Result<(), Failure> {
        self.values.extend(assumed.into_iter().map(|(flag, value)| (flag.name().into(), value)));
        self.set(COMPLETE, "true".into())
    }

    /// Runs `step`, unless it last succeeded with this `value`. Returns whether it ran.
    pub(super) fn if_changed(
        self,
        flag: Flag,
        value: String,
        step: impl FnOnce() -> Result<(), Failure>,
    ) -> Result<bool, Failure> {
        if self.get(flag) == Some(&value) {
            return Ok(false);
        }
        step()?;
        self.set(flag.name(), value).map(|()| true)
    }

    fn set(mut self, name: &str, value: String) -> Result<(), Failure> {
        self.values.insert(name.into(), value);
        let text = serde_json::to_string(&self.values).map_err(anyhow::Error::new)?;
        Ok(files::write_atomic(&self.path, text.as_bytes(), Access::Shared, true)?)
    }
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
            let outcome = Applied::read(dir.path()).if_changed(Flag::Stake, value.into(), step);
            assert_eq!(outcome.is_err(), fails);
        }
        assert_eq!(ran, ["1", "1", "2"]);
    }
}
