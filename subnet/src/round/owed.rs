//! Scores miners on the tasks that they owe a small validator (`docs/spec/tasks.md`, "Small
//! validators").

use std::collections::BTreeMap;

use ganglion_consensus::internal::{Owed, Prefix};
use ganglion_types::Hotkey;
use ganglion_types::extensions::MILLION;
use ganglion_types::internal::Rules;

use super::Validator;
use super::tasks::answer_counts;
use crate::context::Context;
use crate::input::Response;

impl Validator {
    /// Returns each responding miner's score on the tasks that it owed, in millionths. Empty if
    /// this validator is owed the whole batch.
    pub(super) fn owed_scores(
        &self,
        ctx: &Context,
        responses: &[Response],
        scores: &[(Hotkey, Vec<Option<i64>>)],
    ) -> BTreeMap<Hotkey, i64> {
        // With marking, the local averages mirror those of the ledger.
        let applies =
            !ctx.is_marking() || ctx.state().hyperparameters().extensions.rules >= Rules::V4;
        let own = if applies { ctx.own_entry() } else { None };
        let owed = own.and_then(|(uid, _)| Owed::to(ctx.state(), uid));
        let Some(owed) = owed else { return BTreeMap::new() };

        let scores: BTreeMap<_, _> = scores.iter().map(|(miner, each)| (miner, each)).collect();
        let is_shared = !ctx.manifest().task.equal_answers_expected;
        let counts = is_shared.then(|| answer_counts(responses));
        // An answer that the scorer left out is no gap, but a sheet cannot tell the two apart.
        let unscored = (!ctx.is_marking()).then_some(0);

        let mut owed_scores = BTreeMap::new();
        for response in responses {
            let miner = response.hotkey;
            let each = response.outputs.iter().enumerate().map(|(task, output)| {
                if output.is_empty() {
                    return None;
                }
                let score = scores.get(&miner)?.get(task)?.or(unscored)?;
                let equal = counts.as_ref().and_then(|all| all.get(&(task, output.digest())));
                let score =
                    score.clamp(0, MILLION.into()).checked_div(equal.copied().unwrap_or(1))?;
                u64::try_from(self.marking.with_service(&miner, score)).ok()
            });
            let score = owed.score(response.uid, Prefix::of(each), self.scores.get(&miner));
            owed_scores.insert(miner, i64::try_from(score).unwrap_or(0));
        }
        owed_scores
    }
}
