//! The one task that owns the swarm.

use std::collections::{HashMap, HashSet};
use std::num::NonZeroU8;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::{Duration, Instant};

use ed25519_dalek::SigningKey;
use futures::StreamExt as _;
use futures::future::BoxFuture;
use libp2p::core::transport::TransportError;
use libp2p::core::upgrade::Version;
use libp2p::swarm::{ListenError, SwarmEvent};
use libp2p::{Multiaddr, PeerId, Swarm, identify, relay};
use tokio::sync::{mpsc, watch};

use ganglion_types::{Hotkey, SubnetId, sign};

use crate::behaviour::{self, Behaviour, BehaviourEvent};
use crate::carriers::Position;
use crate::class::CLASSES;
use crate::config::{self, Config, StartError, ValidatedConfig};
use crate::connections::dial_label;
use crate::dial_outcomes::DialOutcomes;
use crate::dial_policy::DialPolicy;
use crate::discovery::{Discovery, unix_seconds};
use crate::event_queue::{EVENTS_MAX, EventQueue};
use crate::faults::{FaultControl, Injected, NetworkFaults};
use crate::gossip::{PENDING_MAX, Pending, Unsent, colocation_points};
use crate::handle::{
    COMMANDS_MAX, Command, Completion, Event, Fault, Handle, Shared, Snapshot, StopReason, rates,
};
use crate::libp2p_metrics::{MetricsBuilder, MetricsReader, MetricsRecorder};
use crate::peers::{BAN_TIME, PEERS_MAX, PeerTable};
use crate::relaying::Relaying;
use crate::repoll::repoll;
use crate::request::{INBOUND_MAX, Inbound, Outbound};
use crate::response_budget::ResponseBudget;
use crate::slots::Slots;
use crate::subscriptions::Subscriptions;
use crate::ticks::{Due, Ticks, next_wake_up};
use crate::topics::Topics;
use crate::uploads::Uploads;
use crate::{identity, metrics, nat, transport};

/// Grace period in which a new peer is not evicted, so that it can fetch peer records.
pub(crate) const GRACE_PERIOD: Duration = Duration::from_secs(3);
/// A peer that has not completed `identify` within this time is disconnected.
const IDENTIFY_TIMEOUT: Duration = Duration::from_secs(15);
/// Idle timeout, long enough to keep connections without streams. Limits, pings and eviction close
/// connections instead.
const IDLE_TIMEOUT: Duration = Duration::from_secs(24 * 60 * 60);
/// Time that a change of the committee needs to show in the peers' announcements.
const SETTLING_TIME: Duration = Duration::from_secs(3);
/// Number of known peers above which the table is passed over at most once a second.
const MANY_PEERS: usize = 64;
/// Timeout for the listeners to report their addresses.
const LISTEN_TIMEOUT: Duration = Duration::from_secs(5);

/// Number of a peer's addresses that are dialed at once: all of its record, its hints and
/// Kademlia's, since one that waits for dead ones would time out with them.
const DIAL_CONCURRENCY: NonZeroU8 = NonZeroU8::new(24).unwrap();

