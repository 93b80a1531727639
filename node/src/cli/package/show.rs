//! `ganglion package show`: the subnet's package and its pending upgrades, as a node has them.

use clap::Args;
use ganglion_api::package::{PackageState, PackageStatus, PackageUpgrade};
use ganglion_base::exit::Failure;

use crate::cli::common::api::ApiArgs;
use crate::cli::common::clock::EpochClock;
use crate::cli::common::freshness::Freshness;
use crate::cli::steps::project::publishing::{contents, row, rows};
use crate::cli::{Global, output};

/// Show the subnet's package and its pending upgrades.
#[derive(Debug, Args)]
#[command(after_help = "\
The description, links and commands are written by the package's author.

Examples:
  ganglion package show
  ganglion package show --node v1 --json")]
pub(crate) struct ShowArgs {
    #[command(flatten)]
    api: ApiArgs,
}

pub(super) fn run(global: &Global, args: &ShowArgs) -> Result<(), Failure> {
    let client = args.api.client(global)?;
    let freshness = Freshness::of(&client);
    let packages = super::packages(&client)?;
    if global.json {
        return freshness.print_json(&output::tagged("ganglion/package/1", packages));
    }

    let clock = EpochClock::now(&client)?;
    let mut sections = Vec::new();
    if let Some(package) = &packages.current {
        sections.push(("In force".to_owned(), package));
    }
    for PackageUpgrade { revision, decided, from_epoch, package, .. } in
        packages.upcoming.iter().chain(&packages.proposed)
    {
        let heading = if *decided {
            format!("Upgrade by revision {revision}, from {}", clock.from(*from_epoch))
        } else {
            format!("Proposed by revision {revision}, which needs approvals")
        };
        sections.push((heading, package));
    }
    let sections = sections
        .into_iter()
        .map(|(heading, package)| format!("{heading}\n{}{}", contents(package), progress(package)));
    freshness.print(&sections.collect::<Vec<_>>().join("\n"))
}

fn progress(package: &PackageStatus) -> String {
    let mut text = String::new();
    let state = match package.state {
        PackageState::Preparing => "preparing: its requirements are being installed",
        state => state.name(),
    };
    row(&mut text, "state", state);
    row(&mut text, "allowed", if package.allowed { "yes" } else { "no" });
    rows(&mut text, "problem", package.problem.as_deref());
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn escapes_and_indents_author_text() {
        let package: PackageStatus = serde_json::from_value(json!({
            "digest": "ab", "size": 1, "state": "failed", "allowed": false,
            "description": "hi\u{1b}[2J\n  allowed      yes", "problem": "pip\r\u{9b}",
            "links": [{"name": "a\u{202e}", "url": "https://x"}],
        }))
        .unwrap();
        let text = contents(&package) + &progress(&package);
        assert!(!text.contains(['\u{1b}', '\r', '\u{9b}', '\u{202e}']), "{text}");
        assert_eq!(text.lines().filter(|line| line.starts_with("  allowed")).count(), 1, "{text}");
    }
}
