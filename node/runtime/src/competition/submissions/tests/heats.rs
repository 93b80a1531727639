//! Tests of sealing and of room under rules 6.

use ganglion_api::Privacy;
use ganglion_consensus::ledger::SubmissionStatus;
use ganglion_types::Uid;
use ganglion_types::extensions::Rules;

use super::*;

fn subnet_with_heats() -> Subnet {
    Subnet::with(|manifest| {
        manifest.hyperparameters.extensions.rules = Rules::V6;
        manifest.hyperparameters.stake_threshold = manifest.private_stake_threshold();
    })
}

/// Returns a state in which one entry is in a heat, and its uid.
pub(crate) fn state_with_an_entry() -> (Arc<State>, Uid) {
    let mut subnet = subnet_with_heats();
    subnet.record(3, Digest::new([1; 32]), 100);
    let uid = subnet.state.uid_of(&hotkey(3)).unwrap();
    (subnet.state, uid)
}

impl Subnet {
    /// Ends the running heat, whose only entry is that of miner `number`.
    fn leave_heat(&mut self, number: u8) {
        let uid = self.state.uid_of(&hotkey(number)).unwrap();
        self.close_until(|state| state.epoch().get() > 4);
        self.operate(number, self.state.participant(uid).unwrap().nonce, Operation::Deregister);
    }
}

#[tokio::test]
async fn validators_get_an_entry_only_once_its_heat_has_formed_and_rivals_never() {
    let (mut subnet, [a, b]) = (subnet_with_heats(), dirs());
    let miner = subnet.honest(4, &a).await;
    let validator = subnet.honest(1, &b).await;
    subnet.record(3, Digest::new([1; 32]), 100);
    let row = subnet.submit(4, &miner, &archive(1)).await;
    assert_eq!(row.status, SubmissionStatus::Queued);

    let serves = async |peer| {
        let asked = peers::request(&row.author, &row.commitment, Wanted::Part(0));
        miner.submissions.answer(hotkey(peer), asked).await.content.is_some()
    };
    assert!(serves(4).await && !serves(1).await && !serves(5).await);
    assert!(validator.submissions.plan().keys().all(|key| *key != entries::key(&row)));

    subnet.leave_heat(3);
    validator.until_held(&row).await;
    assert!(serves(1).await && !serves(5).await);
    assert!(Privacy::of(&subnet.state, &row).is_private);
}

#[tokio::test]
async fn an_entry_that_never_arrives_takes_no_room_from_another() {
    let (mut subnet, [a, b]) = (subnet_with_heats(), dirs());
    let bytes = archive(1);
    let miner = subnet.honest(5, &a).await;
    let options = Options { quota: Some(3 * bytes.len() as u64), ..Options::default() };
    let validator = subnet.node(1, &b, options, PeerKind::Honest).await;
    subnet.record(3, Digest::new([1; 32]), 100);
    subnet.record(4, Digest::new([2; 32]), bytes.len());
    let row = subnet.submit(5, &miner, &bytes).await;

    subnet.leave_heat(3);
    validator.until_held(&row).await;
    assert!(validator.submissions.unpacked_for_turn(&row).await.is_ok());
}

#[tokio::test]
async fn an_entry_that_does_not_fit_is_known_to_lack_room() {
    let (mut subnet, [a]) = (subnet_with_heats(), dirs());
    let options = Options { quota: Some(1_000), ..Options::default() };
    let validator = subnet.node(1, &a, options, PeerKind::Honest).await;
    let row = subnet.record(3, Digest::new([1; 32]), 2_000);
    validator.until_problem(&row, "submission_quota").await;
    assert!(validator.submissions.lacks_room(&row));
}
