//! `ganglion status`: shows a running node's state and serves as a readiness or liveness probe.

use std::fmt::Write as _;

use clap::Args;
use ganglion_api::competition::show_percent;
use ganglion_api::condition::{NoticeLevel, Scoring};
use ganglion_api::rounds::Rounds;
use ganglion_api::states::{Phase, WorkerStatus};
use ganglion_api::types::{Amount, JoinStatus, Ready, Status, SyncStatus};
use ganglion_api::{Client, IntendedRole, OwnOutcomes, OwnTrack};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::text::{self, counted};
use ganglion_base::units::{now_ms, show_ms, show_time};
use ganglion_runtime::status::condition::missing_text;
use ganglion_runtime::status::connectivity::{reached_text, unreachable_text};
use serde::Serialize;

use crate::cli::common::api::ApiArgs;
use crate::cli::common::clock::EpochClock;
use crate::cli::common::tables::{short_hash, short_units};
use crate::cli::steps::entering::status::status_text;
use crate::cli::steps::prizes::lines;
use crate::cli::{Global, output};

/// Show the status of a node and its subnet.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  ganglion status
  ganglion status --api http://127.0.0.1:7881 --json
  ganglion status --ready                            exit code 0 if the node is ready, else 1
  ganglion status --live                             exit code 0 if the node's process responds")]
pub(crate) struct StatusArgs {
    /// Only check whether the node is ready; the exit code is 1 if not
    #[arg(long, conflicts_with = "live")]
    ready: bool,
    /// Only check whether the node's process responds, as a liveness probe
    #[arg(long)]
    live: bool,
    #[command(flatten)]
    api: ApiArgs,
}

#[derive(Serialize)]
struct Liveness {
    live: bool,
}

pub(crate) fn run(global: &Global, args: &StatusArgs) -> Result<(), Failure> {
    let client = args.api.client(global)?;
    if args.live {
        client.live()?;
        if global.json {
            return output::print_json(&output::tagged("ganglion/live/1", Liveness { live: true }));
        }
        return output::print("live\n");
    }
    if args.ready {
        return ready(global, &client.readiness()?);
    }

    let status = client.status()?;
    if global.json {
        return output::print_json(&status);
    }
    let ready = client.readiness()?;
    // A published explorer does not serve this route.
    let rounds = client.rounds(Some(2)).unwrap_or_default();
    let prizes = lines::lines(&client).into_iter().chain(lines::missing_payee(&client));
    let more = entry(&client, &status).into_iter().chain(prizes);
    let more = more.map(|(name, value)| format!("{name:10} {}\n", text::line(&value)));
    output::print(&(text(&status, &ready, &rounds) + &more.collect::<String>()))
}

/// Returns the line on the node's own submission, if it has one.
fn entry(client: &Client, status: &Status) -> Option<(&'static str, String)> {
    let row = client.submission(status.uid?).ok()?;
    Some(("entry", status_text(&row, EpochClock::of(status))))
}

/// Reports readiness through the exit code, and prints the reasons if the node is not ready.
fn ready(global: &Global, ready: &Ready) -> Result<(), Failure> {
    if global.json {
        output::print_json(ready)?;
    }
    match &ready.reasons[..] {
        _ if ready.ready && global.json => Ok(()),
        _ if ready.ready => output::print("ready\n"),
        reasons => {
            Err(Failure::check(Code::NOT_READY, format!("not ready: {}", reasons.join("; "))))
        }
    }
}

fn joining(join: &JoinStatus) -> String {
    let JoinStatus { cut, epoch, chunks, chunks_all, bytes, bytes_all, bytes_per_second, eta_s } =
        join;
    if *chunks_all == 0 {
        return format!("certified cuts followed up to epoch {cut} of {epoch}");
    }
    let rate = bytes_per_second.map_or_default(|rate| {
        let left = eta_s.map_or_default(|left| format!(", {left} s left"));
        format!(", {rate} bytes/s{left}")
    });
    format!(
        "state of epoch {epoch}: {chunks} of {chunks_all} chunks, {bytes} of {bytes_all} bytes{rate}"
    )
}