/// The state of the task that owns the swarm.
pub(crate) struct Service {
    pub(crate) swarm: Swarm<Behaviour>,
    pub(crate) key: SigningKey,
    pub(crate) hotkey: Hotkey,
    pub(crate) peer_id: PeerId,
    pub(crate) subnet: SubnetId,
    pub(crate) topics: Topics,
    pub(crate) max_peers: usize,
    pub(crate) archive: bool,
    pub(crate) discovery_enabled: bool,
    pub(crate) loopback: bool,
    pub(crate) external: Vec<Multiaddr>,
    pub(crate) listening: Vec<Multiaddr>,
    pub(crate) nat: nat::State,
    pub(crate) slots: Slots,
    pub(crate) relaying: Relaying,
    pub(crate) dial_policy: DialPolicy,
    pub(crate) injected: Option<Injected>,
    pub(crate) peers: PeerTable,
    pub(crate) preferred: HashSet<PeerId>,
    pub(crate) registered: HashSet<PeerId>,
    pub(crate) position: Position,
    pub(crate) subscriptions: Subscriptions,
    /// When peers will have announced whether they reach the newest members.
    pub(crate) committee_settles_at: Option<Instant>,
    /// When the tasks of each unconnected member last arrived through other peers.
    pub(crate) distant_members: HashMap<PeerId, Instant>,
    pub(crate) discovery: Discovery,
    pub(crate) outcomes: DialOutcomes,
    pub(crate) pending: Pending,
    pub(crate) unsent: Unsent,
    pub(crate) inbound: Inbound,
    pub(crate) responses: ResponseBudget,
    pub(crate) uploads: Uploads,
    pub(crate) outbound: Outbound,
    pub(crate) event_queue: EventQueue,
    pub(crate) snapshot: watch::Sender<Snapshot>,
    /// Whether the snapshot is out of date. Peers can cause changes at any rate and an update
    /// copies the whole table, so updates wait for the next tick.
    pub(crate) stale: bool,
    /// The peers whose record the snapshot lacks, for which the next maintenance is soon enough.
    pub(crate) new_records: HashSet<Hotkey>,
    pub(crate) ticks: Ticks,
    /// Verdicts that neither forward nor penalize. They do not wake the service, which reads them
    /// on the next message or tick.
    pub(crate) deferred: mpsc::Receiver<Completion>,
    defer: mpsc::Sender<Completion>,
    pub(crate) recorder: MetricsRecorder,
    metrics_reader: MetricsReader,
}

/// The channels from the handles to the service.
struct Inputs {
    commands: mpsc::Receiver<Command>,
    completions: mpsc::Receiver<Completion>,
    stop: watch::Receiver<bool>,
    preferred: watch::Receiver<Vec<Hotkey>>,
    partners: watch::Receiver<Vec<Hotkey>>,
    registered: watch::Receiver<Vec<Hotkey>>,
    rotations: watch::Receiver<Vec<(Hotkey, Hotkey)>>,
    position: watch::Receiver<Position>,
}

/// Starts the network of one node on the current tokio runtime and returns once it listens.
///
/// # Errors
/// Fails if the configuration is invalid or a listen address cannot be bound.
pub async fn start(config: Config) -> Result<(Handle, mpsc::Receiver<Event>), StartError> {
    launch(ValidatedConfig::new(config)?).await
}

/// Like [`start`], for a testnet's node whose network has faults or may get some. It uses no QUIC.
///
/// # Errors
/// See [`start`].
pub async fn start_with_faults(
    config: Config,
    faults: NetworkFaults,
) -> Result<(Handle, mpsc::Receiver<Event>, FaultControl), StartError> {
    let validated = ValidatedConfig { faults: Some(faults), ..ValidatedConfig::new(config)? };
    let (handle, events) = launch(validated).await?;
    let control = FaultControl(handle.shared.commands.clone());
    Ok((handle, events, control))
}

type Launched = Result<(Handle, mpsc::Receiver<Event>), StartError>;

/// An `async fn` is compiled in the crate that awaits it. The box keeps libp2p's generic code in
/// this one, which is optimised further.
#[inline(never)]
fn launch(validated: ValidatedConfig) -> BoxFuture<'static, Launched> {
    Box::pin(listen_and_spawn(validated))
}

