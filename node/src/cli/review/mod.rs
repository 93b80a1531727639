//! `ganglion review`: shows what awaits an operator's decision, and signs the answers.

mod matters;

use std::path::PathBuf;

use clap::Args;
use ganglion_api::Client;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::text::line;
use ganglion_config::package::{self, Consent};
use ganglion_types::Operation;
use ganglion_types::package::PackageId;
use serde::Serialize;

use self::matters::{Matter, Matters, Stage};
use super::common::clock::EpochClock;
use super::common::syncing::synced_status;
use super::common::terminal;
use super::steps::project::joined::Joined;
use super::steps::project::lineup;
use super::steps::signing::summary::{Detail, Summary};
use super::steps::voting::revisions::last_upgrade;
use super::steps::voting::voter::{Voter, VoterArgs};
use super::steps::voting::{admission, sending, upgrade};
use super::{Global, output};

/// The lines of a diff that are shown unasked.
const DIFF_LINES: usize = 60;

/// Read and vote on upgrades and new validators, or undo an upgrade.
#[derive(Debug, Args)]
#[command(after_help = "\
Shows each pending revision (governance proposal) with its diff, the last upgrade while it can be
undone, and validators that ask to be admitted. On a terminal it asks about each; the flags give the
same answers. It runs no code unless you try an upgrade, or allow your node to run it. Approving an
upgrade also allows your node to run it, unless the new code would no longer be confined. With
enforced cross-marking, that code first draws some tasks, and no vote is sent if they differ from
the author's.

Validators with over 2/3 of the stake can undo a revision (in subnets with rules 4 or later). If it
is decided but not yet in force, it is cancelled. If it is in force and changed the code or params,
the subnet rolls back to the earlier ones, three epochs later. Only the latest upgrade can be rolled
back, and only within one revision delay of taking effect. For example, with a delay of two days, an
upgrade that takes effect on Monday can be rolled back until Wednesday. A vote cannot be taken back.

Examples:
  ganglion review
  ganglion review --try 1
  ganglion review --approve 1
  ganglion review --undo 1
  ganglion review --admit 4")]
#[command(group(clap::ArgGroup::new("answer").args(["diff", "play", "approve", "allow", "undo", "admit"])))]
pub(crate) struct ReviewArgs {
    /// Show this revision's whole diff
    #[arg(long, value_name = "REVISION")]
    diff: Option<u64>,
    /// Install this revision's code, confined, and run it locally with its params and tracks
    #[arg(long = "try", value_name = "REVISION")]
    play: Option<u64>,
    /// The entry that --try evaluates, in a competition
    #[arg(long, value_name = "PATH")]
    submission: Option<PathBuf>,
    /// Vote for this revision, and let your node run its code
    #[arg(long, value_name = "REVISION")]
    approve: Option<u64>,
    /// Let your node run this revision's code, without a vote
    #[arg(long, value_name = "REVISION")]
    allow: Option<u64>,
    /// Vote to cancel this revision, or to roll it back
    #[arg(long, value_name = "REVISION")]
    undo: Option<u64>,
    /// Vote to admit this validator
    #[arg(long, value_name = "UID")]
    admit: Option<u16>,
    #[command(flatten)]
    sign: VoterArgs,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Answer {
    Diff,
    Try,
    Approve,
    Allow,
    Undo,
}

struct Review<'a> {
    global: &'a Global,
    args: &'a ReviewArgs,
    client: Client,
}

pub(crate) fn run(global: &Global, args: &ReviewArgs) -> Result<(), Failure> {
    let client = args.sign.sign.send.api.client(global)?;
    let status = synced_status(&client)?;
    let matters = Matters::read(&client, &status)?;
    let review = Review { global, args, client };

    let given = [
        (args.diff, Answer::Diff),
        (args.play, Answer::Try),
        (args.approve, Answer::Approve),
        (args.allow, Answer::Allow),
        (args.undo, Answer::Undo),
    ];
    if let Some((id, answer)) = given.into_iter().find_map(|(id, answer)| Some((id?, answer))) {
        return review.act(matters.revision(id)?, answer);
    }
    if let Some(uid) = args.admit {
        return admission::send_admission(global, &args.sign.sign, matters.candidate(uid)?);
    }
    if global.json {
        return output::print_json(&output::tagged(
            "ganglion/review/1",
            matters.json(&review.client),
        ));
    }

    let is_relevant = |code: &str| ["package_failed", "not_scoring"].contains(&code);
    for notice in status.notices.iter().filter(|notice| is_relevant(&notice.code)) {
        output::print(&format!("Warning: {}\n\n", line(&notice.text)))?;
    }
    review.walk(&matters)
}

