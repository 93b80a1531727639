use ganglion_types::PayoutRules;
use ganglion_types::extensions::Rules;

use super::pairs::{Pairs, Verdict};
use super::stopping::Stop;
use super::*;

const BATCH_SIZE: usize = 32;
const BUDGET: Budget = Budget::Time { limit: Duration::from_secs(15), batch_size: BATCH_SIZE };
/// A stand-in from which no task is drawn twice.
const ENDLESS: u64 = u64::MAX;

/// Gives the user's score and the other's, from three numbers between 0 and 1 that the task fixes.
type Scores = fn([f64; 3]) -> [f64; 2];

/// Two entries whose scores depend only on the task, unless they have `luck`. Each round takes a
/// second, and a replay no time.
struct Simulated {
    seed: u64,
    stand_in: u64,
    scores: Scores,
    /// If set, each task is a variant of one of this many items, which its long secret names.
    items: Option<u64>,
    is_copy: bool,
    round_time: Duration,
    rounds: u32,
    played: usize,
    /// What a load adds to all of an entry's scores, from a number between 0 and 1.
    luck: fn(f64) -> f64,
    loads: u64,
    reloads: bool,
    /// The round in which this entry hangs.
    hang: Option<(u32, Side)>,
}

fn random(key: [u64; 3]) -> [u64; 4] {
    let hash = blake3::hash(key.map(u64::to_le_bytes).as_flattened());
    let (words, _) = hash.as_bytes().as_chunks();
    [0, 1, 2, 3].map(|index| u64::from_le_bytes(words[index]))
}

impl Simulated {
    const fn new(seed: u64, stand_in: u64, scores: Scores) -> Self {
        let round_time = Duration::from_secs(1);
        Self {
            seed,
            stand_in,
            scores,
            items: None,
            is_copy: false,
            round_time,
            rounds: 0,
            played: 0,
            luck: |_| 0.0,
            loads: 0,
            reloads: false,
            hang: None,
        }
    }

    fn score(&self, tasks: &[MadeTask]) -> Round {
        let fraction = |number: u64| number as f64 / u64::MAX as f64;
        let luck = random([self.seed, self.loads, u64::MAX]).map(fraction).map(self.luck);
        let scores = |task: &MadeTask| {
            let row = u64::from_le_bytes(task.input[..].try_into().unwrap());
            let [numbers @ .., _] = random([self.seed, row % self.items.unwrap_or(ENDLESS), 0]);
            let scores = (self.scores)(numbers.map(fraction));
            [0, 1].map(|side| ((scores[side] + luck[side]) * SCORE_ONE as f64).round() as i64)
        };
        Round::Scored(tasks.iter().map(scores).collect())
    }

    fn compare(&mut self, budget: Budget) -> (Pairs, Stop, Verdict) {
        let played = futures::FutureExt::now_or_never(stopping::play(self, budget));
        let (pairs, stop) = played.unwrap().unwrap();
        let verdict = pairs.verdict(stop, self.margin(pairs.means()[1]));
        (pairs, stop, verdict)
    }
}

impl Contest for Simulated {
    async fn draw(&mut self, round: u32, index: u32) -> Result<Vec<MadeTask>, Failure> {
        let batch = u64::from(round) << 32 | u64::from(index);
        let rows = (1..=BATCH_SIZE as u64 / 4).flat_map(|part| random([self.seed, batch, part]));
        let task = |row: u64| {
            let secret = self.items.map(|items| (row % items).to_le_bytes().repeat(10));
            MadeTask { input: row.to_le_bytes().into(), secret: secret.unwrap_or_default() }
        };
        Ok(rows.map(|row| task(row % self.stand_in)).collect())
    }

    async fn play(
        &mut self,
        round: u32,
        tasks: &[MadeTask],
        deadline: Option<Duration>,
    ) -> Result<Round, Failure> {
        if let Some((_, side)) = self.hang.filter(|(at, _)| *at == round) {
            assert_eq!(deadline, Some(Duration::from_secs(15)));
            return Ok(Round::Unfinished(side));
        }
        self.rounds += 1;
        self.played += tasks.len();
        self.loads += u64::from(self.reloads);
        Ok(self.score(tasks))
    }

