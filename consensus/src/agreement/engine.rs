//! The agreement engine: each call returns an ordered list of outputs.

use std::fmt;
use std::time::Duration;

use ed25519_dalek::SigningKey;
use ganglion_types::{
    AgreementMessage, Certificate, Cut, CutId, Epoch, Hotkey, Round, SubnetId, sign,
};

use super::output::{EngineError, Ignored, Output, Received, Step, Timeouts, Timer};
use super::running::RunningEpoch;
use crate::certificate::Committee;

/// The engine's settings that stay the same in every epoch.
#[derive(Clone, Debug)]
pub struct EngineConfig {
    /// The subnet id, which every signature covers.
    pub subnet: SubnetId,
    /// The hotkey's signing key; `None` for an observer, which follows agreement but never signs.
    pub key: Option<SigningKey>,
    /// The timeouts of each round.
    pub timeouts: Timeouts,
}

/// The parameters for starting agreement on an epoch.
#[derive(Clone, Debug)]
pub struct EpochStart {
    /// The epoch to decide.
    pub epoch: Epoch,
    /// Id of the previous epoch's cut.
    pub previous: CutId,
    /// The epoch's committee, derived from the state after the previous cut.
    pub committee: Committee,
    /// Follow agreement without signing, even if the key is in the committee. Set when the
    /// agreement log is not intact, or while the node is still checking whether its key is in use
    /// elsewhere.
    pub mute: bool,
}

/// Runs Byzantine agreement on one cut per epoch, one epoch at a time.
///
/// The engine is sans-IO: it uses no clock, entropy, disk or network. Each call returns the outputs
/// that the caller must carry out, in order. A response to an output of an earlier round or epoch
/// is harmless, so the caller may respond late.
///
/// Invariants:
/// - no signed message is sent before an [`Output::Sync`] that covers its record;
/// - across restarts with an intact log, the engine signs at most one vote per (epoch, round, type)
///   and one proposal per (epoch, round);
/// - after an [`EngineError`] other than [`EngineError::ForeignCut`], the engine signs nothing;
/// - a node that is not a member, has no key or is mute signs, logs and sends nothing.
pub struct Engine {
    config: EngineConfig,
    hotkey: Option<Hotkey>,
    running: Option<RunningEpoch>,
    failed: bool,
    verified: u64,
    /// The limit of the timeouts of proposals and votes.
    longest_wait: Duration,
}

impl Engine {
    /// Lets the timeouts of proposals and votes grow up to `limit`, from the next epoch on.
    pub const fn set_longest_wait(&mut self, limit: Duration) {
        self.longest_wait = limit;
    }
}

impl fmt::Debug for Engine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Engine")
            .field("hotkey", &self.hotkey)
            .field("watermark", &self.running.as_ref().map(RunningEpoch::watermark))
            .field("failed", &self.failed)
            .finish_non_exhaustive()
    }
}

impl Engine {
    /// Creates an engine that is idle until its first epoch is started.
    #[must_use]
    pub fn new(config: EngineConfig) -> Self {
        let hotkey = config.key.as_ref().map(sign::hotkey_of);
        let longest_wait = config.timeouts.max;
        Self { config, hotkey, running: None, failed: false, verified: 0, longest_wait }
    }

    /// Starts an epoch and discards the state of the previous one. `log` contains this epoch's
    /// agreement log records in order, and is empty on a fresh start.
    ///
    /// After replaying a log, the engine publishes its recorded signatures again and repeats its
    /// requests for missing verdicts. It requests a cut only if it is still this node's turn to
    /// propose.
    ///
    /// # Errors
    /// Fails if a log record cannot be decoded or verified, if replay produces a different message
    /// than the recorded one, if the BFT core violates an invariant, or if the engine has already
    /// stopped.
    pub fn start(
        &mut self,
        start: EpochStart,
        log: &[Vec<u8>],
    ) -> Result<Vec<Output>, EngineError> {
        if self.failed {
            return Err(EngineError::Stopped);
        }
        if let Some(before) = &self.running {
            self.verified = self.verified.saturating_add(before.handler.verified.count);
        }
        let mut running = RunningEpoch::new(&self.config, self.hotkey, start);
        running.handler.longest_wait = self.longest_wait;
        let outputs = running.begin(log);
        self.running = Some(running);
        self.stop_on_error(outputs)
    }

    /// Proposes `cut` in response to [`Output::Build`]. Has no effect if the round or epoch has
    /// already ended.
    ///
    /// # Errors
    /// [`EngineError::ForeignCut`] if the cut has the wrong subnet or previous cut, or belongs to a
    /// later epoch. Any other error means that the engine has stopped.
    pub fn propose(&mut self, round: Round, cut: Cut) -> Result<Vec<Output>, EngineError> {
        let Some(running) = self.current()? else { return Ok(Vec::new()) };
        if cut.epoch < running.handler.epoch {
            return Ok(Vec::new());
        }
        if !running.handler.extends(&cut) {
            return Err(EngineError::ForeignCut { epoch: running.handler.epoch, found: cut.id() });
        }
        let outputs = running.propose(round, cut);
        self.stop_on_error(outputs)
    }

