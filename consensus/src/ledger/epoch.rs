//! Runs Yuma on the ledger: builds its input (`docs/spec/ledger.md`, "Inputs of Yuma") and converts
//! its output to rao ("Emission").

use std::collections::BTreeSet;

use ganglion_types::{Coldkey, Rao, TrackId, Uid, limits};

use super::contest::{self, Evaluations, ResultExtensions};
use super::marking::{self, Assessment};
use super::result::{EpochResult, ResultHeader, ResultRow};
use super::split::split;
use super::stake::{add, sum};
use super::state::{Participant, State};
use super::support::{abstainers, lacks_majority};
use super::tracks::{self, TrackResult, TrackState};
use crate::yuma::{self, EpochInput, EpochOutput, YumaError};

/// The subnet owner's share of the emission, out of 65535: Bittensor's `subnet_owner_cut`.
pub const OWNER_CUT: u64 = 11_796;

/// The shares from which an epoch's payments (`paid` in each result row) were computed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Payout {
    /// The quantity that determined the validators' shares.
    pub basis: Basis,
    /// The amount divided among the uids: the emission minus the owner's part and burned pay.
    pub shared: Rao,
    /// One share per occupied uid, in ascending order of uid.
    pub shares: Vec<Share>,
}

/// The quantity that determines the `validating` part of each share.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Basis {
    /// Yuma's dividends, used in every epoch in which some weights count.
    Dividends,
    /// Stake, because nobody earned incentive or dividends.
    Stake,
}

/// One uid's claim on the emission. It is paid
/// `shared * (mining + validating) / sum of all claims`, rounded by the largest remainder method.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Share {
    /// The uid.
    pub uid: Uid,
    /// The uid's incentive, or the claim that replaces it under `[payout]`, in units of 2^-32.
    pub mining: u64,
    /// The uid's dividends, or the fallback stake that replaces them, in units of 2^-32.
    /// Cross-marking factors are already applied.
    pub validating: u64,
    /// Whether `validating` is 0 because the uid signed two weight vectors or commits with the same
    /// sequence number, let a commit expire without revealing it, or has stopped evaluating while
    /// entries wait.
    pub forfeited: bool,
}

/// The result and the payout of one run of Yuma.
#[derive(Debug)]
pub(super) struct ClosedEpoch {
    pub(super) result: EpochResult,
    pub(super) payout: Payout,
}

