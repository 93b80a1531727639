//! An attacker competes for uids.

use ganglion_types::op::consent_hash;
use ganglion_types::{Operation, Rao, Role, Signature};

use super::subnet::{
    FOUNDERS, HASHES_PER_SECOND, STAKE, STRANGER, Subnet, coldkey, hotkey, manifest, seed_tail,
};
use super::{Finding, Scale, require, units};

const NEWCOMER: u64 = 2_000;
/// The first of the keys that the attacker registers.
const FLOOD: u64 = 10_000;

/// Three quarters of the uids register at once, each with one core.
pub(super) fn launch(scale: &Scale) -> Finding {
    let mut subnet = Subnet::new(manifest(scale, 0))?;
    let all = u64::from(scale.uids) * 3 / 4;
    let mut waiting: Vec<u64> = (NEWCOMER..NEWCOMER + all).collect();
    let began = subnet.epoch();
    while !waiting.is_empty() {
        require(scale.seconds(subnet.epoch() - began) < 3_600, || {
            format!("{} miners are not registered after an hour", waiting.len())
        })?;
        for number in &waiting {
            subnet.work(*number, Role::Miner, scale.hashes());
        }
        subnet.close()?;
        waiting.retain(|number| subnet.state.uid_of(&hotkey(*number)).is_none());
    }
    Ok(format!("{all} miners register in {} minutes", scale.seconds(subnet.epoch() - began) / 60))
}

/// Three quarters of the uids are paid.
pub(super) fn flood(scale: &Scale) -> Finding {
    let Flood { lost, closed, text } = flood_among(scale, u64::from(scale.uids) * 3 / 4)?;
    require(lost == 0, || format!("{lost} paid miners lose their uids"))?;
    // With very few uids, the last one is the only one with a price.
    require(closed == 0 || scale.uids < 64, || format!("nobody can register for {closed} epochs"))?;
    Ok(text)
}

/// All uids are paid, so every newcomer replaces the weakest.
pub(super) fn flood_when_all_are_paid(scale: &Scale) -> Finding {
    let Flood { lost, closed, text } = flood_among(scale, u64::from(scale.uids) - FOUNDERS)?;
    require(lost <= usize::from(scale.uids / 32), || {
        format!("{lost} paid miners lose their uids")
    })?;
    Ok(format!("{text}; no uid is available in {closed} of {} epochs", 3 * scale.immunity))
}

/// One uid is scarce, and the attacker replaces one of its own by burn in every epoch.
pub(super) fn revolving(scale: &Scale) -> Finding {
    let taken = u64::from(scale.uids) * 7 / 8;
    let mut subnet = Subnet::new(manifest(scale, taken - FOUNDERS))?;
    subnet.run(2)?;
    burn(&mut subnet, FLOOD, Role::Miner);
    subnet.close()?;
    for epoch in 1..=40 {
        subnet.add(subnet.item(*hotkey(FLOOD + epoch - 1).as_bytes(), 0, Operation::Deregister));
        burn(&mut subnet, FLOOD + epoch, Role::Miner);
        subnet.work(NEWCOMER, Role::Miner, 1_000 * scale.hashes());
        subnet.close()?;
        if subnet.state.uid_of(&hotkey(NEWCOMER)).is_some() {
            return Ok(format!("a newcomer registers by work with its attempt number {epoch}"));
        }
    }
    Err("registrations by burn keep out those by work".into())
}

struct Flood {
    /// The paid miners that lost their uids.
    lost: usize,
    /// The epochs in which no registration could succeed.
    closed: u64,
    text: String,
}

