//! Votes on revisions: stale approvals, and node keys beside a followed chain.

use ganglion_types::package::PackageId;
use ganglion_types::{
    Body, Change, Digest, Epoch, ExternalMember, ExternalRegistry, Hotkey, Item, Operation,
    ParamValue, Parameter, PayoutRules, Rao, RegistryOp, RegistrySource, TaskParams, Uid,
};

use super::subnet::{FOUNDERS, STAKE, STRANGER, Subnet, coldkey, hotkey, manifest};
use super::{Finding, Scale, require};
use crate::random::Random;

/// Task params that name a package.
fn params(package: u8, noise: i64) -> TaskParams {
    let entry = [
        ("digest".to_owned(), ParamValue::Text(Digest::new([package; 32]).to_hex())),
        ("size".to_owned(), ParamValue::Integer(1)),
    ];
    let package =
        (ganglion_types::package::PARAM.to_owned(), ParamValue::Table(TaskParams(entry.into())));
    TaskParams([package, ("noise".to_owned(), ParamValue::Integer(noise))].into())
}

/// Half of the stake approves a change of one param. The owner upgrades the package, and a third
/// founder completes the approval while the upgrade is pending, or after it.
pub(super) fn stale_approvals(scale: &Scale) -> Finding {
    for delay in 0..5 {
        let mut manifest = manifest(scale, 4);
        manifest.task.params = Some(params(1, 1));
        manifest.owner = Some(coldkey(STRANGER));
        let mut subnet = Subnet::new(manifest)?;
        let revision = subnet.state.chain().next_revision;
        let propose = |params| Operation::ReviseTaskParams { effective: Epoch::GENESIS, params };
        subnet.send(coldkey(0), propose(params(1, 2)));
        subnet.close()?;
        subnet.send(coldkey(1), Operation::Approve { revision });
        subnet.send(coldkey(STRANGER), propose(params(2, 1)));
        subnet.run(delay)?;
        subnet.send(coldkey(2), Operation::Approve { revision });
        subnet.run(6)?;
        let package = subnet.state.task_params().and_then(PackageId::of);
        require(package == PackageId::of(&params(2, 1)), || {
            format!("an approval {delay} epochs after an upgrade brings the old package back")
        })?;
    }
    Ok("no late approval brings a replaced package back".into())
}

/// Imports a snapshot of the followed chain in which the first miner has the hotkey `miner`.
fn adopt(subnet: &mut Subnet, height: u64, miner: Hotkey) -> Result<(), String> {
    let member = |number: u64| ExternalMember {
        uid: Uid::new(number as u16),
        hotkey: if number == FOUNDERS { miner } else { hotkey(number) },
        coldkey: coldkey(number),
        stake: Rao::new(if number < FOUNDERS { STAKE / FOUNDERS } else { 0 }),
        permit: number < FOUNDERS,
        registered_at: 1,
    };
    let block = (height, Digest::new([height as u8; 32]));
    let registry =
        ExternalRegistry::new(Digest::new([7; 32]), block, 1, (0..=FOUNDERS).map(member).collect());
    let registry = registry.map_err(|error| format!("{error:?}"))?;
    let observe = Operation::ObserveRegistry { point: registry.point() };
    let provide = (0, Operation::ProvideRegistry { registry });
    for (number, operation) in
        (0..FOUNDERS).map(|number| (number, observe.clone())).chain([provide])
    {
        let signer = *hotkey(number).as_bytes();
        let valid_until = subnet.state.next_epoch();
        let op = RegistryOp { signer, nonce: 0, valid_until, operation };
        subnet.add(Item::unsigned(*subnet.state.subnet(), Body::RegistryOp(op)));
    }
    subnet.close()?;
    let adopted = subnet.state.external().map(|external| external.point.height);
    require(adopted == Some(height), || format!("the snapshot of block {height} is not imported"))
}

fn vote_by_hotkey(subnet: &mut Subnet, number: u64, operation: Operation) {
    let nonce = subnet.state.participant(Uid::new(number as u16)).map_or(0, |member| member.nonce);
    let operation = Operation::ByHotkey(Box::new(operation));
    subnet.add(subnet.item(*hotkey(number).as_bytes(), nonce, operation));
}

/// With `[registry]`, members vote with either key in random order, and the chain swaps the
/// leader's hotkey.
pub(super) fn followed_chain(scale: &Scale) -> Finding {
    let mut random = Random::new(scale.seed);
    let mut manifest = manifest(&Scale { is_revised: false, ..*scale }, 1);
    manifest.registry =
        Some(RegistrySource { genesis: Digest::new([7; 32]), netuid: 1, every: 100 });
    let extensions = &mut manifest.hyperparameters.extensions;
    extensions.committee = ganglion_types::extensions::CommitteeRules::default();
    extensions.rewards = ganglion_types::extensions::RewardRules::default();
    extensions.payout.insert(PayoutRules::LEADER).hold = 1;
    let mut subnet = Subnet::new(manifest)?;
    adopt(&mut subnet, 100, hotkey(FOUNDERS))?;
    subnet.run(3)?;
    let parameter = Parameter::named("immunity_period").map_or(0, |period| period.number);
    let changes = vec![Change { parameter, value: 40_000 }];
    vote_by_hotkey(&mut subnet, 0, Operation::Revise { effective: Epoch::GENESIS, changes });
    subnet.close()?;
    let mut voters = 1;
    while voters < 3 {
        let approved = subnet.state.revisions().get(&1).map(|revision| revision.approved_at);
        require(approved == Some(None), || {
            format!(
                "with {voters} of four votes, a revision is {approved:?}: {:?}",
                subnet.outcomes
            )
        })?;
        // A member votes with its other key, or the next one with its node key.
        if random.permille(600) {
            subnet.send(coldkey(random.below(voters)), Operation::Approve { revision: 1 });
        } else {
            vote_by_hotkey(&mut subnet, voters, Operation::Approve { revision: 1 });
            voters += 1;
        }
        subnet.close()?;
    }
    subnet.run(2)?;
    require(subnet.state.hyperparameters().immunity_period == 40_000, || {
        "node keys pass no revision".into()
    })?;
    let leader = subnet.state.leader().copied();
    subnet.scores = vec![(hotkey(STRANGER), u16::MAX)];
    adopt(&mut subnet, 200, hotkey(STRANGER))?;
    require(leader.is_some() && subnet.state.leader().copied() == leader, || {
        "a hotkey swap on the chain ends the lead".into()
    })?;
    Ok("three of four node keys pass a revision, and a swapped hotkey keeps its lead".into())
}
