//! Tampered proof files, each with the error code that a verifier must report.

use ganglion_runtime::proofs::{ProofFile, SCHEMA};
use ganglion_types::{
    Certificate, CommitteeMembers, CutId, Digest, Epoch, EpochProof, Hotkey, MerkleProof, Round,
    Signature, SubnetId, Vote, VoteType, hex,
};
use serde_json::{Value, json};

use super::{Files, LAST, proof};
use crate::support::world::{World, hot};

/// Derives tampered files from a valid proof by changing its text, JSON, bytes or contents.
struct Forge {
    good: EpochProof,
    files: Files,
}

impl Forge {
    fn add(&mut self, name: &str, bytes: impl Into<Vec<u8>>, code: &'static str) {
        let taken = self.files.insert(name.into(), (bytes.into(), Some(code)));
        assert!(taken.is_none(), "{name} is given twice");
    }

    /// Changes the text.
    fn text(&mut self, name: &str, code: &'static str, change: impl FnOnce(String) -> String) {
        let text = change(ProofFile::to_json(&self.good));
        self.add(name, text, code);
    }

    /// Changes the JSON.
    fn json(&mut self, name: &str, code: &'static str, change: impl FnOnce(&mut Value)) {
        let mut value = ProofFile::to_value(&self.good, None);
        change(&mut value);
        self.add(name, value.to_string(), code);
    }

    /// Changes the bytes of the hex field at the JSON pointer `at`.
    fn bytes(
        &mut self,
        name: &str,
        code: &'static str,
        at: &str,
        change: impl FnOnce(&mut Vec<u8>),
    ) {
        self.json(name, code, |value| {
            let field = value.pointer_mut(at).unwrap();
            let mut bytes = unhex(field.as_str().unwrap());
            change(&mut bytes);
            *field = hex(&bytes).into();
        });
    }

    /// Changes the decoded proof, and encodes it again.
    fn proof(&mut self, name: &str, code: &'static str, change: impl FnOnce(&mut EpochProof)) {
        let mut proof = self.good.clone();
        change(&mut proof);
        assert_ne!(proof, self.good, "{name}");
        self.add(name, ProofFile::to_json(&proof), code);
    }

    /// Changes the last certificate.
    fn certificate(
        &mut self,
        name: &str,
        code: &'static str,
        change: impl FnOnce(&mut Certificate),
    ) {
        self.proof(name, code, |proof| {
            change(proof.links.last_mut().unwrap().certificate.as_mut().unwrap());
        });
    }
}

fn unhex(text: &str) -> Vec<u8> {
    (0..text.len())
        .step_by(2)
        .map(|at| u8::from_str_radix(&text[at..at + 2], 16).unwrap())
        .collect()
}

pub(super) fn tampered(world: &World) -> Files {
    let mut forge = Forge { good: proof(world, 1, LAST, 3), files: Files::new() };
    tampered_form(&mut forge);
    tampered_encodings(&mut forge);
    tampered_chain(&mut forge);
    tampered_certificates(&mut forge);
    tampered_claims(world, &mut forge);
    forge.files
}

fn tampered_form(forge: &mut Forge) {
    forge.add("too large", vec![b' '; (64 << 20) + 1], "size");
    forge.add("empty", "", "json");
    forge.add("not utf-8", [b"\"\xff\"".as_slice()].concat(), "json");
    forge.text("truncated", "json", |text| text[..text.len() - 3].into());
    forge.text("something behind it", "json", |text| text + "{}");
    forge.text("a name twice", "json", |text| {
        text.replacen("{", &format!("{{\"schema\": \"{SCHEMA}\","), 1)
    });
    forge.text("minus nothing", "json", |text| text.replacen("\"epoch\": 1", "\"epoch\": -0", 1));
    forge.json("an unknown name", "json", |file| file["claim"]["note"] = "x".into());
    forge.json("an unknown name in a link", "json", |file| file["links"][0]["note"] = 1.into());
    forge.json("no claim", "json", |file| drop(file.as_object_mut().unwrap().remove("claim")));
    forge.json("an epoch as text", "json", |file| file["claim"]["epoch"] = "8".into());
    forge.json("an epoch as a fraction", "json", |file| file["claim"]["epoch"] = json!(8.0));
    forge.text("an epoch over 64 bits", "json", |text| {
        text.replacen("\"epoch\": 1", "\"epoch\": 18446744073709551616", 1)
    });
    forge.json("a certificate that is null", "json", |file| {
        file["links"][6]["certificate"] = Value::Null;
    });
    forge.json("a checkpoint as a list", "json", |file| {
        let start = &file["checkpoint"];
        file["checkpoint"] = json!([start["epoch"], start["cut_id"], start["cut"]]);
    });
    forge.json("a link as a list", "json", |file| {
        file["links"][1] = json!([file["links"][1]["cut"]]);
    });
    forge.json("another schema", "schema", |file| file["schema"] = "ganglion/proof/3".into());
    forge.json("too many epochs", "bounds", |file| {
        file["links"] = vec![json!({"cut": ""}); 65_537].into();
    });
}

