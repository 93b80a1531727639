//! Closes an epoch: inclusion lists, the cut, and agreement on it.
//!
//! See `docs/spec/epoch.md`. Data becomes durable in this order:
//!
//! ```text
//! own list, engine records ► log ► sync ► watermark ► sync ► send
//! ```

pub(crate) mod awaiting;
mod complete_lists;
mod cut;
mod engine;
pub mod evidence;
mod lists;
pub(crate) mod marks;
mod message_buffer;
mod messages;
mod own_key;
mod persistence;
pub mod progress;
mod resend;
mod rounds;
pub(crate) mod signing_state;
pub(crate) mod takeover;
mod transfer;
pub mod voting;

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use ganglion_consensus::agreement::inclusion::List;
use ganglion_consensus::agreement::{Decision, Engine};
use ganglion_consensus::certificate::Committee;
use ganglion_consensus::ledger::Executed;
use ganglion_types::{
    AgreementMessage, Canonical as _, Digest, Epoch, Hotkey, InclusionList, Item, ItemId, ListBody,
    Proposal, Round, limits,
};

use self::message_buffer::{MessageBuffer, proposes};
use self::own_key::Earlier;
use self::voting::Recovered;
use crate::context::Context;
use crate::exchange::fetch::Fetch;
use crate::exchange::pool::Pool;

pub(crate) use self::engine::{EngineResult, expiry};
pub(crate) use self::messages::{encoded_digest, kind_of, message_digest, rejection_of};
pub(crate) use self::own_key::has_own_weights;
pub(crate) use self::persistence::engine_record;

pub use marks::{LOCAL_RESTORED, LOCAL_RESUMED};
pub use signing_state::SigningState;

/// Maximum number of proposals awaiting validation: one per round that can be current.
const PENDING_PROPOSALS_MAX: usize = 16;
/// Capacity for items fetched by id, as a multiple of the largest cut.
const FETCHED_CUTS: usize = 2;
/// Maximum number of cached executions of candidate cuts at one height.
const EXECUTIONS: usize = 8;
/// Maximum number of this node's own messages that are resent while the height is undecided.
const RESENT_MESSAGES: usize = 16;
/// Inclusion lists stored per member: the one that counts, and a second that shows equivocation.
const LISTS_PER_MEMBER: usize = 2;

/// The agreement state of the height being closed.
#[derive(Debug)]
pub struct Close {
    epoch: Epoch,
    lists: BTreeMap<ItemId, (InclusionList, Item)>,
    /// The first inclusion list received from each member, which is the one that counts.
    first: BTreeMap<Hotkey, ItemId>,
    /// The second list of each member that signed more than one.
    second: BTreeSet<ItemId>,
    bodies: BTreeMap<Digest, Arc<ListBody>>,
    /// The bodies of the previous height. A member that certifies alone decides before its peers
    /// can ask for them.
    previous_bodies: BTreeMap<Digest, Arc<ListBody>>,
    /// Lists whose header and body have both arrived.
    joined: BTreeMap<ItemId, List>,
    /// Cache of the ids that complete lists of more than 1/3 of stake contain. Cleared whenever
    /// another list becomes complete.
    demanded: Option<Arc<BTreeSet<ItemId>>>,
    fetched: BTreeMap<ItemId, Item>,
    fetched_bytes: usize,
    own_list: bool,
    deadline_passed: bool,
    third_at: Option<u64>,
    /// When to ask peers for the decision, set once a quorum has precommitted one cut.
    ask_decision_at: Option<u64>,
    /// When the precommits of a quorum had arrived, if this node could not decide at once.
    pub(crate) quorum_at: Option<u64>,
    /// A decision that needed this node's own precommit, which a slow disk has yet to release.
    pub(crate) postponed: Option<Decision>,
    awaiting: awaiting::Awaiting,
    /// The number of times that this height's messages were resent.
    resends: u32,
    grace: Grace,
    engine: Option<Engine>,
    held_decision: Option<Decision>,
    /// This height's messages, including this node's own. They are replayed to an engine that
    /// starts late or restarts, and served to peers that lack them.
    messages_seen: MessageBuffer,
    gossiped: BTreeSet<Digest>,
    to_resend: Vec<AgreementMessage>,
    build: Option<Round>,
    judging: Vec<Proposal>,
    /// Cached executions of cuts, keyed by a hash of the cut's time and item ids.
    executed: BTreeMap<Digest, Arc<Executed>>,
    /// The lists, bodies and items that are referenced but missing.
    fetch: Fetch,
    recovered_log: Vec<Vec<u8>>,
    /// The recovered log of a later height, which this node has yet to reach.
    later_log: Option<(Epoch, Vec<Vec<u8>>)>,
    earlier: Earlier,
    /// Digests of the items, lists and bodies that are already in the agreement log.
    logged: BTreeSet<Digest>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Grace {
    Unset,
    Running,
    Over,
}

impl Close {
    /// Creates the state for a height, taking over the recovered log if it belongs to that height.
    #[must_use]
    pub fn new(epoch: Epoch, recovered: &mut Recovered) -> Self {
        let logged = recovered.signed.unwrap_or(epoch);
        // Move the log instead of cloning it: after many rounds it is large.
        let log = recovered.log.as_mut().map_or_default(std::mem::take);
        let (recovered_log, later_log) = match logged.cmp(&epoch) {
            Ordering::Less => (Vec::new(), None),
            Ordering::Equal => (log, None),
            Ordering::Greater => (Vec::new(), Some((logged, log))),
        };

        Self {
            epoch,
            lists: BTreeMap::new(),
            first: BTreeMap::new(),
            second: BTreeSet::new(),
            bodies: BTreeMap::new(),
            previous_bodies: BTreeMap::new(),
            joined: BTreeMap::new(),
            demanded: None,
            fetched: BTreeMap::new(),
            fetched_bytes: 0,
            own_list: false,
            deadline_passed: false,
            third_at: None,
            ask_decision_at: None,
            quorum_at: None,
            postponed: None,
            awaiting: awaiting::Awaiting::default(),
            resends: 0,
            grace: Grace::Unset,
            engine: None,
            held_decision: None,
            messages_seen: MessageBuffer::default(),
            gossiped: BTreeSet::new(),
            to_resend: Vec::new(),
            build: None,
            judging: Vec::new(),
            executed: BTreeMap::new(),
            fetch: Fetch::default(),
            recovered_log,
            later_log,
            earlier: Earlier::default(),
            logged: BTreeSet::new(),
        }
    }

