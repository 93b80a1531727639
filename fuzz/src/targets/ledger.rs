//! Target for the ledger: arbitrary items are either rejected or leave the accounts balanced.

use std::sync::{Arc, LazyLock};

use arbitrary::{Arbitrary as _, Result, Unstructured};
use ganglion_consensus::ledger::{Payout, State, admissible, execute as run};
use ganglion_types::{
    Body, Change, Competition, CutId, Digest, Epoch, Item, Operation, PayoutRules, Rao, RegistryOp,
    Role, TaskParams, WeightReveal, Weights,
};

#[path = "../../../consensus/tests/fixture/mod.rs"]
pub(crate) mod fixture;

use fixture::{Subnet, cold, coldkey, element, hot, hotkey, model};

/// A test subnet, and its state after a few epochs with a variety of items.
pub(crate) struct Scenario {
    pub(crate) subnet: Subnet,
    pub(crate) state: State,
}

pub(crate) static BASE: LazyLock<Scenario> = LazyLock::new(|| scenario(None));
/// Like [`BASE`], but with task params that the owner can revise within one input.
static REVISABLE: LazyLock<Scenario> = LazyLock::new(|| scenario(Some(model("first"))));
/// A competition in which uid 3 leads and uid 4 is on trial.
static COMPETITION: LazyLock<Scenario> = LazyLock::new(competition);

fn competition() -> Scenario {
    let unit = Rao::PER_UNIT;
    let subnet = Subnet::with(&[50 * unit, 40 * unit, 10 * unit], 4, |manifest| {
        let mut payout = PayoutRules::LEADER;
        let mut competition = Competition::DEFAULT;
        payout.hold = 1;
        payout.burn = 100_000;
        payout.shares = [600_000, 300_000, 0, 0];
        competition.trials = 1;
        competition.fetch_epochs = 1;
        competition.work = 1;
        competition.time_limit_ms = 100;
        let rules = &mut manifest.hyperparameters;
        rules.max_allowed_uids = 7;
        rules.max_validators = 3;
        rules.revision_delay = 2;
        rules.commit_reveal_weights_enabled = true;
        rules.extensions.records_per_uid = 2;
        let committee = &mut rules.extensions.committee;
        let rewards = &mut rules.extensions.rewards;
        committee.absence_epochs = 8;
        committee.entry_limit = true;
        committee.approval = true;
        rewards.halving_epochs = 7;
        rewards.restaking = true;
        rules.extensions.payout = Some(payout);
        rules.extensions.competition = Some(competition);
    });
    let mut state = State::genesis(Arc::clone(&subnet.manifest)).expect("a valid manifest");
    let row = [(3, 50_000), (4, u16::MAX)];
    for epoch in 1..=5 {
        let mut items: Vec<Item> = (0..3).map(|of| subnet.commit_scored(of, epoch, &row)).collect();
        match epoch {
            1 => items.extend((3..6).map(|miner| subnet.submit(miner, 0, 1, 1))),
            _ => items.extend((0..3).map(|of| subnet.reveal_scored(of, epoch - 1, &row))),
        }
        let executed = run(&state, epoch * 10_000, &items).expect("admissible items");
        state = executed.into_state(CutId::new([u8::try_from(epoch).unwrap_or(0); 32]));
    }
    assert_eq!(state.contestants().len(), 2);
    Scenario { subnet, state }
}

fn scenario(params: Option<TaskParams>) -> Scenario {
    let unit = Rao::PER_UNIT;
    let subnet = Subnet::with(&[50 * unit, 40 * unit, 10 * unit], 2, |manifest| {
        manifest.hyperparameters.commit_reveal_weights_enabled = true;
        manifest.hyperparameters.max_allowed_uids = 8;
        manifest.hyperparameters.max_validators = 4;
        manifest.hyperparameters.unbonding_epochs = 3;
        manifest.hyperparameters.activity_cutoff = 2;
        if params.is_some() {
            manifest.hyperparameters.extensions.rules = ganglion_types::extensions::Rules::V2;
            manifest.owner = Some(coldkey(0));
            manifest.hyperparameters.revision_delay = 2;
        }
        manifest.task.params = params;
    });
    let mut state = State::genesis(Arc::clone(&subnet.manifest)).expect("a valid manifest");
    for epoch in 1..=3 {
        let mut items: Vec<Item> = (0..3)
            .map(|number| subnet.commit(number, epoch, epoch, &[(3, 60_000), (4, 9)]))
            .collect();
        if epoch > 1 {
            items.extend(
                (0..3).map(|number| {
                    subnet.reveal(number, epoch - 1, epoch - 1, &[(3, 60_000), (4, 9)])
                }),
            );
        }
        items.extend([
            subnet.stake(0, epoch, unit),
            subnet.delegate(3, epoch, 1, unit / 2),
            subnet.unstake(2, epoch, unit),
            subnet.burn(4, epoch, 10 + u16::try_from(epoch).unwrap_or(0), 100 * unit),
        ]);
        items.retain(|item| admissible(&state, item).is_ok());
        let executed = run(&state, epoch * 10_000, &items).expect("admissible items");
        let cut = CutId::new([u8::try_from(epoch).unwrap_or(0); 32]);
        state = executed.into_state(cut);
    }
    Scenario { subnet, state }
}