fn tampered_encodings(forge: &mut Forge) {
    forge.json("capital letters", "hex", |file| {
        let cut = file["checkpoint"]["cut"].as_str().unwrap().to_uppercase();
        file["checkpoint"]["cut"] = cut.into();
    });
    forge.json("half a byte", "hex", |file| file["claim"]["row"] = "012".into());
    forge.json("a prefix", "hex", |file| file["claim"]["row"] = "0x12".into());
    forge.json("a short subnet", "hex", |file| file["subnet"] = "ab".repeat(31).into());
    forge.json("a long hotkey", "hex", |file| file["claim"]["hotkey"] = "ab".repeat(33).into());
    forge.bytes("an unknown field", "encoding", "/links/0/cut", |cut| cut.extend([0x78, 1]));
    forge.bytes("a repeated field", "encoding", "/links/0/cut", |cut| {
        cut.splice(0..0, [&[0x0a, 32][..], &[0; 32]].concat());
    });
    forge.bytes("a long number", "encoding", "/links/0/cut", |cut| {
        // The subnet takes 34 bytes, then comes the epoch, 2.
        assert_eq!(cut[34..36], [0x10, 2]);
        cut.splice(35..36, [0x82, 0]);
    });
    forge.bytes("a cut cut short", "encoding", "/links/2/cut", |cut| cut.truncate(cut.len() - 1));
    forge.bytes("no cut", "encoding", "/links/2/cut", Vec::clear);
    forge.proof("lists out of order", "encoding", |proof| proof.links[3].cut.lists.reverse());
    forge.certificate("signers out of order", "encoding", |certificate| {
        certificate.signatures.reverse()
    });
    forge.certificate("a signer twice", "encoding", |certificate| {
        let first = certificate.signatures[0];
        certificate.signatures.insert(0, first);
    });
    forge.proof("a committee out of order", "encoding", |proof| {
        proof.links[0].committee.as_mut().unwrap().0.reverse();
    });
    forge.proof("a member without stake", "encoding", |proof| {
        proof.links[0].committee.as_mut().unwrap().0[0].1 = 0;
    });
    forge.proof("too much stake", "encoding", |proof| {
        for member in &mut proof.links[0].committee.as_mut().unwrap().0 {
            member.1 = u64::MAX / 2;
        }
    });
    forge.proof("nobody in the committee", "encoding", |proof| {
        proof.links[0].committee = Some(CommitteeMembers(Vec::new()));
    });
    forge.proof("a leaf behind the last", "encoding", |proof| {
        proof.merkle.index = proof.merkle.count;
    });
}

