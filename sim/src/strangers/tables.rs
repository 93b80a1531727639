//! An attacker fills the ledger's tables and the pool.

use ganglion_consensus::ledger::{ENTRIES_MAX, Outcome, select};
use ganglion_subnet::pool::Pool;
use ganglion_types::{Coldkey, Item, Operation, Rao, Signature, limits};

use super::subnet::{FOUNDERS, STAKE, STRANGER, Subnet, coldkey, hotkey, manifest};
use super::{Finding, Scale, require, units};

const HONEST: u64 = 2_000;
const SYBILS: u64 = 10_000;

fn sybils(count: u64) -> Vec<Coldkey> {
    (SYBILS..SYBILS + count).map(coldkey).collect()
}

/// The attacker opens accounts until its funds are gone, 256 in an epoch.
pub(super) fn accounts(scale: &Scale) -> Finding {
    let mut manifest = manifest(scale, 4);
    // A short run starts just below the number of entries from which there is a fee.
    let given = if scale.is_short { 4_000 } else { 0 };
    let least = manifest.hyperparameters.min_balance;
    manifest.accounts.extend(sybils(given).into_iter().map(|account| (account, least)));
    let mut subnet = Subnet::new(manifest)?;
    let senders: Vec<Coldkey> = (1..=16).map(|at| coldkey(STRANGER + at)).collect();
    subnet.fund(&senders, STAKE / 100 / 16)?;
    let mut next = SYBILS + given;
    for _ in 0..if scale.is_short { 2 } else { u64::MAX } {
        let before = subnet.state.entry_count();
        let fee = subnet.state.opening_fee().map_or(0, Rao::get);
        // The fee rises within the epoch.
        let amount = Rao::new(least.get() + fee + fee / 4 + 1_000);
        for sender in senders.iter().flat_map(|sender| [sender; 16]) {
            subnet.send(*sender, Operation::Transfer { to: coldkey(next), amount });
            next += 1;
        }
        subnet.close()?;
        if subnet.state.entry_count() == before {
            break;
        }
    }
    let count = subnet.state.entry_count();
    let burned = subnet.state.chain().burned.get();
    let due: f64 =
        (4_096..count).map(|at| STAKE as f64 / 16_384.0 * (at as f64 / 131_072.0).powi(4)).sum();
    require(due > 0.0 && (0.99..1.05).contains(&(burned as f64 / due)), || {
        format!("{count} entries burned {burned} rao instead of {due:.0}")
    })?;
    let text = format!(
        "{count} entries in {} MB after burning {} units; the next one costs {}",
        subnet.snapshot_bytes() / 1_000_000,
        units(burned),
        units(subnet.state.opening_fee().map_or(0, Rao::get))
    );
    rotate_between_delegations(&mut subnet)?;
    Ok(text)
}

/// A position that a rotation moves is not opened again, even later in the same cut.
fn rotate_between_delegations(subnet: &mut Subnet) -> Result<(), String> {
    let owner = (0..FOUNDERS).min_by_key(|number| coldkey(*number)).unwrap_or(0);
    let by = (0..FOUNDERS).map(coldkey).max().unwrap_or(coldkey(0));
    let from = hotkey(owner);
    let to = hotkey(HONEST);
    let amount = Rao::new(subnet.balance(by) / 2);
    subnet.send(by, Operation::Delegate { hotkey: from, amount });
    subnet.close()?;
    let burned = subnet.state.chain().burned;
    subnet.send(coldkey(owner), Operation::Stake { hotkey: from, amount: Rao::new(1) });
    let consent = Signature::new([1; 64]);
    subnet.send(coldkey(owner), Operation::RotateHotkey { from, to, consent });
    subnet.send(by, Operation::Delegate { hotkey: to, amount: Rao::new(1) });
    subnet.close()?;
    let is_free = subnet.state.chain().burned == burned;
    require(is_free && subnet.outcomes == [Outcome::Applied; 3], || {
        format!("a delegation after a rotation burns a fee or fails: {:?}", subnet.outcomes)
    })
}

