//! Node status metrics, sampled at each scrape so that they are never stale.

use ganglion_api::states::Phase;
use ganglion_consensus::ledger::Participant;
use ganglion_types::Role;
use metrics::gauge;

use super::driver::SYNC_LEFT;
use super::{float, float64};
use crate::status::quorum::{stake_to_certify, stake_to_halt};
use crate::status::view::Snapshot;

const READY: &str = "ganglion_ready";
const ROLE: &str = "ganglion_role";
const OWN_UID: &str = "ganglion_own_uid";
const OWN_STAKE: &str = "ganglion_own_stake_rao";
const OWN_AGE: &str = "ganglion_own_weight_age_epochs";
const SIGNING: &str = "ganglion_signing";
const LENGTH: &str = "ganglion_epoch_length_seconds";
const CERTIFIED_AT: &str = "ganglion_epoch_certified_timestamp_seconds";
const CUTOFF: &str = "ganglion_activity_cutoff_epochs";
const STAKE: &str = "ganglion_stake_total_rao";
const TO_HALT: &str = "ganglion_stake_to_halt_rao";
const TO_CERTIFY: &str = "ganglion_stake_to_certify_rao";
const FORKS: &str = "ganglion_forks";

/// The role names that `Snapshot::role` returns.
const ROLES: [&str; 3] = ["validator", "miner", "observer"];

/// Sets the status gauges from a snapshot and the node's readiness.
pub(super) fn record(now: &Snapshot, ready: bool) {
    let flag = |is_set: bool| if is_set { 1.0 } else { 0.0 };
    let state = &now.state;
    let committee = state.committee();
    let total = committee.iter().fold(0_u64, |sum, member| sum.saturating_add(member.stake.get()));
    let seated = committee.iter().any(|member| member.hotkey == now.hotkey);
    gauge!(READY).set(flag(ready));
    gauge!(SIGNING).set(flag(seated && now.signing));
    gauge!(FORKS).set(float(now.forks.len()));
    gauge!(SYNC_LEFT).set(float64(epochs_left(now)));
    // A joining node has only the genesis state, so the remaining gauges would be misleading.
    if now.phase == Phase::Joining {
        return;
    }
    for role in ROLES {
        gauge!(ROLE, "role" => role).set(flag(role == now.role().name()));
    }
    gauge!(OWN_UID).set(now.uid().map_or(-1.0, |uid| f64::from(uid.get())));
    let own = now.uid().and_then(|uid| state.participant(uid));
    gauge!(OWN_STAKE).set(own.map_or(0.0, |own| float64(own.stake.get())));
    gauge!(OWN_AGE).set(own.map_or(0.0, |own| float64(weight_age(own, state.epoch().get()))));
    gauge!(LENGTH).set(float64(state.timing().epoch_ms) / 1_000.0);
    gauge!(CERTIFIED_AT).set(float64(state.chain().time) / 1_000.0);
    gauge!(CUTOFF).set(float64(state.hyperparameters().activity_cutoff));
    gauge!(STAKE).set(float64(total));
    gauge!(TO_HALT).set(float64(stake_to_halt(total)));
    gauge!(TO_CERTIFY).set(float64(stake_to_certify(total)));
}

/// Returns how many epochs peers are known to be ahead, even if they have all pruned the next one.
fn epochs_left(now: &Snapshot) -> u64 {
    let pruned = now.stranded.map(|stranded| stranded.oldest);
    now.behind.max(pruned).map_or(0, |best| best.get().saturating_sub(now.state.epoch().get()))
}

/// Returns the epochs since a validator last set weights, or 0 for a miner.
pub(super) fn weight_age(participant: &Participant, epoch: u64) -> u64 {
    if participant.role == Role::Validator {
        epoch.saturating_sub(participant.last_update.get())
    } else {
        0
    }
}

#[cfg(test)]
mod tests {
    use ganglion_subnet::Stranded;
    use ganglion_types::Epoch;

    use super::*;
    use crate::fixture::genesis;
    use crate::fixture::hotkey;
    use crate::metrics::builder;
    use crate::status::view::View;

    fn exported(number: u8, signing: bool, ready: bool) -> String {
        let view = View::new(hotkey(number), genesis(true));
        view.update(|view| view.signing = signing);
        let recorder = builder().unwrap().build_recorder();
        metrics::with_local_recorder(&recorder, || record(&view.now(), ready));
        recorder.handle().render()
    }

    #[test]
    fn reports_epochs_left_when_stranded_and_no_stake_while_joining() {
        let view = View::new(hotkey(1), genesis(true));
        let stranded = Stranded { next: Epoch::new(1), oldest: Epoch::new(40) };
        view.update(|view| (view.stranded, view.phase) = (Some(stranded), Phase::Joining));
        let recorder = builder().unwrap().build_recorder();
        metrics::with_local_recorder(&recorder, || record(&view.now(), false));
        let text = recorder.handle().render();
        assert!(
            text.contains("ganglion_sync_epochs_left 40\n") && !text.contains("stake"),
            "{text}"
        );
    }

    #[test]
    fn gauges_reflect_the_node_role() {
        let validator = exported(2, true, true);
        for line in [
            "ganglion_ready 1",
            "ganglion_signing 1",
            "ganglion_role{role=\"validator\"} 1",
            "ganglion_role{role=\"observer\"} 0",
            "ganglion_own_uid 1",
            "ganglion_own_stake_rao 40000000000",
            "ganglion_epoch_length_seconds 12",
            "ganglion_stake_total_rao 90000000000",
            "ganglion_stake_to_halt_rao 30000000000",
            "ganglion_stake_to_certify_rao 60000000001",
            "ganglion_forks 0",
        ] {
            assert!(validator.lines().any(|found| found == line), "{line} in {validator}");
        }
        // A miner is not in the committee, so it reports 0 even if it is allowed to sign.
        let miner = exported(3, true, false);
        for line in ["ganglion_ready 0", "ganglion_signing 0", "ganglion_own_uid 2"] {
            assert!(miner.lines().any(|found| found == line), "{line} in {miner}");
        }
        let observer = exported(9, false, true);
        for line in ["ganglion_role{role=\"observer\"} 1", "ganglion_own_uid -1"] {
            assert!(observer.lines().any(|found| found == line), "{line} in {observer}");
        }
    }
}