fn amount(u: &mut Unstructured<'_>) -> Result<Rao> {
    Ok(Rao::new(match u8::arbitrary(u)? {
        0 => u64::MAX,
        1 => 0,
        2 => Rao::SUPPLY_MAX.get(),
        3..=60 => u64::from(u16::arbitrary(u)?),
        _ => u64::from(u32::arbitrary(u)?) * 32,
    }))
}

/// Draws a key number, which may or may not be registered.
fn key_number(u: &mut Unstructured<'_>) -> Result<u16> {
    u.int_in_range(0..=7)
}

fn role(u: &mut Unstructured<'_>) -> Result<(Role, Option<Digest>)> {
    let role = if u.arbitrary()? { Role::Validator } else { Role::Miner };
    let tail =
        if u.ratio(7_u8, 8)? == (role == Role::Validator) { Some(element(9, 0)) } else { None };
    Ok((role, tail))
}

fn operation(u: &mut Unstructured<'_>, subnet: &Subnet, signer: u16) -> Result<Operation> {
    let other = key_number(u)?;
    let hot_key = hotkey(other);
    Ok(match u.int_in_range(0..=20)? {
        0 => {
            let (role, seed_tail) = role(u)?;
            let prev = CutId::new([u.int_in_range(0..=4)?; 32]);
            let coldkey = coldkey(signer);
            Operation::Register { coldkey, role, seed_tail, prev, pow_nonce: u.arbitrary()? }
        }
        1 => Operation::Stake { hotkey: hot_key, amount: amount(u)? },
        2 => Operation::Unstake { hotkey: hot_key, amount: amount(u)? },
        3 => Operation::Transfer { to: coldkey(other), amount: amount(u)? },
        4 => {
            let (hotkey, consent) = subnet.consent(signer, other);
            let (role, seed_tail) = role(u)?;
            Operation::BurnRegister { hotkey, role, seed_tail, max_price: amount(u)?, consent }
        }
        5 => Operation::Deregister,
        6 => {
            let (role, seed_tail) = role(u)?;
            Operation::Serve { role, seed_tail }
        }
        7 => Operation::Delegate { hotkey: hot_key, amount: amount(u)? },
        8 => Operation::Undelegate { hotkey: hot_key, amount: amount(u)? },
        9 => Operation::SetTake { hotkey: hot_key, take: u.arbitrary()? },
        10 => {
            let (to, consent) = subnet.consent(signer, other);
            Operation::RotateHotkey { from: hotkey(signer), to, consent }
        }
        11 => revision(u)?,
        13 => Operation::SetRecord {
            name: (*u.choose(&["name", "axon", "a"])?).to_owned(),
            value: vec![7; u.int_in_range(0..=2)?],
        },
        14 => Operation::Submit {
            commitment: Digest::new([u.arbitrary()?; 32]),
            size: amount(u)?.get().max(1),
            pow_nonce: u.arbitrary()?,
        },
        15 => Operation::Heartbeat,
        16 => Operation::Admit { hotkey: hot_key },
        17 => Operation::Restake { hotkey: hot_key, on: u.arbitrary()? },
        18 => Operation::Withdraw { revision: u.int_in_range(0..=4)? },
        19 => Operation::Revoke { revision: u.int_in_range(0..=4)? },
        _ => Operation::Approve { revision: u.int_in_range(0..=4)? },
    })
}

fn revision(u: &mut Unstructured<'_>) -> Result<Operation> {
    let effective = Epoch::new(u.int_in_range(0..=40)?);
    let changes: Vec<Change> = (0..u.int_in_range(0..=3)?)
        .map(|_| {
            let parameter = u.int_in_range(0..=64).map(|n| if n > 36 { n + 83 } else { n })?;
            Ok(Change { parameter, value: amount(u)?.get() })
        })
        .collect::<Result<_>>()?;
    Ok(if changes.is_empty() {
        Operation::ReviseTaskParams { effective, params: model(&effective.to_string()) }
    } else {
        Operation::Revise { effective, changes }
    })
}

