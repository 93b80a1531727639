//! `ganglion verify`: checks a reward proof against a trusted checkpoint, without a node.

mod backward;

use std::fmt::Write as _;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use clap::Args;
use ganglion_api::TrackOutcome;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::footprint::{self, quoting_bytes};
use ganglion_base::text;
use ganglion_consensus::ledger::{ResultExtensions, ResultRow, State};
use ganglion_consensus::proof::{Checkpoint, ProofError, Proven};
use ganglion_runtime::proofs::{BackwardProof, FILE_BYTES_MAX, ProofFile, Refusal, check};
use ganglion_types::{CutId, Epoch, EpochProof, SubnetId};
use serde_json::{Value, json};

use crate::api::competition::PayoutOutcome;
use crate::api::types::MarkingReport;
use crate::cli::{Global, output};
use crate::manifest;

/// Properties that a proof cannot establish, listed in every report.
const NOT_CHECKED: [&str; 4] = [
    "that the checkpoint is right: you supplied it, and everything else depends on it",
    "that the items behind the cuts are still available",
    "that the roots follow from the items: replay the epoch for that",
    "that the last cut was anchored anywhere outside the subnet",
];
const PUBLISHER_NOT_CHECKED: &str =
    "that the publisher anchors only true cuts: you named it, and everything else depends on it";

/// Verify a proof of one row, without a node or keys
#[derive(Debug, Args)]
#[command(after_help = "\
A proof shows that one payment was certified, provided that you trust one cut id: the checkpoint.
Get the checkpoint from an independent source, never from the sender of the proof. Anyone can
publish an anchor, so an anchor replaces the checkpoint only with --anchor-publisher.

Examples:
  ganglion epoch prove 12 m1 > proof.json
  ganglion verify proof.json --genesis subnet.toml
  ganglion verify proof.json --checkpoint 8:9f86d0...
  ganglion verify proof.json --genesis subnet.toml --anchor-publisher 0xf39f...,0x7099... \\
    --anchor-rpc http://127.0.0.1:8545 --anchor-chain-id 31337 --anchor-contract 0x5fbd...
  ganglion anchor find 12 --json > anchors.json
  ganglion verify proof.json --checkpoint 8:9f86d0... --anchor anchors.json \\
    --anchor-rpc wss://node.example.org --anchor-genesis 0x91b1...")]
pub(crate) struct VerifyArgs {
    /// Proof file
    file: PathBuf,
    /// Trust this cut (block), given by its epoch and id
    #[arg(long, value_name = "EPOCH:CUTID", required_unless_present_any = ["genesis", "anchor_publisher"])]
    checkpoint: Option<String>,
    /// Trust the genesis of this manifest
    #[arg(long, value_name = "MANIFEST", conflicts_with = "checkpoint")]
    genesis: Option<PathBuf>,
    #[command(flatten)]
    anchored: super::anchored::AnchoredArgs,
}

/// The outcome of a valid proof.
struct Verified {
    report: Value,
    header: ResultExtensions,
    subnet: SubnetId,
    /// The cut that an anchor must name.
    cut: Checkpoint,
}

pub(crate) fn run(global: &Global, args: &VerifyArgs) -> Result<(), Failure> {
    let genesis = args.genesis.as_deref().map(genesis).transpose()?;
    let mut trusted = args.checkpoint.as_deref().map(checkpoint).transpose()?;
    let bytes = read(&args.file)?;
    if quoting_bytes(&bytes) > footprint::BYTES_MAX {
        let refusal = Refusal::Json("too many characters are not printable ASCII".into());
        return refuse(global, &refusal, false);
    }

    let is_backward = BackwardProof::is_in(&bytes);
    // With a trusted publisher, the manifest only names the subnet of a backward proof.
    if let Some(state) = &genesis
        && !(is_backward && args.anchored.has_publishers())
    {
        trusted = Some(Checkpoint { epoch: Epoch::GENESIS, cut: state.head() });
    }

    let verified =
        if is_backward { backward::verify(&bytes, trusted) } else { forward(&bytes, trusted) };
    let Verified { mut report, header, subnet, cut } = match verified {
        Ok(found) if genesis.is_some_and(|state| *state.subnet() != found.subnet) => {
            let error = ProofError::Subnet { epoch: found.cut.epoch };
            return refuse(global, &error.into(), is_backward);
        }
        Ok(found) => found,
        Err(refusal) => return refuse(global, &refusal, is_backward),
    };

    if trusted.is_none() {
        report["not_checked"][0] = PUBLISHER_NOT_CHECKED.into();
        if args.genesis.is_none()
            && let Some(list) = report["not_checked"].as_array_mut()
        {
            list.insert(1, "that this is your subnet: compare its id, or add --genesis".into());
        }
    }
    args.anchored.check(subnet, cut, &bytes, &mut report)?;
    if global.json { output::print_json(&report) } else { output::print(&text(&report, &header)) }
}