fn sync_text(sync: &SyncStatus) -> String {
    let SyncStatus { verified, left, epochs_per_second, eta_s } = sync;
    let speed = match (epochs_per_second, eta_s) {
        (Some(rate), Some(eta)) => format!("{rate:.0} per second, {eta} s left"),
        _ => "no answer yet".into(),
    };
    format!("{left} epochs are missing, {verified} were fetched and verified; {speed}")
}

fn worker(status: &Status) -> String {
    match (&status.worker, &status.worker_log) {
        (WorkerStatus::Starting, Some(line)) => format!("loading: {line}"),
        (WorkerStatus::Starting, None) => "loading".into(),
        (state, _) => state.to_string(),
    }
}

fn track(own: &OwnTrack) -> String {
    if own.share_ppm == 0 {
        return format!("{}, retired", own.name);
    }
    let rank = own.rank.map_or_default(|rank| format!("; rank {rank} of {}", own.miners));
    format!("{}, with {} of the miners' pay{rank}", own.name, show_percent(own.share_ppm))
}

/// Describes the role that the node is meant to have, and how long ago its work last counted.
fn duty(own: &OwnOutcomes, now: u64) -> String {
    let role = match own.intended_role {
        IntendedRole::Validator => "validate",
        IntendedRole::Miner => "mine",
        IntendedRole::Contestant => "compete",
        IntendedRole::Standby => "stand by, until it has a uid to mine or a seat to validate",
        IntendedRole::Retired => "observe, since its uid was rotated to another hotkey",
        IntendedRole::Observer => "observe",
        IntendedRole::Unknown => "have a role that this version does not know",
    };
    let times = [
        ("list", own.list_certified_ms),
        ("weights", own.weights_certified_ms),
        ("scores", own.scored_ms),
    ];
    let ages = times.into_iter().filter_map(|(work, time)| {
        let age = now.saturating_sub(time?).max(1).next_multiple_of(1_000);
        Some(format!("; {work} up to date {} ago", show_ms(age)))
    });
    role.to_owned() + &ages.collect::<String>()
}

fn epoch(report: &Status) -> String {
    if report.phase == Phase::Joining {
        return "none yet: this node is joining".into();
    }
    let next = if report.current {
        format!("closing {}", report.closing)
    } else {
        "NOT CURRENT: the subnet may be further, and all figures are of this epoch".into()
    };
    format!("{} certified, cut {}; {next}", report.epoch, short_hash(&report.cut))
}

fn phase(status: &Status, now: u64) -> String {
    let timing = match (&status.phase, status.deadline_in_ms) {
        (Phase::Waiting, _) if now < status.genesis_time => format!(
            "; genesis is at {}, in {} by this machine's clock",
            show_time(status.genesis_time),
            show_ms((status.genesis_time - now).next_multiple_of(1_000))
        ),
        (Phase::Joining | Phase::CatchingUp, _) => String::new(),
        (_, 0) => "; the window has closed".into(),
        (_, ms) => format!(
            "; the window closes in {:.1} s",
            std::time::Duration::from_millis(ms).as_secs_f64()
        ),
    };
    let voting = status.round.map_or_default(|round| format!(", voting round {round}"));
    format!("{}{voting}{timing}; epochs of {}", status.phase, show_ms(status.epoch_ms))
}

fn signing(status: &Status) -> String {
    if status.signing { "yes".into() } else { format!("no: {}", status.signing_reason) }
}

fn stake(report: &Status) -> String {
    if report.phase == Phase::Joining {
        return "unknown until this node has joined".into();
    }
    let online = match &report.presence {
        Some(presence) => {
            format!("{} online ({} %)", short_units(presence.online_rao), presence.percent())
        }
        None => "online unknown".into(),
    };
    format!(
        "{} units in the committee, {online}; over {} needed to certify, {} offline halts it",
        short_units(report.stake_total_rao),
        short_units(Amount(report.stake_to_certify_rao.0.saturating_sub(1))),
        short_units(report.stake_to_halt_rao),
    )
}

