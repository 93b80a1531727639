//! `ganglion verify`: checks a reward proof against a trusted checkpoint, without a node.

mod report;

use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use clap::Args;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::footprint::{self, quoting_bytes};
use ganglion_base::text;
use ganglion_config::manifest;
use ganglion_consensus::ledger::State;
use ganglion_consensus::proof::{Checkpoint, ProofError, Proven};
use ganglion_runtime::proofs::{BackwardProof, Claim, FILE_BYTES_MAX, ProofFile, Refusal, check};
use ganglion_types::{CutId, Epoch, SubnetId};
use serde::Serialize;

use self::report::{Header, Report};
use crate::cli::{Global, output};

const SCHEMA: &str = "ganglion/verify/1";
const CANONICAL: &str =
    "every part is canonically encoded, and the checkpoint's cut has the given id";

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
    report: Report,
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

    let verified = if is_backward { backward(&bytes, trusted) } else { forward(&bytes, trusted) };
    let Verified { mut report, subnet, cut } = match verified {
        Ok(found) if genesis.is_some_and(|state| *state.subnet() != found.subnet) => {
            let error = ProofError::Subnet { epoch: found.cut.epoch };
            return refuse(global, &error.into(), is_backward);
        }
        Ok(found) => found,
        Err(refusal) => return refuse(global, &refusal, is_backward),
    };

    if trusted.is_none() {
        report.trust_publisher(args.genesis.is_some());
    }
    if let Some(anchor) = args.anchored.check(subnet, cut, &bytes)? {
        report.add_anchor(anchor);
    }
    if global.json {
        return output::print_json(&output::tagged(SCHEMA, report));
    }
    output::print(&report.text())
}

/// Verifies a forward proof. Without a trusted cut, the caller must check its anchor.
fn forward(bytes: &[u8], trusted: Option<Checkpoint>) -> Result<Verified, Refusal> {
    let checkpoint = match trusted {
        Some(checkpoint) => checkpoint,
        None => ProofFile::parse(bytes)?.checkpoint,
    };
    let (proof, proven, header) = check(bytes, checkpoint)?;
    let cut = Checkpoint { epoch: proven.epoch, cut: proven.cut };
    let claim = Claim::Payout {
        epoch: proven.epoch,
        uid: proven.uid,
        hotkey: proof.hotkey,
        row: proof.row,
    };
    let mut report = Report::new(proof.subnet, checkpoint, cut, claim, checked(&proven));
    report.header = header.map(Header::from);
    Ok(Verified { report, subnet: proof.subnet, cut })
}

/// Verifies a backward proof. Without a trusted cut, the caller must check its anchor.
fn backward(bytes: &[u8], trusted: Option<Checkpoint>) -> Result<Verified, Refusal> {
    let proof = BackwardProof::parse(bytes)?;
    let cut = trusted.unwrap_or(proof.checkpoint);
    let checked = vec![
        CANONICAL.into(),
        "Merkle paths lead from that cut back to the row, so no signature is relied on".into(),
    ];
    let mut report = Report::new(proof.subnet, cut, cut, proof.verify(cut)?, checked);
    report.direction = Some("backward");
    Ok(Verified { report, subnet: proof.subnet, cut })
}

#[derive(Serialize)]
struct Refused {
    holds: bool,
    code: &'static str,
    reason: String,
}

fn refuse(global: &Global, refusal: &Refusal, is_backward: bool) -> Result<(), Failure> {
    if global.json {
        let report = Refused { holds: false, code: refusal.code(), reason: refusal.to_string() };
        output::print_json(&output::tagged(SCHEMA, report))?;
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

fn checked(proven: &Proven) -> Vec<String> {
    let Proven { cuts, certificates, signatures, committees, .. } = proven;
    vec![
        CANONICAL.into(),
        format!("{cuts} cuts form an unbroken chain from the checkpoint in this subnet"),
        format!("{committees} committees match the ones that the preceding cuts commit to"),
        format!(
            "{certificates} certificates hold more than 2/3 of stake, {signatures} strict ed25519 \
             signatures bound to this subnet; cuts between them are bound by their successors"
        ),
        "the row is included in the result of the last cut and names the hotkey".into(),
    ]
}
