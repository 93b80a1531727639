//! Target for a participant whose peers send arbitrary messages in any order and at any time.

use std::collections::BTreeMap;

use arbitrary::{Arbitrary as _, Result, Unstructured};
use ganglion_subnet::effect::{Effect, Timer};
use ganglion_subnet::{
    AnswerToken, AskId, Channel, Config, GossipToken, Input, Now, Participant, Recovered, Ticket,
};
use ganglion_types::agreement::proposal_hash;
use ganglion_types::{
    Canonical as _, Cut, Digest, Epoch, Hotkey, Proposal, Round, Vote, VoteType, proto, sign,
};
use prost::Message as _;

use super::ledger::{BASE, Scenario, fixture, item};

const CHANNELS: [Channel; 5] =
    [Channel::Tasks, Channel::Outputs, Channel::Weights, Channel::Ops, Channel::Agreement];

struct Harness {
    participant: Participant,
    now: Now,
    timers: BTreeMap<String, (Timer, u64)>,
    asked: Vec<(AskId, Hotkey)>,
    tokens: u64,
    published: Vec<(Channel, Vec<u8>)>,
}

impl Harness {
    fn new(key: u16) -> Option<Self> {
        let recovered = Recovered {
            signed: Some(BASE.state.next_epoch()),
            log: Some(Vec::new()),
            ..Recovered::default()
        };
        Self::restarted(key, recovered)
    }

    /// Creates a participant that restarts from `recovered`.
    fn restarted(key: u16, recovered: Recovered) -> Option<Self> {
        let Scenario { subnet, state } = &*BASE;
        let config = Config {
            key: Some(fixture::hot(key)),
            manifest: subnet.manifest.clone(),
            seed_chains: vec![fixture::element(key, 512)],
            oldest: Epoch::new(1),
            behaviour: ganglion_subnet::Behaviour::default(),
            last: None,
            forks: Vec::new(),
            frozen: false,
        };
        let participant = Participant::new(config, state.clone(), recovered)?;
        let now = Now { mono: 1, wall: subnet.manifest.genesis_time + 40_000 };
        Some(Self {
            participant,
            now,
            timers: BTreeMap::new(),
            asked: Vec::new(),
            tokens: 0,
            published: Vec::new(),
        })
    }

    fn step(&mut self, input: Input) {
        for effect in self.participant.step(self.now, input) {
            match effect {
                Effect::SetTimer(timer, at) => {
                    self.timers.insert(format!("{timer:?}"), (timer, at));
                }
                Effect::CancelTimer(timer) => {
                    self.timers.remove(&format!("{timer:?}"));
                }
                Effect::CancelEngineTimers => {
                    self.timers.retain(|_, (timer, _)| !matches!(timer, Timer::Engine(_)));
                }
                Effect::CancelAllTimers => self.timers.clear(),
                Effect::Ask(id, peer, _) => self.asked.push((id, peer)),
                Effect::Publish(channel, bytes) => self.published.push((channel, bytes)),
                _ => {}
            }
        }
        self.published.truncate(64);
    }

    fn token(&mut self) -> u64 {
        self.tokens += 1;
        self.tokens
    }

    /// Advances the clock to the next timer and fires it.
    fn wait(&mut self) {
        let next = self.timers.iter().min_by_key(|(_, (_, at))| *at).map(|(name, _)| name.clone());
        if let Some((timer, at)) = next.and_then(|name| self.timers.remove(&name)) {
            let passed = at.saturating_sub(self.now.mono);
            self.now = Now { mono: self.now.mono.max(at), wall: self.now.wall + passed };
            self.step(Input::Timer(timer));
        }
    }

