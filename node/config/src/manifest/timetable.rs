//! Derives the epoch timetable and the committee's stake thresholds from a manifest.

use ganglion_types::{Coldkey, GenesisParticipant, Manifest, Rao, Role};

/// A scheduled event in every epoch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Moment {
    /// Stable machine-readable name.
    pub name: &'static str,
    /// Milliseconds after the window opens. Times of agreement assume that the inclusion lists
    /// arrive promptly.
    pub at_ms: u64,
    /// Human-readable description.
    pub what: String,
}

/// Returns an epoch's events in chronological order, for the manifest's epoch length.
#[must_use]
pub fn timetable(manifest: &Manifest) -> Vec<Moment> {
    let phases = &manifest.phases;
    let ms = |thousandths: u16| manifest.epoch_ms.saturating_mul(u64::from(thousandths)) / 1_000;
    let moment = |name, at_ms, what: &str| Moment { name, at_ms, what: what.into() };
    let outputs = phases.commit_deadline.saturating_add(phases.margin);
    let proposer_timeout = phases.propose.saturating_add(phases.vote);

    let rules = manifest.hyperparameters.extensions;
    let [open, deadline, scoring] = match rules.competition {
        None if rules.external_weights => {
            ["the window opens", "unused without rounds", "unused without rounds"]
        }
        Some(_) => [
            "the window opens: validators run the leader and the submissions on trial",
            "the time limits of all those submissions fit before this",
            "validators score the answers, as soon as all submissions have run",
        ],
        None => [
            "the window opens: validators publish tasks, miners answer",
            "miners' output commitments close",
            "miners reveal their outputs, validators score them",
        ],
    };

    vec![
        moment("open", 0, open),
        moment("commit_deadline", ms(phases.commit_deadline), deadline),
        moment("outputs", ms(outputs), scoring),
        moment("weights", ms(phases.weights), "validators publish their weights"),
        moment("least_window", ms(phases.least_window), "earliest close, after a late epoch"),
        moment(
            "close",
            manifest.epoch_ms,
            "the window closes: validators publish their inclusion lists",
        ),
        moment(
            "grace",
            manifest.epoch_ms.saturating_add(ms(phases.grace)),
            "agreement begins, once lists from more than 2/3 of the stake have arrived",
        ),
        moment(
            "second_round",
            manifest.epoch_ms.saturating_add(ms(phases.grace.saturating_add(proposer_timeout))),
            "the next proposer takes over if the first timed out",
        ),
    ]
}

/// The genesis committee and its stake thresholds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Committee {
    /// Uid and stake of each member, most stake first.
    pub members: Vec<(usize, Rao)>,
    /// The stake of each coldkey's members together, most stake first. Whoever holds a coldkey
    /// controls all of its validators.
    pub holders: Vec<(Coldkey, Rao)>,
    total: u128,
}

impl Committee {
    /// Returns a subnet's first committee. A successor inherits permits and uids from its parent.
    #[must_use]
    pub fn at_genesis(manifest: &Manifest) -> Self {
        let Some(succession) = manifest.succession() else {
            return Self::of(&manifest.participants, manifest.hyperparameters.max_validators);
        };
        let staked = Self::of(&manifest.participants, u16::MAX).members.into_iter();
        let seated = staked.filter_map(|(position, stake)| {
            let member = succession.members.get(position).filter(|member| member.permit)?;
            Some((member.uid.index(), stake, manifest.participants[position].coldkey))
        });
        Self::seat(&seated.collect::<Vec<_>>())
    }

    fn seat(members: &[(usize, Rao, Coldkey)]) -> Self {
        let mut stakes = std::collections::BTreeMap::<Coldkey, u128>::new();
        for (_, stake, coldkey) in members {
            *stakes.entry(*coldkey).or_default() += u128::from(stake.get());
        }
        let mut holders: Vec<_> = stakes.iter().map(|(key, stake)| (*key, rao(*stake))).collect();
        holders.sort_by_key(|(_, stake)| std::cmp::Reverse(*stake));
        let members = members.iter().map(|(uid, stake, _)| (*uid, *stake)).collect();
        Self { members, holders, total: stakes.values().sum() }
    }