async fn listen_and_spawn(mut validated: ValidatedConfig) -> Launched {
    config::skip_unavailable_ipv6(&mut validated.listen);
    for address in &validated.listen {
        config::probe_port(address)?;
    }

    let is_listed = validated.config.is_listed;
    let now = Instant::now();
    let (sender, events) = mpsc::channel(EVENTS_MAX);
    let (snapshot, snapshots) = watch::channel(Snapshot::default());
    let (commands, command_inputs) = mpsc::channel(COMMANDS_MAX);
    let (completions, completion_inputs) =
        mpsc::channel(PENDING_MAX + CLASSES * INBOUND_MAX + PEERS_MAX);
    let (stop, stop_input) = watch::channel(false);
    let (preferred, preferred_input) = watch::channel(Vec::new());
    let (partners, partners_input) = watch::channel(Vec::new());
    let (registered, registered_input) = watch::channel(Vec::new());
    let (rotations, rotations_input) = watch::channel(Vec::new());
    let (position, position_input) = watch::channel(Position::default());

    let listen = validated.listen.clone();
    let bootnodes = validated.bootnodes.clone();
    let mut service = Service::new(&validated, sender, snapshot, now)?;
    service.discovery.is_listed = is_listed;
    if let Some(faults) = &validated.faults {
        service.set_faults(faults, now);
    }
    service.update_subscriptions();
    service.init_nat();
    service.seed(&bootnodes, validated.config.known, now);
    service.listen(listen).await?;

    let handle = Handle {
        shared: Arc::new(Shared {
            hotkey: service.hotkey,
            peer_id: service.peer_id.to_base58(),
            external: service.external.iter().map(ToString::to_string).collect(),
            commands,
            completions,
            deferred: service.defer.clone(),
            snapshot: snapshots,
            stop,
            preferred,
            partners,
            registered,
            rotations,
            position,
            next_request: AtomicU64::new(1),
            rates: rates(now),
            metrics_reader: service.metrics_reader.clone(),
            channels: Arc::clone(&service.swarm.behaviour().calls.channels),
        }),
    };

    let inputs = Inputs {
        commands: command_inputs,
        completions: completion_inputs,
        stop: stop_input,
        preferred: preferred_input,
        partners: partners_input,
        registered: registered_input,
        rotations: rotations_input,
        position: position_input,
    };
    tokio::spawn(repoll(Box::pin(service.run(inputs))));
    Ok((handle, events))
}

fn swarm_config() -> libp2p::swarm::Config {
    let spawn = |task: BoxFuture<'static, ()>| drop(tokio::spawn(repoll(task)));
    libp2p::swarm::Config::with_executor(spawn)
        .with_idle_connection_timeout(IDLE_TIMEOUT)
        // A request then leaves with its protocol's name, which saves a round trip.
        .with_substream_upgrade_protocol_override(Version::V1Lazy)
        .with_dial_concurrency_factor(DIAL_CONCURRENCY)
}

impl Service {
    fn new(
        validated: &ValidatedConfig,
        sender: mpsc::Sender<Event>,
        snapshot: watch::Sender<Snapshot>,
        now: Instant,
    ) -> Result<Self, StartError> {
        let config = &validated.config;
        let keypair = identity::keypair(&config.key);
        let topics = Topics::new(config.subnet);
        let mut metrics_builder = MetricsBuilder::new();
        let peer_id = keypair.public().to_peer_id();

        let (circuits, client) = relay::client::new(peer_id);
        let relaying = Relaying::default();
        let dial_policy = DialPolicy::new(validated);
        let behaviour = behaviour::build(
            &keypair,
            &topics,
            validated,
            client,
            relaying.config(),
            &mut metrics_builder,
        )
        .map_err(|error| StartError::Transport(std::io::Error::other(error)))?;

        let injected = validated.faults.is_some().then(|| Injected::new(now));
        let shaper = injected.as_ref().map(|injected| injected.shaper.clone());
        let transport =
            transport::build(&keypair, dial_policy.clone(), shaper, circuits, &mut metrics_builder)
                .map_err(StartError::Transport)?;
        let (recorder, metrics_reader) = metrics_builder.finish();
        let (defer, deferred) = mpsc::channel(PENDING_MAX);

        Ok(Self {
            swarm: Swarm::new(transport, behaviour, peer_id, swarm_config()),
            key: config.key.clone(),
            hotkey: sign::hotkey_of(&config.key),
            peer_id,
            subnet: config.subnet,
            topics,
            max_peers: config.max_peers,
            archive: config.archive,
            discovery_enabled: config.discover,
            loopback: validated.loopback,
            external: validated.external.clone(),
            listening: Vec::new(),
            nat: nat::State::new(config.nat, config.relay, now),
            slots: Slots::default(),
            relaying,
            dial_policy,
            injected,
            peers: PeerTable::new(),
            preferred: HashSet::new(),
            registered: HashSet::new(),
            position: Position::default(),
            subscriptions: Subscriptions::none(),
            committee_settles_at: None,
            distant_members: HashMap::new(),
            discovery: Discovery::new(now),
            outcomes: DialOutcomes::default(),
            pending: Pending::new(now),
            unsent: Unsent::default(),
            inbound: Inbound::default(),
            responses: ResponseBudget::new(),
            uploads: Uploads::new(),
            outbound: Outbound::default(),
            event_queue: EventQueue::new(sender),
            snapshot,
            stale: false,
            new_records: HashSet::new(),
            ticks: Ticks::new(now),
            deferred,
            defer,
            recorder,
            metrics_reader,
        })
    }

