//! Reports the answers that did not fit into a miner's item.

use super::{Cause, Outcome};
use crate::status::view::View;

/// Records that this miner left `count` finished answers out of its commit.
pub fn on_answers_dropped(view: &View, count: u32) {
    let message = format!(
        "{count} answers to the validators with the least stake were dropped and score 0, because \
         all answers must fit into one message. The subnet needs a smaller batch_size, or \
         max_output_bytes"
    );
    let epoch = view.state().next_epoch();
    view.rounds().update(epoch, |round| {
        let count = count.min(round.mined.answered);
        round.mined.answered -= count;
        round.count(Outcome::TooLarge, count as usize);
        round.problem(Cause::TooLarge, message);
    });
}
