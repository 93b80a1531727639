//! `[committee]`, `[rewards]` and their operations.

use ganglion_types::extensions::{CommitteeRules, RewardRules, Rules};
use ganglion_types::{Digest, Operation};

use super::{Nested, hotkey, line, manifest};
use crate::vectors::Line;

pub(super) fn lines() -> Vec<Line> {
    let mut manifest = manifest();
    let extensions = &mut manifest.hyperparameters.extensions;
    (extensions.committee, extensions.rewards) = (CommitteeRules::NEW, RewardRules::NEW);
    (extensions.committee.approval, extensions.rewards.halving_epochs) = (true, 1_000);
    let id = Digest::new(*manifest.subnet_id().as_bytes());
    let mut second = manifest.clone();
    let extensions = &mut second.hyperparameters.extensions;
    (extensions.rules, extensions.committee.voting_epochs) = (Rules::V2, 60_480);
    let mut third = second.clone();
    third.hyperparameters.extensions.rules = Rules::V3;
    let mut sixth = third.clone();
    let extensions = &mut sixth.hyperparameters.extensions;
    (extensions.rules, extensions.rewards.least_score) = (Rules::V6, 100_000);
    let approve = Box::new(Operation::Approve { revision: 3 });
    vec![
        line("manifest/seats", &manifest, Some(id)),
        line("extension/heartbeat", &Nested(Operation::Heartbeat), None),
        line("extension/admit", &Nested(Operation::Admit { hotkey: hotkey(2) }), None),
        line(
            "extension/restake",
            &Nested(Operation::Restake { hotkey: hotkey(2), on: true }),
            None,
        ),
        line("manifest/rules", &second, Some(Digest::new(*second.subnet_id().as_bytes()))),
        line("extension/withdraw", &Nested(Operation::Withdraw { revision: 3 }), None),
        line("extension/by_hotkey", &Nested(Operation::ByHotkey(approve)), None),
        line("manifest/rules3", &third, Some(Digest::new(*third.subnet_id().as_bytes()))),
        line("manifest/rules6", &sixth, Some(Digest::new(*sixth.subnet_id().as_bytes()))),
    ]
}
