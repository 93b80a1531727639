//! `ganglion epoch prove`: writes a forward or backward proof.

use clap::Args;
use ganglion_api::ProofCut;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::text;
use ganglion_chain::Found;
use ganglion_persist::restart::stored_state;
use ganglion_runtime::history::sources::Sources;
use ganglion_runtime::proofs::{
    BackwardError, BuildError, FILE_BYTES_MAX, HeaderProof, Payee, ProofFile, build, forward_remedy,
};
use ganglion_types::{Epoch, SubnetId};
use serde_json::Value;

use super::audit::{REQUEST_TIMEOUT, SourceArgs, StoppedNode, TIMEOUT_HINT};
use crate::cli::common::address::{coldkey, hotkey};
use crate::cli::common::api::with_hint;
use crate::cli::inspect::anchor_chain::{ChainArgs, block_on, chain_failure};
use crate::cli::{Global, output};
use crate::node::NodeError;

#[derive(Debug, Args)]
pub(crate) struct ProveArgs {
    /// Epoch number
    epoch: u64,
    /// Hotkey whose payment to prove, or with --era a coldkey: an address or a local key name
    hotkey: String,
    /// Start from this epoch's cut (block), whose id the verifier must trust; 0 is genesis
    #[arg(long, value_name = "EPOCH", default_value_t = 0, conflicts_with_all = ["anchor_rpc", "anchor_publisher"])]
    from_checkpoint: u64,
    /// Prove backwards from a later cut: `latest`, `anchored` or an epoch. Needs rules 3 or later
    #[arg(long, value_name = "CUT", conflicts_with = "from_checkpoint")]
    at: Option<ProofCut>,
    /// Prove a coldkey's total pay in the era (up to 4,096 epochs) that contains EPOCH
    #[arg(long, conflicts_with = "from_checkpoint")]
    era: bool,
    #[command(flatten)]
    from: SourceArgs,
    #[command(flatten)]
    chain: ChainArgs,
}

pub(crate) fn run(global: &Global, args: &ProveArgs) -> Result<(), Failure> {
    let payee = if args.era {
        Payee::Coldkey(coldkey(global, &args.hotkey)?)
    } else {
        Payee::Hotkey(hotkey(global, &args.hotkey)?)
    };
    let stopped = args.from.dir.as_deref().map(StoppedNode::open).transpose()?;
    let has_chain = args.chain.anchor_rpc.is_some();
    let anchor = has_chain.then(|| find_anchor(global, args, stopped.as_ref())).transpose()?;

    let at = anchor.as_ref().map(|anchor| ProofCut::Epoch(anchor.payload.last().get())).or(args.at);
    let mut proof = match &stopped {
        Some(stopped) => from_directory(stopped, args, payee, at)?,
        None => from_node(global, args, payee, at)?,
    };
    let anchored = anchor.as_ref().map(|anchor| compare(&proof, anchor)).transpose()?;
    if let Some(anchor) = anchor {
        proof["anchor"] = crate::cli::inspect::anchored::hint(&anchor).into();
    }

    // The indentation must not take a file over the verifiers' limit.
    if format!("{proof:#}").len() < FILE_BYTES_MAX {
        output::print_json(&proof)?;
    } else {
        output::print(&format!("{proof}\n"))?;
    }
    if global.json {
        return Ok(());
    }

    if let Some(note) = anchored {
        output::note(&note);
    } else if args.era || at.is_some() {
        let start = &proof["checkpoint"];
        let cut = format!("{}:{}", start["epoch"], start["cut_id"].as_str().unwrap_or_default());
        output::note(&format!(
            "The verifier must trust the cut {}, or an anchor of it.",
            text::line(&cut)
        ));
        if at == Some(ProofCut::Anchored) && has_witness_log(global, args) {
            output::note(
                "This node anchors only in its witness log. For an anchor on a chain, add \
                 --anchor-rpc and --anchor-publisher.",
            );
        }
    }
    Ok(())
}

