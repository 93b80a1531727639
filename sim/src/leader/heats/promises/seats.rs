//! The promises on pruning and on the pause after a lost heat.

use ganglion_consensus::ledger::ExitReason::{Behind, Won};
use ganglion_types::{Digest, Operation, Role, Uid};

use super::super::field::{Checked, Field, require};
use super::{HALF, field, steady, unproven};

/// The keys of miners that are not in the manifest have numbers from this one on.
const NEWCOMER: usize = 1_000;

/// Tries to register a newcomer in an epoch without scores, and returns its uid.
fn register(field: &mut Field, number: usize) -> Result<Option<Uid>, String> {
    let hotkey = field.subnet.register(NEWCOMER + number);
    field.subnet.close(Vec::new())?;
    Ok(field.state().uid_of(&hotkey))
}

pub(super) fn a_waiting_entry_keeps_its_uid() -> Checked {
    let mut field = field(8, |_| ())?;
    let [_, playing, waiting @ ..] = field.miners::<8>();
    field.enter(&[playing])?;
    field.enter(&waiting)?;
    let taken = register(&mut field, 0)?;
    require(taken.is_none(), || format!("{taken:?} is pruned while its entry waits"))
}

pub(super) fn a_loser_pauses_whatever_it_changes() -> Checked {
    let mut field = field(3, |_| ())?;
    let [_, loser, leaver] = field.miners();
    field.enter(&[loser, leaver])?;
    for (role, seed_tail) in [(Role::Validator, Some(Digest::new([1; 32]))), (Role::Miner, None)] {
        field.subnet.operate(leaver, Operation::Serve { role, seed_tail });
        field.subnet.close(Vec::new())?;
    }
    field.enter(&[leaver])?;
    require(field.state().queue() == [loser], || "leaving a heat avoids the pause".into())?;

    field.play(loser, steady(&[(loser, 0)]))?;
    let mut epochs = 0;
    while field.state().queue().is_empty() {
        field.enter(&[loser])?;
        epochs += 1;
    }
    require(epochs == 48, || format!("a loser submits again after {epochs} epochs"))
}

/// Losers still have weights when they leave, which must not make them count as paid miners.
pub(super) fn losers_make_room_at_once() -> Checked {
    let mut field = field(8, |_| ())?;
    let [leader, entries @ ..] = field.miners::<8>();
    field.enter(&entries)?;
    field.play(entries[0], |_, uid| if uid == leader { HALF } else { HALF / 2 })?;
    field.expect(entries[0], Behind)?;
    for number in 0..3 {
        require(register(&mut field, number)?.is_some(), || {
            format!("newcomer {number} finds no uid")
        })?;
    }
    Ok(())
}

/// Every miner submits again whenever it may, and its entry stays on trial for as long as any can.
pub(super) fn a_newcomer_wins_during_a_lasting_flood() -> Checked {
    let mut field = field(60, |manifest| super::table(manifest).longest_heat = 96)?;
    let [leader, flood @ ..] = field.miners::<60>();
    field.enter(&flood)?;

    let mut newcomer = None;
    for _ in 0..400 {
        let own = newcomer.and_then(|hotkey| field.state().uid_of(&hotkey));
        if let Some(own) = own.filter(|uid| field.state().leader_uid() == Some(*uid)) {
            return field.expect(own, Won);
        }
        if own.is_none() {
            newcomer = Some(field.subnet.register(NEWCOMER));
        }
        let queue = field.state().queue();
        flood
            .iter()
            .filter(|uid| !queue.contains(uid))
            .for_each(|uid| field.subnet.submit(*uid, 0));

        let round = field.round();
        field.epoch(|_, uid| match uid {
            _ if uid == leader => Some(HALF),
            _ if Some(uid) == own => Some(700_000),
            _ => Some(unproven(round)),
        })?;
    }
    Err("a flood keeps out a newcomer".into())
}
