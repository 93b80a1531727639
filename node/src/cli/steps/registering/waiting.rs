//! Waits for what only the end of a heat, or time, can bring: a free uid, and the end of a pause.
//! Nothing has been signed yet, so an interruption loses nothing.

use ganglion_api::Client;
use ganglion_base::exit::Failure;

use crate::cli::common::clock::EpochClock;
use crate::cli::steps::entering::record::has_heats;
use crate::cli::steps::joining::enroll::{Step, poll};

/// Returns whether every uid of a competition with heats is protected, as those with entries are.
pub(crate) fn lacks_uid(client: &Client) -> Result<bool, Failure> {
    let now = client.registration()?;
    Ok(now.allowed && now.free == 0 && now.replaces.is_none() && has_heats(client)?)
}

pub(crate) fn for_uid(client: &Client) -> Result<(), Failure> {
    poll(client, |_| {
        let text =
            "The subnet is full. Waiting for a uid, which an entry frees when it loses its heat.";
        Ok(if lacks_uid(client)? { Step::Waiting(text.into()) } else { Step::Done(()) })
    })
}

/// Waits until a node whose entry has lost its heat may submit again. The entry's row cannot say
/// when that is, because a change of tracks removes it.
pub(crate) fn for_pause(client: &Client) -> Result<(), Failure> {
    let mut text = None;
    poll(client, |status| {
        let Some(until) = status.submit_from else { return Ok(Step::Done(())) };
        // The time is given once, because each new text is printed as a line of its own.
        let text = text.get_or_insert_with(|| {
            let from = EpochClock::of(&status).from(until);
            format!("Your last entry lost its heat, so you may submit again from {from}. Waiting.")
        });
        Ok(Step::Waiting(text.clone()))
    })
}
