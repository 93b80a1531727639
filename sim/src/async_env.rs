//! Simulated peers and time for the asynchronous production code.
//!
//! That code awaits responses and timers. Both stay pending until the simulation delivers them and
//! polls the future; nothing else wakes it.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use futures::channel::oneshot;
use ganglion_persist::snapshots::join::{Joining as Progress, Surroundings};
use ganglion_subnet::{AskId, Input, Now};
use ganglion_types::Hotkey;
use ganglion_types::proto::{self, request::Request};

use crate::host::{Note, Out};

pub(crate) type Task<T> = Pin<Box<dyn Future<Output = T>>>;
type Answer = Result<proto::Response, String>;

/// The pending requests and timers.
#[derive(Debug, Default)]
struct Pending {
    mono: u64,
    connected: BTreeSet<Hotkey>,
    /// The last id given to a request or timer.
    last: u64,
    asked: BTreeMap<AskId, oneshot::Sender<Answer>>,
    /// Timers by due time and id.
    timers: BTreeMap<(u64, u64), oneshot::Sender<()>>,
    notes: Vec<Note>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct AsyncEnv(Arc<Mutex<Pending>>);

impl AsyncEnv {
    /// Creates an instance whose request ids follow `first`, so that they do not collide with a
    /// running participant's.
    pub(crate) fn numbering_from(first: u64) -> Self {
        Self(Arc::new(Mutex::new(Pending { last: first, ..Pending::default() })))
    }

    /// Tracks connections and consumes the responses to pending requests. Returns every other
    /// input.
    pub(crate) fn receive(&self, input: Input) -> Option<Input> {
        let mut pending = self.pending();
        match input {
            Input::Connected(peer) => _ = pending.connected.insert(peer),
            Input::Disconnected(peer) => _ = pending.connected.remove(&peer),
            Input::Response { id, response, .. } if pending.asked.contains_key(&id) => {
                let _ = pending
                    .asked
                    .remove(&id)?
                    .send(response.ok_or_else(|| "it did not come".into()));
                return None;
            }
            _ => {}
        }
        Some(input)
    }

    /// Fires the timers that are due, and polls the future.
    pub(crate) fn poll<T>(&self, now: Now, future: &mut Task<T>) -> Poll<T> {
        let mut pending = self.pending();
        pending.mono = now.mono;
        while let Some(wait) = pending.timers.first_entry().filter(|wait| wait.key().0 <= now.mono)
        {
            let _ = wait.remove().send(());
        }
        drop(pending);
        future.as_mut().poll(&mut Context::from_waker(Waker::noop()))
    }

    pub(crate) fn next_timer(&self) -> Option<u64> {
        self.pending().timers.keys().next().map(|wait| wait.0)
    }

    pub(crate) fn note(&self, note: Note) {
        self.pending().notes.push(note);
    }

    pub(crate) fn take_notes(&self) -> Vec<Note> {
        std::mem::take(&mut self.pending().notes)
    }

    fn pending(&self) -> MutexGuard<'_, Pending> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Surroundings for AsyncEnv {
    fn connected(&self) -> BTreeSet<Hotkey> {
        self.pending().connected.clone()
    }

    async fn ask(&self, peer: Hotkey, request: Request) -> Answer {
        let (sender, answer) = oneshot::channel();
        {
            let mut pending = self.pending();
            pending.last += 1;
            let id = AskId(pending.last);
            pending.asked.insert(id, sender);
            let request = proto::Request { request: Some(request) };
            pending.notes.push(Note::Out(Out::Ask(id, peer, request)));
        }
        answer.await.unwrap_or_else(|_| Err("the process ends".into()))
    }

    fn penalize(&self, peer: Hotkey) {
        self.pending().notes.push(Note::Blamed(*peer.as_bytes(), "a snapshot"));
    }

    fn elapsed(&self) -> Duration {
        Duration::from_millis(self.pending().mono)
    }

    async fn sleep(&self, time: Duration) {
        let (sender, timer) = oneshot::channel();
        {
            let mut pending = self.pending();
            pending.last += 1;
            let due = pending.mono + u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
            let last = pending.last;
            pending.timers.insert((due, last), sender);
        }
        let _ = timer.await;
    }

    fn show(&self, progress: Progress) {
        self.pending().notes.push(Note::Line(format!("joining: {progress:?}")));
    }
}
