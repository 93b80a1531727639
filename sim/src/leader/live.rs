//! Measures the share of the miners' pay that a group of live miners, the party, earns against
//! models of 95, 93 and 62 % accuracy.

use std::ops::Range;

use ganglion_consensus::ledger::Outage;
use ganglion_types::{PayoutRules, TaskSpec, Uid, average};

use super::report::{Figures, Spread};
use super::scores::{self, INCUMBENT, Model};
use super::subnet::{Subnet, VALIDATORS, miner};
use super::{Options, Scenario, Setting};
use crate::random::Random;

/// The accuracies of the first three miners. The first leads when the measurement begins.
const FIELD: [f64; 3] = [INCUMBENT, 0.93, 0.62];
/// The epochs of an outage, counted from the start of the measurement.
const OUTAGE: Range<u64> = 20..23;
const HOLD: u64 = PayoutRules::LEADER.hold as u64;
/// The epochs of an outage that lasts half as long as `payout.hold`.
const LONG_OUTAGE: Range<u64> = 20..20 + HOLD / 2;
/// The share of hard rounds in thousandths, where a scenario has any. They halve every score.
const HARD: u64 = 250;

/// The miners of a scenario.
#[derive(Debug)]
pub(super) struct Field {
    /// The three models of [`FIELD`], then any rivals that have their own model.
    models: Vec<Model>,
    /// The number of additional miners that copy the incumbent's answers.
    relays: usize,
    /// The miners whose pay is measured.
    party: Vec<usize>,
    /// The miners to which a cartel gives all its weight.
    favoured: Vec<usize>,
    scenario: Scenario,
}

impl Field {
    pub(super) fn of(scenario: Scenario) -> Option<Self> {
        let (rivals, relays) = match scenario {
            Scenario::Best => (Vec::new(), 0),
            Scenario::BestCloned => (Vec::new(), 7),
            Scenario::Relays => (Vec::new(), 8),
            Scenario::EqualCloned => (vec![INCUMBENT; 32], 0),
            Scenario::Improver => (vec![0.97], 0),
            Scenario::Outage => (Vec::new(), 1),
            Scenario::LeaderAway
            | Scenario::RivalSkips
            | Scenario::RivalRare
            | Scenario::LeaderSkips
            | Scenario::LeaderRare => (vec![INCUMBENT], 0),
            _ => return None,
        };
        let models: Vec<Model> = FIELD.into_iter().chain(rivals).map(Model::new).collect();
        let mut party: Vec<usize> = (FIELD.len()..models.len() + relays).collect();
        if matches!(scenario, Scenario::Best | Scenario::BestCloned) {
            party.push(0);
        }
        let favoured = match scenario {
            Scenario::Best => vec![1],
            Scenario::Improver | Scenario::LeaderSkips | Scenario::LeaderRare => vec![0],
            _ => party.clone(),
        };
        Some(Self { models, relays, party, favoured, scenario })
    }

    fn miners(&self) -> usize {
        self.models.len() + self.relays
    }

    fn is_of_party(&self, uid: Uid) -> bool {
        self.party.iter().any(|at| miner(*at) == uid)
    }

    /// Draws one validator's scores for one epoch, by miner.
    fn scores(&self, epoch: u64, random: &mut Random) -> Vec<u64> {
        let mut scores: Vec<u64> = self.models.iter().map(|model| model.score(random)).collect();
        let is_hard = matches!(self.scenario, Scenario::RivalSkips | Scenario::LeaderSkips)
            && random.permille(HARD);
        let is_resting = !epoch.is_multiple_of(HOLD);
        let silent = match self.scenario {
            Scenario::Outage if OUTAGE.contains(&epoch) => Some(0),
            Scenario::LeaderAway if LONG_OUTAGE.contains(&epoch) => Some(0),
            Scenario::LeaderSkips if is_hard => Some(0),
            Scenario::LeaderRare if is_resting => Some(0),
            Scenario::RivalSkips if is_hard => Some(FIELD.len()),
            Scenario::RivalRare if is_resting => Some(FIELD.len()),
            _ => None,
        };
        scores.resize(self.miners(), scores[usize::from(silent == Some(0))]);
        if let Some(at) = silent {
            scores[at] = 0;
        }
        scores.into_iter().map(|score| if is_hard { score / 2 } else { score }).collect()
    }