/// The attacker registers for three immunity periods, with one core and with a third of its funds
/// in each.
fn flood_among(scale: &Scale, miners: u64) -> Result<Flood, String> {
    let mut subnet = Subnet::new(manifest(scale, miners))?;
    subnet.run(scale.immunity)?;
    while subnet.state.uid_of(&hotkey(NEWCOMER)).is_none() {
        subnet.work(NEWCOMER, Role::Miner, 100 * scale.hashes());
        subnet.close()?;
    }
    let mut next = FLOOD;
    let mut prices = Vec::new();
    let mut closed = 0;
    for period in (0..3).rev() {
        for _ in 0..scale.immunity {
            let price = subnet.state.chain().burn_price;
            if subnet.balance(coldkey(STRANGER)) >= STAKE / 300 * period + price.get() {
                burn(&mut subnet, next, Role::Miner);
                next += 1;
            }
            let mut hashes = scale.hashes();
            while hashes > 0 {
                hashes = subnet.work(next, Role::Miner, hashes);
                next += 1;
            }
            subnet.close()?;
            closed += u64::from(subnet.state.is_full());
            prices.push((subnet.state.chain().difficulty, subnet.state.chain().burn_price.get()));
        }
    }
    let lost =
        subnet.scores.iter().filter(|(miner, _)| subnet.state.uid_of(miner).is_none()).count();
    prices.sort_unstable();
    let show = |(difficulty, burn): (u64, u64)| {
        format!("{} core-minutes or {} units", difficulty / HASHES_PER_SECOND / 60, units(burn))
    };
    let text = format!(
        "no immune uid and {lost} of {miners} paid ones are lost; a newcomer pays {} (median), at most {}",
        show(prices[prices.len() / 2]),
        show(prices[prices.len() - 1])
    );
    Ok(Flood { lost, closed, text })
}

fn burn(subnet: &mut Subnet, number: u64, role: Role) {
    let hotkey = hotkey(number);
    // Signatures are checked on arrival, and not by the ledger.
    let hash = consent_hash(subnet.state.subnet(), &coldkey(STRANGER), &hotkey);
    let consent = Signature::new([hash.as_bytes()[0]; 64]);
    let seed_tail = seed_tail(role);
    let max_price = Rao::new(STAKE);
    subnet.send(
        coldkey(STRANGER),
        Operation::BurnRegister { hotkey, role, seed_tail, max_price, consent },
    );
}

/// Without approval, the attacker stakes one rao on each of an eighth of the uids.
pub(super) fn dust_validators(scale: &Scale) -> Finding {
    let count = u64::from(scale.uids / 8);
    let mut manifest = manifest(scale, u64::from(scale.uids) - FOUNDERS - 2 * count);
    manifest.hyperparameters.extensions.committee.approval = false;
    let mut subnet = Subnet::new(manifest)?;
    // The first price of a registration by burn is one unit.
    subnet.run(12)?;
    for number in FLOOD..FLOOD + count {
        burn(&mut subnet, number, Role::Validator);
        subnet.send(
            coldkey(STRANGER),
            Operation::Stake { hotkey: hotkey(number), amount: Rao::new(1) },
        );
        subnet.close()?;
    }
    subnet.run(scale.immunity.max(5))?;
    let staked = subnet.state.participants().filter(|(_, other)| other.stake.get() == 1).count();
    let members = subnet.state.committee().len() as u64;
    require(staked as u64 == count && members == FOUNDERS, || {
        format!("{staked} dust validators have stake, and the committee has {members} members")
    })?;
    let next = subnet.state.prunable().and_then(|uid| subnet.state.participant(uid));
    require(next.is_some_and(|next| next.stake.get() == 1), || {
        "a dust validator is not the first to be pruned".into()
    })?;
    Ok(format!("{count} validators with one rao stay outside the committee, and are pruned first"))
}

/// For a year, one miner takes 93 % of the mining pay and tries to turn it into votes.
pub(super) fn control(scale: &Scale) -> Finding {
    let day = 86_400 / 600;
    let scale = Scale { epoch_ms: 600_000, immunity: day / 2, ..*scale };
    let mut manifest = manifest(&scale, 8);
    manifest.participants[FOUNDERS as usize].coldkey = coldkey(STRANGER);
    let mut subnet = Subnet::new(manifest)?;
    subnet.scores.iter_mut().skip(1).for_each(|(_, score)| *score = 705);
    for number in FLOOD..FLOOD + 365 {
        burn(&mut subnet, number, Role::Validator);
        let amount = Rao::new(subnet.balance(coldkey(STRANGER)) / 2);
        subnet.send(coldkey(STRANGER), Operation::Stake { hotkey: hotkey(number), amount });
        subnet.run(day)?;
    }
    let earned = subnet.balance(coldkey(STRANGER));
    let founders: u64 = (0..FOUNDERS).map(|at| subnet.state.holding(&coldkey(at)).get()).sum();
    let is_kept = subnet.state.committee_stake().get() == STAKE
        && subnet.state.committee().len() as u64 == FOUNDERS;
    require(is_kept && earned > STAKE, || {
        format!("the miner has {earned} rao, and the committee changed")
    })?;
    Ok(format!(
        "after 365 days the miner has {} units and the founders {}, and the founders have all votes",
        earned / Rao::PER_UNIT,
        founders / Rao::PER_UNIT
    ))
}