fn scoring(stake: &Scoring) -> String {
    let scores = stake.scoring_rao.0;
    let stopped = stake.stopped_rao.0;
    let total = stake.total_rao.0;
    let unknown = total.saturating_sub(scores).saturating_sub(stopped);
    let parts = [
        (scores, "scored recently"),
        (stopped, "has stopped"),
        (unknown, "has not been seen scoring yet"),
    ];
    let parts = parts.into_iter().filter(|(rao, _)| *rao > 0).map(|(rao, what)| {
        format!("{} % of the stake {what}", u128::from(rao) * 100 / u128::from(total.max(1)))
    });
    parts.collect::<Vec<_>>().join(", ")
}

/// Returns the node's notices with their codes, which the manual uses, followed by any readiness
/// reasons and warnings that do not duplicate a notice.
fn findings(report: &Status, ready: &Ready) -> Vec<(&'static str, String)> {
    let notices = report.notices.iter().map(|notice| {
        let label = match notice.level {
            NoticeLevel::Problem => "PROBLEM",
            NoticeLevel::Warning => "warning",
            NoticeLevel::Info => "notice",
        };
        (label, format!("{} [{}]", notice.text, notice.code))
    });
    let reasons = ready.reasons.iter().map(|reason| ("NOT READY", reason.clone()));
    let warnings = ready.warnings.iter().map(|warning| ("warning", warning.clone()));
    let unpaid = report.track.iter().filter_map(|own| Some(("unpaid", own.unpaid.clone()?)));
    let is_new =
        |(_, text): &(&str, String)| report.notices.iter().all(|notice| notice.text != *text);
    notices.chain(reasons.chain(warnings).chain(unpaid).filter(is_new)).collect()
}

fn text(report: &Status, ready: &Ready, rounds: &Rounds) -> String {
    let mut text = String::new();
    let mut line = |name: &str, value: String| {
        let _ = writeln!(text, "{name:10} {}", text::line(&value));
    };

    let uid = report.uid.map_or_default(|uid| format!(" uid {uid}"));
    let role = match &report.phase {
        Phase::Joining => "role unknown".into(),
        _ => format!("{}{uid}", report.role),
    };
    let subnet = short_hash(&report.subnet);
    line("subnet", format!("{} ({subnet}), task {}", report.name, report.task));
    line("node", format!("{role}, {}", report.hotkey));
    if let Some(own) = &report.outcomes {
        line("meant to", duty(own, now_ms()));
    }
    if let Some(own) = &report.track {
        line("track", track(own));
    }
    line("version", report.version.clone());

    line("epoch", epoch(report));
    line("phase", phase(report, now_ms()));
    if let Some(join) = &report.joining {
        line("joining", joining(join));
    }
    if let Some(sync) = &report.sync {
        line("behind", sync_text(sync));
    }
    line("signing", signing(report));
    line("worker", worker(report));
    let mut reports = rounds.rounds.iter();
    if let Some(round) = reports.find(|round| round.finished) {
        line("round", format!("{}: {}", round.epoch, round.summary));
    }
    if let Some(latest) = &rounds.latest_scores {
        line("score", super::rounds::score_line(latest));
    }

    line("peers", format!("{} connected", report.peers));
    if let Some(reached) = reached_text(report) {
        line("reached", reached);
    }
    if let Some(peers) = unreachable_text(report) {
        line("no route", format!("to {peers}: offline, or cut off by the network"));
    }
    line("stake", stake(report));
    if let Some(presence) = report.presence.as_ref().filter(|presence| !presence.missing.is_empty())
    {
        line("missing", missing_text(presence));
    }
    if let Some(stake) = &report.scoring {
        line("scoring", scoring(stake));
    }
    line("missed", format!("{} since it started", counted(report.missed, "epoch")));
    for fork in &report.forks {
        let cuts = fork.cuts.join(" and ");
        let cuts = if cuts.is_empty() { "the stored proof is damaged".into() } else { cuts };
        line("FORKED", format!("epoch {} has two certified cuts: {cuts}", fork.epoch));
    }

    // Link-local addresses are never advertised, and a container host has hundreds.
    for address in report.listen.iter().filter(|address| !address.starts_with("/ip6/fe80:")) {
        line("listening", address.clone());
    }
    if report.is_hidden() && report.network.is_none() {
        line("hidden", "the node is behind NAT and has no relay yet".into());
    }
    for (label, finding) in findings(report, ready) {
        line(label, finding);
    }
    text
}