    /// Reports the verdict on a cut in response to [`Output::Judge`], at any time in the epoch. An
    /// invalid cut may later become valid, but a valid cut never becomes invalid. A verdict on an
    /// unknown cut has no effect.
    ///
    /// # Errors
    /// Fails if the engine stops during this call or has already stopped.
    pub fn judged(&mut self, cut: CutId, valid: bool) -> Result<Vec<Output>, EngineError> {
        let Some(running) = self.current()? else { return Ok(Vec::new()) };
        let outputs = running.judged(cut, valid);
        self.stop_on_error(outputs)
    }

    /// Handles an expired timer. Timers of an earlier round or epoch have no effect.
    ///
    /// # Errors
    /// Fails if the engine stops during this call or has already stopped.
    pub fn timeout(&mut self, timer: Timer) -> Result<Vec<Output>, EngineError> {
        let Some(running) = self.current()? else { return Ok(Vec::new()) };
        let outputs = running.timeout(timer);
        self.stop_on_error(outputs)
    }

    /// Handles a message from the network. Messages for other epochs are ignored without
    /// verification, and all checks that need no curve arithmetic run before any signature is
    /// verified.
    ///
    /// # Errors
    /// Fails if the engine stops during this call or has already stopped. An invalid message is
    /// reported as `Received::Ignored`, never as an error.
    pub fn receive(&mut self, message: AgreementMessage) -> Result<Received, EngineError> {
        if self.failed {
            return Err(EngineError::Stopped);
        }
        let Some(running) = &mut self.running else {
            return Ok(Received::Ignored(Ignored::NotStarted));
        };
        let received = running.receive(message, self.hotkey);
        self.stop_on_error(received)
    }

    /// Notes that the caller has verified the signature of this vote or proposal, so that
    /// [`Engine::receive`] need not. Other messages are ignored.
    pub fn trust_signature(&mut self, message: &AgreementMessage) {
        if let Some(running) = &mut self.running {
            running.handler.verified.trust(&self.config.subnet, message);
        }
    }

    /// Decides the epoch with a cut and certificate fetched from a peer.
    ///
    /// # Errors
    /// Fails if the engine has already stopped. An invalid certificate is reported as
    /// `Received::Ignored`, never as an error.
    pub fn certified(
        &mut self,
        cut: Cut,
        certificate: Certificate,
    ) -> Result<Received, EngineError> {
        if self.failed {
            return Err(EngineError::Stopped);
        }
        let Some(running) = &mut self.running else {
            return Ok(Received::Ignored(Ignored::NotStarted));
        };
        Ok(running.certified(cut, certificate))
    }

    /// The most recently started epoch, whether or not it is decided. Genesis before the first
    /// start.
    #[must_use]
    pub fn epoch(&self) -> Epoch {
        self.running.as_ref().map_or(Epoch::GENESIS, |running| running.handler.epoch)
    }

    /// The position in the current epoch; `None` before the first start.
    #[must_use]
    pub fn position(&self) -> Option<super::Watermark> {
        self.running.as_ref().map(RunningEpoch::watermark)
    }

    /// The current round; 0 before the first start.
    #[must_use]
    pub fn round(&self) -> Round {
        self.running.as_ref().map_or(Round::default(), RunningEpoch::round)
    }

    /// The current step of the round. Before the first start, this is [`Step::Decided`].
    #[must_use]
    pub fn step(&self) -> Step {
        self.running.as_ref().map_or(Step::Decided, RunningEpoch::step_name)
    }

    /// Whether this node votes in this epoch.
    #[must_use]
    pub fn is_voting(&self) -> bool {
        self.running.as_ref().is_some_and(|running| running.handler.key.is_some())
    }

    /// Stake in rao of the members whose votes were seen in this epoch, including this node.
    #[must_use]
    pub fn stake_seen(&self) -> u64 {
        self.running.as_ref().map_or(0, |running| {
            running.handler.committee.stake_of_all(&running.handler.voters_seen)
        })
    }

    /// The proposer of `round` in the current epoch; `None` before the first start.
    #[must_use]
    pub fn proposer(&self, round: Round) -> Option<Hotkey> {
        self.running.as_ref().map(|running| running.validators.proposer(round.get()))
    }

    /// Number of signature verifications since the engine was created.
    #[must_use]
    pub fn signatures_verified(&self) -> u64 {
        let now = self.running.as_ref().map_or(0, |running| running.handler.verified.count);
        self.verified.saturating_add(now)
    }

    /// The state of the current epoch, if one has started and is still undecided.
    fn current(&mut self) -> Result<Option<&mut RunningEpoch>, EngineError> {
        if self.failed {
            return Err(EngineError::Stopped);
        }
        Ok(self.running.as_mut().filter(|running| !running.decided))
    }

    fn stop_on_error<T>(&mut self, result: Result<T, EngineError>) -> Result<T, EngineError> {
        self.failed = self.failed || result.is_err();
        result
    }
}
