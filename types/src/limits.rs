//! Size and count limits for network messages. `docs/spec/limits.md` shows how they are derived.

/// Maximum size in bytes of a signed item, such as an output batch with inline payloads. Only a
/// registry snapshot may be larger.
pub const ITEM_BYTES: usize = 128 * 1024;
/// Maximum size in bytes of the largest kind of item: a registry snapshot with
/// [`EXTERNAL_MEMBERS_MAX`] members of 96 bytes each.
pub const REGISTRY_ITEM_BYTES: usize = 256 * 1024;
/// Maximum size in bytes of an agreement message, enough for a proposal with the largest cut.
pub const AGREEMENT_BYTES: usize = 256 * 1024;
/// Maximum size in bytes of a request or response.
pub const RPC_BYTES: usize = 8 * 1024 * 1024;
/// Maximum size in bytes of an inline payload; a larger one is sent as a blob. Senders use a lower
/// threshold when many payloads share an item.
pub const INLINE_BYTES: usize = 16 * 1024;
/// Maximum size of a blob in bytes.
pub const BLOB_BYTES: usize = 4 * 1024 * 1024;
/// Size in bytes of the parts in which a blob is transferred.
pub const BLOB_PART_BYTES: usize = 256 * 1024;

/// Largest `max_input_bytes` and `max_output_bytes` of a manifest.
pub const PAYLOAD_BYTES: u32 = 16 * 1024 * 1024;
/// Maximum size in bytes of a task input or answer if the manifest sets no limit.
pub const DEFAULT_PAYLOAD_BYTES: u32 = 64 * 1024;
/// Maximum size of a bundle's body in bytes.
pub const BUNDLE_BYTES: u32 = 1024 * 1024 * 1024;
/// Size in bytes of a bundle part, the unit of transfer and verification.
pub const BUNDLE_PART_BYTES: usize = 512 * 1024;
/// Maximum total size in bytes of one item's inline payloads in round format 2.
pub const BUNDLES_INLINE_BYTES: usize = 8 * 1024;
/// Maximum size in bytes of the canonical encoding of a task's parameters.
pub const TASK_PARAMS_BYTES: usize = 16 * 1024;
/// Maximum nesting depth of tables and arrays in a task's parameters, including the outermost
/// table.
pub const TASK_PARAMS_DEPTH: usize = 16;

/// Maximum number of participants in a subnet, the same as in Bittensor.
pub const UIDS: usize = 4096;
/// Maximum number of committee members, and the upper bound of `max_validators`.
pub const COMMITTEE: usize = 256;
/// Maximum number of tasks in a batch.
pub const BATCH_TASKS: usize = 1024;
/// Maximum number of task batches that one output batch answers: one per validator.
pub const ROUND_BATCHES: usize = COMMITTEE;
/// Maximum number of operations in an inclusion list.
pub const LIST_OPERATIONS: usize = 256;
/// Maximum number of external registry observations in an inclusion list. This covers at least half
/// of any committee, which is more than the third that is needed to import a snapshot.
pub const LIST_OBSERVATIONS: usize = LIST_OPERATIONS / 2;
/// Maximum number of external registry snapshots in an inclusion list. No more than two can each be
/// observed by over 1/3 of the stake.
pub const LIST_SNAPSHOTS: usize = 2;
/// Maximum number of members of an external registry, unless the manifest sets `registry.max_uids`.
pub const EXTERNAL_MEMBERS: usize = 1024;
/// Largest `registry.max_uids`, and the most uids that subtensor allows.
pub const EXTERNAL_MEMBERS_MAX: usize = 2500;
/// Maximum number of parameters that one revision changes.
pub const REVISION_CHANGES: usize = 32;
/// Maximum number of evidence items in an inclusion list.
pub const LIST_EVIDENCE: usize = 64;
/// Maximum number of unrevealed commits per uid and mechanism: one from the previous epoch, and one
/// from each earlier epoch within the largest `reveal_grace`.
pub const OPEN_COMMITS: usize = 4;
/// Maximum number of reveals in an inclusion list: one per open commit.
pub const LIST_REVEALS: usize = OPEN_COMMITS * COMMITTEE;
/// Maximum number of ids in a list body: one weight vector or commit per committee member, plus the
/// reveals, operations and evidence.
pub const LIST_IDS: usize = COMMITTEE + LIST_REVEALS + LIST_OPERATIONS + LIST_EVIDENCE;
/// For each kind of item, a cut's limit is this many times the limit of an inclusion list.
pub const CUT_FACTOR: usize = 4;
/// Maximum number of item ids in a cut.
pub const CUT_ITEMS: usize = LIST_IDS * CUT_FACTOR;
/// Maximum total size in bytes of a cut's items. Together with the cut, its certificate and the
/// encoding overhead, an epoch then fits in [`RPC_BYTES`].
pub const CUT_BYTES: usize = 15 * 512 * 1024;

/// Maximum number of item ids in a request.
pub const REQUEST_IDS: usize = 256;
/// Size limit in bytes of a response with items, epochs or cuts. A response with items may exceed
/// it by its last item, and one with epochs or cuts only if it has a single entry.
pub const RESPONSE_ITEMS_BYTES: usize = 4 * 1024 * 1024;
/// Maximum number of list bodies in a request.
pub const REQUEST_BODIES: usize = 64;
/// Maximum number of epochs in a response.
pub const RESPONSE_EPOCHS: usize = 64;
/// Maximum number of peer records in a response.
pub const RESPONSE_PEERS: usize = 64;
/// Maximum number of stages of an epoch: the parts of its state and result that nodes compare to
/// locate a divergence.
pub const STAGES: usize = 32;
/// Maximum number of a stage's rows in a response.
pub const RESPONSE_ROWS: usize = 1_000;
/// Size limit in bytes of the keys and values of the stage rows in a response. The last row may
/// exceed it.
pub const RESPONSE_ROWS_BYTES: usize = 1024 * 1024;
/// Maximum number of witness log entries in a response.
pub const RESPONSE_ENTRIES: usize = 256;
/// Maximum number of forks in a response.
pub const RESPONSE_FORKS: usize = 4;
/// Maximum number of agreement messages in a push request.
pub const PUSH_MESSAGES: usize = 64;
/// Number of sections that two nodes compare during reconciliation: pool, round and agreement.
pub const SECTIONS: usize = 3;
/// Maximum number of ids per section in a `Differences` response, which take 34 KiB.
pub const SECTION_IDS: usize = 1_024;
/// Maximum size in bytes of the items and messages sent in each direction of one reconciliation
/// exchange: four times the largest item.
pub const RECONCILIATION_BYTES: usize = 1024 * 1024;

/// Maximum size of a snapshot chunk in bytes.
pub const SNAPSHOT_CHUNK_BYTES: usize = 1024 * 1024;
/// Maximum number of chunks in a snapshot, enough for 256 MiB of state rows.
pub const SNAPSHOT_CHUNKS: usize = 256;
/// Maximum number of snapshot headers in a response, which lists the newest ones.
pub const RESPONSE_SNAPSHOTS: usize = 4;
/// Maximum number of certified cuts, without their items, in a response.
pub const RESPONSE_CUTS: usize = 256;

/// Maximum number of addresses in a peer record.
pub const PEER_ADDRESSES: usize = 8;
/// Maximum length of a peer's address in bytes.
pub const ADDRESS_BYTES: usize = 256;
/// Maximum number of seconds by which a peer record's expiry may lie in the future.
pub const PEER_TTL_SECONDS: u64 = 2 * 60 * 60;