fn tampered_chain(forge: &mut Forge) {
    forge.json("another checkpoint id", "checkpoint", |file| {
        file["checkpoint"]["cut_id"] = "00".repeat(32).into();
    });
    forge.json("another checkpoint epoch", "checkpoint", |file| {
        file["checkpoint"]["epoch"] = 2.into();
    });
    forge.json("the cut of another epoch", "checkpoint_cut", |file| {
        file["checkpoint"]["cut"] = file["links"][0]["cut"].clone();
    });
    forge.proof("another subnet", "subnet", |proof| proof.subnet = SubnetId::new([9; 32]));
    forge.proof("a cut of another subnet", "subnet", |proof| {
        proof.links[0].cut.subnet = SubnetId::new([9; 32]);
    });
    forge.proof("a cut left out", "epoch", |proof| drop(proof.links.remove(1)));
    forge.proof("the first cut left out", "epoch", |proof| drop(proof.links.remove(0)));
    forge.proof("a cut twice", "epoch", |proof| {
        let twice = proof.links[1].clone();
        proof.links.insert(1, twice);
    });
    forge.proof("two cuts changed about", "epoch", |proof| proof.links.swap(0, 1));
    forge.proof("another cut before", "prev", |proof| {
        proof.links[1].cut.prev = CutId::new([9; 32]);
    });
    forge.proof("another result in between", "prev", |proof| {
        proof.links[0].cut.result_root = Digest::ZERO;
    });
    forge.proof(
        "another committee after a cut without certificate",
        "certificate_missing",
        |proof| {
            assert!(proof.links[0].certificate.is_none());
            proof.links[0].cut.next_committee_root = Digest::ZERO;
        },
    );
    forge.proof("more stake of a member", "committee", |proof| {
        proof.links[0].committee.as_mut().unwrap().0[0].1 += 1;
    });
    forge.proof("a member too few", "committee", |proof| {
        proof.links[0].committee.as_mut().unwrap().0.truncate(2);
    });
    forge.proof("a member too many", "committee", |proof| {
        let members = &mut proof.links[0].committee.as_mut().unwrap().0;
        members.push((Hotkey::new([0xff; 32]), 1));
    });
    forge.proof("no first committee", "committee_missing", |proof| {
        proof.links[0].committee = None;
    });
    forge.proof("no changed committee", "committee_missing", |proof| {
        let at = changed(proof);
        proof.links[at].committee = None;
    });
    forge.proof("the former committee", "committee", |proof| {
        let at = changed(proof);
        proof.links[at].committee = proof.links[0].committee.clone();
    });
}

/// Returns the index of the first link whose committee differs from the previous one.
fn changed(proof: &EpochProof) -> usize {
    let found = proof.links.iter().skip(1).position(|link| link.committee.is_some());
    1 + found.expect("the committee changes on the way")
}

fn signed(
    kind: VoteType,
    subnet: SubnetId,
    certificate: &Certificate,
    number: u8,
) -> (Hotkey, Signature) {
    let vote = Vote::sign(
        &subnet,
        kind,
        certificate.epoch,
        certificate.round,
        Some(certificate.cut),
        &hot(number),
    );
    (vote.signer, vote.signature)
}

pub(super) fn resign(
    certificate: &mut Certificate,
    kind: VoteType,
    subnet: SubnetId,
    signers: &[u8],
) {
    certificate.signatures =
        signers.iter().map(|number| signed(kind, subnet, certificate, *number)).collect();
    certificate.signatures.sort_unstable_by_key(|(signer, _)| *signer);
}

fn tampered_certificates(forge: &mut Forge) {
    let subnet = forge.good.subnet;
    forge.proof("no last certificate", "certificate_missing", |proof| {
        proof.links.last_mut().unwrap().certificate = None;
    });
    forge.proof("no certificate before a new committee", "certificate_missing", |proof| {
        let at = changed(proof) - 1;
        assert!(proof.links[at].certificate.take().is_some());
    });
    forge.certificate("a certificate of another epoch", "certificate_epoch", |certificate| {
        certificate.epoch = certificate.epoch.next();
    });
    forge.certificate("a certificate of another cut", "certificate_cut", |certificate| {
        certificate.cut = CutId::new([9; 32]);
    });
    forge.proof("another time in the last cut", "certificate_cut", |proof| {
        proof.links.last_mut().unwrap().cut.time += 1;
    });
    forge.proof("another result in the last cut", "certificate_cut", |proof| {
        proof.links.last_mut().unwrap().cut.result_root = Digest::ZERO;
    });
    forge.certificate("an unregistered key also signs", "signer", |certificate| {
        resign(certificate, VoteType::Precommit, subnet, &[0, 1, 2, 9]);
    });
    forge.certificate("a miner signs too", "signer", |certificate| {
        resign(certificate, VoteType::Precommit, subnet, &[0, 1, 2, 3]);
    });
    forge.certificate("two thirds without a rao", "quorum", |certificate| {
        resign(certificate, VoteType::Precommit, subnet, &[0, 2]);
    });
    forge.certificate("nobody signs", "quorum", |certificate| certificate.signatures.clear());
    forge
        .certificate("another round", "signature", |certificate| certificate.round = Round::new(7));
    forge.certificate("prevotes", "signature", |certificate| {
        resign(certificate, VoteType::Prevote, subnet, &[0, 1, 2]);
    });
    forge.certificate("signed for another subnet", "signature", |certificate| {
        resign(certificate, VoteType::Precommit, SubnetId::new([9; 32]), &[0, 1, 2]);
    });
    forge.certificate("signatures changed about", "signature", |certificate| {
        let (first, second) = (certificate.signatures[0].1, certificate.signatures[1].1);
        (certificate.signatures[0].1, certificate.signatures[1].1) = (second, first);
    });
    for (name, at) in [("in R", 5), ("in S", 40)] {
        forge.certificate(&format!("a bit {name}"), "signature", |certificate| {
            alter(certificate, |bytes| bytes[at] ^= 4);
        });
    }
    forge.certificate("S plus the order", "signature", |certificate| alter(certificate, add_order));
    forge.certificate("R of small order", "signature", |certificate| {
        alter(certificate, |bytes| {
            bytes[..32].fill(0);
            bytes[0] = 1;
        });
    });
    forge.certificate("nothing but zeros", "signature", |certificate| {
        alter(certificate, |bytes| bytes.fill(0))
    });
}

