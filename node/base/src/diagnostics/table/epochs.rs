//! Error codes for epochs, proofs, snapshots, archives and anchors.

use crate::diagnostics::code::{Area, Code, area};

area! { EPOCHS "Epochs, proofs and snapshots"
    EPOCH_NOT_HERE "epoch-not-here" "This node does not have that epoch's certified block."
        "List the epochs with `ganglion epoch list`.";
    EPOCH_PRUNED "epoch-pruned" "This node has deleted (pruned) the epoch's weights and operations."
        "Query an archive node, which stores the items of every epoch: find one with `ganglion peers`, and select \
         it with --api.";
    NEEDS_CHECKPOINT "needs-checkpoint"
        "Peers have deleted the epochs that this node missed, so it needs a trusted recent block (a \
         checkpoint) to continue from."
        "Run `ganglion join` with a fresh invitation from an operator whom you trust.";
    EPOCH_UNREADABLE "epoch-unreadable" "An epoch in the store cannot be read."
        "Compare this epoch with another node's: `ganglion epoch diff EPOCH --with API`; `ganglion recover` \
         repairs damaged data.";
    EPOCH_NOT_EXECUTABLE "epoch-not-executable" "The epoch's items cannot be executed on the preceding state."
        "Compare this epoch with another node's: `ganglion epoch diff EPOCH --with API`.";
    EPOCH_UNSIGNED "epoch-unsigned" "A stored epoch does not match what its committee signed."
        "Compare this epoch with another node's: `ganglion epoch diff EPOCH --with API`.";
    EPOCH_DIVERGED "epoch-diverged" "Executing the epoch gives a result that differs from the certified one."
        "Find the differing row with `ganglion epoch replay`, and compare the epoch with another node's: \
         `ganglion epoch diff EPOCH --with API`.";
    REPLAY_DIFFERS "replay-differs" "The replayed epoch differs from the stored one."
        "Keep the data directory, and compare this epoch with another node's: `ganglion epoch diff`.";
    EPOCHS_DIFFER "epochs-differ" "The two copies of the epoch differ."
        "Find which side is wrong with `ganglion epoch replay` on both machines, and keep their data directories.";
    DUMP_FORM "dump-form" "The file is not a valid epoch export, or its rows do not match its cut."
        "Write one with `ganglion epoch export EPOCH`.";
    DUMP_EPOCH "dump-epoch" "The file contains a different epoch than the one requested."
        "Give the epoch that the file contains.";
    WEIGHTS_INVALID "weights-invalid" "The weight vector is invalid, so the node keeps its last one."
        "Give `weights` by registered hotkey, or the lists `uids` and `values` with their metagraph's `epoch`. \
         Values are finite and at least 0; JSON has no NaN.";
    WEIGHTS_NOT_EXTERNAL "weights-not-external"
        "This subnet's nodes compute weights from their own scoring rounds, so they accept none from other \
         programs."
        "Use the worker method `weigh`, or create a subnet with `subnet new --external-weights`.";
    WEIGHTS_NO_PERMIT "weights-no-permit" "The node is not a validator with a permit, so it cannot publish weights."
        "Send them to a validator's node. If the subnet takes its participants from subtensor, run \
         `ganglion link --role validator` first.";
    WEIGHTS_PRUNED "weights-pruned" "This node does not store the weights of that epoch."
        "Query an archive node, which stores the items of every epoch: find one with `ganglion peers`, and select \
         it with --api.";
    CHECKPOINT_FORM "checkpoint-form" "The checkpoint is malformed."
        "Give the epoch, a colon and the 64 hex characters of its cut id.";
    PROOF_TOO_FAR "proof-too-far" "The epoch is too far after the trusted block (checkpoint) for a single proof."
        "Start from a later checkpoint with --from-checkpoint (`from` in the API). The epoch itself will do.";
    PROOF_BACKWARDS "proof-backwards"
        "A proof that starts before the epoch would be too large, or needs data that the node has deleted."
        "Use --at latest (`at=latest` in the API) for a backward proof, which starts from a later block and \
         is small at any age.";
    PROOF_CUT "proof-cut" "The block (cut) given with --at cannot be used to prove that epoch."
        "Choose a cut that the node has, of the epoch or a later one, such as --at latest. `ganglion anchor status` \
         shows how far the node has anchored.";
    PROOF_NO_PAY "proof-no-pay" "The coldkey was not paid in that era."
        "List the coldkeys that were paid with `ganglion earnings --eras`.";
    NO_ERA "no-era"
        "The subnet kept no totals of pay by era (a run of epochs) for that time, because eras need rules 3 \
         or later."
        "Run the command without --at, --era or --eras, on a node that has kept those epochs.";
    ERA_OPEN "era-open" "The era, a run of epochs whose pay is totalled, has not ended yet."
        "Wait for the epoch after the next multiple of `rewards.era_epochs`, or prove single epochs without --era.";
    HISTORY_MISSING "history-missing" "Neither the node nor its peers still have those old results."
        "Ask a running node that has peers. Any of them may have an era's totals, but a single old payout needs an \
         archive; `ganglion peers` shows them.";
    PROOF_NO_ROW "proof-no-row" "The hotkey is not in that epoch's results."
        "List the epoch's rows with `ganglion epoch show`.";
    PROOF_FORM "proof-form" "The file is not a valid proof, or cannot be read."
        "Write a proof with `ganglion epoch prove`.";
    PROOF_REFUSED "proof-refused" "The proof does not verify against the checkpoint."
        "Get the proof and the checkpoint again from a trusted source; the word in brackets names the failing \
         step, see docs/spec/proofs.md.";
    SNAPSHOT_MISSING "snapshot-missing" "There is no such snapshot."
        "List them with `ganglion snapshot list`; a node keeps one every `snapshot_every` epochs.";
    SNAPSHOT_REFUSED "snapshot-refused" "The snapshot is damaged or does not match the trusted cut."
        "Export it again from another node: `ganglion snapshot export`.";
    SNAPSHOT_TRUST "snapshot-trust"
        "Importing a snapshot file requires a trusted block (a checkpoint) to verify it against."
        "Add --checkpoint EPOCH:CUTID; `ganglion snapshot export` prints it, and a node's /v1/epochs shows it.";
    FORK_UNKNOWN "fork-unknown" "This node knows of no fork in that epoch."
        "Omit --clear-fork.";
    VOTES_LOST "votes-lost" "The record of the node's earlier signatures is incomplete."
        "Run the node as usual: it suspends signing for as long as necessary, and then resumes.";
}

