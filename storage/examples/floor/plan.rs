//! Who sends what in an epoch, and when. Sizes approximate those of the built-in task.

use std::str::FromStr;
use std::time::Duration;

/// Nodes act up to this many milliseconds late, so that their messages do not arrive together.
const JITTER_MS: u64 = 50;

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Routing {
    /// Every message goes to every node.
    Everything,
    /// Miners connect only to validators, and receive only the tasks and the certified epoch.
    Needed,
}

impl FromStr for Routing {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            "everything" => Ok(Self::Everything),
            "needed" => Ok(Self::Needed),
            _ => Err(format!("the routing is `everything` or `needed`, not `{text}`")),
        }
    }
}

#[derive(Clone, Copy)]
pub(crate) enum Audience {
    Validators,
    Miners,
}

#[derive(Clone, Copy)]
pub(crate) struct Message {
    /// The length without the sender's signature.
    pub(crate) bytes: usize,
    /// The nodes that need it.
    audience: Audience,
    /// The number of signatures that a receiver checks.
    pub(crate) signatures: usize,
}

/// What a node does at one moment.
pub(crate) struct Step {
    /// The time since genesis.
    pub(crate) at: Duration,
    /// Whether the node first syncs a record to disk, as it does before it votes.
    pub(crate) syncs: bool,
    pub(crate) message: Option<Message>,
}

/// A subnet whose nodes are numbered from zero, with the validators first.
#[derive(Clone, Copy)]
pub(crate) struct Subnet {
    pub(crate) routing: Routing,
    pub(crate) validators: usize,
    pub(crate) miners: usize,
    pub(crate) epoch_length: Duration,
    pub(crate) epochs: usize,
    pub(crate) tasks: usize,
}

impl Subnet {
    pub(crate) fn nodes(&self) -> usize {
        self.validators + self.miners
    }

    fn is_validator(&self, node: usize) -> bool {
        node < self.validators
    }

    pub(crate) fn are_linked(&self, one: usize, other: usize) -> bool {
        let has_validator = self.is_validator(one) || self.is_validator(other);
        one != other && (has_validator || self.routing == Routing::Everything)
    }

    pub(crate) fn receives(&self, node: usize, message: &Message) -> bool {
        match (self.routing, message.audience) {
            (Routing::Everything, _) => true,
            (Routing::Needed, Audience::Validators) => self.is_validator(node),
            (Routing::Needed, Audience::Miners) => !self.is_validator(node),
        }
    }

    /// Returns a node's steps in all epochs, in order.
    pub(crate) fn steps(&self, node: usize) -> Vec<Step> {
        (0..self.epochs).flat_map(|epoch| self.epoch(node, epoch)).collect()
    }

    fn epoch(&self, node: usize, epoch: usize) -> Vec<Step> {
        let random = blake3::hash(format!("{node} {epoch}").as_bytes()).as_bytes()[0];
        let jitter = Duration::from_millis(u64::from(random) * JITTER_MS / 256);
        let at = |part: f64| self.epoch_length.mul_f64(epoch as f64 + part) + jitter;
        let send = |part, bytes, audience, signatures| Step {
            at: at(part),
            syncs: false,
            message: Some(Message { bytes, audience, signatures }),
        };
        let publish = |part, bytes| send(part, bytes, Audience::Validators, 1);
        let vote = |part, bytes| Step { syncs: true, ..publish(part, bytes) };

        let mut steps = Vec::new();
        if self.is_validator(node) {
            let proposes = node == epoch % self.validators;
            let weights = 186 + 4 * self.miners;
            steps.push(send(0.0, 184 * self.tasks, Audience::Miners, 1)); // Tasks.
            steps.push(publish(0.0, weights)); // The previous epoch's weights.
            steps.push(publish(0.6, 136)); // The seed.
            steps.push(vote(0.8, 136)); // The commitment to new weights.
            if proposes {
                steps.push(vote(0.83, 236 + 102 * self.validators)); // The cut.
            }
            steps.push(vote(0.86, 86)); // Prevote.
            steps.push(vote(0.89, 86)); // Precommit.
            if proposes && self.routing == Routing::Needed {
                // Two items of every validator, and the signatures of a quorum.
                let signatures = 2 * self.validators + 2 * self.validators / 3 + 1;
                let bytes = self.validators * (weights + 400);
                steps.push(send(0.91, bytes, Audience::Miners, signatures));
            }
        } else {
            steps.push(publish(0.1, 136)); // The commitment to the answers.
            steps.push(publish(0.4, 66 + self.answer_bytes()));
        }
        steps.push(Step { at: at(0.93), syncs: true, message: None }); // Stores the epoch.
        steps
    }

    /// A validator needs only the answer to its own tasks, and hashes of the other answers.
    fn answer_bytes(&self) -> usize {
        let answer = 15 * self.tasks / 2;
        match self.routing {
            Routing::Everything => self.validators * answer,
            Routing::Needed => answer + 32 * self.validators,
        }
    }
}