    /// Drops the state of the decided height, and starts that of `epoch`.
    pub(crate) fn advance(&mut self, epoch: Epoch) {
        let previous_bodies = std::mem::take(&mut self.bodies);
        let (signed, log) = self.later_log.take().unzip();
        let mut recovered = Recovered { signed, log, ..Recovered::default() };
        *self = Self { previous_bodies, ..Self::new(epoch, &mut recovered) };
    }

    /// Returns the stake of the members whose inclusion lists have arrived.
    #[must_use]
    pub fn stake_seen(&self, committee: &Committee) -> u64 {
        committee.stake_of_all(self.first.keys())
    }

    /// Returns the time on the monotonic clock at which lists from more than 1/3 of stake had
    /// arrived.
    #[must_use]
    pub const fn third_received_at(&self) -> Option<u64> {
        self.third_at
    }

    /// Returns whether this epoch has been due for a whole epoch length without a decision.
    pub(crate) fn is_halted(&self, ctx: &Context) -> bool {
        // A node that starts during a halt learns from the others' lists that the epoch is due.
        let due_at = ctx.deadline().min(self.third_at.unwrap_or(u64::MAX));
        ctx.now().mono >= due_at.saturating_add(ctx.schedule().epoch)
    }

    /// Returns whether the previous process left a log of this height that has not been replayed
    /// yet.
    #[must_use]
    pub const fn has_recovered_log(&self) -> bool {
        !self.recovered_log.is_empty()
    }

    /// Returns whether this node's list is due or may be signed already, by this process or the
    /// previous one. From then on, the items that it lists must not be evicted.
    #[must_use]
    pub const fn has_listed(&self) -> bool {
        self.deadline_passed || self.own_list || self.has_recovered_log()
    }

    /// Returns whether a fetched item fits in the storage outside the pool, which is sized for one
    /// cut plus the items that the next cut must include.
    fn has_capacity_for(&self, item: &Item) -> bool {
        let bytes = self.fetched_bytes.saturating_add(item.encoded_len());
        self.fetched.len() < limits::CUT_ITEMS.saturating_mul(FETCHED_CUTS)
            && bytes <= limits::CUT_BYTES.saturating_mul(FETCHED_CUTS)
    }

    pub(crate) const fn epoch(&self) -> Epoch {
        self.epoch
    }

    /// The agreement messages of this height.
    pub(crate) const fn messages(&self) -> &MessageBuffer {
        &self.messages_seen
    }

    /// Looks up an item that a list or cut may refer to: in the pool, among the fetched items, or
    /// among the list headers.
    pub(crate) fn item<'a>(&'a self, pool: &'a Pool, id: &ItemId) -> Option<&'a Item> {
        pool.get(id)
            .or_else(|| self.fetched.get(id))
            .or_else(|| self.lists.get(id).map(|(_, item)| item))
    }

    /// Returns whether there is neither a list nor a pending proposal to act on.
    pub(crate) fn is_idle(&self) -> bool {
        self.lists.is_empty() && self.judging.is_empty()
    }

    pub(crate) const fn is_past_deadline(&self) -> bool {
        self.deadline_passed
    }

    pub(crate) const fn pass_deadline(&mut self) {
        self.deadline_passed = true;
    }

    /// Evicts a lower-ranked pool item in favour of an admissible one, but only until this node's
    /// own list is due. Evicting an item that other members listed is safe: they keep it, and this
    /// node fetches it if the cut must include it.
    pub(crate) fn free_capacity(&self, ctx: &Context, pool: &mut Pool, item: &Item) {
        if !self.has_listed() {
            pool.evict_for(item, ctx.state());
        }
    }
}
