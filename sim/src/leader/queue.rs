//! Measures how long each submission in a long queue waits for its trial, against the specified
//! bound.

use ganglion_consensus::ledger::SubmissionStatus;
use ganglion_types::Competition;

use super::report::Figures;
use super::scores::{INCUMBENT, Model};
use super::subnet::miner;
use super::trials::Arena;
use super::{Options, Scenario, Setting};

/// Returns the leader's model, followed by the queued models in order.
pub(super) fn models(scenario: Scenario, queued: u16) -> Option<Vec<Model>> {
    let accuracy: fn(u16) -> f64 = match scenario {
        Scenario::QueueEqual => |_| INCUMBENT,
        Scenario::QueueBroken => |place| if place == 0 { INCUMBENT } else { 0.0 },
        // Each improvement is followed by nine equal models, whose trials take the full time.
        Scenario::QueueImproving => |place| (0.62 + 0.04 * f64::from(place / 10)).min(1.0),
        _ => return None,
    };
    Some((0..=queued).map(accuracy).map(Model::new).collect())
}

pub(super) fn measure(
    models: &[Model],
    setting: Setting,
    options: &Options,
) -> Result<Figures, String> {
    let mut arena = Arena::new(models.len(), models, setting, options)?;
    let longest_trial = arena.subnet.state.longest_trial();
    for place in 1..models.len() {
        arena.subnet.submit(miner(place), place as u8);
    }
    let mut tried = 0;
    let mut late = 0;
    let mut changes = 0;
    let mut longest_wait = 0;
    let mut bound = 0;
    while tried + 1 < models.len() {
        let leader = arena.subnet.state.leader_uid();
        arena.close(|uid| Some(uid) != leader)?;
        let state = &arena.subnet.state;
        changes += u64::from(state.leader_uid() != leader);
        // Trials begin in order, so one that is passed over makes the run fail.
        let next = |tried: usize| state.submissions().get(&miner(tried + 1));
        while let Some(submission) =
            next(tried).filter(|submission| submission.status == SubmissionStatus::OnTrial)
        {
            longest_wait = state.next_epoch().get() - submission.submitted_at.get();
            bound = Competition::DEFAULT.longest_wait(longest_trial, tried as u64, changes);
            late += u64::from(longest_wait > bound);
            tried += 1;
        }
    }
    Ok(Figures::Queue { tried: tried as u64, longest_wait, bound, late, changes })
}
