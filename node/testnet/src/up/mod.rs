//! `ganglion testnet up`: checks workers, sets up and starts nodes, monitors them, evaluates the
//! run and shuts down.

mod anchors;
mod authorisation;
mod capacity;
mod contest;
mod error;
mod external;
mod judgement;
mod load_state;
mod neurons;
mod outcome;
mod polling;
mod preflight;
mod prepare;
mod prize;
mod progress;
mod scenario;
mod start;

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use ganglion_base::units;
use tokio::net::{UnixListener, UnixStream};
use tokio::task::JoinSet;
use tokio::time::{Instant, MissedTickBehavior, interval};

use self::anchors::Anchors;
use self::authorisation::GatewayAuthorisation;
use self::contest::Contest;
pub use self::error::UpError;
pub(crate) use self::error::coded_error;
use self::error::running;
use self::external::FirstWeights;
use self::load_state::LoadState;
use self::neurons::{Launch, Neurons};
use self::outcome::WarmUp;
use self::polling::Polls;
use self::progress::ProgressReporter;
use self::scenario::{Count, Scenario};
use self::start::Start;
use super::assertions::{Assertion, WorkMetric};
use super::control::{self, Order, Orderer};
use super::fleet::{Fleet, respond};
use super::layout::{Layout, Lock};
use super::observe::{self, Extras, NodeView, Reply};
use super::process;
use super::screen::{Screen, Show};
use super::services::Services;
use super::setup::{self, State};
use super::spec::Spec;
use crate::report::Report;

/// Maximum number of control commands in flight.
const COMMANDS_MAX: usize = 16;
/// Number of log lines shown when a node exits unexpectedly.
const LOG_LINES: usize = 8;

/// The options of `testnet up`.
#[derive(Debug)]
pub struct Options {
    /// The testnet's directory.
    pub layout: Layout,
    /// The testnet's specification.
    pub spec: Spec,
    /// Time from starting the nodes to the first epoch. By default it is estimated from the
    /// workers' startup times.
    pub genesis_in: Option<Duration>,
    /// End the run after this many certified epochs.
    pub epochs: Option<u64>,
    /// The output mode.
    pub show: Show,
}