    /// Returns the initial moving averages. They are capped at the incumbent's, as if a better
    /// model had only just improved.
    fn averages(&self) -> Vec<u64> {
        let accuracies = self.models.iter().map(|model| model.accuracy.min(INCUMBENT));
        let accuracies = accuracies.chain(std::iter::repeat_n(INCUMBENT, self.relays));
        accuracies.map(|accuracy| (accuracy * average::ONE as f64) as u64).collect()
    }
}

/// Totals over all runs of a scenario. Each pair holds the party's amount and that of all miners.
#[derive(Debug, Default)]
struct Sums {
    /// Yuma's emission, which miners would be paid without the leader rule.
    proportional: (f64, f64),
    /// The actual pay. The total includes burned pay.
    paid: (f64, f64),
    changes: u64,
    /// For each run in which the party took the lead, the epochs until it did.
    took_lead: Vec<u64>,
}

pub(super) fn measure(
    field: &Field,
    setting: Setting,
    options: &Options,
) -> Result<Figures, String> {
    let mut start = Subnet::new(field.miners(), options.extensions(setting))?;
    while start.state.leader().is_none() {
        start.close(vec![scores::only([miner(0)].into_iter()); VALIDATORS])?;
    }
    let mut sums = Sums::default();
    for seed in 0..options.seeds {
        run(field, setting, start.clone(), (seed, options.epochs), &mut sums)?;
    }
    Ok(Figures::Pay {
        without_rule: sums.proportional.0 / sums.proportional.1,
        with_rule: sums.paid.0 / sums.paid.1,
        runs: options.seeds,
        took_lead: sums.took_lead.len() as u64,
        epochs_to_lead: Spread::of(sums.took_lead),
        changes: sums.changes,
    })
}

fn run(
    field: &Field,
    setting: Setting,
    mut subnet: Subnet,
    (seed, epochs): (u64, u64),
    sums: &mut Sums,
) -> Result<(), String> {
    let mut random = Random::new(seed);
    let alpha = TaskSpec::default().alpha;
    let mut averages = vec![field.averages(); VALIDATORS - setting.cartel()];
    let mut outages = vec![Outage::default(); averages.len()];
    let cartel_weights = scores::only(field.favoured.iter().copied().map(miner));
    let mut has_led = field.is_of_party(miner(0));
    for epoch in 0..=epochs {
        let before = subnet.state.leader_uid();
        let honest = averages.iter_mut().zip(&mut outages).map(|(averages, outage)| {
            for (at, score) in field.scores(epoch, &mut random).into_iter().enumerate() {
                averages[at] = if before == Some(miner(at)) {
                    outage.fold(averages[at], score, alpha, setting.rules().hold)
                } else {
                    average::fold(averages[at], score, alpha)
                };
            }
            scores::weights((0..).map(miner).zip(averages.iter().copied()))
        });
        let weights =
            honest.chain(std::iter::repeat_n(cartel_weights.clone(), setting.cartel())).collect();
        let result = subnet.close(weights)?;
        // The first cut still reveals the weights of the warm-up.
        if epoch == 0 {
            continue;
        }
        sums.paid.1 += result.header.extensions.burned_pay.get() as f64;
        for row in result.rows.iter().skip(VALIDATORS) {
            let own = f64::from(u8::from(field.is_of_party(row.uid)));
            let amounts =
                [(&mut sums.proportional, row.server_emission), (&mut sums.paid, row.paid.get())];
            for ((party, all), amount) in amounts {
                *party += own * amount as f64;
                *all += amount as f64;
            }
        }
        let leader = subnet.state.leader_uid();
        if leader != before {
            sums.changes += 1;
            outages.fill(Outage::default());
        }
        if !has_led && leader.is_some_and(|uid| field.is_of_party(uid)) {
            has_led = true;
            sums.took_lead.push(epoch);
        }
    }
    Ok(())
}
