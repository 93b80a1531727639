//! Error codes for the outcomes of operations and for every ledger rule that can reject one.

use crate::diagnostics::code::{Area, Code, area};

area! { OPERATIONS "Operations"
    OPERATION_EXPIRED "operation-expired" "The operation expired before a block (cut) included it."
        "Run the command again; if it expires again, check `ganglion status` and `ganglion peers`.";
    EPOCH_STALLED "epoch-stalled"
        "No epoch has been certified for a long time, so the operation is still pending."
        "Check `ganglion status`: validators with more than two thirds of the stake must be online. The operation \
         stays pending; `ganglion operation ID` shows its outcome later.";
    OUTCOME_UNKNOWN "outcome-unknown" "The operation was signed and may have taken effect, but its outcome is not known."
        "Repeat the command with the same GANGLION_HOME, and it waits for that operation instead of signing \
         another. Or run `ganglion operation ID`, and repeat the command only if the operation had no \
         effect.";
    OPERATION_PENDING "operation-pending"
        "No block (cut) has included the operation yet, and it may still take effect."
        "Run `ganglion operation ID --resend` to submit it again and wait for its outcome.";
    ALREADY_DONE "already-done" "An interrupted earlier run of the same command took effect, so nothing was sent."
        "Run the command again to send a second operation.";
    SIGNER_BUSY "signer-busy"
        "Another command with the same home directory is signing with this key and has not finished."
        "Stop or resume that command, then try again. Nothing was signed.";
    ADDRESS_CANNOT_SIGN "address-cannot-sign" "The address does not belong to an ed25519 key."
        "Use the address of a key from `ganglion keys new`. Ganglion keys are ed25519, but Bittensor wallets are \
         sr25519 by default, and importing a Bittensor phrase gives a different address.";
    ADDRESS_ROLE "address-role" "A hotkey was given in place of a coldkey, or the reverse."
        "Check the address with `ganglion keys list` or `ganglion metagraph --long`. Coldkeys hold funds, and \
         hotkeys run nodes.";
    NOT_CONFIRMED "not-confirmed" "The operation was not confirmed, so nothing was signed."
        "Check the address with its owner. Use --yes to skip the question.";
    NOT_DONE "not-done" "The operation was included in a block (cut) but had no effect."
        "Repeat the command with --dry-run to check it against the current state, which an earlier operation \
         changed.";
    NONCES_TAKEN "nonces-taken" "The account has the maximum number of pending operations."
        "Try again after the next epoch, or replace a pending operation by giving its nonce with --nonce.";
    NO_SUBMISSION "no-submission" "The miner has no submission, or the competition has no leader yet."
        "Run `ganglion submit PATH` to enter one, or name another miner; `ganglion metagraph` lists them.";
    SUBMISSION_ARCHIVE "submission-archive" "The submission contains something that validators refuse."
        "Use only regular files and directories with plain names, and move secrets out. Name harmless files in GANGLION_NOT_SECRET=PATH,PATH; docs/spec/sandbox.md has the rules.";
    SUBMISSION_FILES "submission-files" "The files of a submission cannot be read or written."
        "Check the path, its permissions and the free disk space, then repeat the command.";
    SUBMISSION_NODE "submission-node"
        "Validators fetch a submission from its miner's node, but the selected node has a different hotkey."
        "Run a node with that hotkey and select it with --node, or omit --hotkey.";
    SUBMISSION_STORAGE "submission-storage" "The node cannot store the submission."
        "Free space on the disk of the node's data directory, then repeat the command.";
    SUBMISSION_UNFETCHED "submission-unfetched"
        "The submission was dropped from the queue before enough validators had downloaded it."
        "Read their reasons with `ganglion submission status`.";
    SUBMISSION_UNAVAILABLE "submission-unavailable" "No reachable node sends the submission."
        "Try again later. Once a submission has lost or was replaced, only its miner's node keeps it.";
    SUBMISSION_PRIVATE "submission-private"
        "The submission is private, so only its author and the seated validators can download it."
        "Wait for a winner's release, which `ganglion leaderboard` shows. Its author and seated validators use their own node and its API token.";
    SUBMISSION_MISMATCH "submission-mismatch" "Downloaded bytes do not match the ledger's record; nothing was saved."
        "Repeat the command, since the miner may have submitted again, or select another node with --api.";
    WORK_OVERTAKEN "work-overtaken"
        "The proof of work for the registration became outdated before it was accepted."
        "Use more cores with --threads, or try again when fewer others are registering.";
}