impl Review<'_> {
    /// Shows each matter and, on a terminal, asks about it.
    fn walk(&self, matters: &Matters) -> Result<(), Failure> {
        let is_interactive = terminal::is_interactive(self.global);
        let flags = self.args.sign.sign.send.api.flags(self.global);
        for matter in &matters.revisions {
            matter.print(&self.client, DIFF_LINES)?;
            let choices = choices(matter);
            if is_interactive {
                self.ask(matter, &choices)?;
            } else {
                for (flag, _, _) in choices {
                    output::print(&format!("  ganglion review --{flag} {}{flags}\n", matter.id))?;
                }
            }
            output::print("\n")?;
        }

        for (uid, text) in &matters.candidates() {
            output::print(&format!("{text}\n"))?;
            if matters.is_member && !is_interactive {
                output::print(&format!("  ganglion review --admit {uid}{flags}\n"))?;
            } else if matters.is_member && terminal::ask("", "Admit it? [y/N]").starts_with('y') {
                admission::send_admission(
                    self.global,
                    &self.args.sign.sign,
                    matters.candidate(*uid)?,
                )?;
            }
        }
        if matters.revisions.is_empty() && matters.candidates().is_empty() {
            output::print("Nothing awaits a decision.\n")?;
        }
        Ok(())
    }

    /// Asks until the operator has decided. Reading and trying decide nothing.
    fn ask(&self, matter: &Matter, choices: &[(&str, &str, Answer)]) -> Result<(), Failure> {
        let labels: Vec<&str> = choices.iter().map(|(_, label, _)| *label).collect();
        while !choices.is_empty() {
            let typed = terminal::ask("", &format!("{}, [S]kip:", labels.join(", ")));
            let chosen =
                choices.iter().find(|(flag, ..)| !typed.is_empty() && flag.starts_with(&typed));
            match chosen.map(|(.., answer)| *answer) {
                None => break,
                Some(answer @ (Answer::Diff | Answer::Try)) => {
                    if let Err(failure) = self.act(matter, answer) {
                        output::note(failure.render().trim_end());
                    }
                }
                Some(answer) => return self.act(matter, answer),
            }
        }
        Ok(())
    }

    fn act(&self, matter: &Matter, answer: Answer) -> Result<(), Failure> {
        match answer {
            Answer::Diff if self.global.json => output::print_json(&matter.json(&self.client)),
            Answer::Diff => matter.print(&self.client, usize::MAX),
            Answer::Try => {
                let node = Joined::running(self.global, &self.args.sign.sign.send.api)?;
                let manifest = matter.applied_to(&node.manifest);
                if lineup::try_confined(&node, manifest, self.args.submission.as_deref())? {
                    return self.report(matter, "tried", "works on this machine");
                }
                let text =
                    "makes tasks, but its scoring is untested. Try a competition with --submission";
                self.report(matter, "started", text)
            }
            Answer::Approve if matter.stage == Stage::Proposed && !matter.has_voted => {
                let voter = Voter::new(self.global, &self.args.sign)?;
                upgrade::warn_voter(&voter, matter.id)?;
                matter.warn_of_unread(&self.client);
                self.require_same_tasks(matter)?;
                sending::send_approval(&voter, matter.id)?;
                self.allow(matter, answer).map(drop)
            }
            Answer::Approve | Answer::Allow => {
                let is_allowed = self.allow(matter, answer)?;
                let outcome = if is_allowed { "allowed" } else { "unchanged" };
                let text = format!("is {outcome} on this node; no vote was sent");
                self.report(matter, outcome, &text)
            }
            Answer::Undo => self.undo(matter.id),
        }
    }

    /// Draws the revision's tasks before a vote, if that vote would allow the node to run its code.
    fn require_same_tasks(&self, matter: &Matter) -> Result<(), Failure> {
        let send = &self.args.sign.sign.send;
        if matter.digest().is_none() || matter.needs_care || send.dry_run {
            return Ok(());
        }
        let Some(node) = Joined::find(self.global, &send.api) else { return Ok(()) };
        lineup::require_same_tasks(&node.config, &matter.applied_to(&node.manifest))
    }

    fn report(&self, matter: &Matter, outcome: &str, text: &str) -> Result<(), Failure> {
        if self.global.json {
            let report = AnswerJson { id: matter.id, outcome };
            return output::print_json(&output::tagged("ganglion/review-answer/1", report));
        }
        output::print(&format!("Revision {} {text}.\n", matter.id))
    }

    /// Lets the node run the revision's package, and returns whether it did.
    fn allow(&self, matter: &Matter, answer: Answer) -> Result<bool, Failure> {
        let send = &self.args.sign.sign.send;
        let (Some(digest), false) = (matter.digest(), send.dry_run) else { return Ok(false) };
        // For a validator with its own worker, consent would confirm that this worker fits.
        let config = send
            .api
            .local_config(self.global)
            .filter(|config| config.package_worker().is_some() || config.values.host_leader);
        let Some(config) = config else {
            output::note(&format!(
                "No node here runs the package, so none was allowed to. To confirm that your own \
                 worker fits it, or to let `dev` run it, run `ganglion package allow {}` on the \
                 node's machine.",
                digest.to_hex()
            ));
            return Ok(false);
        };
        if matter.needs_care && answer != Answer::Allow {
            output::note(&format!(
                "Your node may not run this code yet, because it is unread or drops confinement. \
                 Read it, and run `ganglion review --allow {}`.",
                matter.id
            ));
            return Ok(false);
        }

        package::allow(&config.data_dir, Consent::Package(digest))?;
        output::note(&format!("This node may run package {:.12}.", digest.to_hex()));
        Ok(true)
    }

    fn undo(&self, id: u64) -> Result<(), Failure> {
        let voter = Voter::new(self.global, &self.args.sign)?;
        voter.send(Operation::Revoke { revision: id }, |sender| {
            let after = sender.client.revisions()?;
            let last = after.last_upgrade.as_ref().filter(|last| last.id == id);
            let open = after.revocable.iter().find(|row| row.id == id);
            let (outcome, text) = match (open, last) {
                (Some(row), _) => {
                    let support = super::steps::voting::revisions::support(row.support_rao, &after);
                    let others = format!("Others vote with `ganglion review --undo {id}`.");
                    ("pending", format!("That {support}. {others}"))
                }
                (_, Some(last)) => {
                    ("returning", last_upgrade(last, EpochClock::now(&sender.client)?))
                }
                _ if matters::is_cancelled(&sender.client, &voter.report, &after, id)? => {
                    ("cancelled", format!("Revision {id} is cancelled."))
                }
                _ => (
                    "closed",
                    "The vote is over; `ganglion subnet parameters` shows what is in force.".into(),
                ),
            };
            Ok(Summary::new(text, Detail::Undo(outcome)))
        })
    }
}