    async fn replay(&mut self, _: u32, tasks: &[MadeTask], _: Duration) -> Result<Round, Failure> {
        self.loads += 1;
        Ok(self.score(tasks))
    }

    fn validators_reload(&self) -> bool {
        true
    }

    async fn reload_always(&mut self) {
        self.reloads = true;
    }

    fn has_failed(&self) -> [bool; 2] {
        [false; 2]
    }

    fn is_copy(&self) -> bool {
        self.is_copy
    }

    fn margin(&self, score: f64) -> f64 {
        score / 100.0
    }

    fn elapsed(&self) -> Duration {
        self.round_time * self.rounds
    }
}

fn passes(number: f64, accuracy: f64) -> f64 {
    f64::from(number < accuracy)
}

/// Returns the percentage of seeds for which `holds` is true. `.ci/run slow` asks for more seeds.
fn percent_of_seeds(holds: impl Fn(u64) -> bool) -> f64 {
    let seeds = std::env::var("GANGLION_TEST_SEEDS").map_or(40, |count| count.parse().unwrap());
    (0..seeds).filter(|seed| holds(*seed)).count() as f64 * 100.0 / seeds as f64
}

/// Returns the percentage of comparisons that call the user's entry better, by the margin or not.
fn called_better(name: &str, stand_in: u64, scores: Scores) -> f64 {
    called_better_with(name, stand_in, scores, |_| 0.0)
}

fn called_better_with(name: &str, stand_in: u64, scores: Scores, luck: fn(f64) -> f64) -> f64 {
    let verdict =
        |seed| Simulated { luck, ..Simulated::new(seed, stand_in, scores) }.compare(BUDGET).2;
    let better = [Verdict::BetterByMargin, Verdict::Better, Verdict::BetterBelowMargin];
    let percent = percent_of_seeds(|seed| better.contains(&verdict(seed)));
    let tasks = if stand_in == ENDLESS { "endless".into() } else { stand_in.to_string() };
    eprintln!("{name}, from {tasks} tasks: better in {percent} %");
    percent
}

const EQUAL: [(&str, Scores); 6] = [
    ("noisy", |[task, own, other]| [own, other].map(|noise| 0.6 * task + 0.4 * noise)),
    ("pass or fail", |[_, own, other]| [passes(own, 0.7), passes(other, 0.7)]),
    ("rarely passing", |[_, own, other]| [passes(own, 0.05), passes(other, 0.05)]),
    ("1 failure in 10", |[_, own, _]| [passes(own, 0.9), 0.9]),
    ("1 failure in 50", |[_, own, _]| [0.5 * passes(own, 0.98), 0.49]),
    ("tiny scores", |[_, own, other]| [own, other].map(|noise| 0.002 * noise)),
];

fn assert_rarely_better(stand_in: u64) {
    for (name, scores) in EQUAL {
        assert!(called_better(name, stand_in, scores) <= 5.0, "{name}, from {stand_in} tasks");
    }
}

#[test]
fn equal_entries_are_rarely_called_better() {
    assert_rarely_better(ENDLESS);
}

#[test]
fn equal_entries_are_rarely_called_better_on_a_stand_in_that_repeats() {
    assert_rarely_better(100);
}

#[test]
fn equal_entries_are_rarely_called_better_on_very_few_tasks() {
    assert_rarely_better(10);
}

#[test]
fn a_clearly_better_entry_is_recognised() {
    let better: [(&str, Scores); 4] = [
        ("0.6 against 0.5", |[task, own, other]| {
            [0.1 + 0.4 * own, 0.4 * other].map(|noise| 0.1 + 0.4 * task + noise)
        }),
        ("80 % against 55 %", |[_, own, other]| [passes(own, 0.8), passes(other, 0.55)]),
        ("85 % against 70 % of the same", |[task, ..]| [passes(task, 0.85), passes(task, 0.7)]),
        ("tiny scores", |[_, own, other]| [0.003 * own, 0.002 * other]),
    ];
    for (name, scores) in better {
        for stand_in in [ENDLESS, 100] {
            assert!(called_better(name, stand_in, scores) >= 90.0, "{name}, from {stand_in} tasks");
        }
    }
}