    /// Selects up to `max_validators` staked validators, by descending stake and then ascending
    /// uid.
    #[must_use]
    pub fn of(participants: &[GenesisParticipant], max_validators: u16) -> Self {
        let mut members: Vec<_> = participants
            .iter()
            .enumerate()
            .filter(|(_, participant)| {
                participant.role == Role::Validator && !participant.stake.is_zero()
            })
            .map(|(uid, participant)| (uid, participant.stake, participant.coldkey))
            .collect();
        members.sort_by_key(|(uid, stake, _)| (std::cmp::Reverse(*stake), *uid));
        members.truncate(usize::from(max_validators));
        Self::seat(&members)
    }

    /// Returns the committee's total stake.
    #[must_use]
    pub fn total(&self) -> Rao {
        rao(self.total)
    }

    /// Returns the least stake that certifies an epoch: strictly more than two thirds.
    #[must_use]
    pub fn to_certify(&self) -> Rao {
        rao(self.total * 2 / 3 + 1)
    }

    /// Returns the least stake whose absence leaves no quorum, and so halts the subnet.
    #[must_use]
    pub fn to_halt(&self) -> Rao {
        rao(self.total - self.total * 2 / 3)
    }

    /// Returns the smallest number of coldkeys that together have at least `stake`.
    #[must_use]
    pub fn fewest_holding(&self, stake: Rao) -> usize {
        let mut stake_sum: u128 = 0;
        let short = self.holders.iter().take_while(|(_, member_stake)| {
            let is_short = stake_sum < u128::from(stake.get());
            stake_sum += u128::from(member_stake.get());
            is_short
        });
        short.count()
    }

    /// Formats `part` as a percentage of the total stake, rounded down: `28.0 %`.
    #[must_use]
    pub fn share(&self, part: Rao) -> String {
        let tenths = u128::from(part.get()) * 1_000 / self.total.max(1);
        format!("{}.{} %", tenths / 10, tenths % 10)
    }
}

fn rao(amount: u128) -> Rao {
    Rao::new(u64::try_from(amount).unwrap_or(u64::MAX))
}

#[cfg(test)]
mod tests {
    use ganglion_types::Hotkey;

    use super::*;

    fn committee(stakes: &[u64], seats: u16) -> Committee {
        let participants: Vec<GenesisParticipant> = stakes
            .iter()
            .zip(0..)
            .map(|(stake, number)| GenesisParticipant {
                hotkey: Hotkey::default(),
                coldkey: Coldkey::new([number; 32]),
                role: if *stake == 0 { Role::Miner } else { Role::Validator },
                stake: Rao::new(*stake),
                seed_tail: None,
            })
            .collect();
        Committee::of(&participants, seats)
    }

    #[test]
    fn stake_thresholds_follow_the_strict_quorum() {
        for stakes in [&[1][..], &[1, 1], &[1, 1, 1], &[28, 26, 24, 22], &[7, 7, 7, 1], &[5, 0, 4]]
        {
            let committee = committee(stakes, 64);
            let total = u128::from(committee.total().get());
            let quorum = |stake_sum: u128| 3 * stake_sum > 2 * total;
            let certify = u128::from(committee.to_certify().get());
            assert!(quorum(certify) && !quorum(certify - 1), "{stakes:?}");
            let halt = u128::from(committee.to_halt().get());
            assert!(!quorum(total - halt) && quorum(total - halt + 1), "{stakes:?}");
        }
    }

    #[test]
    fn the_default_testnet_tolerates_exactly_one_offline_validator() {
        let committee = committee(&[28, 26, 24, 22], 64);
        assert_eq!(committee.fewest_holding(committee.to_halt()), 2);
        assert_eq!(committee.fewest_holding(committee.to_certify()), 3);
        assert_eq!(committee.share(Rao::new(28)), "28.0 %");
    }

    #[test]
    fn seats_go_to_the_most_stake_and_then_the_lower_uid() {
        let committee = committee(&[5, 9, 0, 9, 5], 3);
        let uids: Vec<usize> = committee.members.iter().map(|(uid, _)| *uid).collect();
        assert_eq!(uids, [1, 3, 0]);
        assert_eq!(committee.total(), Rao::new(23));
    }
}