/// The reason why a run ended.
#[derive(Clone, Debug, PartialEq, Eq)]
enum End {
    /// All running nodes have certified the requested epochs.
    Epochs,
    /// The run gave up waiting for the requested epochs, with this failure message.
    TimedOut(String),
    /// Events have left the subnet without a quorum for good.
    Halted,
    /// The user stopped the run with a signal or `testnet down`.
    Stopped(&'static str),
    /// No node is running any more.
    AllExited,
}

/// Runs a testnet until it ends or `stop` resolves, and stops all its processes. Returns a report
/// if [`Options::epochs`] is set.
pub async fn run(
    options: Options,
    stop: impl Future<Output = &'static str>,
) -> Result<Option<Report>, UpError> {
    options.spec.check_workers()?;
    let mut base = crate::genesis::base_manifest(&options.spec)?;
    if options.spec.prize.is_some() {
        // Notes and referees are records.
        let per_uid = &mut base.hyperparameters.extensions.records_per_uid;
        *per_uid = 4.max(*per_uid);
    }
    crate::events::check(&options.spec, &base, options.epochs).map_err(setup::SetupError::from)?;
    let ganglion = std::env::current_exe().map_err(|source| UpError::System {
        what: "find the ganglion executable".into(),
        source,
    })?;
    let launch = Launch::find(&options.spec, &ganglion)?;
    if options.spec.chain.is_some() {
        anchors::check_machine()?;
    }

    let layout = &options.layout;
    // Check before locking, to avoid creating a lock file in an unrelated directory.
    if !layout.lock().exists() {
        refuse_foreign(layout)?;
    }
    let Some(lock) = Lock::take(layout)? else { return Err(running(layout)?) };
    refuse_foreign(layout)?;

    let mut screen = Screen::new(options.show);
    if State::read(layout)?.is_some() {
        screen.note(&format!(
            "replacing the stopped testnet in {}; use another --dir to keep an earlier testnet",
            layout.dir().display()
        ));
        layout.describe_kept(&layout.purge()?).inspect(|kept| screen.note(kept));
    }
    // Purging unlinked the lock file, so the lock must be taken again.
    drop(lock);
    let Some(_lock) = Lock::take(layout)? else { return Err(running(layout)?) };
    // The state file marks the directory as a testnet's, even if this process is killed during
    // setup.
    State::empty().write(layout)?;
    layout.write_gitignore()?;

    let mut stop = std::pin::pin!(stop);
    let has_end = options.epochs.is_some();
    let mut run = tokio::select! {
        run = Box::pin(Run::prepare(options, launch, ganglion, base, &mut screen)) => run?,
        how = &mut stop => {
            return if has_end { Err(UpError::Interrupted(how)) } else { Ok(None) };
        }
    };

    let listener = control::listen(&run.fleet.layout).map_err(|source| UpError::System {
        what: "listen on the control socket".into(),
        source,
    })?;
    let ended = run.supervise(&listener, stop, &mut screen).await;

    run.stop_tasks(&mut screen).await;
    let seen = run.fleet.seen().clone();
    run.fleet.history().end_ms = units::now_ms();
    if matches!(ended, Ok(End::Epochs)) {
        let seen = seen.clone();
        let asked = tokio::task::spawn_blocking(move || crate::rankings::ask(&seen)).await;
        run.fleet.history().rankings = asked.ok().flatten().unwrap_or_default();
    }
    let killed = run.fleet.stop_all().await;
    for name in killed {
        screen.note(&format!("{name} did not stop within 5 s and was killed"));
    }
    run.stop_chain(&mut screen).await;
    // Do not leave a stale socket behind.
    let _ = std::fs::remove_file(run.fleet.layout.socket());

    let end = ended?;
    match &end {
        End::Stopped(how) => screen.note(&format!("{how}: all nodes stopped")),
        End::AllExited => screen.note("no node is running any more"),
        End::Epochs | End::Halted | End::TimedOut(_) => screen.note("all nodes stopped"),
    }
    run.report(seen, &end, &mut screen).await
}

fn refuse_foreign(layout: &Layout) -> Result<(), UpError> {
    if layout.is_foreign()? {
        return Err(UpError::Foreign { dir: layout.dir().display().to_string() });
    }
    Ok(())
}

struct Run {
    fleet: Arc<Fleet>,
    epochs: Option<u64>,
    batch_size: u32,
    /// The emission budget of each certified epoch, in rao.
    budgets: BTreeMap<u64, u64>,
    /// The node polls in flight.
    replies: JoinSet<Reply>,
    polls: Polls,
    commands: JoinSet<()>,
    progress: ProgressReporter,
    /// `None` if the run is not extended while workers load.
    warm_up: Option<WarmUp>,
    /// Present only with external weights.
    first_weights: Option<FirstWeights>,
    neurons: Option<Neurons>,
    /// The reserved uids, which have a name but no node.
    reserved: Vec<NodeView>,
    /// When the first node reached the requested number of epochs.
    first_done: Option<Instant>,
    /// When the run began, on the monotonic clock and in Unix milliseconds.
    began: (Instant, u64),
    assertions: Vec<Assertion>,
    load_state: LoadState,
    /// Present only if `[serving]` requires authorised gateways.
    authorisation: Option<GatewayAuthorisation>,
    /// Present only under the leader rule.
    contest: Option<Contest>,
    /// Present only if the file has events.
    scenario: Option<Scenario>,
    /// Whether any node has the `offline` behaviour.
    has_offline_nodes: bool,
    offline_task: Option<tokio::task::AbortHandle>,
    services: Services,
    /// Present only if the file has a chain.
    anchors: Option<Anchors>,
    prize: Option<prize::Prize>,
}

impl Run {
    /// Starts the nodes and monitors them until the run ends.
    async fn supervise(
        &mut self,
        listener: &UnixListener,
        mut stop: Pin<&mut impl Future<Output = &'static str>>,
        screen: &mut Screen,
    ) -> Result<End, UpError> {
        let fleet = Arc::clone(&self.fleet);
        let period = Duration::from_millis((fleet.seen().epoch_ms / 10).clamp(250, 1_000));
        let mut tick = interval(period);
        tick.set_missed_tick_behavior(MissedTickBehavior::Skip);
        let mut event_tick = interval(scenario::TICK);
        event_tick.set_missed_tick_behavior(MissedTickBehavior::Skip);
        let mut start = Start::new(&fleet.seen());

        loop {
            tokio::select! {
                _ = tick.tick() => {
                    self.reap(screen)?;
                    self.services.reap(screen);
                    self.start_nodes(&mut start, screen)?;
                    self.take_offline();
                    self.load(screen).await;
                    self.poll_nodes(period);
                    self.show_progress(screen);
                    if let Some(contest) = &mut self.contest {
                        contest.advance(&fleet, screen);
                    }
                    if let Some(authorisation) = &mut self.authorisation {
                        authorisation.advance(&fleet, screen);
                    }
                    if let Some(neurons) = &mut self.neurons {
                        neurons.advance(&fleet, screen)?;
                    }
                    self.wait_for_workers(screen);
                    self.wait_for_weights(screen);
                    if let Some(end) = self.end() {
                        return Ok(end);
                    }
                }
                _ = event_tick.tick(), if self.scenario.is_some() => self.play_events(screen),
                Some(reply) = self.replies.join_next() => self.merge_reply(reply),
                Some(_) = self.commands.join_next() => {}
                connection = listener.accept(), if self.commands.len() < COMMANDS_MAX => {
                    if let Ok((stream, _)) = connection {
                        self.serve(stream);
                    }
                }
                () = fleet.down() => return Ok(End::Stopped("requested by `testnet down`")),
                how = &mut stop => return Ok(End::Stopped(how)),
            }
        }
    }