/// Runs Yuma for `state.next_epoch()`, stores the new bonds and permits, and pays the emission.
///
/// Validators in `forfeits` are paid nothing for validating; the other uids share their part.
pub(super) fn close(
    state: &mut State,
    forfeits: &BTreeSet<Uid>,
    evaluations: &Evaluations,
) -> Result<ClosedEpoch, YumaError> {
    let budget = state.hyperparameters().emission;
    let owner_part = state.manifest.owner.map_or(0, |_| fraction(budget.get(), OWNER_CUT));
    let shared = budget.get().saturating_sub(owner_part);
    let mut output = run_yuma(state, shared, None)?;

    let assessments = marking::assess(state);
    let mut shares = claims(state, &output, forfeits);
    marking::withhold(&mut shares, &assessments);
    contest::store_incentives(state, &output.incentive);
    let (burned, standings) = if state.has_tracks() {
        tracks::divide(state, &mut shares, evaluations)?
    } else {
        // The lead changes first, so that a winner is paid from the epoch in which it wins.
        let standings = contest::advance(state, TrackId::FIRST, &output.consensus, evaluations);
        let track = state.track(TrackId::FIRST);
        (contest::redistribute(track, &mut shares, &output.consensus), vec![standings])
    };

    let claimed: Vec<u64> =
        shares.iter().map(|share| share.mining.saturating_add(share.validating)).collect();
    let reached = state.supply().saturating_add(u128::from(budget.get()));
    let claims = claimed.iter().copied().fold(0, u64::saturating_add);
    // The supply bound keeps sums of stakes from overflowing, so emission stops before reaching it.
    let emits = (claims > 0 || burned > 0)
        && reached < u128::from(Rao::SUPPLY_MAX.get())
        && !budget.is_zero();
    let (emitted, owner_part, shared) =
        if emits { (budget.get(), owner_part, shared) } else { (0, 0, 0) };

    // The burned claim takes its share like any other, so burning raises nobody's pay.
    let burned_pay = if burned > 0 { split(shared, &[claims, burned]).pop() } else { None };
    let burned_pay = Rao::new(burned_pay.unwrap_or(0));
    let shared = shared.saturating_sub(burned_pay.get());
    let paid = split(shared, &claimed);

    state.bonds = std::mem::take(&mut output.bonds);
    if state.hyperparameters().liquid_alpha_consensus_mode.is_some() {
        state.consensus = Some(output.consensus.clone());
    }
    state.chain.last_mechanism_step = state.next_epoch();
    // The next permits are stored only now, so that the steps above still use the current ones.
    let permits = state.external_permits().unwrap_or(output.new_validator_permit.clone());
    grant_permits(state, &permits);

    let payments: Vec<Payment> =
        shares.iter().zip(&paid).map(|(share, paid)| Payment::of(state, share, *paid)).collect();
    let mut rows = Vec::with_capacity(payments.len());
    rows.extend(state.participants().zip(&payments).filter_map(|((uid, participant), payment)| {
        result_row(uid, participant, payment, &output, assessments.get(&uid).copied())
    }));
    let header = ResultHeader {
        epoch: state.next_epoch(),
        budget,
        emitted: Rao::new(emitted),
        owner_part: Rao::new(owner_part),
        // `execute` fills these in after the operations have run.
        burned: Rao::ZERO,
        slashed: Rao::ZERO,
        extensions: ResultExtensions {
            burned_pay,
            standings: standings.first().copied().flatten(),
            history: None,
            tracks: TrackResult::all(state, &rows, standings),
        },
    };
    pay(state, &header, payments);

    let has_merit = output.raw_incentive.iter().chain(&output.raw_dividends).any(|raw| *raw != 0);
    let basis = if has_merit { Basis::Dividends } else { Basis::Stake };
    let payout = Payout { basis, shared: Rao::new(shared), shares };
    Ok(ClosedEpoch { result: EpochResult { header, rows }, payout })
}

/// Returns `amount * share / 65535`, rounded down. `share` must be at most 65535.
pub(super) fn fraction(amount: u64, share: u64) -> u64 {
    let part = u128::from(amount).saturating_mul(share.into()).checked_div(65_535);
    part.and_then(|part| u64::try_from(part).ok()).unwrap_or(0)
}

