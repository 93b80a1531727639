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
struct Desk {
    mono: u64,
    connected: BTreeSet<Hotkey>,
    /// The last id given to a request or timer.
    last: u64,
    asked: BTreeMap<AskId, oneshot::Sender<Answer>>,
    /// Timers by due time and id.
    waits: BTreeMap<(u64, u64), oneshot::Sender<()>>,
    notes: Vec<Note>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Outside(Arc<Mutex<Desk>>);

impl Outside {
    /// Creates an instance whose request ids follow `first`, so that they do not collide with a
    /// running participant's.
    pub(crate) fn numbering_from(first: u64) -> Self {
        Self(Arc::new(Mutex::new(Desk { last: first, ..Desk::default() })))
    }

    /// Tracks connections and takes the responses to its own requests. Returns every other input.
    pub(crate) fn receive(&self, input: Input) -> Option<Input> {
        let mut desk = self.desk();
        match input {
            Input::Connected(peer) => _ = desk.connected.insert(peer),
            Input::Disconnected(peer) => _ = desk.connected.remove(&peer),
            Input::Response { id, response, .. } if desk.asked.contains_key(&id) => {
                let _ =
                    desk.asked.remove(&id)?.send(response.ok_or_else(|| "it did not come".into()));
                return None;
            }
            _ => {}
        }
        Some(input)
    }

    /// Fires the timers that are due, and polls the future.
    pub(crate) fn poll<T>(&self, now: Now, future: &mut Task<T>) -> Poll<T> {
        let mut desk = self.desk();
        desk.mono = now.mono;
        while let Some(wait) = desk.waits.first_entry().filter(|wait| wait.key().0 <= now.mono) {
            let _ = wait.remove().send(());
        }
        drop(desk);
        future.as_mut().poll(&mut Context::from_waker(Waker::noop()))
    }

    pub(crate) fn next_timer(&self) -> Option<u64> {
        self.desk().waits.keys().next().map(|wait| wait.0)
    }

    pub(crate) fn note(&self, note: Note) {
        self.desk().notes.push(note);
    }

    pub(crate) fn take_notes(&self) -> Vec<Note> {
        std::mem::take(&mut self.desk().notes)
    }

    fn desk(&self) -> MutexGuard<'_, Desk> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Surroundings for Outside {
    fn connected(&self) -> BTreeSet<Hotkey> {
        self.desk().connected.clone()
    }

    async fn ask(&self, peer: Hotkey, request: Request) -> Answer {
        let (sender, answer) = oneshot::channel();
        {
            let mut desk = self.desk();
            desk.last += 1;
            let id = AskId(desk.last);
            desk.asked.insert(id, sender);
            let request = proto::Request { request: Some(request) };
            desk.notes.push(Note::Out(Out::Ask(id, peer, request)));
        }
        answer.await.unwrap_or_else(|_| Err("the process ends".into()))
    }

    fn penalize(&self, peer: Hotkey) {
        self.desk().notes.push(Note::Blamed(*peer.as_bytes(), "a snapshot"));
    }

    fn elapsed(&self) -> Duration {
        Duration::from_millis(self.desk().mono)
    }

    async fn sleep(&self, time: Duration) {
        let (sender, moment) = oneshot::channel();
        {
            let mut desk = self.desk();
            desk.last += 1;
            let due = desk.mono + u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
            let last = desk.last;
            desk.waits.insert((due, last), sender);
        }
        let _ = moment.await;
    }

    fn show(&self, progress: Progress) {
        self.desk().notes.push(Note::Line(format!("joining: {progress:?}")));
    }
}
