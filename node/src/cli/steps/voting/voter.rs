//! The key that proposes a revision, or votes on it.

use clap::Args;
use ganglion_api::types::{Amount, Revisions};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::keys::KeyKind;
use ganglion_types::Operation;
use ganglion_wallet::Signer;

use crate::cli::Global;
use crate::cli::steps::signing::sending::{ColdkeyArgs, Sender};
use crate::cli::steps::signing::summary::Summary;

/// Why a subnet that follows a chain under `rules = 1` may be unable to pass a revision.
pub(crate) const NEEDS_NEW_LAUNCH: &str = "Under rules = 1 only coldkeys vote, and the chain's \
    sr25519 coldkeys cannot sign. With such coldkeys the committee cannot revise this subnet: it \
    needs a new launch with `ganglion subnet new`.";

#[derive(Debug, Args)]
pub(crate) struct VoterArgs {
    /// Hotkey that signs instead of a coldkey, if the subnet takes its participants from subtensor
    #[arg(long, value_name = "NAME", conflicts_with = "coldkey")]
    hotkey: Option<String>,
    #[command(flatten)]
    pub(crate) sign: ColdkeyArgs,
}

/// A signer, with the revisions as they were when the command began.
pub(crate) struct Voter<'a> {
    pub(crate) sender: Sender<'a>,
    pub(crate) signer: Signer,
    pub(crate) report: Revisions,
}

impl<'a> Voter<'a> {
    pub(crate) fn new(global: &'a Global, args: &'a VoterArgs) -> Result<Self, Failure> {
        let sender = Sender::new(global, &args.sign.send)?;
        let report = sender.client.revisions()?;
        let signer = match &args.hotkey {
            Some(_) if report.hotkey_voters.is_empty() => return Err(no_hotkey_votes(&report)),
            Some(name) => sender.hotkey(name)?.0,
            None => sender
                .coldkey(&args.sign.coldkey(global))
                .map_err(|error| with_voter_hint(error, &report))?,
        };
        Ok(Self { sender, signer, report })
    }

    /// Continues the command of an `earlier` voter, without repeating its warning.
    pub(crate) fn after(self, earlier: &Self) -> Self {
        self.sender.inherit_warning(&earlier.sender);
        self
    }

    /// Warns now, and not when it is sent, if this proposal would restart trials.
    pub(crate) fn warn_of(&self, proposal: Operation) -> Result<(), Failure> {
        self.sender.warn_of(self.signer.public, proposal)
    }

    pub(crate) fn send(
        &self,
        operation: Operation,
        summarise: impl FnOnce(&Sender<'a>) -> Result<Summary, Failure>,
    ) -> Result<(), Failure> {
        if self.signer.kind == KeyKind::Hotkey {
            let operation = Operation::ByHotkey(Box::new(operation));
            return self.sender.send(&self.signer, operation, summarise);
        }
        let sent = self.sender.send(&self.signer, operation, summarise);
        sent.map_err(|error| with_voter_hint(error, &self.report))
    }

    /// Returns the signer's voting stake, and the other eligible voters with theirs.
    pub(crate) fn stakes(&self) -> (Amount, Vec<(&str, Amount)>) {
        let address = self.signer.address();
        let hotkeys = &self.report.hotkey_voters;
        let voters: Vec<_> = if hotkeys.is_empty() {
            let coldkeys = self.report.approvers.iter();
            coldkeys.map(|voter| (&voter.coldkey, &voter.coldkey, voter.stake_rao)).collect()
        } else {
            hotkeys.iter().map(|voter| (&voter.hotkey, &voter.coldkey, voter.stake_rao)).collect()
        };
        let mut own = 0_u64;
        let mut others = Vec::new();
        for (key, coldkey, stake) in voters {
            if [key, coldkey].contains(&&address) {
                own = own.saturating_add(stake.0);
            } else {
                others.push((key.as_str(), stake));
            }
        }
        (Amount(own), others)
    }
}

/// Returns whether the subnet follows an external registry but only coldkeys can vote. Such
/// coldkeys may be unable to sign.
pub(crate) const fn may_be_stuck(report: &Revisions) -> bool {
    report.follows_registry && report.hotkey_voters.is_empty()
}

/// Builds the error for `--hotkey` where hotkeys cannot vote. Checking locally avoids a needless
/// package upload.
fn no_hotkey_votes(report: &Revisions) -> Failure {
    if report.follows_registry {
        let message = "cannot vote with a node key under rules = 1: if the validators' coldkeys are \
                       sr25519, the subnet needs a new launch to be revised";
        return Failure::check(Code::RULE_NO_HOTKEY_VOTES, message);
    }
    let message =
        "cannot vote with a hotkey: that needs a subnet with [registry] and rules = 2 or later";
    Failure::check(Code::RULE_COLDKEY_ONLY, message)
}

/// Replaces the hint for an unusable coldkey if the subnet follows an external registry, where the
/// default hint does not apply.
fn with_voter_hint(failure: Failure, report: &Revisions) -> Failure {
    let unusable = [
        Code::NO_SUCH_KEY,
        Code::NOT_FOUND,
        Code::RULE_NO_ACCOUNT,
        Code::RULE_MIN_BALANCE,
        Code::RULE_NO_VOICE,
    ];
    if !report.follows_registry || !unusable.into_iter().any(|code| failure.has_code(code)) {
        return failure;
    }
    failure.with_hint(if may_be_stuck(report) {
        format!("Sign with a coldkey that `ganglion subnet revisions` lists. {NEEDS_NEW_LAUNCH}")
    } else {
        "Sign with your validator's node key: --hotkey NAME. `ganglion subnet revisions` lists the \
         keys that vote."
            .to_owned()
    })
}