/// Runs Yuma on the whole matrix, or on the columns of one `track`. For a track, only the consensus
/// and the incentives have a meaning.
pub(super) fn run_yuma(
    state: &State,
    rao_emission: u64,
    track: Option<TrackState<'_>>,
) -> Result<EpochOutput, YumaError> {
    let rules = state.hyperparameters();
    let block = state.next_epoch().get();
    let permits = state.permits();
    let commits = rules.commit_reveal_weights_enabled.then(|| oldest_commits(state));

    let mut stake = per_uid(state, Participant::stake_weight, 0);
    // Yuma sees no stake on an unseated validator, so that it does not return the permit.
    for (uid, stake) in (0..=u16::MAX).map(Uid::new).zip(&mut stake) {
        if state.is_unseated(uid) || track.is_some_and(|track| track.is_skipped_by(uid)) {
            *stake = 0;
        }
    }

    // A vacant uid counts as registered in the current block, so Yuma masks all weights for it.
    let registered_at = per_uid(state, |participant| participant.registered_at.get(), block);
    let mut last_update = per_uid(state, |participant| participant.last_update.get(), block);
    for uid in abstainers(state) {
        if let Some(epoch) = last_update.get_mut(uid.index()) {
            *epoch = 0;
        }
    }

    let weights = if track.map_or_else(|| lacks_majority(state), TrackState::lacks_majority) {
        Some(vec![Vec::new(); state.weights.len()])
    } else {
        track.map(TrackState::columns)
    };
    let no_bonds = track.map(|_| vec![Vec::new(); state.bonds.len()]);

    let input = EpochInput {
        n: state.uid_count(),
        current_block: block,
        last_mechanism_step_block: state.chain.last_mechanism_step.get(),
        last_update: &last_update,
        block_at_registration: &registered_at,
        stake: &stake,
        stake_frac: None,
        owner_uid: state.owner_uid().filter(|uid| !state.is_unseated(*uid)).map(Uid::get),
        validator_permit: &permits,
        weights: weights.as_ref().unwrap_or(&state.weights),
        bonds: no_bonds.as_ref().unwrap_or(&state.bonds),
        commit_blocks: commits.as_deref(),
        rao_emission,
        parameters: yuma::Hyperparameters {
            tempo: 1,
            activity_cutoff: rules.activity_cutoff,
            stake_threshold: rules.stake_threshold.get(),
            max_allowed_validators: rules.max_validators,
            kappa: rules.kappa,
            bonds_penalty: rules.bonds_penalty,
            bonds_moving_average: rules.bonds_moving_avg,
            yuma3: rules.yuma3_enabled,
            liquid_alpha: rules.liquid_alpha_enabled,
            alpha_low: rules.alpha_low,
            alpha_high: rules.alpha_high,
            alpha_sigmoid_steepness: rules.alpha_sigmoid_steepness,
        },
    };
    let mode = rules.liquid_alpha_consensus_mode.unwrap_or_default();
    let stored = state.consensus.as_deref().unwrap_or_default();
    yuma::run_with_burn_uid(&input, mode, stored, rules.extensions.burn_uid().map(Uid::get))
}

/// Returns one value per uid: `read` of its participant, or `vacant` if it has none.
fn per_uid(state: &State, read: fn(&Participant) -> u64, vacant: u64) -> Vec<u64> {
    state.slots.iter().map(|slot| slot.as_ref().map_or(vacant, read)).collect()
}

/// The epoch of each uid's oldest open commit; `u64::MAX` without one.
fn oldest_commits(state: &State) -> Vec<u64> {
    let mut epochs = vec![u64::MAX; state.slots.len()];
    for (key, _) in state.commits() {
        if let Some(oldest) = epochs.get_mut(key.uid.index()) {
            *oldest = key.epoch.get().min(*oldest);
        }
    }
    epochs
}

fn claims(state: &State, output: &EpochOutput, forfeits: &BTreeSet<Uid>) -> Vec<Share> {
    let claims = state.participants().map(|(uid, _)| {
        let forfeited = forfeits.contains(&uid);
        let mining = raw_share(&output.raw_incentive, uid);
        let validating = if forfeited { 0 } else { raw_share(&output.raw_validator_share, uid) };
        Share { uid, mining, validating, forfeited }
    });
    claims.collect()
}

fn raw_share(values: &[i64], uid: Uid) -> u64 {
    // Yuma's shares are never negative.
    values.get(uid.index()).and_then(|raw| u64::try_from(*raw).ok()).unwrap_or(0)
}

/// Stores the permits assigned by Yuma or by the external registry. If that would leave no
/// committee for the next epoch, all permits stay unchanged.
///
/// Yuma gives the owner's uid a permit in addition to the regular ones. That permit is withheld if
/// the committee would otherwise exceed its maximum size.
fn grant_permits(state: &mut State, permits: &[bool]) {
    let is_oversized = permits.iter().filter(|permit| **permit).count() > limits::COMMITTEE;
    let refused = if is_oversized { state.owner_uid().map(Uid::index) } else { None };
    let permits = permits.iter().enumerate().map(|(at, permit)| *permit && Some(at) != refused);

    let former = state.permits();
    state.set_permits(permits);
    if !state.participants().any(|(_, participant)| participant.is_member()) {
        state.set_permits(former);
    }
}

