//! Detects the version and features of the installed bubblewrap.

use std::path::Path;
use std::process::Stdio;

use tokio::process::Command;

use super::SETUP_TIMEOUT;
use crate::error::{MachineFault, quote};

/// The first version with `--clearenv` and `--perms`.
const VERSION_MIN: (u32, u32) = (0, 5);
/// The first version with `--size`.
const SIZE_SINCE: (u32, u32) = (0, 7);

/// Returns whether bubblewrap can limit the size of a tmpfs. Fails if its version is too old.
pub(super) async fn limits_tmpfs(bwrap: &Path) -> Result<bool, MachineFault> {
    let mut command = Command::new(bwrap);
    command.arg("--version").stdin(Stdio::null()).kill_on_drop(true);
    let output =
        tokio::time::timeout(SETUP_TIMEOUT, command.output()).await.ok().and_then(Result::ok);
    check_version(String::from_utf8_lossy(&output.map_or_default(|output| output.stdout)).trim())
}

/// Interprets the output of `bwrap --version`. An unknown version counts as recent, so that no
/// limit is dropped by mistake.
fn check_version(printed: &str) -> Result<bool, MachineFault> {
    let mut numbers = printed.trim_start_matches("bubblewrap ").split('.').map(str::parse::<u32>);
    let (Some(Ok(major)), Some(Ok(minor))) = (numbers.next(), numbers.next()) else {
        return Ok(true);
    };
    if (major, minor) < VERSION_MIN {
        let (major, minor) = VERSION_MIN;
        let found = quote(printed);
        return Err(MachineFault::Sandbox(format!(
            "it needs version {major}.{minor}, and found {found}"
        )));
    }
    Ok((major, minor) >= SIZE_SINCE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_known_old_version_runs_without_the_size_limit() {
        assert_eq!(check_version("bubblewrap 0.6.1"), Ok(false));
        for printed in ["bubblewrap 0.7.0", "bubblewrap 0.12.0", "bubblewrap 1.0", ""] {
            assert_eq!(check_version(printed), Ok(true), "{printed}");
        }
        assert!(check_version("bubblewrap 0.4.1").unwrap_err().to_string().contains("0.4.1"));
    }
}