    /// Starts the listeners, and waits until each has reported an address.
    async fn listen(&mut self, addresses: Vec<Multiaddr>) -> Result<(), StartError> {
        let mut open = Vec::new();
        for address in addresses {
            let listener = self.swarm.listen_on(address.clone()).map_err(|error| match error {
                TransportError::Other(source) => config::listen_error(&address, source),
                TransportError::MultiaddrNotSupported(_) => StartError::BadAddress {
                    role: "listen",
                    address: address.to_string(),
                    rule: "is not an IP address and a TCP port",
                    example: "/ip4/0.0.0.0/tcp/4001",
                },
            })?;
            open.push((listener, address));
        }

        let deadline = tokio::time::Instant::now() + LISTEN_TIMEOUT;
        while let Some((_, address)) = open.first() {
            let address = address.clone();
            let event = tokio::time::timeout_at(deadline, self.swarm.select_next_some())
                .await
                .map_err(|_| config::listen_error(&address, std::io::ErrorKind::TimedOut.into()))?;
            match &event {
                SwarmEvent::NewListenAddr { listener_id, .. } => {
                    open.retain(|(id, _)| id != listener_id);
                }
                SwarmEvent::ListenerClosed { reason: Err(error), .. } => {
                    let error = std::io::Error::new(error.kind(), error.to_string());
                    return Err(config::listen_error(&address, error));
                }
                _ => {}
            }
            self.on_swarm(event);
        }
        self.update_snapshot();
        Ok(())
    }

