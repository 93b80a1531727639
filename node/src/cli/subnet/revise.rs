//! `ganglion subnet revise`, `approve` and `withdraw`: voting on parameter changes.

use std::fmt::Write as _;

use clap::Args;
use ganglion_api::types::InForce;
use ganglion_base::exit::Failure;
use ganglion_base::text::line;
use ganglion_config::{TrackChanges, parameters};
use ganglion_consensus::ledger::{OWNER_DELAY, closes_registration};
use ganglion_types::{Change, Epoch, Operation, Parameter, ParameterClass};

use crate::cli::common::tables::units;
use crate::cli::steps::project::fork_trial::require_forks;
use crate::cli::steps::project::joined::Joined;
use crate::cli::steps::signing::summary::{Detail, Summary};
use crate::cli::steps::subnet::{heats, marking, payout, registry, tracks};
use crate::cli::steps::voting::sending::{send_approval, send_proposal};
use crate::cli::steps::voting::task_params::TaskParamsArgs;
use crate::cli::steps::voting::voter::{NEEDS_NEW_LAUNCH, Voter, VoterArgs, may_be_stuck};
use crate::cli::steps::voting::{consequences, upgrade};
use crate::cli::{Global, output};

/// Maximum number of other voters that a note lists.
const VOTERS_SHOWN: usize = 8;

/// Propose new parameters for the subnet.
#[derive(Debug, Args)]
pub(crate) struct ReviseArgs {
    /// Parameters to change, with the names and units of the manifest, such as kappa=40000
    #[arg(
        required_unless_present_any = ["task_params", "tracks"],
        conflicts_with_all = ["task_params", "tracks"],
        value_name = "NAME=VALUE"
    )]
    changes: Vec<String>,
    #[command(flatten)]
    task_params: TaskParamsArgs,
    #[command(flatten)]
    tracks: TrackChanges,
    /// Epoch in which the changes take effect [default: the earliest allowed]
    #[arg(long, value_name = "EPOCH")]
    effective: Option<u64>,
    #[command(flatten)]
    sign: VoterArgs,
}

/// Approve or withdraw a proposed revision.
#[derive(Debug, Args)]
pub(crate) struct PendingArgs {
    /// Number of the revision; see `ganglion subnet revisions`
    id: u64,
    #[command(flatten)]
    sign: VoterArgs,
}

pub(crate) fn revise(global: &Global, args: &ReviseArgs) -> Result<(), Failure> {
    let mut changes = parameters::parse_all(&args.changes)?;
    let voter = Voter::new(global, &args.sign)?;
    let sender = &voter.sender;
    let before = &voter.report;
    let signer = voter.signer.address();
    let report: &InForce = &sender.client.parameters()?;

    check_changes(&voter, report, &mut changes)?;

    let params = if args.task_params.is_given() {
        Some(args.task_params.resolve(sender, report, before)?)
    } else {
        None
    };
    let tracks = if args.tracks.is_given() {
        Some(tracks::proposal(&voter, report, &args.tracks)?)
    } else {
        None
    };

    let has_leader_rule = payout::has_leader_rule(report);
    let owner_decides = !has_leader_rule
        && (params.is_some() || class(&changes) == ParameterClass::Owner)
        && before.owner.as_deref() == Some(signer.as_str());
    let delay = if !owner_decides || params.is_some() {
        before.revision_delay
    } else if closes_registration(&changes) {
        OWNER_DELAY
    } else {
        before.owner_delay
    };
    let earliest = before.epoch.saturating_add(delay);
    let effective = args.effective.map_or(earliest, |epoch| epoch.max(earliest));
    if args.effective.is_some_and(|epoch| epoch < earliest) {
        output::note(&format!("Note: epoch {earliest} is the earliest allowed; using it instead."));
    }

    let committee = changes.iter().filter_map(|change| Parameter::of(change.parameter));
    let names: Vec<&str> = committee
        .filter(|parameter| parameter.class == ParameterClass::Committee)
        .map(|parameter| parameter.name)
        .chain(tracks.is_some().then_some("A change of tracks"))
        .collect();
    output::note(&approval_note(&names, &voter, owner_decides, has_leader_rule));

    for change in changes.iter().filter(|change| change.parameter == consequences::RULES.number) {
        require_forks(global, &args.sign.sign.send.api, change.value)?;
    }

    let effective = Epoch::new(effective);
    let operation = match (params, tracks) {
        (Some(params), _) => Operation::ReviseTaskParams { effective, params },
        (_, Some(tracks)) => Operation::ReviseTracks { effective, tracks },
        (None, None) => Operation::Revise { effective, changes },
    };
    send_proposal(&voter, operation)
}