fn result_row(
    uid: Uid,
    participant: &Participant,
    payment: &Payment,
    output: &EpochOutput,
    marking: Option<Assessment>,
) -> Option<ResultRow> {
    let at = uid.index();
    Some(ResultRow {
        uid,
        hotkey: participant.hotkey,
        coldkey: participant.coldkey,
        paid: payment.paid,
        delegated: sum(payment.delegators.iter().map(|(_, amount)| *amount)),
        consensus: *output.consensus.get(at)?,
        incentive: *output.incentive.get(at)?,
        dividends: *output.dividends.get(at)?,
        validator_trust: *output.validator_trust.get(at)?,
        stake_weight: *output.stake_weight.get(at)?,
        validator_permit: participant.permit,
        active: *output.active.get(at)?,
        server_emission: *output.server_emission.get(at)?,
        validator_emission: *output.validator_emission.get(at)?,
        emission: *output.emission.get(at)?,
        marking,
    })
}

/// How the payment of one uid is shared between its owner and its delegators.
struct Payment {
    uid: Uid,
    owner: Coldkey,
    paid: Rao,
    /// The part that goes to the owner.
    kept: Rao,
    delegators: Vec<(Coldkey, Rao)>,
}

impl Payment {
    /// Splits `paid`. The owner gets the mining part and its take of the validating part. The rest
    /// is divided between the owner and the delegators in proportion to stake.
    fn of(state: &State, share: &Share, paid: u64) -> Self {
        let uid = share.uid;
        let participant = state.participant(uid);
        let owner = participant.map_or_default(|participant| participant.coldkey);
        let total = Rao::new(paid);
        let (coldkeys, stakes): (Vec<Coldkey>, Vec<Rao>) = state.delegations(uid).unzip();
        if coldkeys.is_empty() {
            return Self { uid, owner, paid: total, kept: total, delegators: Vec::new() };
        }

        let validating = split(paid, &[share.mining, share.validating]).pop().unwrap_or(0);
        let take =
            fraction(validating, participant.map_or(0, |participant| participant.take.into()));
        let own = std::iter::once(state.own_stake(uid));
        let stakes: Vec<u64> = own.chain(stakes).map(Rao::get).collect();
        let parts = split(validating.saturating_sub(take), &stakes);
        let parts = parts.into_iter().skip(1).map(Rao::new);
        let delegators: Vec<(Coldkey, Rao)> = coldkeys.into_iter().zip(parts).collect();

        let given = sum(delegators.iter().map(|(_, amount)| *amount));
        let kept = Rao::new(paid.saturating_sub(given.get()));
        Self { uid, owner, paid: total, kept, delegators }
    }
}

/// Credits or restakes the payments, credits the subnet owner's part, and updates the emitted and
/// burned totals. The supply stays below 2^62, so no balance can overflow.
fn pay(state: &mut State, header: &ResultHeader, payments: Vec<Payment>) {
    for payment in &payments {
        if let Some(participant) = state.participant(payment.uid)
            && state.restakes(payment.uid)
        {
            let position = (participant.hotkey, payment.owner);
            add(&mut state.entering, position, payment.kept);
        } else {
            credit(state, payment.owner, payment.kept);
        }
        for (coldkey, amount) in &payment.delegators {
            credit(state, *coldkey, *amount);
        }
    }
    if let Some(owner) = state.manifest.owner {
        credit(state, owner, header.owner_part);
    }

    for payment in payments {
        if let Some(participant) = state.participant_mut(payment.uid) {
            participant.emission = payment.paid;
        }
    }
    let emitted = state.chain.emitted.get().saturating_add(header.emitted.get());
    state.chain.emitted = Rao::new(emitted);
    let burned = state.chain.burned.get().saturating_add(header.extensions.burned_pay.get());
    state.chain.burned = Rao::new(burned);
}

fn credit(state: &mut State, coldkey: Coldkey, amount: Rao) {
    // Even a credit of zero would open an account.
    if !amount.is_zero() {
        state.credit(coldkey, amount);
    }
}
