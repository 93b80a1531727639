//! The limits of this crate. `docs/spec/limits.md` lists them with their reasons.

/// Maximum number of epochs in one anchor: about half a day at 10 s each. Their cut ids take 128
/// KiB, so any node can recompute the range root, and a Merkle path has 12 hashes.
pub const RANGE_EPOCHS: u64 = 4_096;

/// Maximum size of a signed transaction. An EVM anchor takes about 400 bytes and a Substrate batch
/// about 500.
pub const TRANSACTION_BYTES: usize = 4_096;

/// Maximum size of a publisher's address. An EVM address has 20 bytes, and an account id or hotkey
/// 32.
pub const PUBLISHER_BYTES: usize = 32;

/// Maximum number of anchors that one search returns. The oldest are omitted.
pub const FOUND: usize = 1_000;

/// Maximum number of bytes kept of an error message from a chain or RPC server.
pub const REASON_BYTES: usize = 300;

/// Maximum number of anchors awaiting finality, including other publishers'. At one anchor per 10
/// s, this allows ten minutes to finality.
pub const FLIGHTS: usize = 64;

/// Maximum number of transactions for one anchor. Each raises the fee by at least an eighth, so the
/// last offers about six times the first.
pub const ATTEMPTS: usize = 16;

/// Number of recent final anchors that the outbox remembers. Older ones remain on the chain.
pub const HISTORY: usize = 1_024;

/// File size at which the outbox is compacted. [`HISTORY`] final anchors take 330 KiB.
pub const OUTBOX_BYTES: u64 = 1 << 20;

/// Maximum size of an outbox file. It fits [`FLIGHTS`] anchors with [`ATTEMPTS`] transactions of
/// maximum size each, plus a margin.
pub const OUTBOX_BYTES_MAX: u64 = 8 << 20;

/// Number of conflicting anchors remembered so that each is reported once. The oldest are evicted
/// and may be reported again.
pub const OTHER_CUTS: usize = 64;

/// Maximum number of finished anchors whose fees are not accounted yet. Beyond it, the oldest go
/// uncounted. Up to [`FLIGHTS`] can become final at once.
pub const COSTS_PENDING: usize = 2 * FLIGHTS;

/// Number of consecutive transactions that may be dropped or included without effect before the
/// outbox parks.
pub const DEATHS: u32 = 5;

/// Maximum size of an RPC response other than logs. The largest is a block, which takes 1.4 MiB
/// with 20,000 transaction hashes.
pub const RPC_BYTES: u64 = 2 << 20;

/// Maximum size of a response to a log request, enough for 17,000 anchors.
pub const RPC_LOG_BYTES: u64 = 16 << 20;

/// Maximum number of blocks per log request. The range shrinks if the endpoint refuses it.
pub const LOG_BLOCKS: u64 = 5_000;

/// Maximum number of log requests in one `find`. This covers ten million blocks, and bounds the
/// work if the endpoint reports a false height.
pub const LOG_WINDOWS: u32 = 2_000;

/// Number of recent entries kept of another witness's log. A copy is pruned at twice this number,
/// or 2.6 MiB. At one entry per 10 s it covers eleven hours, and far more with `anchor_every`.
pub const COPY_ENTRIES: usize = 4_096;

/// Maximum number of witness log entries in one response: 82 KiB.
pub const ENTRIES: usize = ganglion_types::limits::RESPONSE_ENTRIES;

/// Maximum search depth below the finalized block of a Substrate chain: one day at 12 s per block.
pub const LOOKBACK_BLOCKS: u64 = 7_200;

/// Maximum number of log requests or blocks in one search. It exceeds [`LOOKBACK_BLOCKS`].
pub const SEARCH_READS: u32 = 8_192;

/// Maximum number of anchors in the search index. Anyone can publish anchors, so the oldest are
/// dropped.
pub const INDEX_ENTRIES: usize = 4_096;

/// Maximum number of disjoint block ranges in the search index. The oldest are dropped.
pub const INDEX_RANGES: usize = 64;

/// Maximum size of an index file. An entry takes at most 311 bytes.
pub const INDEX_BYTES: usize = 2 << 20;
