//! The records that participants publish in the ledger.

use ganglion_consensus::ledger::{Outcome, Refusal, admissible};
use ganglion_types::{Item, Operation, Uid};

use super::{A, B, Contest, failed};

/// Operations of hotkey `number` with consecutive nonces.
pub(super) fn set(contest: &Contest, number: u16, records: &[(&str, &str)]) -> Vec<Item> {
    let item = |(nonce, (name, value)): (u64, &(&str, &str))| {
        let record = Operation::SetRecord { name: (*name).into(), value: (*value).into() };
        contest.subnet.of_hotkey(number, nonce, record)
    };
    (contest.nonce(number)..).zip(records).map(item).collect()
}

fn records(contest: &Contest, uid: u16) -> Vec<(&str, &[u8], u64)> {
    let records = contest.state.records(Uid::new(uid));
    records.map(|(name, record)| (name, record.value.as_slice(), record.epoch.get())).collect()
}

#[test]
fn records_are_bounded_in_number_and_rate() {
    let mut contest =
        Contest::live(2, |manifest| manifest.hyperparameters.extensions.records_per_uid = 2);
    let items = set(&contest, A, &[("b", "1"), ("b", "2"), ("a", "3"), ("c", "4")]);
    let (rate, limit) = (Refusal::RecordRate, Refusal::RecordLimit { max: 2 });
    let expected = [Outcome::Applied, failed(rate), Outcome::Applied, failed(limit)];
    assert_eq!(contest.run_with(&[], &items), expected);
    contest.run_with(&[], &set(&contest, A, &[("a", ""), ("c", "5")]));
    assert_eq!(records(&contest, A), [("b", &b"1"[..], 1), ("c", &b"5"[..], 2)]);
    assert_eq!(records(&contest, B), []);
}

#[test]
fn records_need_the_rule_follow_a_rotation_and_end_with_the_membership() {
    let mut contest = Contest::live(2, |_| {});
    let name = [("name", "Ada")];
    let refusal = admissible(&contest.state, &set(&contest, A, &name)[0]).unwrap_err();
    assert_eq!((refusal.name(), refusal.is_innocent()), ("no_records", true));
    contest.adopt(&[], &[("records.per_uid", 1)]);
    contest.run_with(&[], &set(&contest, A, &name));
    contest.run_with(&[], &[contest.subnet.rotate(A, 0, A, 40)]);
    assert_eq!(records(&contest, A).len(), 1);
    contest.run_with(&[], &[contest.of_hotkey(40, Operation::Deregister)]);
    assert_eq!(records(&contest, A), []);
}