    async fn run(mut self, mut inputs: Inputs) {
        let mut tick = std::pin::pin!(tokio::time::sleep_until(self.ticks.next().into()));

        let reason = loop {
            if self.has_work_for_tick() {
                self.ticks.speed_up(Instant::now());
            }
            if self.stale {
                self.ticks.wake();
            }
            if tick.deadline() != self.ticks.next().into() {
                tick.as_mut().reset(self.ticks.next().into());
            }

            tokio::select! {
                event = self.swarm.select_next_some() => {
                    if self.on_swarm(event) {
                        break StopReason::NoListener;
                    }
                }
                completion = inputs.completions.recv() => match completion {
                    Some(completion) => self.on_completion(completion),
                    None => break StopReason::NoHandle,
                },
                command = inputs.commands.recv() => match command {
                    Some(command) => self.on_command(command, Instant::now()),
                    None => break StopReason::NoHandle,
                },
                Ok(()) = inputs.preferred.changed() => {
                    self.prefer(&inputs.preferred.borrow_and_update());
                    self.ticks.speed_up(Instant::now());
                }
                Ok(()) = inputs.partners.changed() => {
                    self.set_partners(&inputs.partners.borrow_and_update(), Instant::now());
                    self.ticks.speed_up(Instant::now());
                }
                Ok(()) = inputs.registered.changed() => {
                    let hotkeys = inputs.registered.borrow_and_update();
                    self.registered = hotkeys.iter().filter_map(identity::peer_of).collect();
                    self.peers.registered.clone_from(&self.registered);
                    self.swarm.behaviour_mut().set_registered(&self.registered);
                }
                Ok(()) = inputs.rotations.changed() => {
                    self.follow_rotations(&inputs.rotations.borrow_and_update(), Instant::now());
                    self.ticks.wake();
                }
                Ok(()) = inputs.position.changed() => {
                    self.position = inputs.position.borrow_and_update().clone();
                    self.update_subscriptions();
                    self.limit_lookups();
                    self.ticks.wake();
                }
                () = &mut tick => {
                    let due = self.ticks.tick(Instant::now());
                    self.on_tick(due);
                }
                changed = inputs.stop.changed() => {
                    break if changed.is_ok() { StopReason::Asked } else { StopReason::NoHandle };
                }
            }
        };

        tracing::info!(?reason, "network stopped");
        let Self { swarm, mut event_queue, .. } = self;
        // Close the sockets before reporting the stop, so that the caller can reuse the port.
        drop(swarm);
        event_queue.finish(reason);
        metrics::peers_connected(0);
        drop(inputs);
    }

    /// Returns whether there is pending work that needs the fast tick rate.
    fn has_work_for_tick(&self) -> bool {
        (self.stale && self.peers.count() <= MANY_PEERS)
            || self.event_queue.has_backlog()
            || !self.unsent.is_empty()
            || self.uploads.has_queued()
    }

    fn on_tick(&mut self, due: Due) {
        let now = Instant::now();
        self.event_queue.flush();
        self.apply_deferred();
        self.expire_pending(now);
        self.expire_inbound(now);
        self.expire_responses(now);
        self.expire_uploads(now);
        self.expire_outcomes(now);
        self.fail_lost_requests(now);
        self.publish_unsent();

        if due.pings {
            self.check_liveness(now);
        }
        if due.maintenance && self.injected.as_ref().is_some_and(|all| all.is_measuring(now)) {
            self.measure_round_trips(now);
        }

        // A pass over a large table is too costly for every tick.
        if !due.maintenance && !due.sweep && self.peers.count() > MANY_PEERS {
            return self.dial_partners(now);
        }

        // A node that depends on relays has timers of a few seconds.
        let uses_relays = self.nat.reach() == nat::Reach::Behind || !self.slots.is_empty();
        let wake_up = next_wake_up(now);
        if !uses_relays && !self.peers.has_due_partner(wake_up) {
            self.ticks.rest(now, wake_up);
        }
        if due.is_idle && !due.sweep && !uses_relays && !self.discovery.is_exchange_due(now) {
            if self.peers.has_due_partner(now) {
                self.dial_partners(now);
            }
            return self.snapshot.send_modify(|_| {});
        }

        self.discover(now);
        self.dial_partners(now);
        self.update_subscriptions();
        if due.maintenance {
            self.run_maintenance(now);
        }
        if due.sweep {
            self.peers.sweep(now, unix_seconds());
        }

        // Fast ticks follow every change of a connection.
        let has_changed = !self.new_records.is_empty() || self.ticks.is_fast(now);
        if self.stale || due.sweep || (due.maintenance && has_changed) {
            self.update_snapshot();
        } else if due.maintenance {
            self.publish_snapshot(None);
        }
    }