#[test]
fn the_luck_of_a_load_is_not_taken_for_skill() {
    let equal: Scores = |[task, ..]| [0.4 * task; 2];
    let better: Scores = |[task, ..]| [0.2 + 0.4 * task, 0.4 * task];
    for stand_in in [ENDLESS, 100] {
        assert!(called_better_with("lucky loads", stand_in, equal, |it| 0.4 * it) <= 5.0);
        assert!(called_better_with("a coin", stand_in, equal, |it| 0.4 * it.round()) <= 5.0);
        assert!(called_better_with("better, with luck", stand_in, better, |it| 0.2 * it) >= 90.0);
    }
}

#[test]
fn a_copy_is_never_better_however_lucky_it_is() {
    for budget in [BUDGET, Budget::Rounds(3)] {
        let mut contest = Simulated { is_copy: true, ..Simulated::new(1, ENDLESS, |_| [0.9, 0.1]) };
        let (_, stop, verdict) = contest.compare(budget);
        assert_eq!((stop, verdict), (Stop::SameFiles, Verdict::Same));
    }
}

#[test]
fn an_entry_gains_nothing_from_a_round_that_it_did_not_finish() {
    let verdict = |side| {
        let slightly_better = Simulated::new(1, ENDLESS, |_| [0.54, 0.5]);
        let (pairs, stop, verdict) =
            Simulated { hang: Some((4, side)), ..slightly_better }.compare(BUDGET);
        assert_eq!((pairs.count(), stop), (3 * BATCH_SIZE, Stop::Time));
        verdict
    };
    assert_eq!([Side::Other, Side::Own].map(verdict), [Verdict::BetterByMargin, Verdict::Chance]);
}

#[test]
fn each_task_of_a_small_stand_in_is_counted_once() {
    let mut contest = Simulated::new(1, 100, EQUAL[0].1);
    let (pairs, stop, verdict) = contest.compare(BUDGET);
    assert_eq!((pairs.count(), stop, verdict), (100, Stop::NoNewTasks, Verdict::Chance));
    assert_eq!(contest.rounds, 4);
    assert!(contest.played < 100 + BATCH_SIZE, "only the first round repeats tasks");
}

#[test]
fn the_first_round_is_a_whole_batch_even_if_it_repeats() {
    let mut contest = Simulated::new(1, 4, EQUAL[0].1);
    let (pairs, stop, _) = contest.compare(BUDGET);
    assert_eq!((contest.rounds, contest.played), (1, BATCH_SIZE));
    assert_eq!((pairs.count(), stop), (4, Stop::NoNewTasks));
}

#[test]
fn tasks_that_share_a_secret_are_all_played_and_count_once_in_the_interval() {
    let mut contest = Simulated { items: Some(10), ..Simulated::new(1, ENDLESS, EQUAL[0].1) };
    let (pairs, stop, _) = contest.compare(BUDGET);
    assert_eq!((contest.played, stop), (15 * BATCH_SIZE, Stop::Time));
    assert_eq!((pairs.count(), pairs.has_variants()), (10, true));
}

#[test]
fn variants_of_few_items_rarely_make_equal_entries_differ() {
    let is_better = |seed| {
        let mut contest =
            Simulated { items: Some(100), ..Simulated::new(seed, ENDLESS, EQUAL[1].1) };
        let (pairs, stop, _) = contest.compare(BUDGET);
        pairs.differences(stop).is_above(0.0)
    };
    let percent = percent_of_seeds(is_better);
    assert!(percent <= 5.0, "better in {percent} %");
}

#[test]
fn winning_on_rare_labels_does_not_outweigh_losing_on_a_common_one() {
    let label = |row: u8| if row < 50 { row } else { 50 };
    let task = |row: u8| MadeTask { input: vec![row], secret: vec![label(row); 100] };
    let scores = |row: u8| if row < 50 { [1_000_000, 0] } else { [0, 1_000_000] };
    let mut pairs = Pairs::default();
    pairs.add(&Vec::from_iter((0..200).map(task)), &Vec::from_iter((0..200).map(scores)));

    assert_eq!(pairs.means(), [0.25, 0.75]);
    let [low, high] = pairs.differences(Stop::Time).interval();
    assert!((-1.0..-0.5).contains(&low) && -0.5 < high && high <= 1.0, "{low} to {high}");
    assert_eq!(pairs.verdict(Stop::Time, 0.0), Verdict::Chance);
}

