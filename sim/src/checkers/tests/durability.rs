//! Tests of the `medium` checker.

use ganglion_storage::files::disk::Disk as _;
use ganglion_storage::files::faulty::FaultyDisk;
use ganglion_types::proto;
use ganglion_types::proto::agreement_message::Message;
use prost::Message as _;

use super::{key, vote};
use crate::checkers::durability::Durability;
use crate::host::home;

#[test]
fn detects_vote_sent_before_it_is_durable() {
    let disk = FaultyDisk::new();
    let mut durability = Durability::new(disk.clone(), home(), Some(key(1)));
    let Message::Vote(vote) = vote(1, 1, 0, &[2; 32]) else { unreachable!() };
    let vote = proto::Vote { signature: vec![8; 64], ..vote };
    let message = proto::AgreementMessage { message: Some(Message::Vote(vote)) };
    assert!(durability.check_message(&message).is_some());
    let path = home().join(format!("agreement-{:020}.log", 1));
    let file = disk.create(&path).unwrap();
    file.write_at(0, &[[3; 9].as_slice(), &[8; 64]].concat()).unwrap();
    disk.sync_dir(&home()).unwrap();
    assert!(durability.check_message(&message).is_some(), "written, not synced");
    file.sync_data().unwrap();
    assert_eq!(durability.check_message(&message), None);
    let row = proto::Weights { signer: key(1).to_vec(), seq: 4, ..Default::default() };
    let item = proto::Item { kind: 1, body: row.encode_to_vec(), ..Default::default() };
    assert!(durability.check_item(&item).is_some(), "number 4 is not reserved");
    assert!(durability.check_encoded_item(&item.encode_to_vec()).is_some());
}