    /// Runs once per second, or less often while nothing changes: expires bans, updates scores and
    /// circuits, and disconnects unidentified and surplus peers.
    fn run_maintenance(&mut self, now: Instant) {
        self.swarm.behaviour_mut().gate.expire_bans(now);

        let mut unidentified = Vec::new();
        let mut scores = Vec::new();
        let ids: Vec<PeerId> = self.peers.connected().map(|(id, _, _)| *id).collect();
        let colocation = self.swarm.behaviour().gate.colocation();
        for id in &ids {
            let Some(peer) = self.peers.get_mut(id) else { continue };
            let points =
                peer.points(now) + colocation.get(id).copied().map_or(0.0, colocation_points);
            let Some(connected) = peer.connected.as_mut() else { continue };
            connected.slow = connected.slow.saturating_sub(1);
            scores.push((*id, -points));
            if !connected.identified && now.duration_since(connected.since) > IDENTIFY_TIMEOUT {
                unidentified.push(*id);
            }
        }

        self.maintain_nat(now);
        self.repeat_subscriptions(now);
        for (id, score) in scores {
            self.swarm.behaviour_mut().gossip.set_application_score(&id, score);
        }
        for id in unidentified {
            metrics::connection("silent");
            let _ = self.swarm.disconnect_peer_id(id);
        }

        self.trim_partners(now);
        self.evict_surplus(now);
    }

    fn prefer(&mut self, peers: &[Hotkey]) {
        let preferred: HashSet<PeerId> = peers.iter().filter_map(identity::peer_of).collect();
        let before = std::mem::replace(&mut self.preferred, preferred.clone());
        if !before.is_empty() && !preferred.is_subset(&before) {
            self.committee_settles_at = Some(Instant::now() + SETTLING_TIME);
        }
        for peer in before.symmetric_difference(&preferred) {
            self.update_exemption(peer);
        }
        self.peers.members.clone_from(&preferred);
        self.swarm.behaviour_mut().gate.preferred = preferred;
        self.update_subscriptions();
    }

    /// Adds fault points to a peer, and bans it if they reach the limit.
    pub(crate) fn penalize(&mut self, id: PeerId, fault: Fault) {
        let now = Instant::now();
        let Some(peer) = self.peers.get_mut(&id) else { return };
        self.ticks.wake();
        metrics::fault(fault.name());
        let banned = peer.penalize(fault, now);
        let points = peer.points(now);
        tracing::debug!(peer = %id, ?fault, points, banned, "fault");
        let behaviour = self.swarm.behaviour_mut();
        let shared = behaviour.gate.colocation().get(&id).copied().map_or(0.0, colocation_points);
        behaviour.gossip.set_application_score(&id, -points - shared);
        if banned {
            metrics::banned();
            behaviour.gate.ban(id, now + BAN_TIME);
            let _ = self.swarm.disconnect_peer_id(id);
        }
    }

    /// Follows up on a change of the peers: with fast ticks, or within a second if there are many.
    pub(crate) fn hurry(&mut self, now: Instant) {
        if self.peers.count() <= MANY_PEERS {
            self.ticks.speed_up(now);
        } else {
            self.ticks.wake();
        }
    }

    /// Returns whether an event needs follow-up work. Redialing a partner that is down does not.
    fn needs_fast_ticks(&self, event: &SwarmEvent<BehaviourEvent>) -> bool {
        match event {
            SwarmEvent::Behaviour(_) => false,
            SwarmEvent::OutgoingConnectionError { peer_id: Some(peer), .. } => {
                !self.peers.is_down(peer)
            }
            _ => true,
        }
    }

