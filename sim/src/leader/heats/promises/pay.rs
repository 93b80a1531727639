//! The promises on pay and prizes.

use ganglion_consensus::ledger::ExitReason::Won;
use ganglion_consensus::ledger::{EpochResult, PrizeError, Recipient, Settlement, TrackState};
use ganglion_types::extensions::Rules;
use ganglion_types::{Epoch, Extensions, PayoutRules, TrackId, Uid};

use super::super::super::subnet::Subnet;
use super::super::field::{Checked, Field, add_track, require};
use super::{HALF, STAKES, field, unproven};

/// Runs epochs until `best` has its verdict, and one more. All other entries are unproven.
fn results_until_verdict(field: &mut Field, best: Uid) -> Result<Vec<EpochResult>, String> {
    let mut results = Vec::new();
    let mut is_open = true;
    while is_open {
        is_open = field.row(best).status.is_pending();
        let leader = field.miner(0);
        let round = field.state().next_epoch().get();
        results.push(field.epoch(|_, uid| match uid {
            _ if uid == leader => Some(HALF),
            _ if uid == best => Some(900_000),
            _ => Some(unproven(round)),
        })?);
    }
    field.expect(best, Won)?;
    Ok(results)
}

/// Divides the prize of each of `results` as under rules 5.
fn back_pay(field: &Field, results: &[EpochResult]) -> Vec<Result<Recipient, PrizeError>> {
    let read = |epoch: Epoch| {
        let found = results.iter().find(|result| result.header.epoch == epoch);
        found.cloned().ok_or(PrizeError::NoTerms(epoch))
    };
    let mut settlement = Settlement::new(field.state(), read);
    results.iter().map(|result| Ok(settlement.divide(result, 1)?[0].0)).collect()
}

pub(super) fn waiting_entries_keep_their_back_pay() -> Checked {
    let mut field = field(4, |manifest| manifest.hyperparameters.extensions.rules = Rules::V5)?;
    let [_, first, second, best] = field.miners();
    field.enter(&[first, second, best])?;
    field.subnet.revise(&[("rules", 6)])?;
    let results = results_until_verdict(&mut field, best)?;
    let entries = field.row(best).exit.map(|exit| exit.entries);
    require(entries == Some(3), || format!("the first heat has {entries:?} of 3 entries"))?;

    let winner = field.state().participant(best).map(|miner| Recipient::Coldkey(miner.coldkey));
    let mut divided = back_pay(&field, &results);
    require(matches!(divided.pop(), Some(Err(_))), || "back pay outlasts the first heat".into())?;
    let missed = divided.iter().find(|recipient| recipient.ok() != winner);
    require(missed.is_none(), || format!("the winner's back pay goes to {missed:?}"))
}

/// The author's entry is released from its win on, so it must not be paid for any earlier epoch.
pub(super) fn fillers_buy_no_paid_secrecy() -> Checked {
    let mut field = field(20, |manifest| super::table(manifest).longest_heat = 96)?;
    let [leader, fillers @ .., best] = field.miners::<20>();
    field.enter(&fillers)?;
    field.enter(&[best])?;
    let results = results_until_verdict(&mut field, best)?;
    require(back_pay(&field, &results).iter().all(Result::is_err), || "there is back pay".into())?;

    let won_at = field.row(best).decided_at;
    results.iter().filter(|result| Some(result.header.epoch) < won_at).try_for_each(|result| {
        let is_paid = |uid: Uid| result.row(uid).is_some_and(|row| !row.paid.is_zero());
        require(is_paid(leader) && !is_paid(best) && !fillers.into_iter().any(is_paid), || {
            format!("not only the leader is paid in epoch {}", result.header.epoch)
        })
    })
}

pub(super) fn a_track_keeps_its_weights_between_rounds() -> Checked {
    let mut field = field(2, |manifest| add_track(manifest, 1))?;
    let [first, _] = field.miners();
    for _ in 0..2 {
        field.epoch(|_, uid| (uid == first).then_some(HALF))?;
    }
    let is_weighed = TrackState::of(field.state(), TrackId(1)).is_weighed_by(Uid::new(0));
    require(is_weighed, || "one track's sheet removes the weights of the other".into())
}

/// Honest validators agree that the leader is a little better, but differ on a third miner.
pub(super) fn one_validator_cannot_choose_a_live_leader() -> Checked {
    let payout = Some(PayoutRules { hold: 4, ..PayoutRules::LEADER });
    let extensions = Extensions { rules: Rules::V6, payout, ..Extensions::default() };
    let mut subnet = Subnet::with_stakes(&STAKES, 3, extensions)?;
    let [leader, worse, third] = [4, 5, 6];
    let honest = |other| vec![(leader, u16::MAX), (worse, 64_000), (third, other)];

    for lie in [honest(1), vec![(worse, u16::MAX)]] {
        for _ in 0..8 {
            subnet.close(vec![lie.clone(), honest(1), honest(30_000), honest(60_000)])?;
        }
        let leads = subnet.state.leader_uid();
        require(leads == Some(Uid::new(leader)), || format!("{leads:?} leads"))?;
    }

    for _ in 0..8 {
        subnet.close(vec![vec![(leader, 60_000), (third, u16::MAX)]; 4])?;
    }
    require(subnet.state.leader_uid() == Some(Uid::new(third)), || {
        "a better miner does not lead".into()
    })
}