/// Verifies a forward proof. Without a trusted cut, the caller must check its anchor.
fn forward(bytes: &[u8], trusted: Option<Checkpoint>) -> Result<Verified, Refusal> {
    let checkpoint = match trusted {
        Some(checkpoint) => checkpoint,
        None => ProofFile::parse(bytes)?.checkpoint,
    };
    let (proof, proven, header) = check(bytes, checkpoint)?;
    let mut report = report(&proof, &proven, checkpoint);
    if let Some(header) = header {
        report["header"] = json!(PayoutOutcome::from(header));
        let tracks = TrackOutcome::all(&header);
        if !tracks.is_empty() {
            report["header"]["tracks"] = json!(tracks);
        }
    }
    let cut = Checkpoint { epoch: proven.epoch, cut: proven.cut };
    Ok(Verified { report, header: header.unwrap_or_default(), subnet: proof.subnet, cut })
}

fn refuse(global: &Global, refusal: &Refusal, is_backward: bool) -> Result<(), Failure> {
    if global.json {
        output::print_json(&refusal_json(refusal))?;
    }
    let message = format!("proof verification failed ({}): {refusal}", refusal.code());
    let failure = Failure::check(Code::PROOF_REFUSED, message);
    if is_backward && let Refusal::Proof(ProofError::Checkpoint { epoch, .. }) = refusal {
        return Err(failure.with_hint(format!(
            "This proof runs backwards. Give --checkpoint the cut from `ganglion epoch show {epoch}` \
             on a node that you trust, or use --anchor-rpc with --anchor-publisher."
        )));
    }
    Err(failure)
}

fn genesis(path: &Path) -> Result<State, Failure> {
    State::genesis(Arc::new(manifest::load(path)?)).map_err(|_| {
        Failure::input(Code::MANIFEST_NO_SUBNET, "cannot build a genesis state from the manifest")
    })
}

fn checkpoint(text: &str) -> Result<Checkpoint, Failure> {
    let text = text::trim(text);
    let parsed = text.split_once(':').and_then(|(epoch, cut)| {
        Some(Checkpoint { epoch: Epoch::new(epoch.parse().ok()?), cut: CutId::from_hex(cut)? })
    });
    parsed.ok_or_else(|| {
        Failure::input(Code::CHECKPOINT_FORM, format!("invalid checkpoint {text:?}"))
    })
}

/// Reads a proof file and converts it to UTF-8. Oversized or binary content is returned unchanged,
/// so that the verifier rejects it.
fn read(path: &Path) -> Result<Vec<u8>, Failure> {
    let limit = u64::try_from(FILE_BYTES_MAX).unwrap_or(u64::MAX).saturating_add(1);
    let mut bytes = Vec::new();
    let read = std::fs::File::open(path).and_then(|file| file.take(limit).read_to_end(&mut bytes));
    match read {
        Ok(size) if size > FILE_BYTES_MAX => Ok(bytes),
        Ok(_) => Ok(text::decode(bytes.clone()).map_or(bytes, String::into_bytes)),
        Err(error) => Err(Failure::input(
            Code::PROOF_FORM,
            format!("cannot read {}: {error}", path.display()),
        )),
    }
}