    fn event(&mut self, u: &mut Unstructured<'_>) -> Result<()> {
        let from = fixture::hotkey(u.int_in_range(0..=7)?);
        match u.int_in_range(0..=11)? {
            0 => self.step(Input::Connected(from)),
            1 => self.step(Input::Disconnected(from)),
            2..=4 => self.wait(),
            5 => {
                let token = GossipToken(self.token());
                let channel = *u.choose(&CHANNELS)?;
                let bytes = bytes(u)?;
                self.step(Input::Gossip { from, token, channel, bytes });
            }
            6 | 7 => {
                let token = GossipToken(self.token());
                let closing = self.participant.state().next_epoch().get();
                let item = item(u, &BASE.subnet, closing)?;
                let channel = ganglion_subnet::intake::channel_of(item.kind());
                let channel = channel.unwrap_or(Channel::Agreement);
                self.step(Input::Gossip { from, token, channel, bytes: item.to_bytes() });
            }
            8 => {
                // Echo one of the participant's own messages back from a peer.
                if !self.published.is_empty() {
                    let (channel, bytes) = u.choose(&self.published)?.clone();
                    let token = GossipToken(self.token());
                    self.step(Input::Gossip { from, token, channel, bytes });
                }
            }
            9 => {
                let token = AnswerToken(self.token());
                if let Ok(request) = proto::Request::decode(&bytes(u)?[..]) {
                    self.step(Input::Request { from, token, request });
                }
            }
            10 => {
                if let Some((id, from)) = self.asked.pop() {
                    let response = if u.arbitrary::<bool>()? {
                        answer(u, self.participant.state().next_epoch().get())?
                    } else {
                        proto::Response::decode(&bytes(u)?[..]).ok()
                    };
                    self.step(Input::Response { id, from, response });
                }
            }
            _ => {
                let ticket = Ticket(self.token());
                let bytes = bytes(u)?;
                self.step(Input::Submit { ticket, bytes });
            }
        }
        Ok(())
    }
}

/// Draws a well-formed response, which need not match the request.
fn answer(u: &mut Unstructured<'_>, closing: u64) -> Result<Option<proto::Response>> {
    use proto::response::Response;
    let mut items = || -> Result<Vec<proto::Item>> {
        (0..u.int_in_range(0..=3)?)
            .map(|_| Ok(item(u, &BASE.subnet, closing)?.to_proto()))
            .collect()
    };
    let items = items()?;
    let status = proto::Status { epoch: closing.wrapping_sub(1), ..proto::Status::default() };
    let response = match items.len() {
        0 => Response::Status(status),
        1 => {
            let cut = candidate(u)?;
            let certificate = proto::Certificate {
                epoch: cut.epoch.get(),
                round: u.int_in_range(0..=2)?,
                cut: cut.id().as_bytes().to_vec(),
                signatures: Vec::new(),
            };
            let cut = Some(cut.to_proto());
            let certificate = Some(certificate);
            let bundle = proto::EpochBundle { cut, certificate, items };
            Response::Epochs(proto::Epochs { epochs: vec![bundle] })
        }
        2 => {
            let trade = proto::Trade { status: Some(status), items, messages: Vec::new() };
            Response::Trade(trade)
        }
        _ => Response::Items(proto::Items { items }),
    };
    Ok(Some(proto::Response { response: Some(response) }))
}

fn bytes(u: &mut Unstructured<'_>) -> Result<Vec<u8>> {
    let length = usize::from(u16::arbitrary(u)?) % 600;
    Ok(u.bytes(length.min(u.len()))?.to_vec())
}

pub(super) fn participant(bytes: &[u8]) {
    let mut u = Unstructured::new(bytes);
    let Some(mut harness) = u.int_in_range(0..=4).ok().and_then(Harness::new) else { return };
    harness.step(Input::Started);
    for _ in 0..200 {
        if u.is_empty() || harness.event(&mut u).is_err() {
            break;
        }
    }
    let state = harness.participant.state();
    assert!(state.supply() < u128::from(ganglion_types::Rao::SUPPLY_MAX.get()));
}

/// Encodes a length-delimited protobuf field.
fn field(number: u8, bytes: &[u8]) -> Vec<u8> {
    let mut out = vec![number << 3 | 2];
    prost::encoding::encode_varint(bytes.len() as u64, &mut out);
    out.extend_from_slice(bytes);
    out
}