/// The attacker takes every delegator's place, and withdraws a rao from each in every epoch.
pub(super) fn delegations(scale: &Scale) -> Finding {
    let mut manifest = manifest(scale, 4);
    manifest.accounts.push((coldkey(HONEST), Rao::new(Rao::PER_UNIT)));
    let mut subnet = Subnet::new(manifest)?;
    let accounts = sybils(if scale.is_short { 8 } else { 1_024 });
    let amount = STAKE / 100 / 1_024;
    subnet.fund(&accounts, amount)?;
    let targets: Vec<_> = (0..FOUNDERS).map(hotkey).collect();
    let positions: Vec<_> =
        targets.iter().flat_map(|on| accounts.iter().map(move |by| (*by, *on))).collect();
    for round in 0..12 {
        for group in positions.chunks(256) {
            for (by, hotkey) in group.iter().copied() {
                let operation = match round {
                    0 => Operation::Delegate { hotkey, amount: Rao::new(amount / 5) },
                    _ => Operation::Undelegate { hotkey, amount: Rao::new(1) },
                };
                subnet.send(by, operation);
            }
            subnet.close()?;
        }
    }
    let rows = subnet.state.unbonding().len();
    require(rows >= positions.len(), || format!("only {rows} amounts are unbonding"))?;
    // A hotkey's rotation can double a position's rows.
    let full = 2 * subnet.snapshot_bytes() / positions.len() * ENTRIES_MAX as usize;
    require(full < limits::SNAPSHOT_CHUNKS * limits::SNAPSHOT_CHUNK_BYTES, || {
        format!("a full ledger would take {full} bytes")
    })?;
    let delegate = Operation::Delegate { hotkey: hotkey(0), amount: Rao::new(Rao::PER_UNIT / 10) };
    subnet.send(coldkey(HONEST), delegate);
    subnet.close()?;
    require(subnet.outcomes == [Outcome::Applied], || "an honest delegation is kept out".into())?;
    Ok(format!(
        "{} positions that withdraw 11 times have {rows} unbonding rows in {} kB; a delegation of 0.1 units gets in",
        positions.len(),
        subnet.snapshot_bytes() / 1_000
    ))
}

/// 800 accounts keep the pool full of free transfers, while a poorer one and a founder send theirs.
pub(super) fn operations(scale: &Scale) -> Finding {
    let mut manifest = manifest(scale, 4);
    let accounts = sybils(800);
    let poor = coldkey(HONEST);
    manifest.accounts =
        accounts.iter().map(|account| (*account, Rao::new(STAKE / 100 / 800))).collect();
    manifest.accounts.push((poor, Rao::new(STAKE / 100 / 1_000)));
    let mut subnet = Subnet::new(manifest)?;
    let mut pool = Pool::default();
    let epochs = if scale.is_short { 40 } else { 1_000 };
    let founder = coldkey(0);
    let mut wait = 0;
    let mut waits = Vec::new();
    while waits.len() < if scale.is_short { 1 } else { usize::MAX } && subnet.epoch() < epochs {
        let nonce = |subnet: &Subnet, account| subnet.state.account(&account).nonce;
        let before = [poor, founder].map(|account| nonce(&subnet, account));
        for account in accounts.iter().copied().chain([poor, founder]) {
            let transfer = Operation::Transfer { to: account, amount: Rao::new(1) };
            let item = subnet.item(*account.as_bytes(), nonce(&subnet, account), transfer);
            if pool.iter().all(|held| held.body().signer() != account.as_bytes()) {
                pool.evict_for(&item, &subnet.state);
                pool.insert(item);
            }
        }
        let held: Vec<Item> = pool.iter().cloned().collect();
        let mut listed = select(&subnet.state, &held);
        listed.sort_unstable();
        listed.iter().filter_map(|id| pool.get(id)).for_each(|item| subnet.add(item.clone()));
        subnet.close()?;
        pool.settle(&listed, &subnet.state);
        require(nonce(&subnet, founder) > before[1], || "a founder's operation waits".into())?;
        wait += 1;
        if nonce(&subnet, poor) > before[0] {
            waits.push(std::mem::take(&mut wait));
        }
    }
    let longest =
        waits.iter().max().ok_or_else(|| format!("the poor account waits for {wait} epochs"))?;
    Ok(format!(
        "an account with 0.04 units waits {:.1} epochs on average and {longest} at most; a founder never waits",
        waits.iter().sum::<u64>() as f64 / waits.len() as f64
    ))
}