fn refusal_json(refusal: &Refusal) -> Value {
    json!({
        "schema": "ganglion/verify/1",
        "holds": false,
        "code": refusal.code(),
        "reason": refusal.to_string(),
    })
}

fn row_json(row: &[u8]) -> Option<Value> {
    ResultRow::from_bytes(row).map(|row| {
        let mut shown = json!({
            "coldkey": row.coldkey.to_string(),
            "paid_rao": output::rao_json(row.paid),
            "paid": row.paid.to_string(),
            "consensus": row.consensus,
            "incentive": row.incentive,
            "dividends": row.dividends,
        });
        if let Some(assessment) = row.marking {
            shown["marking"] = json!(MarkingReport::from(assessment));
        }
        shown
    })
}

fn report(proof: &EpochProof, proven: &Proven, checkpoint: Checkpoint) -> Value {
    json!({
        "schema": "ganglion/verify/1",
        "holds": true,
        "subnet": proof.subnet.to_hex(),
        "checkpoint": {"epoch": checkpoint.epoch.get(), "cut_id": checkpoint.cut.to_hex()},
        "epoch": proven.epoch.get(),
        "cut": proven.cut.to_hex(),
        "uid": proven.uid.get(),
        "hotkey": proof.hotkey.to_string(),
        "row": row_json(&proof.row),
        "checked": checked(proven),
        "not_checked": NOT_CHECKED,
    })
}

fn checked(proven: &Proven) -> Vec<String> {
    let Proven { cuts, certificates, signatures, committees, .. } = proven;
    vec![
        "every part is canonically encoded, and the checkpoint's cut has the given id".into(),
        format!("{cuts} cuts form an unbroken chain from the checkpoint in this subnet"),
        format!("{committees} committees match the ones that the preceding cuts commit to"),
        format!(
            "{certificates} certificates hold more than 2/3 of stake, {signatures} strict ed25519 \
             signatures bound to this subnet; cuts between them are bound by their successors"
        ),
        "the row is included in the result of the last cut and names the hotkey".into(),
    ]
}

fn text(report: &Value, header: &ResultExtensions) -> String {
    let mut text = String::new();
    let string = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    let mut line = |name: &str, value: String| {
        let _ = writeln!(text, "{name:11} {}", text::line(&value));
    };

    if let Some(era) = report.get("era") {
        line("proven", format!("the era of epochs {} to {}", era["first"], era["last"]));
        line("coldkey", string(&report["coldkey"]));
        for name in ["mining", "validating", "delegators"] {
            line(name, format!("{} units", string(&report["pay"][name])));
        }
    } else {
        line("proven", format!("epoch {}, uid {}", report["epoch"], report["uid"]));
        line("hotkey", string(&report["hotkey"]));
    }
    if report["row"].is_object() {
        let row = &report["row"];
        line("paid", format!("{} units to {}", string(&row["paid"]), string(&row["coldkey"])));
        if let Some(reason) = row["marking"]["reason"].as_str() {
            line("marking", reason.into());
        }
    }
    for (name, value) in super::payout::lines(&(*header).into(), &TrackOutcome::all(header)) {
        line(name, value);
    }

    line("subnet", string(&report["subnet"]));
    if report["direction"] != "backward" {
        line("cut", string(&report["cut"]));
    }
    let start = &report["checkpoint"];
    line("checkpoint", format!("epoch {}, cut {}", start["epoch"], string(&start["cut_id"])));
    if report["anchor"].is_object() {
        let anchor = &report["anchor"];
        let chain = string(&anchor["chain"]);
        let height = string(&anchor["height"]);
        line("anchored", format!("by {} on {chain}, block {height}", string(&anchor["publisher"])));
        line("transaction", string(&anchor["transaction"]));
        line("since", format!("Unix time {} by the chain's clock", string(&anchor["time"])));
    }

    for (name, list) in [("checked", "checked"), ("NOT checked", "not_checked")] {
        for entry in report[list].as_array().into_iter().flatten() {
            line(name, string(entry));
        }
    }
    text
}