/// Returns the answers that make sense: each one's flag, and its label in a question.
fn choices(matter: &Matter) -> Vec<(&'static str, &'static str, Answer)> {
    let has_code = matter.digest().is_some();
    let can_play = matter.to_play().is_some_and(|(params, _)| PackageId::of(params).is_some());
    let may_approve = matter.may_vote && matter.stage == Stage::Proposed;
    let approve = if has_code && !matter.needs_care { "[a]pprove and allow" } else { "[a]pprove" };
    let all = [
        (has_code, ("diff", "[d]iff", Answer::Diff)),
        (can_play, ("try", "[t]ry it confined", Answer::Try)),
        (may_approve, ("approve", approve, Answer::Approve)),
        (has_code && !may_approve && !matter.is_allowed, ("allow", "[a]llow", Answer::Allow)),
        (matter.may_vote && matter.stage != Stage::Proposed, ("undo", "[u]ndo", Answer::Undo)),
    ];
    all.into_iter().filter_map(|(is_offered, choice)| is_offered.then_some(choice)).collect()
}

fn unknown(message: String) -> Failure {
    Failure::input(Code::RULE_NO_REVISION, message)
        .with_hint("Run `ganglion review` to list what is open.")
}

#[derive(Serialize)]
struct AnswerJson<'a> {
    id: u64,
    outcome: &'a str,
}
