//! Tests of the routing of external tasks, against simulated models on a paused clock.

use futures::FutureExt as _;
use futures::future::join_all;
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::*;
use crate::wire::HEARTBEAT;
use crate::{TaskOutcome, TaskRequest, run_task};

/// The default timeout of a task.
const LIMIT: Duration = Duration::from_secs(5);
/// A model's time for a task that it never answers.
const SILENT: u64 = 1_000_000;

/// A simulated miner.
struct Model {
    millis: Mutex<u64>,
    refusal: Mutex<Option<Failure>>,
    /// How its node treats copies, and whether that node has stopped sending heartbeats.
    takes_copies: Mutex<bool>,
    is_frozen: Mutex<bool>,
    /// The error in which its work ends.
    error: Mutex<Option<Failure>>,
    slots: Semaphore,
    /// The number of tasks that the model has begun to work on.
    begun: AtomicUsize,
}

struct Market {
    dispatcher: Dispatcher,
    models: Arc<Vec<Model>>,
}

impl Market {
    /// Takes each miner's incentive and its milliseconds per task. Each runs `slots` tasks at once.
    fn new(miners: &[(u64, u64)], slots: usize) -> Self {
        let scripted = miners.iter().map(|(incentive, _)| (Behaviour::Honest, *incentive));
        let node = Fixture::new(&scripted.collect::<Vec<_>>()).node;
        let [call, queue, stall] = [600, 10, 60].map(Duration::from_secs);
        let model = |(_, millis): &(u64, u64)| Model {
            millis: Mutex::new(*millis),
            refusal: Mutex::default(),
            takes_copies: Mutex::new(true),
            is_frozen: Mutex::default(),
            error: Mutex::default(),
            slots: Semaphore::new(slots),
            begun: AtomicUsize::new(0),
        };
        Self {
            dispatcher: Dispatcher::new(node, Timeouts { call, queue, stall }),
            models: Arc::new(miners.iter().map(model).collect()),
        }
    }

    async fn run(&self, miners: u16, limit: Duration) -> TaskOutcome<()> {
        let ask = |request: TaskRequest| {
            let models = Arc::clone(&self.models);
            let reply =
                async move { models[usize::from(request.miner.uid)].answer(&request).await };
            reply.map(|reply| reply.map_err(|failure| (failure, failure.to_string()))).boxed()
        };
        run_task(&self.dispatcher, miners, limit, ask).await
    }

    /// Returns the uid that answers a task for one miner.
    async fn ask(&self) -> Option<u16> {
        self.run(1, LIMIT).await.answers.first().map(|(miner, ())| miner.uid)
    }

    /// Starts `count` tasks for one miner, one every `millis`, however long each takes.
    async fn load(&self, count: u64, millis: u64) -> Vec<TaskOutcome<()>> {
        let task = |number: u64| async move {
            sleep(Duration::from_millis(number * millis)).await;
            self.run(1, LIMIT).await
        };
        join_all((0..count).map(task)).await
    }

    fn begun(&self) -> Vec<usize> {
        self.models.iter().map(|model| model.begun.load(SeqCst)).collect()
    }
}

impl Model {
    async fn answer(&self, request: &TaskRequest) -> Result<(), Failure> {
        if request.is_copy && !*lock(&self.takes_copies) {
            return Err(Failure::NoCopies);
        }
        let refusal = *lock(&self.refusal);
        refusal.map_or(Ok(()), Err)?;
        let _slot = self.slots.try_acquire().map_err(|_| Failure::Busy)?;
        self.begun.fetch_add(1, SeqCst);
        let time = Duration::from_millis(*lock(&self.millis));
        let mut work = std::pin::pin!(timeout_at(request.deadline, sleep(time)));
        loop {
            match timeout(HEARTBEAT, &mut work).await {
                Ok(Ok(())) => return lock(&self.error).map_or(Ok(()), Err),
                Ok(Err(_)) => return Err(Failure::Timeout),
                Err(_) if *lock(&self.is_frozen) => {}
                Err(_) => *lock(&request.heard_at) = Instant::now(),
            }
        }
    }
}

fn answered(outcomes: &[TaskOutcome<()>]) -> usize {
    outcomes.iter().map(|outcome| outcome.answers.len()).sum()
}

#[tokio::test(start_paused = true)]
async fn failover_stops_at_a_tenth_of_the_best_incentive() {
    for failure in [Failure::Failed, Failure::Declined, Failure::Unreachable, Failure::Busy] {
        let market = Market::new(&[(1_000, 10), (100, 10), (99, 10)], 1);
        *lock(&market.models[0].refusal) = Some(failure);
        assert_eq!(market.ask().await, Some(1), "{failure:?}");

        *lock(&market.models[1].refusal) = Some(failure);
        let outcome = market.run(1, LIMIT).await;
        assert_eq!((outcome.answers.len(), outcome.below_floor), (0, 1), "{failure:?}");
        assert_eq!(outcome.was_queued, failure == Failure::Busy);
    }
}

#[tokio::test(start_paused = true)]
async fn a_subnet_without_scores_answers() {
    assert!(Market::new(&[(0, 10), (0, 10)], 1).ask().await.is_some());
}