    fn show_progress(&mut self, screen: &mut Screen) {
        if let Some(anchors) = &mut self.anchors {
            anchors.advance(&self.fleet, screen);
        }
        if let Some(prize) = &mut self.prize {
            prize.advance(screen);
        }

        let faults = self.scenario.as_ref().map_or_default(Scenario::live);
        let chain = self.anchors.as_ref().map_or_default(Anchors::live_line);
        self.progress.print(
            &self.fleet.seen(),
            &self.fleet.history(),
            self.contest.as_ref(),
            &faults,
            &chain,
            screen,
        );
    }

    async fn stop_chain(&self, screen: &mut Screen) {
        self.fleet.history().anchors =
            self.anchors.as_ref().and_then(|anchors| anchors.finish(screen));
        if let Some(chain) = self.fleet.chain.as_ref().filter(|chain| chain.is_running())
            && let Err(error) = chain.stop(false).await
        {
            screen.warn(&error.to_string());
        }
    }

    fn play_events(&mut self, screen: &mut Screen) {
        let skipped = match &self.first_weights {
            Some(first) if self.epochs.is_some() => {
                first.has_arrived().then(|| first.first_epoch() - 1)
            }
            _ => Some(0),
        };
        let last = skipped.and(self.epochs).unwrap_or(u64::MAX);
        if let Some(scenario) = &mut self.scenario {
            scenario.advance(Count { skipped, last }, screen);
        }
    }

    /// Ends the live table, the events and the neurons, before the nodes are stopped.
    async fn stop_tasks(&mut self, screen: &mut Screen) {
        screen.leave();
        if let Some(scenario) = &mut self.scenario {
            scenario.cancel().await;
        }
        if let Some(neurons) = &mut self.neurons {
            neurons.stop(&self.fleet, screen);
        }
    }