area! { ARCHIVES "Archives"
    ARCHIVE_FILE "archive-file" "The archive file cannot be read or written."
        "Check the file's path and permissions, and the free disk space.";
    ARCHIVE_EMPTY "archive-empty" "The node has no epochs to export."
        "Run the node until an epoch is certified.";
    ARCHIVE_NO_SNAPSHOT "archive-no-snapshot"
        "The node stores neither all items nor a snapshot from which an archive could start."
        "Export from an archive node (`archive = true`), or copy a snapshot with `ganglion snapshot`.";
    ARCHIVE_FORM "archive-form" "The file is not an archive."
        "Use a file written by `ganglion db export`.";
    ARCHIVE_NEWER "archive-newer" "An archive was written by a newer release."
        "Run the newer release.";
    ARCHIVE_SUBNET "archive-subnet" "The archive belongs to a different subnet than the node."
        "Select a node of that subnet with --node.";
    ARCHIVE_DAMAGED "archive-damaged" "The archive is damaged or truncated."
        "Repeat the command with an intact copy, or start the node to fetch the rest from its peers. Epochs \
         imported before the damage are kept.";
    ARCHIVE_UNTRUSTED "archive-untrusted"
        "The archive starts at a block (cut) that you have not confirmed as trusted."
        "If that cut is the certified one (check with a trusted source or another node's /v1/epochs), pass it \
         with --checkpoint EPOCH:CUTID.";
    ARCHIVE_WRONG "archive-wrong" "The archive contains a snapshot or epoch that fails verification."
        "Get the archive from another node, and keep this one for a bug report.";
    ARCHIVE_GAP "archive-gap" "The archive starts after the node's last epoch."
        "Import into a new data directory, or use an archive that starts earlier.";
    ARCHIVE_SIGNED_LATER "archive-signed-later" "The node has signed epochs later than the archive's last."
        "Start the node: it fetches the missing epochs from its peers. To start over, use a new data directory \
         and move the slashing-protection data: `ganglion keys history --help`.";
}

area! { ANCHORS "Anchors and other chains"
    ANCHOR_KEY "anchor-key" "The node's anchor settings are invalid, for example the key that pays the fees."
        "Check anchor_key_file, a file with mode 0600 and 64 hexadecimal digits, and anchor_rpc, the address of a \
         node.";
    ANCHOR_CHAIN "anchor-chain" "The anchor chain is unreachable or gives unexpected responses."
        "Check anchor_rpc, anchor_chain_id and anchor_contract; see docs/ANCHORS.md. The subnet keeps running, \
         and epochs wait to be anchored.";
    ANCHOR_POOR "anchor-poor" "The account that pays for anchors has a low balance."
        "Fund the account, for example with a hundred times the cost of one anchor.";
    ANCHOR_FORM "anchor-form" "The file does not contain valid anchors."
        "Write it with `ganglion anchor find EPOCH --json`.";
    ANCHOR_REFUSED "anchor-refused"
        "The proof of the payment is valid, but its anchor on the other chain fails verification."
        "Check which chain, contract and publishers the subnet uses. Give those --anchor flags to both \
         `ganglion epoch prove` and `ganglion verify`, without an anchor file.";
    ANCHOR_MISSING "anchor-missing" "No final anchor from a trusted publisher was found."
        "Wait for the next anchor, and name every validator that you trust: the payer can change. Replace an old \
         proof with a new one. A validator's `ganglion anchor find EPOCH` shows who paid.";
    CHAIN_VALUE "chain-value" "A value that identifies a chain or contract is invalid."
        "Copy the value from the chain's documentation.";
    CHAIN_UNNAMED "chain-unnamed" "The anchor's chain was not specified."
        "Give --anchor-chain-id and --anchor-contract, or --anchor-genesis.";
    CHAIN_ADDRESS "chain-address" "The address of the chain node cannot be used."
        "Use an address like https://HOST, http://127.0.0.1:8545 or wss://HOST, and a program built with \
         --features chains.";
    CHAIN_UNREACHABLE "chain-unreachable" "The chain node does not respond."
        "Check the chain's RPC address, and whether that node keeps the block's state.";
    CHAIN_OTHER "chain-other" "The chain node belongs to a different chain."
        "Give the genesis hash of that chain.";
    CHAIN_MISMATCH "chain-mismatch" "The chain node returned inconsistent data."
        "Use another node of that chain.";
    CHAIN_REFUSED "chain-refused"
        "The other chain's node refused the request, for example because it has no such netuid or block."
        "Check the chain's RPC address, the netuid and the block number.";
    CHAIN_CONSENSUS "chain-consensus" "The chain does not run Yuma Consensus for that subnet."
        "Ask the subnet's owner to switch it to Yuma, or use a manifest without [registry].";
    DEPLOY_FAILED "deploy-failed" "The contract could not be deployed."
        "Check that the chain node responds and that the key's account is funded.";
}
