//! Hostile hotkeys that first earn beside 56 honest miners. `--nocapture` shows the figures.

use super::*;

const HONEST: usize = 56;
/// The figures in `docs/MEASUREMENTS.md` are for 250 rounds.
const ROUNDS: usize = 20;
const NEWCOMER_ROUNDS: usize = 10;

#[derive(Clone, Copy, Debug)]
enum Attack {
    Crash,
    Hang,
    /// Takes a little less than the short limit, and so raises it in every round.
    Creep,
    /// Takes a little less than the long limit.
    Linger,
    /// Hangs, and eight spent hotkeys register again in each epoch.
    Renew,
    /// Hangs in every second round, so that it keeps its short limit.
    Alternate,
    /// One of these, drawn again in every round.
    Mix,
}

const ATTACKS: [Attack; 7] = [
    Attack::Crash,
    Attack::Hang,
    Attack::Creep,
    Attack::Linger,
    Attack::Renew,
    Attack::Alternate,
    Attack::Mix,
];

impl Net {
    fn attack(&mut self, attack: Attack, uid: usize, round: usize) -> Does {
        let account = self
            .queue
            .accounts
            .get(MinerId { uid: uid as u16, registered_at: self.miners[uid].registered_at });
        let last_us = account.cost.map_or(0, |cost| cost.turn_ms * 1_000 / TASKS as u64);
        match attack {
            Attack::Crash => Does::Crashes,
            Attack::Hang => Does::Hangs,
            Attack::Creep => Does::Scores(GOOD, last_us),
            Attack::Linger => takes(self.phase_ms / 4 / TASKS as u64 - 3),
            Attack::Renew => {
                if uid % 25 == round % 25 {
                    self.register(uid, Does::Hangs);
                }
                Does::Hangs
            }
            Attack::Alternate => [FINE, Does::Hangs][round % 2],
            Attack::Mix => {
                let attack = ATTACKS[self.below(6) as usize];
                self.attack(attack, uid, round)
            }
        }
    }

    /// Returns the rounds in percent that counted for the worst-off honest miner, and the rounds that a
    /// newcomer waited. With `withholds`, one hotkey also halves the time.
    fn besiege(&mut self, attack: Attack, withholds: bool, rounds: usize) -> (usize, usize) {
        let hostile = HONEST..self.miners.len();
        let newcomer = hostile.end;
        self.play(3);
        for round in 0..rounds {
            for uid in hostile.clone() {
                let does = self.attack(attack, uid, round);
                self.set(uid, if withholds && uid == HONEST { Does::Withholds } else { does });
            }
            if round == rounds - NEWCOMER_ROUNDS {
                self.register(newcomer, FINE);
            }
            self.round();
        }

        let least = (0..HONEST).map(|uid| self.counted(uid, rounds)).min().unwrap();
        self.counted(newcomer, NEWCOMER_ROUNDS);
        let waited = self.miners[newcomer].scores.iter().take_while(|it| it.is_none()).count();
        (100 * least / rounds, waited)
    }
}

fn crowd(fork_ms: u64) -> Net {
    Net { fork_ms, marks: 4, ..Net::forking(&[FINE; HONEST + 199]) }
}

#[test]
fn with_the_templates_scorer_199_hostile_hotkeys_cost_honest_miners_no_rounds() {
    for (attack, withholds) in ATTACKS.into_iter().flat_map(|it| [(it, false), (it, true)]) {
        let (percent, waited) = crowd(7).besiege(attack, withholds, ROUNDS);
        eprintln!("template, {attack:?}, withholding {withholds}: {percent} %, waits {waited}");
        assert!(percent >= 95 && waited < 5, "{attack:?} {withholds}: {percent} %, {waited}");
    }
}

#[test]
fn the_templates_own_phase_is_enough_for_the_uids_that_launch_offers() {
    for attack in ATTACKS {
        let mut net = Net { phase_ms: 4_400, marks: 4, ..Net::forking(&[FINE; 128]) };
        let (percent, waited) = net.besiege(attack, true, ROUNDS);
        eprintln!("template with 128 uids, {attack:?}: {percent} %, waits {waited}");
        assert!(percent >= 95 && waited < 5, "{attack:?}: {percent} %, {waited}");
    }
}

#[test]
fn miners_that_hang_do_not_go_first_however_long_they_have_waited() {
    assert_eq!(crowd(7).besiege(Attack::Hang, true, 200), (100, 0));
}

#[test]
fn with_dear_forks_they_lower_no_score_and_starve_nobody() {
    for attack in ATTACKS {
        let (percent, waited) = crowd(39).besiege(attack, false, ROUNDS);
        eprintln!("torch, {attack:?}: {percent} %, waits {waited}");
        assert!(percent >= 33 && waited < 5, "{attack:?}: {percent} %, {waited}");
    }
}

#[test]
fn one_persistent_culprit_costs_a_shared_scorer_few_rounds() {
    for does in
        [Does::Crashes, Does::Hangs, Does::Raises, Does::Zeroes, Does::Poisons, takes(4_000)]
    {
        for culprit in [0, HONEST / 2, HONEST] {
            let mut net = Net::shared(&[FINE; HONEST + 1]);
            net.play(10).set(culprit, does);
            net.play(300);
            let honest = (0..=HONEST).filter(|uid| *uid != culprit);
            let least = honest.map(|uid| net.counted(uid, 300)).min().unwrap();
            eprintln!("shared, {does:?} at uid {culprit}: {least} of 300 rounds");
            assert!(least >= 285, "{does:?} at uid {culprit}: {least}");
            assert!(net.bars.iter().all(|uid| usize::from(*uid) == culprit));
        }
    }
}

#[test]
fn a_miner_that_turns_bad_late_or_absent_loses_half_within_twelve_rounds() {
    let bad = |ms: u64| Does::Scores(10_000, ms * 1_000);
    let turns = [bad(0), bad(150), bad(3_000), Does::Hangs, Does::Crashes, Does::Withholds];
    for (does, is_shared) in turns.into_iter().flat_map(|it| [(it, false), (it, true)]) {
        let miners = [FINE; HONEST + 4];
        let mut net = if is_shared { Net::shared(&miners) } else { Net::forking(&miners) };
        let before = net.play(30).miners[HONEST].average;
        net.set(HONEST, does);
        if !is_shared {
            (1..4).for_each(|accomplice| net.set(HONEST + accomplice, Does::Hangs));
        }
        let mut rounds = 0;
        while net.miners[HONEST].average > before / 2 && rounds <= 12 {
            rounds +=
                usize::from(net.play(1).miners.iter().any(|it| it.scores.last() != Some(&None)));
        }
        assert!(rounds <= 12, "{does:?}, shared {is_shared}: {:?}", net.scores(HONEST, 20));
    }
}
