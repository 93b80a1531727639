//! Decides which connection to close when there are too many.
//!
//! Connections are kept in two pools, each of which evicts its least recently active member:
//!
//! * The small request pool has connections that may hold buffers, because they have sent data.
//! * The large idle pool has cheap ones: new connections, and those whose miner call has ended.
//!
//! A connection that is waiting for a miner is in neither pool, and is never evicted.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::task::Context;

use futures::task::AtomicWaker;
use ganglion_base::lock;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Pool {
    Requests = 0,
    Idle = 1,
}

/// The connections of one listener.
#[derive(Debug)]
pub(super) struct Slots {
    /// The capacity of each pool. Connections in a miner call count against the idle pool.
    sizes: [usize; 2],
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// A logical clock. Each connection is keyed in its pool by the time of its last activity.
    clock: u64,
    pools: [BTreeMap<u64, Arc<Slot>>; 2],
    calls: usize,
}

/// The eviction state of one connection.
#[derive(Debug)]
pub(super) struct Slot {
    slots: Arc<Slots>,
    /// The connection's pool and its key there. Changed only while `Slots::state` is locked.
    position: Mutex<Option<(Pool, u64)>>,
    calls: AtomicUsize,
    is_ending: AtomicBool,
    waker: AtomicWaker,
}

impl Slots {
    pub(super) fn new(requests: usize, idle: usize) -> Arc<Self> {
        Arc::new(Self { sizes: [requests, idle], state: Mutex::default() })
    }

    /// Allocates a slot for a new connection; release it with [`Slot::close`].
    pub(super) fn take(self: &Arc<Self>) -> Arc<Slot> {
        let (position, calls, is_ending, waker) = Default::default();
        let slot = Arc::new(Slot { slots: Arc::clone(self), position, calls, is_ending, waker });
        slot.move_to(Some(Pool::Idle));
        slot
    }
}

impl Slot {
    fn move_to(self: &Arc<Self>, pool: Option<Pool>) {
        let state = &mut *lock(&self.slots.state);
        let mut position = lock(&self.position);
        if let Some((pool, key)) = position.take() {
            state.pools[pool as usize].remove(&key);
        }
        let Some(pool) = pool else { return };
        if self.is_ending.load(Ordering::Acquire) {
            return;
        }
        let others = if pool == Pool::Idle { state.calls } else { 0 };
        let members = &mut state.pools[pool as usize];
        if members.len() + others >= self.slots.sizes[pool as usize]
            && let Some((_, stalest)) = members.pop_first()
        {
            stalest.is_ending.store(true, Ordering::Release);
            stalest.waker.wake();
        }
        state.clock += 1;
        members.insert(state.clock, Arc::clone(self));
        *position = Some((pool, state.clock));
    }

    fn is_in(&self, pool: Pool) -> bool {
        lock(&self.position).is_some_and(|(own, _)| own == pool)
    }

    pub(super) fn on_read(self: &Arc<Self>) {
        if self.is_in(Pool::Idle) {
            self.move_to(Some(Pool::Requests));
        }
    }

    pub(super) fn on_write(self: &Arc<Self>) {
        if self.is_in(Pool::Requests) {
            self.move_to(Some(Pool::Requests));
        }
    }

    /// Exempts the connection from eviction until the result is dropped.
    pub(super) fn begin_call(self: &Arc<Self>) -> CallGuard {
        self.calls.fetch_add(1, Ordering::AcqRel);
        lock(&self.slots.state).calls += 1;
        self.move_to(None);
        CallGuard(Arc::clone(self))
    }

    pub(super) fn is_in_call(&self) -> bool {
        self.calls.load(Ordering::Acquire) > 0
    }

    /// Returns whether the connection has been evicted, and registers `context` to be woken on
    /// eviction.
    pub(super) fn is_evicted(&self, context: &Context<'_>) -> bool {
        self.waker.register(context.waker());
        self.is_ending.load(Ordering::Acquire)
    }

    pub(super) fn close(self: &Arc<Self>) {
        self.is_ending.store(true, Ordering::Release);
        self.move_to(None);
    }
}

/// A guard that exempts a connection from eviction during a call.
#[derive(Debug)]
pub(super) struct CallGuard(Arc<Slot>);

impl Drop for CallGuard {
    fn drop(&mut self) {
        lock(&self.0.slots.state).calls -= 1;
        if self.0.calls.fetch_sub(1, Ordering::AcqRel) == 1 {
            self.0.move_to(Some(Pool::Idle));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn connections_in_a_call_are_never_evicted() {
        let slots = Slots::new(2, 8);
        let context = Context::from_waker(std::task::Waker::noop());
        let active_slot = || {
            let slot = slots.take();
            slot.on_read();
            slot
        };
        let callers: Vec<_> =
            (0..5).map(|_| active_slot()).map(|slot| (slot.begin_call(), slot)).collect();
        let others: Vec<_> = (0..20).flat_map(|_| [slots.take(), active_slot()]).collect();
        assert!(callers.iter().all(|(_, slot)| !slot.is_evicted(&context)));
        assert!(others.iter().filter(|slot| !slot.is_evicted(&context)).count() <= 2 + 3);
    }
}
