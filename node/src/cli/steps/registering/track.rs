//! Moves a miner to another track.

use ganglion_base::exit::Failure;
use ganglion_types::{Hotkey, Operation};
use ganglion_wallet::Signer;

use crate::cli::output;
use crate::cli::steps::signing::sending::Sender;
use crate::cli::steps::signing::summary::{Detail, Summary};
use crate::cli::steps::subnet::tracks;

/// Moves the signer to a track. Returns `false` if it is there already.
pub(crate) fn ensure(sender: &Sender<'_>, signer: &Signer, name: &str) -> Result<bool, Failure> {
    tracks::require_active(&tracks::in_force(&sender.client)?, name)?;
    let miner = sender.wallet().member(&Hotkey::new(signer.public))?;
    let report = sender.client.tracks()?;

    if let Some(old) = report.tracks.iter().find(|track| track.uids.contains(&miner.uid)) {
        if old.rule.name == name {
            return Ok(false);
        }
        // A newcomer has nothing to lose yet.
        if old.rule.share_ppm > 0 && miner.registered_at < report.epoch {
            let lead = if old.leader_uid == Some(miner.uid) { "its lead, " } else { "" };
            output::note(&format!(
                "Warning: by leaving {}, the miner loses {lead}its scores and any queued \
                 submission. Coming back does not restore them.",
                ganglion_base::text::line(&old.rule.name)
            ));
        }
    }

    let coming = tracks::decided(&sender.client, &sender.client.revisions()?)?;
    if tracks::require_active(&coming, name).is_err() {
        output::note(&format!("Warning: a decided revision will retire the track {name}."));
    }

    let operation = Operation::SetTrack { track: name.into() };
    sender.send(signer, operation, |_| Ok(Summary::new("", Detail::Track(name.into()))))?;
    Ok(true)
}