#[tokio::test(start_paused = true)]
async fn a_task_for_several_miners_has_no_floor_and_no_second_request() {
    assert_eq!(Market::new(&[(100, 10), (0, 10)], 1).run(2, LIMIT).await.answers.len(), 2);

    let market = Market::new(&[(100, SILENT), (90, 10), (80, 10)], 1);
    let outcome = market.run(2, LIMIT).await;
    assert_eq!((outcome.answers.len(), outcome.failures.len()), (1, 1));
    assert_eq!(market.begun(), [1, 1, 0]);
}

#[tokio::test(start_paused = true)]
async fn an_overloaded_subnet_works_at_its_capacity_and_says_that_it_is_busy() {
    // In 30 s, the good miners can answer 300 of the 1,200 tasks.
    let market = Market::new(&[(100, 400), (100, 400), (1, 1)], 2);
    let outcomes = market.load(1_200, 25).await;
    assert!(answered(&outcomes) >= 300, "{}", answered(&outcomes));
    assert!(outcomes.iter().all(|outcome| outcome.was_queued || outcome.answers.len() == 1));

    let begun = market.begun();
    assert_eq!((begun[0] + begun[1], begun[2]), (answered(&outcomes), 0), "work was wasted");
}

#[tokio::test(start_paused = true)]
async fn a_quicker_miner_does_not_make_an_overloaded_one_waste_its_work() {
    for refusal in [None, Some(Failure::Unreachable), Some(Failure::Busy)] {
        let market = Market::new(&[(100, 500), (100, 200)], 2);
        assert_eq!(answered(&market.load(4, 0).await), 4);
        *lock(&market.models[1].refusal) = refusal;
        let before = market.begun()[0];

        // In 30 s, the slower miner can answer 120 of the 1,200 tasks.
        let outcomes = market.load(1_200, 25).await;
        let answers = outcomes.iter().flat_map(|outcome| &outcome.answers);
        let by_slower = answers.filter(|(miner, ())| miner.uid == 0).count();
        assert!(by_slower >= 120, "{by_slower} with {refusal:?}");
        assert_eq!(market.begun()[0] - before, by_slower, "work was wasted with {refusal:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_silent_best_miner_fails_no_task() {
    for slots in [1, 4, 1_000] {
        let market = Market::new(&[(100, SILENT), (50, 10), (1, 10)], slots);
        for _ in 0..8 {
            let outcome = market.run(1, LIMIT).await;
            assert_eq!(outcome.answers[0].0.uid, 1);
            // Being overtaken is not a failure, but the one slot may still hold an earlier task.
            assert!(outcome.failures.iter().all(|(_, failure, _)| *failure == Failure::Busy));
        }
        assert_eq!(answered(&market.load(200, 50).await), 200, "with {slots} slots");
    }
}

#[tokio::test(start_paused = true)]
async fn a_first_burst_at_a_silent_miner_is_answered_by_a_slow_second() {
    let market = Market::new(&[(100, SILENT), (50, 2_000)], 100);
    assert_eq!(answered(&market.load(8, 0).await), 8);
}

#[tokio::test(start_paused = true)]
async fn a_silent_miner_does_not_attract_the_tasks_that_find_its_peer_full() {
    let market = Market::new(&[(100, SILENT), (100, 100)], 50);
    market.models[1].slots.forget_permits(49);
    market.ask().await;
    sleep(LIMIT).await;
    assert_eq!(market.begun(), [1, 1]);

    // The good miner works off this burst in 3 s.
    let outcomes = market.load(30, 1).await;
    assert!(market.begun()[0] <= 2 && answered(&outcomes) >= 29, "{:?}", market.begun());

    *lock(&market.models[0].millis) = 100;
    sleep(LIMIT).await;
    let before = market.begun()[0];
    assert_eq!(answered(&market.load(30, 20).await), 30);
    assert!(market.begun()[0] > before + 15, "it has not recovered: {:?}", market.begun());
}

#[tokio::test(start_paused = true)]
async fn a_miner_that_is_known_to_be_silent_delays_no_task_beside_an_equal() {
    let market = Market::new(&[(100, SILENT), (100, 10)], 100);
    market.load(4, 0).await;
    sleep(LIMIT).await;

    let start = Instant::now();
    for _ in 0..100 {
        assert_eq!(market.ask().await, Some(1));
    }
    assert!(start.elapsed() < Duration::from_millis(1_500), "{:?}", start.elapsed());

    *lock(&market.models[1].refusal) = Some(Failure::Invalid);
    sleep(LIMIT).await;
    assert_eq!(market.run(1, LIMIT).await.still_silent, [0]);
    assert!(market.run(2, LIMIT).await.still_silent.is_empty());
}

#[tokio::test(start_paused = true)]
async fn making_the_best_miner_look_silent_gives_a_worse_one_no_task() {
    let market = Market::new(&[(100, 300), (10, 10)], 100);
    market.run(1, Duration::from_millis(100)).await;
    sleep(LIMIT).await;

    assert_eq!(market.ask().await, Some(0));
}

#[tokio::test(start_paused = true)]
async fn a_second_request_avoids_miners_that_were_silent() {
    let market = Market::new(&[(100, SILENT), (100, SILENT), (100, SILENT), (50, 10)], 100);
    let mut uids = Vec::new();
    for _ in 0..30 {
        uids.push(market.ask().await);
    }
    assert_eq!(uids[3..], [Some(3); 27]);
}

#[tokio::test(start_paused = true)]
async fn a_slow_best_miner_keeps_its_tasks_once_its_pace_is_known() {
    let market = Market::new(&[(100, 3_000), (50, 10)], 4);
    assert_eq!(market.ask().await, Some(1));
    sleep(LIMIT).await;
    for _ in 0..20 {
        assert_eq!(market.ask().await, Some(0));
    }
    assert_eq!(market.begun(), [21, 1]);
}

#[tokio::test(start_paused = true)]
async fn second_requests_that_do_not_help_add_at_most_a_tenth() {
    for millis in [3_000, SILENT] {
        let market = Market::new(&[(100, millis), (100, millis)], 1_000);
        market.load(500, 100).await;
        // Each miner starts with the price of 16 requests. Those that are paid for before the first
        // timeout are refunded, because they revealed a silent miner.
        let begun: usize = market.begun().iter().sum();
        let refunded = if millis == SILENT { 2 * 16 + 7 } else { 0 };
        assert!(begun <= 550 + 2 * 16 + refunded, "{begun} requests that take {millis} ms");
    }
}

#[tokio::test(start_paused = true)]
async fn an_overtaken_miner_is_still_asked_first() {
    let market = Market::new(&[(100, SILENT), (50, 10)], 100);
    assert_eq!(answered(&market.load(10, 1_000).await), 10);

    *lock(&market.models[0].millis) = 10;
    assert_eq!(market.ask().await, Some(0));
}

#[tokio::test(start_paused = true)]
async fn a_callers_short_timeouts_divert_no_task_from_a_slow_miner() {
    let market = Market::new(&[(100, 3_000), (50, 10)], 100);
    market.ask().await;
    sleep(LIMIT).await;

    for _ in 0..20 {
        market.run(1, Duration::from_millis(300)).await;
    }
    assert_eq!(market.ask().await, Some(0));
}

/// Returns a best miner that needs `millis` for a task, and a quick one that declines copies.
fn beside_one_that_cannot_cancel(millis: u64) -> Market {
    let market = Market::new(&[(100, millis), (50, 10)], 100);
    *lock(&market.models[1].takes_copies) = false;
    market
}

#[tokio::test(start_paused = true)]
async fn a_slow_input_reaches_no_second_model_that_it_could_block() {
    let market = beside_one_that_cannot_cancel(SILENT);
    let outcome = market.run(1, LIMIT).await;
    assert_eq!((market.begun(), outcome.failures.len()), (vec![1, 0], 1));

    // A miner that stays silent cannot keep other tasks from being answered.
    assert_eq!(market.ask().await, Some(1));
}

#[tokio::test(start_paused = true)]
async fn a_replacement_is_a_copy_only_if_the_input_may_have_caused_the_wait() {
    for (millis, error, answerer) in [
        (2_500, Failure::Failed, None),
        (2_500, Failure::NotReady, Some(1)),
        (2_500, Failure::Throttled, Some(1)),
        (2_500, Failure::Declined, Some(1)),
        (2_500, Failure::Invalid, Some(1)),
        (100, Failure::Failed, Some(1)),
    ] {
        let market = beside_one_that_cannot_cancel(millis);
        *lock(&market.models[0].error) = Some(error);
        let answers = market.run(1, LIMIT * 100).await.answers;
        assert_eq!(
            answers.first().map(|(miner, ())| miner.uid),
            answerer,
            "{error:?}, {millis} ms"
        );
        assert_eq!(market.ask().await, Some(1));
    }
}

#[tokio::test(start_paused = true)]
async fn a_miner_that_declined_a_copy_is_asked_again_once_the_first_misses_a_heartbeat() {
    let market = beside_one_that_cannot_cancel(SILENT);
    *lock(&market.models[0].is_frozen) = true;
    assert_eq!(market.ask().await, Some(1));
}

#[tokio::test(start_paused = true)]
async fn a_miner_that_declined_a_copy_gives_the_second_answer_once_the_first_has_come() {
    let market = Market::new(&[(100, 3_000), (100, 2_500), (20, 10)], 100);
    *lock(&market.models[1].error) = Some(Failure::NotReady);
    *lock(&market.models[2].takes_copies) = false;
    let answers = market.run(2, LIMIT).await.answers;
    assert_eq!(Vec::from_iter(answers.iter().map(|(miner, ())| miner.uid)), [0, 2]);
}

#[tokio::test(start_paused = true)]
async fn a_miner_cannot_keep_a_task_by_calling_it_a_copy() {
    let market = beside_one_that_cannot_cancel(10);
    *lock(&market.models[0].refusal) = Some(Failure::NoCopies);
    assert_eq!(market.ask().await, Some(1));
}