/// Returns the last trusted final anchor from which the node can prove the epoch.
fn find_anchor(
    global: &Global,
    args: &ProveArgs,
    stopped: Option<&StoppedNode>,
) -> Result<Found, Failure> {
    if args.at.is_some_and(|at| at != ProofCut::Anchored) {
        let failure = Failure::input(Code::USAGE, "with --anchor-rpc, the anchor decides the cut");
        return Err(failure.with_hint("Omit --at."));
    }

    let (subnet, last) = match stopped {
        Some(node) => (
            node.manifest.subnet_id(),
            node.reader.applied().map_err(BuildError::from)?.unwrap_or(0),
        ),
        None => {
            let status = args.from.api.client(global)?.status()?;
            let subnet = SubnetId::from_hex(&status.subnet).ok_or_else(|| {
                Failure::environment(
                    Code::EPOCH_UNREADABLE,
                    "the node reports an invalid subnet id",
                )
            })?;
            (subnet, status.epoch)
        }
    };
    if !(1..=last).contains(&args.epoch) {
        return Err(BackwardError::NoEpoch(args.epoch).into());
    }

    let chain = args.chain.open(Epoch::new(last))?;
    block_on(async {
        let epochs = Epoch::new(args.epoch)..=Epoch::new(last);
        let anchor = args.chain.find(&*chain, subnet, epochs).await?.remove(0);
        chain.verify(&anchor.payload, &anchor.point).await.map_err(chain_failure)?;
        Ok(anchor)
    })
}

/// Checks that the proof starts from the anchored cut, and returns the note that says so.
fn compare(proof: &Value, anchor: &Found) -> Result<String, Failure> {
    let Found { payload, publisher, point, .. } = anchor;
    let epoch = payload.last();
    if proof["checkpoint"]["cut_id"] != payload.last_cut().to_hex() {
        let message =
            format!("{publisher} anchored another cut of epoch {epoch} than this node has");
        return Err(Failure::check(Code::ANCHOR_REFUSED, message).with_hint(format!(
            "Compare `ganglion epoch show {epoch}` on other nodes. If they agree with this one, \
             remove that publisher."
        )));
    }
    Ok(format!(
        "The proof starts from epoch {epoch}, which {publisher} anchored in block {}.",
        point.height
    ))
}

fn has_witness_log(global: &Global, args: &ProveArgs) -> bool {
    let client = args.from.api.client(global).ok();
    let status = client.and_then(|client| client.anchors().ok());
    status.is_some_and(|status| status.chain.starts_with("embedded"))
}

fn from_node(
    global: &Global,
    args: &ProveArgs,
    payee: Payee,
    at: Option<ProofCut>,
) -> Result<Value, Failure> {
    let client = args.from.api.client(global)?.within(REQUEST_TIMEOUT);
    let proof = match (payee, at) {
        (Payee::Hotkey(key), None) => {
            client.proof(args.epoch, key, Some(args.from_checkpoint), None, None)
        }
        (Payee::Hotkey(key), at) => client.proof(args.epoch, key, None, at, None),
        (Payee::Coldkey(key), at) => {
            client.proof(args.epoch, key, None, Some(at.unwrap_or_default()), Some(true))
        }
    };
    proof.map_err(|error| with_hint(error, 504, TIMEOUT_HINT))
}

fn from_directory(
    stopped: &StoppedNode,
    args: &ProveArgs,
    payee: Payee,
    at: Option<ProofCut>,
) -> Result<Value, Failure> {
    let StoppedNode { reader, manifest, .. } = stopped;
    let last = reader.applied().map_err(BuildError::from)?.unwrap_or(0);
    let state = || stored_state(reader, manifest, last).map_err(NodeError::from);

    if let (Payee::Hotkey(hotkey), None) = (payee, at) {
        let epoch = Epoch::new(args.epoch);
        let from = Epoch::new(args.from_checkpoint);
        let proof = build(reader, manifest, from, epoch, hotkey).map_err(|error| {
            match state().ok().and_then(|state| forward_remedy(&error, &state, epoch)) {
                Some(remedy) => Failure::from(error).with_hint(remedy.hint()),
                None => error.into(),
            }
        })?;
        return Ok(ProofFile::to_value(&proof, HeaderProof::build(reader, epoch)?.as_ref()));
    }

    let at = match at.unwrap_or_default() {
        ProofCut::Latest => last,
        ProofCut::Epoch(epoch) => epoch,
        ProofCut::Anchored => {
            let failure = Failure::input(Code::USAGE, "--at anchored needs a running node");
            return Err(failure.with_hint("Give --anchor-rpc, or the number of an anchored epoch."));
        }
    };
    Ok(Sources { reader, fetcher: None }.prove(&state()?, args.epoch, payee, at)?.to_value())
}