/// Completes the changes with what they require, and refuses or warns of their consequences.
fn check_changes(
    voter: &Voter<'_>,
    now: &InForce,
    changes: &mut Vec<Change>,
) -> Result<(), Failure> {
    let sender = &voter.sender;
    let node = Joined::competition(sender.global, &sender.args.api);
    consequences::check_rules(now, changes)?;
    consequences::restrict_seats(
        &sender.client,
        (now, node.as_ref().map(|node| &node.manifest)),
        changes,
    )?;

    payout::check_revision(now, changes)?;
    consequences::check_validators(now, changes)?;
    consequences::check_test_data(&sender.client, now, changes)?;
    node.map_or(Ok(()), |node| heats::require_room(&node, changes))?;

    consequences::warn_of_privacy(now, changes);
    consequences::warn_of_heats(now, changes);
    consequences::warn_of_gpu(now, changes);
    consequences::warn_of_raised_rules(now, changes);
    consequences::suggest_safer_values(&sender.client, now, changes);
    marking::warn_of_revision(now, changes);
    consequences::note_durations(now, changes);
    registry::warn_of_revision(&voter.report, changes);
    Ok(())
}

pub(crate) fn approve(global: &Global, args: &PendingArgs) -> Result<(), Failure> {
    let voter = Voter::new(global, &args.sign)?;
    upgrade::show_to_voter(&voter, args.id)?;
    if let Some(changes) = tracks::pending(&voter.sender.client, &voter.report, args.id)? {
        output::note(&format!("Tracks:\n{}", changes.trim_end()));
    }
    send_approval(&voter, args.id)
}

pub(crate) fn withdraw(global: &Global, args: &PendingArgs) -> Result<(), Failure> {
    let voter = Voter::new(global, &args.sign)?;
    let operation = Operation::Withdraw { revision: args.id };
    voter.send(operation, |_| {
        Ok(Summary::new(format!("Revision {} is withdrawn.", args.id), Detail::Withdrawn(args.id)))
    })
}

/// Returns the approval class of a revision: `Committee` if any of its changes requires that.
fn class(changes: &[Change]) -> ParameterClass {
    let classes = changes.iter().filter_map(|change| Parameter::of(change.parameter));
    classes.map(|parameter| parameter.class).max().unwrap_or(ParameterClass::Committee)
}

/// `names` are the changes that only the committee can make.
fn approval_note(
    names: &[&str],
    voter: &Voter<'_>,
    owner_decides: bool,
    has_leader_rule: bool,
) -> String {
    if owner_decides {
        return "The owner alone decides this.".into();
    }

    let state = &voter.report;
    let mut text = if !names.is_empty() {
        format!(
            "{} {} decided by the committee: this revision",
            names.join(", "),
            verb(names.len())
        )
    } else if has_leader_rule {
        "Under the leader rule the committee decides everything: this revision".to_owned()
    } else if state.owner.is_none() {
        "The subnet has no owner, so this revision".to_owned()
    } else {
        "Only the owner can decide this alone; your revision".to_owned()
    };

    let (own, others) = voter.stakes();
    let _ = write!(
        text,
        " needs approvals with {} of the committee's {} units; yours has {}.",
        units(state.needed_rao),
        units(state.committee_rao),
        units(own)
    );
    if own < state.needed_rao && !others.is_empty() {
        text.push_str(" Other eligible voters:");
        for (key, stake) in others.into_iter().take(VOTERS_SHOWN) {
            let _ = write!(text, "\n  {} with {} units", line(key), units(stake));
        }
        if may_be_stuck(&voter.report) {
            let _ = write!(text, "\n{NEEDS_NEW_LAUNCH}");
        }
    }
    text
}

const fn verb(names: usize) -> &'static str {
    if names == 1 { "is" } else { "are" }
}
