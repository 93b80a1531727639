//! Gets the record of a submission into the ledger: the proof of work and the signed operation.
//!
//! The work is bound to the operation's nonce, and its difficulty rises with the queue. It is done
//! again if either changes before a cut includes the operation.

use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use ganglion_base::diagnostics::{Code, Diagnose as _};
use ganglion_base::exit::Failure;
use ganglion_base::pause;
use ganglion_config::keys::KeyPair;
use ganglion_config::pow::{self, Progress, Search};
use ganglion_types::op::PowChallenge;
use ganglion_types::{Digest, Operation, RegistryOp};
use ganglion_wallet::Signer;
use ganglion_wallet::journal::Journal;
use ganglion_wallet::nonces::valid_until;
use ganglion_wallet::signed::Signed;
use ganglion_wallet::tracker::{PAUSE, Resolution, Stall};

use super::terms::terms;
use crate::cli::common::progress::ProgressLine;
use crate::cli::output;
use crate::cli::steps::registering::register::progress_text;
use crate::cli::steps::signing::sending::Sender;

/// How often the difficulty is read again during the search.
const REFRESH: Duration = Duration::from_secs(1);

/// Signs one submission.
pub(crate) struct Recorder<'a> {
    pub(super) sender: &'a Sender<'a>,
    pub(super) signer: &'a Signer,
    pub(super) pair: &'a KeyPair,
    pub(super) commitment: Digest,
    pub(super) size: u64,
    pub(super) threads: usize,
}

impl Recorder<'_> {
    /// Does the proof of work and sends the operation. Returns `Ok` when it is certified, or when
    /// the ledger changed and the caller should retry.
    ///
    /// `is_needed` is called after the work, because the miner's previous submission may have taken
    /// the lead meanwhile.
    pub(super) fn attempt(
        &self,
        is_needed: impl FnOnce() -> Result<bool, Failure>,
    ) -> Result<(), Failure> {
        let sender = self.sender;
        let journal = sender.wallet().journal(&self.signer.public);
        if let Some((tracker, resolution)) =
            sender.wallet().resume(&journal, self.signer, &self.operation(0))?
        {
            return tracker.close(&resolution, "");
        }
        let nonce = sender.wallet().nonces(self.signer)?.due;
        let (pow_nonce, difficulty) = self.work(nonce)?;
        if !is_needed()? {
            return Ok(());
        }
        let status = sender.client.status()?;
        let operation = self.operation(pow_nonce);
        let valid_until = valid_until(&status, false);
        let op = RegistryOp { signer: self.signer.public, nonce, valid_until, operation };
        let signed = Signed::new(sender.subnet, op, self.pair, status.closing)?;
        self.send(&journal, signed, difficulty)
    }

    const fn operation(&self, pow_nonce: u64) -> Operation {
        let Self { commitment, size, .. } = *self;
        Operation::Submit { commitment, size, pow_nonce }
    }

    fn send(&self, journal: &Journal, signed: Signed, difficulty: u64) -> Result<(), Failure> {
        let lock = journal.lock()?;
        let entry = journal.record(&signed);
        let mut tracker = self.sender.wallet().tracker(journal, signed, entry);
        let refused = tracker.submit(true);
        drop(lock);
        let resolution = refused
            .map_or_else(|| tracker.follow(true, false), |error| Ok(Resolution::Refused(error)));
        let is_harder = || terms(&self.sender.client).is_ok_and(|now| now.difficulty > difficulty);
        let reason = match resolution {
            Ok(Resolution::NonceTaken) => "Another operation of the hotkey came first",
            Ok(Resolution::Refused(error)) if error.code() == Code::RULE_NONCE => {
                "Another operation of the hotkey came first"
            }
            Ok(Resolution::Refused(error)) if error.code() == Code::CONFLICT => {
                tracker.discard();
                return self.wait_for_cut();
            }
            Ok(Resolution::Refused(error)) if error.code() == Code::RULE_LITTLE_WORK => {
                "The queue has grown"
            }
            // The new operation takes the same nonce, so only one of the two can take effect.
            Err(_) if is_harder() => "The queue has grown",
            resolution => return tracker.close(&resolution?, ""),
        };
        tracker.discard();
        output::note(&format!("{reason}; repeating the proof of work."));
        Ok(())
    }

    /// Waits for the next cut, because a pending operation uses the nonce. That operation may be
    /// the same submission, sent by another command.
    fn wait_for_cut(&self) -> Result<(), Failure> {
        output::note("Another operation of the hotkey is pending; waiting for its cut.");
        let mut stall = Stall::default();
        loop {
            let status = self.sender.client.status()?;
            if stall.advanced(&status) {
                return Ok(());
            }
            if let Some(problem) = stall.problem(&status) {
                return Err(Failure::check(Code::EPOCH_STALLED, problem));
            }
            pause(PAUSE);
        }
    }

    /// Returns a solution and the difficulty that it meets.
    fn work(&self, nonce: u64) -> Result<(u64, u64), Failure> {
        let client = &self.sender.client;
        let subnet = self.sender.subnet;
        let hotkey = self.pair.hotkey();
        let challenge =
            PowChallenge::for_submission(&subnet, &hotkey, nonce, &self.commitment, self.size);
        let mut difficulty = terms(client)?.difficulty;
        let mut line = ProgressLine::new();
        loop {
            let mut refreshed_at = Instant::now();
            let watch = |progress: Progress| {
                line.show(&progress_text(progress, difficulty));
                if refreshed_at.elapsed() < REFRESH {
                    return ControlFlow::Continue(());
                }
                refreshed_at = Instant::now();
                // Keep searching on errors: the node may be back before the work is done.
                match terms(client) {
                    Ok(now) if now.difficulty != difficulty => ControlFlow::Break(now.difficulty),
                    _ => ControlFlow::Continue(()),
                }
            };
            let start = getrandom::u64().map_err(Failure::no_randomness)?;
            match pow::search(&challenge, difficulty, start, self.threads, watch) {
                Search::Found(solution) => return Ok((solution, difficulty)),
                Search::Stopped(now) => difficulty = now,
            }
        }
    }
}