fn entries(u: &mut Unstructured<'_>) -> Result<Vec<(u16, u16)>> {
    let mut uid = 0;
    let mut row = Vec::new();
    for _ in 0..u.int_in_range(0..=5)? {
        row.push((uid, if u.arbitrary()? { u16::MAX } else { u.arbitrary()? }));
        uid += u.int_in_range(1..=3)?;
    }
    Ok(row)
}

pub(crate) fn item(u: &mut Unstructured<'_>, subnet: &Subnet, closing: u64) -> Result<Item> {
    let number = key_number(u)?;
    let epoch = if u.ratio(7_u8, 8)? { closing } else { u.int_in_range(0..=closing + 3)? };
    let seq = u.int_in_range(0..=6)?;
    Ok(match u.int_in_range(0..=11)? {
        10 => subnet.commit_scored(number, epoch, &[(3, 50_000), (4, u16::MAX)]),
        11 => subnet.reveal_scored(number, epoch.saturating_sub(1), &[(3, 50_000), (4, u16::MAX)]),
        0 => {
            let body = Weights {
                signer: hotkey(number),
                mechid: u.int_in_range(0..=1)?,
                epoch: Epoch::new(epoch),
                seq,
                entries: entries(u)?,
                task_preimage: element(number, epoch),
            };
            subnet.item(Body::Weights(body), &hot(number))
        }
        1 => subnet.commit(number, epoch, seq, &entries(u)?),
        2 => {
            let mut shown = subnet.shown(number, epoch.saturating_sub(1), seq, &entries(u)?);
            if u.ratio(1_u8, 4)? {
                shown = WeightReveal { signer: hotkey(key_number(u)?), ..shown };
            }
            let signer = (0..8).find(|number| hotkey(*number) == shown.signer).unwrap_or(number);
            subnet.item(Body::WeightReveal(shown), &hot(signer))
        }
        3 => subnet.double_vote(number, epoch),
        4 => subnet.double_proposal(number, epoch, u.int_in_range(0..=2)?),
        _ => {
            let operation = operation(u, subnet, number)?;
            let nonce = u.int_in_range(0..=8)?;
            let valid_until = Epoch::new(u.int_in_range(closing.saturating_sub(1)..=closing + 50)?);
            let of_hotkey =
                (operation.is_of_hotkey() || operation.is_heartbeat()) != u.ratio(1_u8, 16)?;
            let key = if of_hotkey { hot(number) } else { cold(number) };
            let signer = key.verifying_key().to_bytes();
            subnet
                .item(Body::RegistryOp(RegistryOp { signer, nonce, valid_until, operation }), &key)
        }
    })
}

/// Executes the admissible ones among `items`, and checks what must hold for any cut.
pub(super) fn close(subnet: &Subnet, state: &State, mut items: Vec<Item>) -> (State, Payout) {
    let closing = state.next_epoch().get();
    let all = run(state, closing * 10_000, &items);
    let refused = items.iter().find(|item| admissible(state, item).is_err());
    assert_eq!(all.is_err(), refused.is_some(), "{:?} with {refused:?}", all.err());
    items.retain(|item| admissible(state, item).is_ok());
    let Ok(executed) = run(state, closing * 10_000, &items) else {
        panic!("admissible items were refused")
    };

    // The result must not depend on the order of items or on duplicates.
    items.reverse();
    items.extend(items.first().cloned());
    let again = run(state, closing * 10_000, &items).map(|again| again.roots);
    assert!(again.is_ok_and(|roots| roots == executed.roots), "the result depends on item order");

    let cut = CutId::new([u8::try_from(closing).unwrap_or(0); 32]);
    let payout = executed.payout.clone();
    let next = executed.into_state(cut);
    let read = State::from_rows(Arc::clone(&subnet.manifest), cut, &next.rows());
    match read {
        Ok(read) => assert_eq!(read.root(), next.root(), "the state changed in a round trip"),
        Err(error) => panic!("cannot decode the state's own rows: {error}"),
    }
    assert!(!next.committee().is_empty(), "the committee is empty");
    (next, payout)
}

fn epochs(u: &mut Unstructured<'_>, Scenario { subnet, state }: &Scenario) -> Result<()> {
    let mut state = state.clone();
    for _ in 0..u.int_in_range(1..=3)? {
        let closing = state.next_epoch().get();
        let items = (0..u.int_in_range(0..=12)?)
            .map(|_| item(u, subnet, closing))
            .collect::<Result<Vec<Item>>>()?;
        state = close(subnet, &state, items).0;
    }
    Ok(())
}

pub(super) fn execute(bytes: &[u8]) {
    // An error only means that the input ran out of bytes.
    for scenario in [&*BASE, &*REVISABLE, &*COMPETITION] {
        let _ = epochs(&mut Unstructured::new(bytes), scenario);
    }
    let _ = super::tracks::epochs(&mut Unstructured::new(bytes));
}
