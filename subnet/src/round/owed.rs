//! Scores miners on the tasks that they owe a small validator (`docs/spec/tasks.md`, "Small
//! validators").
//!
//! Simply ignoring unanswered tasks would pay miners for picking easy ones. Counting only the
//! answers before the first gap is not enough where a validator is owed one or two tasks, so the
//! score is also lowered for a miner that this validator already rates above its pay. Dividing
//! averaged totals by averaged counts would need more state in the ledger, and would keep an absent
//! miner's weight until its count had decayed.

use std::collections::BTreeMap;

use ganglion_consensus::ledger::{Owed, Prefix};
use ganglion_types::Hotkey;
use ganglion_types::extensions::Rules;

use super::Validator;
use super::scoring::{EqualAnswers, RoundResult};
use crate::context::Context;
use crate::input::Response;

impl Validator {
    /// Returns each responding miner's score on the tasks that it owed, in millionths. Empty if
    /// this validator is owed the whole batch.
    pub(super) fn owed_scores(
        &self,
        ctx: &Context,
        responses: &[Response],
        result: &RoundResult,
        equal: &EqualAnswers,
    ) -> BTreeMap<Hotkey, i64> {
        // With marking, the local averages mirror those of the ledger.
        let applies =
            !ctx.is_marking() || ctx.state().hyperparameters().extensions.rules >= Rules::V4;
        let own = if applies { ctx.own_entry() } else { None };
        let owed = own.and_then(|(uid, _)| Owed::to(ctx.state(), uid));
        let Some(owed) = owed else { return BTreeMap::new() };

        // An answer that the scorer left out is no gap, but a sheet cannot tell the two apart.
        let unscored = (!ctx.is_marking()).then_some(0);

        let mut owed_scores = BTreeMap::new();
        for response in responses {
            let miner = response.hotkey;
            let each = response.outputs.iter().enumerate().map(|(task, output)| {
                if output.is_empty() {
                    return None;
                }
                let score = result.outcomes(&miner)?.get(task)?.score().or(unscored)?;
                let score = equal.share(task, output, score);
                u64::try_from(self.marking.with_service(&miner, score)).ok()
            });
            let score = owed.score(response.uid, Prefix::of(each), self.scores.get(&miner));
            owed_scores.insert(miner, i64::try_from(score).unwrap_or(0));
        }
        owed_scores
    }
}
