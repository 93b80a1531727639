//! `ganglion db verify`: checks the integrity of a stopped node's data.

use std::fmt::Write as _;

use clap::Args;
use ganglion_admin::backup::beside_store;
use ganglion_admin::recover::damaged_files;
use ganglion_admin::relaunch::handover;
use ganglion_base::diagnostics::{Code, Diagnostic};
use ganglion_base::exit::Failure;
use ganglion_base::text::counted;
use ganglion_persist::verify::{Verified, Walk, verify};
use ganglion_storage::{OpenError, Recovered, SigningStatus};
use serde::Serialize;

use crate::cli::common::meter::Meter;
use crate::cli::common::stopped_node::{NodeArgs, open_store};
use crate::cli::{Global, output};
use crate::node::NodeError;

#[derive(Debug, Args)]
pub(in crate::cli) struct VerifyArgs {
    #[command(flatten)]
    node: NodeArgs,
}

pub(super) fn run(global: &Global, args: &VerifyArgs) -> Result<(), Failure> {
    let (config, manifest) = args.node.resolve(global)?;
    let recover = format!("Run `ganglion recover {}`.", args.node.flag());
    let subnet = *manifest.subnet_id().as_bytes();
    let (store, found) = match open_store(&config.data_dir, subnet) {
        Ok(opened) => opened,
        Err(error @ OpenError::Damaged { .. }) => {
            let damaged = Diagnostic::new(Code::DAMAGED, error.to_string()).with_hint(recover);
            return report(global, &Verified::default(), &[damaged]);
        }
        Err(error) => return Err(NodeError::from(error).into()),
    };
    let mut meter = Meter::new();
    let mut walked = None;
    let verified = verify(store.reader(), &manifest, &mut |walk, done, all| {
        if walked.replace(walk) != Some(walk) {
            meter.restart();
        }
        let what = match walk {
            Walk::Epochs => "epochs",
            Walk::State => "state",
            Walk::Snapshots => "snapshots",
        };
        meter.show(what, done, all);
    })
    .map_err(NodeError::from)?;
    meter.end();
    let lost = store.reader().backfill().lost_items();
    if !lost.ranges().is_empty() {
        output::note(&format!("A repair removed {lost}, which no peer has fully replaced."));
    }

    let damaged = |message| Diagnostic::new(Code::DAMAGED, message).with_hint(&recover);
    let wrong = verified.wrong.iter();
    let wrong = wrong.map(|wrong| format!("{}, epoch {}: {}", wrong.part, wrong.epoch, wrong.what));
    let mut faults: Vec<Diagnostic> = wrong.map(damaged).collect();
    let files = damaged_files(&config.data_dir, &manifest).map_err(NodeError::from)?;
    faults.extend(files.iter().map(|(name, damage)| damaged(format!("{name}: {damage}"))));
    // A parent never signs again, and a backup has left out its record.
    if !config.data_dir.join(handover::MARK).exists() {
        faults.extend(signing_fault(&found));
    }
    for (name, reason) in beside_store(&config.data_dir)? {
        let hint =
            "`ganglion recover` does not repair this file; see docs/recovery/damaged-data.md.";
        faults.push(damaged(format!("{}: {reason}", name.display())).with_hint(hint));
    }
    let forks = store.forks().map_err(NodeError::from)?;
    faults.extend(forks.into_iter().filter(|(_, proof)| proof.is_none()).map(|(epoch, _)| {
        damaged(format!("forks, epoch {epoch}: the proof of its two cuts is damaged"))
    }));
    report(global, &verified, &faults)
}

/// Reports damage to the agreement log or the watermark.
fn signing_fault(found: &Recovered) -> Option<Diagnostic> {
    let fault = |message: String| Some(Diagnostic::new(Code::VOTES_LOST, message));
    match (&found.standing, found.watermark) {
        (SigningStatus::Whole { .. }, _) => None,
        // In the next two cases signing is disabled deliberately, not by damage.
        (standing, _) if standing.is_retired() => None,
        (_, Some(mark)) if mark.ahead => None,
        (SigningStatus::MuteThrough { epoch }, Some(mark)) if mark.epoch > *epoch => {
            fault(format!(
                "agreement log, epoch {}: it is incomplete, but this node had not voted there",
                mark.epoch
            ))
        }
        (SigningStatus::MuteThrough { epoch }, _) => fault(format!(
            "agreement log, epoch {epoch}: it lacks votes that this node may have sent"
        )),
        (SigningStatus::MuteUnknown, _) => {
            fault("watermark: it is missing, or both its slots are damaged".into())
        }
    }
}

#[derive(Serialize)]
struct Report<'a> {
    holds: bool,
    epochs: u64,
    epochs_with_items: u64,
    items: u64,
    certificates: u64,
    certificates_of_unknown_committee: u64,
    result_rows: u64,
    state_rows: u64,
    snapshots: u64,
    wrong: Vec<Fault<'a>>,
}

#[derive(Serialize)]
struct Fault<'a> {
    what: &'a str,
    cure: &'a str,
}

fn report(global: &Global, verified: &Verified, faults: &[Diagnostic]) -> Result<(), Failure> {
    if global.json {
        let wrong = faults.iter().map(|fault| Fault { what: &fault.sentence, cure: &fault.cure });
        let report = Report {
            holds: faults.is_empty(),
            epochs: verified.epochs,
            epochs_with_items: verified.whole,
            items: verified.items,
            certificates: verified.certificates,
            certificates_of_unknown_committee: verified.committee_unknown,
            result_rows: verified.results,
            state_rows: verified.state_rows,
            snapshots: verified.snapshots,
            wrong: wrong.collect(),
        };
        output::print_json(&output::tagged("ganglion/db-verify/1", report))?;
    } else {
        let mut text = format!(
            "checked {}, {} with items ({}); {}, {}, {} of state, {}\n",
            counted(verified.epochs, "epoch"),
            verified.whole,
            verified.items,
            counted(verified.certificates, "certificate"),
            counted(verified.results, "result row"),
            counted(verified.state_rows, "row"),
            counted(verified.snapshots, "snapshot")
        );
        if verified.committee_unknown > 0 {
            let count = counted(verified.committee_unknown, "certificate");
            let _ = writeln!(
                text,
                "{count} came from a committee unknown to this node, as is normal after \
                 a snapshot or pruning"
            );
        }
        text += if faults.is_empty() { "all checks passed\n" } else { "some checks FAILED\n" };
        output::print(&text)?;
    }

    let Some((first, others)) = faults.split_first() else { return Ok(()) };
    for other in others {
        output::note(&format!("also: {}", other.sentence));
    }
    Err(Failure::check(first.code, first.sentence.as_str()).with_hint(&first.cure))
}