#[test]
fn given_rounds_are_all_played_and_their_repeats_are_not_counted() {
    let mut contest = Simulated::new(1, 20, |_| [1.0, 0.0]);
    let (pairs, stop, verdict) = contest.compare(Budget::Rounds(40));
    assert_eq!((pairs.count(), stop, verdict), (20, Stop::Rounds, Verdict::BetterByMargin));
    assert_eq!(contest.played, 40 * BATCH_SIZE);
}

#[test]
fn an_open_comparison_ends_with_the_round_nearest_to_the_limit() {
    for (seconds, rounds) in [(1, 15), (4, 4), (7, 2), (60, 1)] {
        let mut contest = Simulated::new(1, ENDLESS, EQUAL[0].1);
        contest.round_time = Duration::from_secs(seconds);
        assert_eq!((contest.compare(BUDGET).1, contest.rounds), (Stop::Time, rounds));
    }
}

#[test]
fn a_clear_result_ends_the_comparison_early() {
    let cases: [(Scores, Verdict); 3] = [
        (|_| [0.9, 0.5], Verdict::BetterByMargin),
        (|_| [0.5, 0.9], Verdict::Worse),
        (|[task, ..]| [task; 2], Verdict::Same),
    ];
    for (scores, expected) in cases {
        let mut contest = Simulated::new(1, ENDLESS, scores);
        let (_, stop, verdict) = contest.compare(BUDGET);
        assert_eq!((stop, verdict), (Stop::Decided, expected));
        assert!(contest.rounds <= 10, "{expected:?} took {} rounds", contest.rounds);
    }
}

#[test]
fn a_copy_is_recognised_after_one_round() {
    let mut contest = Simulated::new(1, ENDLESS, |[task, ..]| [task; 2]);
    contest.is_copy = true;
    let (_, stop, verdict) = contest.compare(BUDGET);
    assert_eq!((stop, verdict, contest.rounds), (Stop::SameFiles, Verdict::Same, 1));
}

#[test]
fn the_verdict_says_where_the_interval_lies() {
    let (pairs, stop, _) = Simulated::new(1, 100, |_| [0.6, 0.5]).compare(Budget::Rounds(40));
    let [low, high] = pairs.differences(stop).interval();
    assert!(0.0 < low && low < 0.1 && 0.1 < high, "{low} to {high}");

    let verdicts = [low - 1e-4, low + 1e-4, high - 1e-4, high + 1e-4];
    assert_eq!(
        verdicts.map(|margin| pairs.verdict(stop, margin)),
        [Verdict::BetterByMargin, Verdict::Better, Verdict::Better, Verdict::BetterBelowMargin]
    );
}

#[test]
fn the_margin_follows_the_power_the_leaders_age_and_its_remaining_error() {
    let mut plan = Plan::of_task("");
    plan.task.score_power = 2;
    plan.rules.extensions.rules = Rules::V5;
    let mut payout = PayoutRules::LEADER;
    payout.margin_decay = 100;
    plan.rules.extensions.payout = Some(payout);

    assert_eq!(margin(&plan, 0, 0.5), 0.005);
    assert_eq!(margin(&plan, 100, 0.5), 0.0025);
    assert_eq!(margin(&plan, 0, 0.99), 0.001);
    assert_eq!(margin(&plan, 0, 0.0), 0.0);
}

#[test]
fn only_a_submissions_own_archive_is_unpacked() {
    let dir = tempfile::tempdir().unwrap();
    let path = |name: &str| dir.path().join(name);
    std::fs::write(path("model.py"), "answer = 1").unwrap();
    let mut bytes = Vec::new();
    archive::pack(&path("model.py"), &mut bytes, 1 << 20).unwrap();

    std::fs::write(path("leader.tar"), &bytes).unwrap();
    assert!(unpacks_exactly(&path("leader.tar"), &path("first")));
    assert_eq!(std::fs::read(path("first/model.py")).unwrap(), b"answer = 1");

    // The program `tar` pads its archives.
    bytes.resize(10_240, 0);
    std::fs::write(path("weights.tar"), &bytes).unwrap();
    assert!(!unpacks_exactly(&path("weights.tar"), &path("second")));
}
