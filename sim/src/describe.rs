//! Formats messages as readable lines.

use ganglion_types::proto::{self, agreement_message::Message};
use prost::Message as _;

use crate::checkers::wire::{self, short};

/// Describes an encoded item.
pub(crate) fn item(bytes: &[u8]) -> String {
    let Ok(item) = proto::Item::decode(bytes) else {
        return format!("sends {} bytes of junk", bytes.len());
    };
    let id = short(&wire::item_id(&item));
    let body = item.body.as_slice();
    match item.kind {
        2 => {
            let epoch = proto::WeightCommit::decode(body).unwrap_or_default().epoch;
            format!("commits to weights of epoch {epoch} by {id}")
        }
        3 => {
            let epoch = proto::WeightReveal::decode(body).unwrap_or_default().epoch;
            format!("shows weights of epoch {epoch} by {id}")
        }
        kind => format!("sends {id} of kind {kind}"),
    }
}

/// Describes an encoded agreement message.
pub(crate) fn message(bytes: &[u8]) -> String {
    let Some(message) = wire::message(bytes) else {
        return format!("sends {} bytes of junk", bytes.len());
    };
    match message {
        Message::Vote(vote) => {
            let body = vote.body.unwrap_or_default();
            let kind = if body.r#type == 1 { "prevote" } else { "precommit" };
            let cut = if body.cut.is_empty() { "nil".into() } else { short(&body.cut) };
            let name = short(&vote.signer);
            let epoch = body.epoch;
            let round = body.round;
            format!("sends {kind} {cut} of {name}, epoch {epoch} round {round}")
        }
        Message::Proposal(proposal) => {
            let body = proposal.body.unwrap_or_default();
            let cut = short(&body.cut);
            let epoch = body.epoch;
            let round = body.round;
            let polka = body.pol_round.checked_sub(1);
            format!("sends proposal {cut}, epoch {epoch} round {round}, polka {polka:?}")
        }
        Message::Polka(polka) => format!(
            "sends polka {} of {} prevotes, epoch {} round {}",
            short(&polka.cut),
            polka.signatures.len(),
            polka.epoch,
            polka.round
        ),
        Message::RoundCertificate(certificate) => {
            let votes = certificate.votes.len();
            let epoch = certificate.epoch;
            let round = certificate.round;
            format!("sends round certificate of {votes} votes, epoch {epoch} round {round}")
        }
        Message::List(item) => format!("sends list {}", short(&wire::item_id(&item))),
    }
}