/// Draws a cut, usually for the open epoch.
fn candidate(u: &mut Unstructured<'_>) -> Result<Cut> {
    let state = &BASE.state;
    Ok(Cut {
        subnet: *state.subnet(),
        epoch: Epoch::new(state.next_epoch().get() + u64::from(u.ratio(1_u8, 16)?)),
        prev: state.head(),
        lists: Vec::new(),
        items: Vec::new(),
        time: state.chain().time + u64::from(u.int_in_range(0..=2_u8)?),
        registry: Digest::ZERO,
        result_root: Digest::ZERO,
        state_root: Digest::ZERO,
        next_committee_root: Digest::ZERO,
    })
}

/// Draws an agreement log record of an input to the BFT engine. Most are well formed.
fn record(u: &mut Unstructured<'_>) -> Result<Vec<u8>> {
    let number = u.int_in_range(0..=4)?;
    let round = u.int_in_range(0..=3_u8)?;
    let subnet = *BASE.state.subnet();
    let cut = candidate(u)?;
    let at = Round::new(u32::from(round));
    let key = fixture::hot(number);
    Ok(match u.int_in_range(0..=5)? {
        0 => {
            let kind = if u.arbitrary()? { VoteType::Prevote } else { VoteType::Precommit };
            let id = if u.arbitrary()? { Some(cut.id()) } else { None };
            let vote = Vote::sign(&subnet, kind, cut.epoch, at, id, &key);
            field(1, &vote.to_bytes())
        }
        1 => {
            let pol_round = if u.arbitrary()? { None } else { Some(Round::new(0)) };
            let hash = proposal_hash(&subnet, cut.epoch, at, pol_round, &cut.id());
            let signer = fixture::hotkey(number);
            let signature = sign::sign(&key, &hash);
            let epoch = cut.epoch;
            let proposal = Proposal { epoch, round: at, pol_round, cut, signer, signature };
            field(2, &proposal.to_bytes())
        }
        2 => field(4, &[0x08, u.int_in_range(0..=4)?, 0x10, round]),
        3 => {
            let proposer = field(3, fixture::hotkey(number).as_bytes());
            let cut = if u.arbitrary()? {
                field(5, &cut.to_bytes())
            } else {
                field(4, cut.id().as_bytes())
            };
            let verdict = [&[0x08, round][..], &proposer, &cut, &[0x30, u.arbitrary()?]].concat();
            field(5, &verdict)
        }
        4 => field(u.int_in_range(1..=6)?, &bytes(u)?),
        _ => bytes(u)?,
    })
}

fn logged(u: &mut Unstructured<'_>) -> Result<Vec<Vec<u8>>> {
    let mut log = Vec::new();
    while !u.is_empty() && log.len() < 32 {
        let entry = match u.int_in_range(0..=7)? {
            0..=4 => [&[0][..], &record(u)?].concat(),
            5 => {
                let closing = BASE.state.next_epoch().get();
                [&[2][..], &item(u, &BASE.subnet, closing)?.to_bytes()].concat()
            }
            6 => [&[u.int_in_range(0..=4)?][..], &bytes(u)?].concat(),
            _ => bytes(u)?,
        };
        log.push(entry);
    }
    Ok(log)
}

/// Starts a participant from an arbitrary agreement log. It must resume or halt, but not panic.
pub(super) fn agreement_records(bytes: &[u8]) {
    let mut u = Unstructured::new(bytes);
    let Ok(key) = u.int_in_range(0..=4) else { return };
    let Ok(log) = logged(&mut u) else { return };
    let signed = Some(BASE.state.next_epoch());
    let recovered = Recovered { signed, log: Some(log), ..Recovered::default() };
    let Some(mut harness) = Harness::restarted(key, recovered) else { return };
    harness.step(Input::Started);
    for _ in 0..12 {
        harness.wait();
    }
}
