//! `ganglion epoch prove`: writes a forward or backward proof.

use std::path::Path;

use clap::Args;
use ganglion_api::internal::ProofCut;
use ganglion_base::text;
use ganglion_persist::restart::stored_state;
use ganglion_services::internal::{Payee, Sources, forward_remedy};
use ganglion_types::Epoch;
use serde_json::Value;

use super::audit::{REQUEST_TIMEOUT, SourceArgs, StoppedNode, TIMEOUT_HINT};
use crate::cli::common::address::{coldkey, hotkey};
use crate::cli::common::api::with_hint;
use crate::cli::exit::Failure;
use crate::cli::{Global, output};
use crate::diagnostics::Code;
use crate::node::NodeError;
use crate::proof::{BuildError, FILE_BYTES_MAX, HeaderProof, ProofFile, build};

#[derive(Debug, Args)]
pub(crate) struct ProveArgs {
    /// Epoch number
    epoch: u64,
    /// Hotkey of the row to prove, or with --era a coldkey: an address or a local key name
    hotkey: String,
    /// Start from this epoch's cut, whose id the verifier must trust; 0 is genesis
    #[arg(long, value_name = "EPOCH", default_value_t = 0)]
    from_checkpoint: u64,
    /// Prove backwards from a later cut: `latest`, `anchored` or an epoch. Needs rules 3
    #[arg(long, value_name = "CUT", conflicts_with = "from_checkpoint")]
    at: Option<ProofCut>,
    /// Prove a coldkey's pay in the whole era of the epoch, by default with --at latest
    #[arg(long, conflicts_with = "from_checkpoint")]
    era: bool,
    #[command(flatten)]
    from: SourceArgs,
}

pub(crate) fn run(global: &Global, args: &ProveArgs) -> Result<(), Failure> {
    let payee = if args.era {
        Payee::Coldkey(coldkey(global, &args.hotkey)?)
    } else {
        Payee::Hotkey(hotkey(global, &args.hotkey)?)
    };
    let proof = match &args.from.dir {
        Some(dir) => from_directory(dir, args, payee)?,
        None => from_node(global, args, payee)?,
    };
    // The indentation must not take a file over the verifiers' limit.
    if format!("{proof:#}").len() < FILE_BYTES_MAX {
        output::print_json(&proof)?;
    } else {
        output::print(&format!("{proof}\n"))?;
    }
    if (args.era || args.at.is_some()) && !global.json {
        let start = &proof["checkpoint"];
        let cut = format!("{}:{}", start["epoch"], start["cut_id"].as_str().unwrap_or_default());
        output::note(&format!(
            "The verifier must trust the cut {}, or an anchor of it.",
            text::line(&cut)
        ));
    }
    Ok(())
}

fn from_node(global: &Global, args: &ProveArgs, payee: Payee) -> Result<Value, Failure> {
    let query = match (payee, args.at) {
        (Payee::Hotkey(key), None) => format!("{key}?from={}", args.from_checkpoint),
        (Payee::Hotkey(key), Some(at)) => format!("{key}?at={at}"),
        (Payee::Coldkey(key), at) => format!("{key}?era=true&at={}", at.unwrap_or_default()),
    };
    let path = format!("/v1/epochs/{}/proof/{query}", args.epoch);
    let proof = args.from.api.client(global)?.get_value_within(&path, REQUEST_TIMEOUT);
    proof.map_err(|error| with_hint(error, 504, TIMEOUT_HINT))
}

fn from_directory(dir: &Path, args: &ProveArgs, payee: Payee) -> Result<Value, Failure> {
    let stopped = StoppedNode::open(dir)?;
    let StoppedNode { reader, manifest, .. } = &stopped;
    let last = reader.applied().map_err(BuildError::from)?.unwrap_or(0);
    let state = || stored_state(reader, manifest, last).map_err(NodeError::from);
    if let (Payee::Hotkey(hotkey), None) = (payee, args.at) {
        let epoch = Epoch::new(args.epoch);
        let explain = |error: BuildError| match state()
            .ok()
            .and_then(|state| forward_remedy(&error, &state, epoch))
        {
            Some(remedy) => Failure::from(error).with_hint(remedy.hint()),
            None => error.into(),
        };
        let proof = build(reader, manifest, Epoch::new(args.from_checkpoint), epoch, hotkey)
            .map_err(explain)?;
        return Ok(ProofFile::to_value_with(&proof, HeaderProof::build(reader, epoch)?.as_ref()));
    }
    let at = match args.at.unwrap_or_default() {
        ProofCut::Latest => last,
        ProofCut::Epoch(epoch) => epoch,
        ProofCut::Anchored => {
            let failure = Failure::input(Code::USAGE, "--at anchored needs a running node");
            return Err(failure.with_hint("Give the number of an anchored epoch instead."));
        }
    };
    Ok(Sources { reader, fetcher: None }.prove(&state()?, args.epoch, payee, at)?.to_value())
}