    /// Executes the control command of a new connection in the background.
    fn serve(&mut self, stream: UnixStream) {
        let fleet = Arc::clone(&self.fleet);
        let joins = self.neurons.as_ref().map(|neurons| Arc::clone(&neurons.joins));
        self.commands.spawn(async move {
            let Ok((mut client, order)) = Orderer::meet(stream).await else { return };
            match (order, joins) {
                (Order::AddMiner { command, name, track: None }, Some(joins)) => {
                    let done = joins.add(&fleet, &mut client, command, name).await;
                    respond(client, done).await;
                }
                (order, _) => fleet.serve(client, order).await,
            }
        });
    }

    async fn load(&mut self, screen: &mut Screen) {
        let genesis = units::now_ms() >= self.fleet.seen().genesis_ms;
        let fleet = Arc::clone(&self.fleet);
        let events = self.scenario.as_ref().map_or(&[][..], Scenario::events);
        self.load_state.advance(&fleet, events, genesis, screen).await;
    }

    fn reap(&self, screen: &mut Screen) -> Result<(), UpError> {
        for (name, how) in self.fleet.reap() {
            let log = process::tail(&self.fleet.layout.log(&name), LOG_LINES);
            let log: String = log.iter().map(|line| format!("\n    {line}")).collect();
            if units::now_ms() < self.fleet.seen().genesis_ms {
                return Err(UpError::Ended { name, how, log });
            }
            screen.note(&format!("{name} exited unexpectedly: {how}{log}"));
            self.fleet.save();
        }
        Ok(())
    }

    /// Spawns a task that stops the `offline` nodes that are due, unless the previous one is still
    /// running.
    fn take_offline(&mut self) {
        let due = self.offline_task.as_ref().is_none_or(tokio::task::AbortHandle::is_finished);
        if due && self.has_offline_nodes {
            let fleet = Arc::clone(&self.fleet);
            self.offline_task =
                Some(self.commands.spawn(async move { fleet.take_offline().await }));
        }
    }

    fn poll_nodes(&mut self, tick: Duration) {
        let now = Instant::now();
        let seen = self.fleet.seen();
        for question in self.polls.due(&seen, tick, now) {
            let name = question.name.clone();
            let usage = polling::samples_usage(&seen, &name);
            let extras = Extras { usage, peers: self.measures(WorkMetric::RoundTrip) };
            let token = self.fleet.token_of(&name);
            let task = self.replies.spawn_blocking(move || observe::poll(&question, extras, token));
            self.polls.started(name, task, now);
        }
    }

    fn merge_reply(&mut self, reply: Result<Reply, tokio::task::JoinError>) {
        if let Ok(mut reply) = reply {
            if let Some(rounds) = &mut reply.rounds {
                self.fleet.history().drop_past_rounds(&reply.name, rounds);
            }

            self.budgets.extend(&reply.budgets);
            self.fleet.history().track_pay.append(&mut reply.track_pay);
            if let Some(tracks) = reply.tracks.take() {
                self.fleet.history().tracks = tracks;
            }

            let mut seen = self.fleet.seen();
            if self.epochs.is_some() {
                self.fleet.history().record(&seen, &reply, units::now_ms());
            }
            seen.take(reply);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use ganglion_base::diagnostics::Diagnose as _;

    use super::*;

    #[test]
    fn already_running_error_lists_nodes_and_how_to_stop() {
        let dir = tempfile::tempdir().unwrap();
        let layout = Layout::new(dir.path()).unwrap();
        let held = Lock::take(&layout).unwrap();
        assert!(held.is_some());
        let seen = crate::table::tests::observation();
        Fleet::new(layout.clone(), PathBuf::new(), String::new(), true, seen).save();
        let error = running(&layout).unwrap();
        let sentence = error.to_string();
        assert!(sentence.ends_with("with 3 nodes: v1, m1, observer"), "{sentence}");
        assert!(error.hint().contains("ganglion testnet down --dir"), "{error:?}");
    }
}