    /// Handles a swarm event. Returns true if the last listener has closed.
    fn on_swarm(&mut self, event: SwarmEvent<BehaviourEvent>) -> bool {
        let now = Instant::now();
        self.recorder.record(&event);
        if self.needs_fast_ticks(&event) {
            self.hurry(now);
        }

        match event {
            SwarmEvent::Behaviour(event) => self.on_behaviour(event, now),
            SwarmEvent::ConnectionEstablished { peer_id, connection_id, endpoint, .. } => {
                self.swarm.behaviour_mut().update_connection_limit(self.max_peers);
                self.on_established(peer_id, connection_id, &endpoint, now);
                // A dial slot is free, and the next tick may be a second away.
                if endpoint.is_dialer() && self.peers.is_partner(&peer_id) {
                    self.dial_partners(now);
                }
            }
            SwarmEvent::ConnectionClosed {
                peer_id, connection_id, num_established, cause, ..
            } => {
                tracing::debug!(peer = %peer_id, ?cause, num_established, "connection closed");
                metrics::connection("closed");
                self.swarm.behaviour_mut().update_connection_limit(self.max_peers);
                if num_established == 0 {
                    self.on_disconnected(peer_id, now);
                } else {
                    self.on_link_closed(peer_id, connection_id, now);
                }
            }
            SwarmEvent::OutgoingConnectionError { connection_id, peer_id, error } => {
                metrics::connection(dial_label(&error));
                tracing::debug!(?peer_id, %error, "dial failed");
                if let Some(peer) = peer_id {
                    self.peers.on_dial_failed(&peer, connection_id, now);
                    self.on_dial_error(peer, &error, now);
                }
            }
            SwarmEvent::IncomingConnectionError { error, send_back_addr, .. } => {
                let denied = matches!(error, ListenError::Denied { .. });
                metrics::connection(if denied { "denied" } else { "inbound_failed" });
                tracing::debug!(%send_back_addr, %error, "incoming connection failed");
            }
            event => return self.on_listener(event),
        }
        false
    }

    /// Handles a listener event. Returns true if the last listener has closed. Addresses reported
    /// by a relay are ignored, so they are never advertised.
    fn on_listener(&mut self, event: SwarmEvent<BehaviourEvent>) -> bool {
        match event {
            SwarmEvent::NewListenAddr { listener_id, address }
                if !self.slots.is_slot(listener_id) =>
            {
                self.event_queue.deliver(Event::Listening { address: address.to_string() });
                self.add_listen_address(address);
            }
            SwarmEvent::ExpiredListenAddr { listener_id, address }
                if !self.slots.is_slot(listener_id) =>
            {
                self.listening.retain(|known| *known != address);
                self.on_listen_addresses_changed();
            }
            SwarmEvent::ListenerClosed { listener_id, .. } if self.slots.is_slot(listener_id) => {
                self.on_slot_closed(listener_id);
            }
            SwarmEvent::ListenerClosed { addresses, reason, .. } => {
                tracing::error!(?addresses, ?reason, "a listener closed");
                self.listening.retain(|known| !addresses.contains(known));
                self.on_listen_addresses_changed();
                return self.listening.is_empty();
            }
            _ => {}
        }
        false
    }

    fn on_behaviour(&mut self, event: BehaviourEvent, now: Instant) {
        match event {
            BehaviourEvent::Gossip(event) => self.on_gossip(event, now),
            BehaviourEvent::Rpc(event) => self.on_rpc(event, now),
            BehaviourEvent::Kad(event) => self.on_kad(event),
            BehaviourEvent::Identify(identify::Event::Received {
                peer_id,
                connection_id,
                info,
            }) => {
                self.on_identified(peer_id, connection_id, info, now);
            }
            BehaviourEvent::Identify(_) => {}
            BehaviourEvent::Ping(event) => self.on_ping(&event),
            BehaviourEvent::Autonat(event) => {
                self.ticks.wake();
                self.on_autonat(event, now);
            }
            BehaviourEvent::Relay(event) => self.on_relay(&event, now),
            BehaviourEvent::Circuits(event) => self.on_relay_client(&event),
            BehaviourEvent::Dcutr(event) => self.on_hole_punch(&event),
            BehaviourEvent::Limits(never)
            | BehaviourEvent::Gate(never)
            | BehaviourEvent::Calls(never) => match never {},
        }
    }
}

#[cfg(test)]
mod tests;