fn alter(certificate: &mut Certificate, change: impl FnOnce(&mut [u8; 64])) {
    let mut bytes = *certificate.signatures[1].1.as_bytes();
    change(&mut bytes);
    certificate.signatures[1].1 = Signature::new(bytes);
}

/// Adds the group order to S. A non-strict verifier accepts this non-canonical signature.
fn add_order(bytes: &mut [u8; 64]) {
    let order = unhex("edd3f55c1a631258d69cf7a2def9de1400000000000000000000000000000010");
    let mut carry = 0;
    for (byte, part) in bytes[32..].iter_mut().zip(order) {
        let sum = u16::from(*byte) + u16::from(part) + carry;
        *byte = u8::try_from(sum & 0xff).unwrap();
        carry = sum >> 8;
    }
}

fn tampered_claims(world: &World, forge: &mut Forge) {
    let other = proof(world, 1, LAST, 4);
    forge.proof("a row of another epoch", "claim", |proof| proof.epoch = Epoch::new(LAST - 1));
    forge.proof("the last cut left out", "certificate_missing", |proof| {
        drop(proof.links.pop());
        proof.epoch = Epoch::new(LAST - 1);
    });
    forge.proof("no row", "row", |proof| proof.row.clear());
    forge.proof("half a row", "row", |proof| proof.row.truncate(20));
    forge.proof("a row with a zero in it", "row", |proof| proof.row.extend([0xf8, 1, 0]));
    forge.proof("a row that is too long", "row", |proof| {
        let length = 5_000_u32;
        proof.row.extend([0xfa, 1, 0x88, 0x27]);
        proof.row.extend(vec![7; usize::try_from(length).unwrap()]);
    });
    let mut rows = world.reader().results(LAST).unwrap().unwrap();
    let (_, header) = rows.pop().unwrap();
    forge.proof("the header for a row", "row", |proof| {
        proof.row = header;
        proof.merkle.index = 0;
    });
    forge.proof("another hotkey", "hotkey", |proof| proof.hotkey = other.hotkey);
    forge.proof("another one's row", "hotkey", |proof| {
        (proof.row, proof.merkle) = (other.row.clone(), other.merkle.clone());
    });
    forge.proof("another participant's Merkle path", "merkle", |proof| {
        proof.merkle = other.merkle.clone()
    });
    forge.proof("a row of another epoch's result", "merkle", |proof| {
        proof.row = self::proof(world, 1, 2, 3).row;
    });
    forge.proof("a little more pay", "merkle", |proof| {
        // The pay field follows the uid and two keys.
        assert_eq!(proof.row[70], 0x20);
        proof.row[71] ^= 1;
    });
    let mut merkle = |name: &str, change: &dyn Fn(&mut MerkleProof)| {
        forge.proof(name, "merkle", |proof| change(&mut proof.merkle));
    };
    merkle("another index", &|merkle| merkle.index ^= 1);
    merkle("index nothing", &|merkle| merkle.index = 0);
    merkle("another count", &|merkle| merkle.count += 1);
    merkle("another node", &|merkle| merkle.siblings[0] = Digest::ZERO);
    merkle("a node too few", &|merkle| merkle.siblings.truncate(1));
    merkle("a node too many", &|merkle| merkle.siblings.push(Digest::ZERO));
}
