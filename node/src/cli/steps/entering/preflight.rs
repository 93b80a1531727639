//! Runs one round of a submission before anything is spent on it.
//!
//! A submission that cannot load still takes a trial, and cannot be replaced until the verdict. The
//! round never asks for consent to run code, and a round that cannot run stops nothing.

use std::fs::File;
use std::time::Duration;

use ganglion_api::Client;
use ganglion_api::package::PackageState;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::shell_word;
use ganglion_base::text::line;
use ganglion_config::paths::command::expand_home;
use ganglion_package::{limits_of, scratch};
use ganglion_play::{Contestant, Plan, evaluate};
use ganglion_sandbox::{Sandbox, Settings, check_bubblewrap};
use ganglion_types::Competition;

use super::upload::Entry;
use crate::cli::common::api::ApiArgs;
use crate::cli::common::progress::ProgressLine;
use crate::cli::common::terminal;
use crate::cli::steps::joining::package;
use crate::cli::steps::project::joined::Joined;
use crate::cli::{Global, output, signals};

/// How long the scorer and the sandbox get to stop after Ctrl-C.
const STOP_GRACE: Duration = Duration::from_secs(2);
/// How long the round may delay a command that nobody may be watching. That includes installing the
/// package, and waiting for another command that does.
const UNATTENDED_TIME: Duration = Duration::from_secs(60);

/// The test of one submission, with the package and the settings of a local node.
pub(crate) struct Preflight<'a> {
    pub(crate) global: &'a Global,
    pub(crate) api: &'a ApiArgs,
    pub(crate) client: &'a Client,
    pub(crate) entry: &'a Entry,
    /// The track to run, if it is not the one that the miner is on.
    pub(crate) track: Option<&'a str>,
    /// Whether a failing submission leads to a warning, rather than to a question.
    pub(crate) is_confirmed: bool,
}

enum Outcome {
    Played(Box<Contestant>),
    /// No round was run, for a reason that is not the submission's fault.
    Untested(String),
}

impl Preflight<'_> {
    /// Runs the round and reports it. Fails only if the entry fails, and the user does not agree to
    /// submit it anyway.
    pub(crate) fn run(&self) -> Result<(), Failure> {
        let name = line(&self.entry.path.display().to_string()).into_owned();
        let entry = match self.play() {
            Outcome::Played(entry) => entry,
            Outcome::Untested(reason) => {
                let command = self.command();
                output::note(&format!("Not tested: {}. To test it: `{command}`.", line(&reason)));
                return Ok(());
            }
        };
        let Some(problem) = entry.problem() else {
            output::note(&format!("Tested: {name} loads, and answers a round's tasks in time."));
            return Ok(());
        };

        let mut report = format!("Warning: {name} failed a test round: {}", line(&problem));
        if !entry.log().is_empty() {
            report += "\nThe runner's last output:";
            report.extend(entry.log().iter().map(|text| format!("\n  {}", line(text))));
        }
        report +=
            "\nIt will probably fail on validators too, and cannot be replaced during its trial.";

        if self.is_confirmed {
            output::note(&report);
        } else if !terminal::accepts_risk(self.global, &report, "Submit it anyway?") {
            let message = format!("{name} was not submitted, and nothing was signed");
            let hint = format!(
                "Correct it, and test it with `{}`. To submit it anyway, add --yes.",
                self.command()
            );
            return Err(Failure::check(Code::SUBMISSION_FAILED, message).with_hint(hint));
        }
        Ok(())
    }

    /// Returns the command that tests the submission, and asks for consent if necessary.
    fn command(&self) -> String {
        let path = shell_word(&self.entry.path.to_string_lossy());
        // That command reads the node's files, which it cannot find by an address.
        let node = match self.api.local_config(self.global) {
            Some(_) => self.api.flags(self.global),
            None => " --node NAME".into(),
        };
        format!("ganglion dev --once --submission {}{node}", line(&path))
    }

    fn play(&self) -> Outcome {
        let Some(config) = self.api.local_config(self.global) else {
            return Outcome::Untested("the node was selected by its address".into());
        };
        let uses_bubblewrap = config.competition().sandbox_command.is_empty();

        let round = async {
            // Installing the package can take minutes, which would be wasted without a sandbox.
            if uses_bubblewrap {
                Box::pin(check_bubblewrap(&limits_of(&Competition::DEFAULT), 0)).await?;
            }
            Box::pin(play_one_round(self.global, self.api, &self.entry.archive, self.track)).await
        };
        let is_attended = !self.is_confirmed && terminal::is_interactive(self.global);
        let limit = if is_attended { Duration::MAX } else { UNATTENDED_TIME };
        let timed = until_interrupted(async { tokio::time::timeout(limit, round).await });
        let Ok(played) = timed.unwrap_or_else(|failure| Ok(Err(failure))) else {
            let seconds = UNATTENDED_TIME.as_secs();
            return Outcome::Untested(format!("the round did not end within {seconds} seconds"));
        };
        match played {
            Ok(Some(entry)) => match entry.void_reason() {
                Some(reason) => Outcome::Untested(reason.into()),
                None => Outcome::Played(Box::new(entry)),
            },
            Ok(None) => Outcome::Untested(self.missing_code().into()),
            Err(failure) => Outcome::Untested(output::cause_of(&failure)),
        }
    }

    /// Says why there was no scorer or no runner to run.
    fn missing_code(&self) -> &'static str {
        match package::current(self.client).ok().flatten() {
            Some(package) if !package.allowed => {
                "you have not yet allowed the subnet's code to run"
            }
            Some(package) if package.state == PackageState::Fetching => {
                "the node is still fetching the subnet's code"
            }
            _ => "this node has no scorer and runner that you may run",
        }
    }
}

/// Runs `round` to completion. On a signal, kills its processes before this one ends.
fn until_interrupted<T>(round: impl Future<Output = T>) -> Result<T, Failure> {
    signals::intercept_during(STOP_GRACE, |stop| {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        // Dropping the runtime kills the processes.
        runtime.map_err(anyhow::Error::new)?.block_on(async {
            tokio::select! {
                played = round => Ok(played),
                signal = stop.requested() => Err(anyhow::anyhow!(signal.description()).into()),
            }
        })
    })
}

/// Runs one round of a packed entry in the competition of the selected node. It asks nothing,
/// and returns `None` if the subnet's code is not allowed or lacks a validator or a runner.
pub(crate) async fn play_one_round(
    global: &Global,
    api: &ApiArgs,
    archive: &File,
    track: Option<&str>,
) -> Result<Option<Contestant>, Failure> {
    let Some(mut node) = Joined::competition(global, api) else { return Ok(None) };
    if !node.is_allowed()? {
        return Ok(None);
    }

    let track = track.map(str::to_owned).or_else(|| node.track());
    let mut plan = Plan::of(&node.manifest, track.as_deref());
    let mut settings =
        Settings { private: vec![global.home().path().to_owned()], ..Settings::default() };
    let packaged = node.complete(global, &mut plan, &mut settings).await?;
    settings.scorer = expand_home(&plan.validator.command)?;
    if settings.scorer.is_empty() || (settings.runner.is_empty() && packaged.is_none()) {
        return Ok(None);
    }
    let sandbox = packaged.unwrap_or_else(|| Sandbox::new(settings));

    let temporary = scratch()?;
    let mut entry = Contestant::of_archive(archive, temporary.path().join("submission"), &plan)?;
    if !entry.has_failed() {
        let all = std::slice::from_mut(&mut entry);
        evaluate(&mut plan, &sandbox, all, &mut ProgressLine::new()).await?;
    }
    Ok(Some(entry))
}
