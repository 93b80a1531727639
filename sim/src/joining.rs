//! Joining from a snapshot: the production code, with simulated peers and time.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;
use std::task::Poll;

use ganglion_persist::snapshots::Checkpoint;
use ganglion_persist::snapshots::join::{self, Fetched, JoinError, Joiner, Surroundings as _};
use ganglion_storage::files::faulty::Crash;
use ganglion_storage::{Recovered, Store};
use ganglion_subnet::{Input, Now};
use ganglion_types::proto::response::Response;
use ganglion_types::{Epoch, Hotkey, Manifest, proto};

use crate::async_env::{AsyncEnv, Task};
use crate::host::{Note, Out};
use crate::simulation::Simulation;

/// A process that is joining from a snapshot.
pub(crate) struct Joining {
    future: Task<Result<Option<Fetched>, JoinError>>,
    env: AsyncEnv,
    /// The open store, which the participant takes over once the join completes.
    pub(crate) opened: (Store, Recovered),
}

impl fmt::Debug for Joining {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Joining").field("env", &self.env).finish_non_exhaustive()
    }
}

impl Joining {
    pub(crate) fn new(
        opened: (Store, Recovered),
        manifest: Arc<Manifest>,
        checkpoint: Checkpoint,
        can_jump: bool,
    ) -> Self {
        let env = AsyncEnv::default();
        let files = opened.0.reader().snapshots().clone();
        let world = env.clone();
        let future = Box::pin(async move {
            let joiner = Joiner { world: &world, files, manifest: &manifest, checkpoint };
            if can_jump { joiner.join_nearby().await } else { joiner.join().await.map(Some) }
        });
        Self { future, env, opened }
    }

    /// Delivers an input and polls the join.
    pub(crate) fn feed(
        &mut self,
        now: Now,
        input: Input,
    ) -> Poll<Result<Option<Fetched>, JoinError>> {
        if let Some(Input::Request { token, .. }) = self.env.receive(input) {
            let response = Some(Response::Refused(join::not_yet()));
            self.env.note(Note::Out(Out::Answer(token, proto::Response { response })));
        }
        self.poll(now)
    }

    /// Fires the timers that are due and polls the join.
    pub(crate) fn poll(&mut self, now: Now) -> Poll<Result<Option<Fetched>, JoinError>> {
        self.env.poll(now, &mut self.future)
    }

    /// Returns the monotonic time of the next timer.
    pub(crate) fn next_timer(&self) -> Option<u64> {
        self.env.next_timer()
    }

    pub(crate) fn take_notes(&self) -> Vec<Note> {
        self.env.take_notes()
    }

    pub(crate) fn connected(&self) -> BTreeSet<Hotkey> {
        self.env.connected()
    }
}

impl Simulation {
    pub(crate) fn after_joining(
        &mut self,
        at: usize,
        result: Poll<Result<Option<Fetched>, JoinError>>,
    ) {
        let now = self.now;
        let Some(node) = self.nodes.get_mut(at) else { return };
        let honest = node.is_honest();
        let Some(joining) = &node.joining else { return };
        let notes = joining.take_notes();
        node.set_due(now);
        self.handle_notes(at, honest, notes);
        if let Poll::Ready(result) = result {
            self.joined(at, result);
        }
    }

    /// Starts the participant after a successful join, or handles the error.
    fn joined(&mut self, at: usize, result: Result<Option<Fetched>, JoinError>) {
        let keeping = self.plan.keeping;
        let now = self.now;
        let node = &mut self.nodes[at];
        let Some(joining) = node.joining.take() else { return };
        let fetched = match result {
            Ok(fetched) => fetched,
            Err(error) => {
                drop(joining);
                return self.on_join_error(at, &error);
            }
        };
        let connected = joining.connected();
        node.joined = now;
        if let Err(error) =
            node.start_from_snapshot(joining.opened, fetched, &self.manifest, keeping)
        {
            self.on_start_error(at, &error);
            let hotkey = self.nodes[at].hotkey;
            return self.notify_others(at, |_| Input::Disconnected(hotkey));
        }
        self.counts.joined += 1;
        self.start_participant(at);
        for peer in connected {
            self.feed(at, Input::Connected(peer));
        }
    }

    /// Restarts a node whose join failed, as its operator would.
    fn on_join_error(&mut self, at: usize, error: &JoinError) {
        self.line(at, || format!("did not join: {error}"));
        let crash = match error {
            JoinError::Store(_) => self.crash_after_disk_error(at),
            JoinError::Nobody { .. } => Crash::Killed,
            JoinError::Manifest => {
                return self.checkers.report("start", format!("node {at} cannot join: {error}"));
            }
        };
        self.end(at, crash);
    }

    /// Returns whether every honest node is running and has finished joining.
    pub(crate) fn all_joined(&self) -> bool {
        self.honest().all(|(_, node)| node.joining.is_none() && node.runner.is_some())
    }

    /// Draws the checkpoint for a joining node: genesis, or an honest node's latest cut.
    pub(crate) fn trusted_cut(&mut self) -> Checkpoint {
        let heads: Vec<_> = self.honest().filter_map(|(_, node)| node.head()).collect();
        match self.random.pick(&heads).copied() {
            Some((epoch, cut)) if epoch > Epoch::GENESIS && self.random.permille(500) => {
                Checkpoint::Cut(epoch, cut)
            }
            _ => Checkpoint::Genesis,
        }
    }
}