area! { RULES "Ledger rules"
    RULE_SUBNET "rule-subnet" "The message is signed for a different subnet."
        "Select a node of that subnet with --api.";
    RULE_CANNOT_SIGN "rule-cannot-sign"
        "The receiver or coldkey is not an ed25519 key, so its funds would be lost."
        "Use the address of a Ganglion coldkey. Bittensor wallets are sr25519 by default and cannot sign here.";
    RULE_KIND "rule-kind" "Messages of this kind cannot be included in a block (cut)."
        "Send operations only; docs/spec/operations.md lists them.";
    RULE_EPOCH "rule-epoch" "The message is not for the current epoch."
        "Send it again for the epoch that `ganglion status` shows.";
    RULE_MECHANISM "rule-mechanism" "The message names an incentive mechanism that the subnet does not have."
        "Use mechanism 0, the only one.";
    RULE_NOT_REGISTERED "rule-not-registered" "The hotkey is not registered."
        "List the registered hotkeys with `ganglion metagraph --long`, or register one with `ganglion register`.";
    RULE_NOT_VALIDATOR "rule-not-validator" "The hotkey is registered as a miner."
        "Use a validator's hotkey; a miner becomes a validator with `ganglion serve --role validator`.";
    RULE_NO_PERMIT "rule-no-permit"
        "The validator has too little stake for a permit, which is the right to set weights."
        "Add stake with `ganglion stake` or `ganglion delegate`, and wait for the next epoch.";
    RULE_STAKE_THRESHOLD "rule-stake-threshold" "The validator's stake is below the subnet's threshold."
        "Add stake with `ganglion stake` or `ganglion delegate`.";
    RULE_TOO_FEW_WEIGHTS "rule-too-few-weights" "The weight vector has fewer entries than the subnet requires."
        "Set weights for more uids; `ganglion subnet parameters` shows min_allowed_weights.";
    RULE_NOT_RISING "rule-not-rising" "The weight vector is not in strictly ascending uid order."
        "Sort the weights by uid, with one entry per uid.";
    RULE_UID_OUT_OF_RANGE "rule-uid-out-of-range" "The weight vector contains a uid that does not exist."
        "Use only uids that `ganglion metagraph` shows.";
    RULE_SELF_WEIGHT "rule-self-weight" "The validator set a weight on its own uid."
        "Remove that entry.";
    RULE_NOT_UPSCALED "rule-not-upscaled" "The largest weight in the vector is not 65535."
        "Scale the weights so that the largest is 65535.";
    RULE_MAX_WEIGHT "rule-max-weight" "One weight's share of the vector exceeds the subnet's limit."
        "Spread the weights more evenly; `ganglion subnet parameters` shows max_weights_limit.";
    RULE_PREIMAGE "rule-preimage" "The validator's task seed does not hash to the seed that it published before."
        "Run only one node with that hotkey, using the key it registered with; `ganglion serve` starts a new seed \
         chain.";
    RULE_WEIGHTS_MODE "rule-weights-mode"
        "Plain weights were sent to a subnet that uses commit-reveal, or vice versa."
        "Send weights in the mode that `ganglion subnet parameters` shows as commit_reveal_weights_enabled.";
    RULE_RATE_LIMIT "rule-rate-limit" "The validator set weights too recently."
        "Wait for the number of epochs that `ganglion subnet parameters` shows as weights_rate_limit.";
    RULE_NO_COMMIT "rule-no-commit" "The validator revealed weights without a pending commitment to them."
        "Commit first, and reveal within the grace period: `ganglion subnet parameters` shows reveal_grace.";
    RULE_COMMITTER "rule-committer" "The reveal names a different hotkey than the one that committed."
        "Use the hotkey that signed the commit.";
    RULE_COMMITMENT "rule-commitment"
        "The revealed weights do not match the hash that the validator committed to."
        "Reveal the weights, score root and salt that the commit was computed from.";
    RULE_SHEET "rule-sheet"
        "The scores revealed for other validators to check (cross-marking) are invalid or missing, or the \
         subnet does not use them."
        "Run the current release of `ganglion`; the validator forfeits that epoch's dividend and nothing more.";
    RULE_EVIDENCE_EPOCH "rule-evidence-epoch"
        "The evidence of double signing is for an epoch that is too old or in the future."
        "Submit evidence within the unbonding period: `ganglion subnet parameters` shows unbonding_epochs.";
    RULE_NOT_SLASHABLE "rule-not-slashable"
        "The evidence of double signing is against a hotkey with nothing at stake."
        "Discard the evidence: there is nothing to slash.";
    RULE_ALREADY_SLASHED "rule-already-slashed"
        "The evidence of double signing is against a hotkey that was already slashed."
        "Discard the evidence: an offence is slashed only once.";
    RULE_NOTHING_TO_LOSE "rule-nothing-to-lose"
        "The evidence of double signing concerns weights that are no longer in effect."
        "Discard the evidence: no gain from the offence remains.";
    RULE_EXPIRED "rule-expired" "The operation's last valid epoch has ended."
        "Run the command again.";
    RULE_TOO_FAR_AHEAD "rule-too-far-ahead" "The operation's expiry is too far in the future."
        "Run the command again.";
    RULE_NO_ACCOUNT "rule-no-account" "The coldkey has no account."
        "Fund the coldkey with a transfer, or register a hotkey for it.";
    RULE_NONCE "rule-nonce" "The operation's nonce (sequence number) is already used or too far ahead."
        "Omit --nonce to use the next one. If this is a retry, the first attempt may have used the nonce: check that \
         with `ganglion operation ID` first.";
    RULE_MIN_BALANCE "rule-min-balance" "The account's balance is below the minimum for sending operations."
        "Fund the account with a transfer.";
    RULE_REGISTRATION_CLOSED "rule-registration-closed" "Registration on this subnet is closed."
        "Delegate to an existing participant instead: `ganglion delegate`.";
    RULE_FULL "rule-full" "Every uid is taken, and none can be replaced."
        "Wait until a uid becomes available, as when a newcomer's immunity ends, or choose another subnet.";
    RULE_ALREADY_REGISTERED "rule-already-registered" "The hotkey is already registered."
        "Register a different hotkey: each uid needs its own.";
    RULE_FORMER_HOTKEY "rule-former-hotkey" "The hotkey was replaced by another one, or was slashed."
        "Create a new hotkey: `ganglion keys new --role hotkey --name NAME`.";
    RULE_TAKE "rule-take" "The validator's commission (take) exceeds the maximum."
        "Set a take of 18 % or less.";
    RULE_CHANGE "rule-change" "The revision changes a parameter that cannot be revised, or sets an invalid value."
        "Check names, units and current values with `ganglion subnet parameters`.";
    RULE_EFFECTIVE "rule-effective" "The revision takes effect too far in the future."
        "Choose an earlier epoch with --effective.";
    RULE_NO_VOICE "rule-no-voice" "The key is not eligible to vote on revisions."
        "Sign with the key that votes for a committee member, normally its coldkey; `ganglion subnet \
         revisions` lists those keys.";
    RULE_REGISTRATION_NONCE "rule-registration-nonce" "The registration has a non-zero nonce."
        "Omit --nonce: registrations do not use one.";
    RULE_REGISTERED_ELSEWHERE "rule-registered-elsewhere"
        "This subnet's participants are registered on another chain."
        "Register, stake and delegate on that chain; `ganglion registry show` lists its participants.";
    RULE_NO_REGISTRY "rule-no-registry"
        "The node reported another chain's list of participants (registry), but this subnet keeps its own."
        "Remove `registry_rpc` from the node's settings.";
    RULE_OTHER_REGISTRY "rule-other-registry"
        "The node reported the participants of a different chain or netuid than the one the subnet follows."
        "Compare the node's registry_rpc with the chain that `ganglion subnet show` names.";
    RULE_REGISTRY_SIZE "rule-registry-size"
        "The other chain's list of participants (registry) has more uids than this subnet allows."
        "Create the subnet with max_uids = 2500 in the manifest's [registry] table.";
    RULE_OLD_REGISTRY "rule-old-registry"
        "The node reported the other chain's participants at a block that the subnet has already adopted."
        "Wait for a newer block, which is adopted automatically.";
    RULE_NO_SEAT "rule-no-seat" "The hotkey has no seat in the validator set (committee)."
        "Use a committee member's hotkey; `ganglion metagraph` shows the committee.";
    RULE_WEAK_KEY "rule-weak-key" "The key is weak: its signatures could be forged."
        "Use a key created by `ganglion keys new`.";
    RULE_SEED_TAIL "rule-seed-tail"
        "A validator's registration lacks the commitment to its task seeds, or a miner's has one."
        "Repeat the registration with `ganglion register --role`, which generates what the role needs.";
    RULE_STALE_WORK "rule-stale-work" "The proof of work refers to a block (cut) that is too old."
        "Run the command again to compute a new proof of work.";
    RULE_LITTLE_WORK "rule-little-work" "The proof of work does not meet the difficulty."
        "Run the command again to compute a new proof of work.";
    RULE_NO_TASK_PARAMS "rule-no-task-params" "The subnet was created without task params, so they cannot be revised."
        "Create a subnet with `ganglion subnet new --param KEY=VALUE`, or with [task.params] in its manifest.";
    RULE_NO_RECORDS "rule-no-records"
        "The subnet does not allow records, the small values that participants publish in the ledger."
        "Ask the committee to enable them with `ganglion subnet revise records.per_uid=4`.";
    RULE_RECORD_LIMIT "rule-record-limit" "The participant has the maximum number of records."
        "List them with `ganglion record list`, and delete one.";
    RULE_RECORD_RATE "rule-record-rate" "The record was already set in this epoch."
        "Set it again in the next epoch.";
    RULE_NO_COMPETITION "rule-no-competition" "The subnet is not a competition, so it takes no submissions."
        "Run a worker to mine, or create a subnet with `ganglion subnet new --competition`.";
    RULE_SUBMISSION_SIZE "rule-submission-size" "The submission is larger than the competition allows."
        "Make it smaller; `ganglion subnet parameters` shows competition.max_bytes.";
    RULE_NOT_MINER "rule-not-miner" "Only miners can submit, or choose a track."
        "Sign with a hotkey that is registered as a miner.";
    RULE_FROZEN "rule-frozen"
        "The miner cannot replace a submission that leads or is on trial, nor change its track during a \
         trial."
        "Wait for the verdict, which `ganglion submission status` shows, or submit with a second hotkey.";
    RULE_PAUSED "rule-paused"
        "The miner's last submission has only just left its heat without winning."
        "Wait for the epoch that `ganglion submission status` shows; `ganglion submit` does so by itself.";
    RULE_NO_LINKS "rule-no-links"
        "The subnet does not allow links, which let a node's key act for a Bittensor hotkey."
        "Ask the committee to enable them with `ganglion subnet revise links.enabled=true`.";
    RULE_ALREADY_LINKED "rule-already-linked" "The hotkey is already linked to this key."
        "Run `ganglion link --list` to see the link.";
    RULE_NOT_LINKED "rule-not-linked" "The hotkey has no link to revoke."
        "Check --wallet and --wallet-hotkey.";
    RULE_LINK_TOO_SOON "rule-link-too-soon" "The link changed too recently."
        "Wait for the epoch that the message names. A link changes at most once in unbonding_epochs, or four times from rules = 2 on.";
    RULE_LINK_UNREGISTERED "rule-link-unregistered" "The node's key has no uid, and the link cannot give it one."
        "Run `ganglion register`. If the subnet takes its participants from subtensor, wait until `ganglion \
         registry status` shows an adopted snapshot of them.";
    RULE_NOT_ON_CHAIN "rule-not-on-chain"
        "The wallet's hotkey is not in the list of participants that the subnet last copied from subtensor."
        "Register it on subtensor, and wait until `ganglion metagraph` lists it.";
    RULE_KEY_IN_USE "rule-key-in-use" "The node's key already has a uid, or had one recently."
        "Create another with `ganglion keys new`, and link that one.";
    RULE_LINK_SLASHED "rule-link-slashed" "The node key that was linked to this Bittensor hotkey was slashed."
        "Wait for the unbonding period (unbonding_epochs), then link a new key.";
    RULE_LAST_LINK "rule-last-link" "Revoking the link would leave no validator."
        "Run `ganglion link` with another key instead.";
    RULE_NO_HEARTBEAT "rule-no-heartbeat"
        "The hotkey does not need to send a heartbeat, a validator's sign of life, now."
        "Leave heartbeats to the validator's node, which sends them when they are due.";
    RULE_NO_APPROVAL "rule-no-approval"
        "There is nothing to admit, because validators join this subnet without approval."
        "Run `ganglion stake` for the validator.";
    RULE_NOT_ADMITTED "rule-not-admitted" "The committee has not admitted the validator."
        "Ask validators with over 2/3 of the stake to run `ganglion admit` for it.";
    RULE_ALREADY_ADMITTED "rule-already-admitted" "The validator is already admitted."
        "Run `ganglion stake` for it.";
    RULE_NO_RESTAKING "rule-no-restaking" "The subnet has no automatic restaking."
        "Run `ganglion stake` instead, or propose `rewards.restaking=true`.";
    RULE_OLD_RULES "rule-old-rules" "The operation needs a higher version of the subnet's rules."
        "Run `ganglion subnet revise rules=6`; the committee must approve it.";
    RULE_NOT_PROPOSER "rule-not-proposer" "Another key proposed the revision."
        "Select its proposer with --coldkey or --hotkey; `ganglion subnet revisions` names it.";
    RULE_REVISION_FINAL "rule-revision-final" "The revision can no longer be withdrawn."
        "Run `ganglion review` to cancel it (under rules 4 or later), or `ganglion subnet revise` to propose the earlier values again.";
    RULE_NOT_REVOCABLE "rule-not-revocable" "The revision is not decided, or it is too late to revoke it."
        "Run `ganglion review` to see what can be undone, or propose the earlier values again.";
    RULE_REVOKE_NEEDS_RULES "rule-revoke-needs-rules" "Revoking a revision needs rules = 4."
        "Run `ganglion propose` or `ganglion subnet revise` with the earlier code and values.";
    RULE_NO_TRACK "rule-no-track" "The track does not exist, or is retired."
        "List the subnet's tracks with `ganglion subnet parameters`.";
    RULE_TRACKS_NEED_RULES "rule-tracks-need-rules" "Tracks need rules = 4."
        "Run `ganglion subnet revise rules=5`, and wait until it is in force.";
    RULE_LEDGER_FULL "rule-ledger-full" "The ledger has the maximum number of accounts and delegations."
        "Use a coldkey that already has an account, or a validator that it already delegates to.";
    RULE_COLDKEY_ONLY "rule-coldkey-only"
        "Only coldkeys vote on revisions here, because the subnet does not take its participants from \
         subtensor."
        "Sign with --coldkey instead of --hotkey.";
    RULE_NO_HOTKEY_VOTES "rule-no-hotkey-votes" "Node keys cannot vote on revisions under rules = 1."
        "Create a new subnet with `ganglion subnet new`. If ed25519 \
         coldkeys have over 2/3 of the stake, they can pass `ganglion subnet revise rules=5` instead.";
    RULE_NOT_OWNED "rule-not-owned" "The hotkey belongs to another coldkey."
        "Select its owner with --coldkey, or delegate to it with `ganglion delegate`.";
    RULE_BALANCE "rule-balance" "The balance is smaller than the amount."
        "Give a smaller amount; `ganglion wallet` shows available and pending funds.";
    RULE_STAKE "rule-stake" "The amount exceeds the stake that can be withdrawn."
        "Give a smaller amount; `ganglion wallet` shows how much can be withdrawn.";
    RULE_RECEIVER "rule-receiver" "The transfer would create an account below the minimum balance."
        "Send at least the minimum balance, or check the address.";
    RULE_REST "rule-rest" "The transfer would leave the sender below the minimum balance."
        "Send the entire balance, or leave at least min_balance: `ganglion subnet parameters` shows it.";
    RULE_LAST_MEMBER "rule-last-member"
        "The operation would leave the subnet without a validator to certify the next epoch."
        "Leave some stake, or wait until another validator has a permit.";
    RULE_HOTKEY_TAKEN "rule-hotkey-taken"
        "The hotkey is already registered, possibly by an earlier operation in the same cut."
        "Use a different hotkey: each uid needs its own.";
    RULE_TOO_SOON "rule-too-soon" "The hotkey received its uid too recently to give it up."
        "Wait for the epoch given in the message.";
    RULE_EPOCH_LIMIT "rule-epoch-limit" "This epoch's registration limit has been reached."
        "Send it again in the next epoch.";
    RULE_PRICE "rule-price" "The registration price exceeds the maximum that was offered."
        "Raise --max-price, or wait: the price halves in each epoch in which nobody pays it.";
    RULE_OWN "rule-own" "A coldkey cannot delegate to its own hotkey."
        "Use `ganglion stake` and `ganglion unstake` for your own hotkeys.";
    RULE_SMALL_DELEGATION "rule-small-delegation" "The delegation is below the minimum."
        "Delegate more.";
    RULE_DELEGATORS "rule-delegators"
        "The hotkey has the maximum number of delegators, and no smaller delegation can be displaced now."
        "Delegate more, or choose another validator: `ganglion metagraph`.";
    RULE_TAKE_RAISE "rule-take-raise" "The validator's commission (take) was raised too recently."
        "Wait for the epoch given in the message; a take can be lowered at any time.";
    RULE_RULES "rule-rules" "The revised parameters would violate a manifest rule."
        "Check names, units and current values with `ganglion subnet parameters`.";
    RULE_OWN_REVISIONS "rule-own-revisions" "The proposer has the maximum number of pending revisions."
        "List the pending revisions with `ganglion subnet revisions`. From rules = 2 on, `ganglion subnet withdraw` removes one.";
    RULE_REVISIONS "rule-revisions"
        "The list of pending revisions is full, and none has less support than this one."
        "List the pending revisions with `ganglion subnet revisions`.";
    RULE_NO_REVISION "rule-no-revision" "No pending revision has that number."
        "List the pending revisions with `ganglion subnet revisions`.";
    RULE_APPROVED "rule-approved" "The revision is already approved, by the signer or by enough other voters."
        "List the pending revisions with `ganglion subnet revisions`.";
    RULE_GAP "rule-gap"
        "An earlier operation of the same account is missing, and operations run in the order of their \
         nonces."
        "Wait for the earlier operations, or send one with the missing nonce using --nonce.";
    RULE_UNKNOWN "rule-unknown" "The operation violates a rule unknown to this version of the program."
        "Read docs/spec/operations.md for the node's version; --force sends the operation anyway.";
}
