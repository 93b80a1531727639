import assert from "node:assert/strict";
import { test } from "node:test";

import { board, challenger, lead, miner, ranking, verdict } from "./support/boards.mjs";
import { load } from "./support/load.mjs";

const { entryStatus, metricsOf, provenance, taskChanges } = await load("views/leaderboard/ranking.ts");

const ERRORS = { name: "errors", unit: "%", better: "lower", value: 3 };

test("the leaderboard says what is certified, and how much stake reported the rest", () => {
  const [reported, certified] = [miner(1, 500_000), miner(2, 400_000, { certified: true })];
  const measured = (row) => ({ ...row, metrics: [ERRORS] });
  const unscored = miner(3, null);
  for (const [miners, fields, expected] of [
    [[measured(reported)], {}, /^Pay is certified\. Scores and metrics are reported by .* 94% of the stake/],
    [[measured(certified)], {}, /^Scores and pay are certified\. Metrics are reported by .* 94%/],
    [[certified], {}, /^Scores and pay are certified\.$/],
    [[certified], { reporting_stake_ppm: 0 }, /certified\. Metrics are unknown: .* from 0%/],
    [[reported, certified], {}, /^Pay and the marked scores are certified\. Other scores are reported/],
    [[unscored], { reporting_stake_ppm: 250_000 }, /Scores are unknown: .* over a third .* from 25%/],
    [[unscored], {}, /94% of the stake report, and have published no scores yet/],
    [[unscored], { has_scores: false }, /only pay is known/],
  ])
    assert.match(provenance(ranking(miners, fields)), expected);
});

test("metrics share a column only if their name, unit and direction agree", () => {
  const rows = [
    [ERRORS],
    [{ ...ERRORS, value: 4 }],
    [{ ...ERRORS, unit: "" }],
    [{ ...ERRORS, better: "higher" }],
  ];
  assert.equal(metricsOf(rows.map((metrics) => ({ metrics }))).length, 3);
});

test("the curve breaks where the task changes, but not where it is unknown", () => {
  const history = ["", "a", "a", "", "a", "b", "", "a"].map((task_version) => ({ task_version }));
  assert.deepEqual(taskChanges(history), [5, 7]);
});

test("a leader with a new entry on trial is still listed as leading", () => {
  const state = board("submissions", {
    leader: lead(1, 11, 10),
    challengers: [challenger(1, 0, 0), challenger(2, 0, 0)],
    decided: [verdict(4, "lost", 0)],
  });
  assert.deepEqual(
    [1, 2, 4, 5].map((uid) => entryStatus(state, uid)?.status),
    ["leading", "on_trial", "lost", undefined],
  );
});
