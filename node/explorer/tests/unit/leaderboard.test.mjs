import assert from "node:assert/strict";
import { test } from "node:test";

import { board, challenger, lead, queued, scores, verdict, SUBNET_ID } from "./support/boards.mjs";
import { load } from "./support/load.mjs";

const {
  assessMiner,
  buildMatrix,
  formatLead,
  formatMetric,
  formatPpm,
  formatTrueLead,
  leadCap,
  leaderFirst,
  outlook,
  paidOut,
  periods,
  placeOf,
  rewardPerDay,
  replacementRisk,
  scaleLimit,
  scoreMargin,
  standingsHints,
} = await load(
  "views/epoch/matrix.ts",
  "views/leaderboard/contest.ts",
  "views/leaderboard/ranking.ts",
  "views/participant/miner-rules.ts",
  "views/participant/replacement.ts",
);

const leader = lead(1, 11, 10, { until: null, share_ppm: 800_000 });

test("leads are signed, margins are exact, and burned pay is not paid out", () => {
  assert.deepEqual([31_449, -250_000, 0].map(formatLead), ["+3.14%", "−25.00%", "0%"]);
  assert.deepEqual([20_000, 12_345, 1_000_000].map(formatPpm), ["2%", "1.2345%", "100%"]);
  assert.equal(paidOut({ emitted_rao: "9007199254740995", burned_pay_rao: 2 }), 9_007_199_254_740_993n);
  assert.equal(paidOut({ emitted_rao: 5 }), 5n);
});

test("the scale holds every lead and the margin", () => {
  assert.equal(scaleLimit([10_000], 20_000), 50_000);
  assert.equal(scaleLimit([10_000, -250_000], 20_000), 250_000);
  assert.equal(scaleLimit([], 500_000), 1_000_000);
});

test("a lead in weight is not enough if the certified mean score is too low", () => {
  const trials = board("submissions", { leader, task: { score_power: 2 } });
  const text = (fields) => outlook({ epochs: 9, lead_ppm: 90_000, scores: scores(1, fields) }, trials).text;
  assert.equal(text({ lead_ppm: 5_000 }), "mean score too low");
  assert.equal(text({ lead_ppm: 5_001 }), "above the margin");
  assert.equal(text({ lead_ppm: -1, certified: false }), "above the margin");
  assert.equal(formatLead(scoreMargin(20_000, 2)), "+1.00%");
});

test("a lead must exceed the margin, and a trial without a counted epoch has no result", () => {
  const text = (state, epochs, lead_ppm) => outlook({ epochs, lead_ppm }, state).text;
  const trials = board("submissions", { leader });
  assert.equal(text(trials, 0, 0), "no result yet");
  assert.equal(text(trials, 1, 20_001), "above the margin");
  assert.equal(text(trials, 1, 20_000), "within the margin");
  assert.equal(text(trials, 1, -1), "behind the leader");
  assert.equal(text(board("submissions"), 1, -250_000), "scores 0");
  assert.equal(text(board("live"), 1, 0), "qualifying");
  assert.equal(text(board("live", { leader }), 0, 5_000), "within the margin");
});

test("the timeline shows the epochs in which nobody led", () => {
  const former_leaders = [lead(2, 6, 3), lead(null, 4, 2)];
  const shown = (fields) =>
    periods(board("live", fields))
      .map((period) => `${period.leader?.since ?? "gap"}:${period.epochs}`)
      .join();
  assert.equal(shown({ leader, former_leaders }), "4:2,6:3,gap:2,11:10");
  assert.equal(shown({ former_leaders }), "4:2,6:3,gap:12");
  assert.equal(shown({}), "");
});

const COMPETITION = board("submissions", {
  leader,
  challengers: [challenger(2, 3, 50_000)],
  queue: [queued(3, 2)],
  decided: [verdict(1, "leading", 40_000), verdict(4, "lost", -250_000), verdict(5, "replaced", 250_000)],
  former_leaders: [lead(5, 4, 7, { share_ppm: 200_000 })],
});
const UIDS = [1, 2, 3, 4, 5, 6];

test("each miner has its place in a competition", () => {
  assert.deepEqual(
    UIDS.map((uid) => placeOf(COMPETITION, uid)?.text),
    ["leader", "on trial", "queued", undefined, "former leader", undefined],
  );
});

const SUBNET = { subnet: SUBNET_ID, kappa: 32_767, score_power: 2, alpha: 100_000, commit_reveal: true };
const LED = { leader: { uid: 1, epochs: 10, lead_ppm: 0 } };

/** One validator gives uid 1 four times the weight of uid 2. */
function assess(uid, state, header = { standings: LED }, fields = {}) {
  const row = (uid, more) => ({ uid, consensus: 0, incentive: 0, dividends: 0, paid_rao: 0, ...more });
  const rows = [
    row(0, { stake_weight: 65_535, validator_permit: true, active: true }),
    row(1, { consensus: 52_428, incentive: 52_428, paid_rao: 8e9 }),
    row(2, { consensus: 13_107, incentive: 13_107 }),
    ...UIDS.slice(2).map((other) => row(other)),
  ];
  Object.assign(rows[uid], fields);
  const weights = [
    {
      uid: 0,
      weights: [
        [1, 4],
        [2, 1],
      ],
    },
  ];
  const detail = { items_kept: true, rows, weights, ...header };
  return assessMiner({ result: rows[uid], detail, matrix: buildMatrix(detail) }, SUBNET, state);
}

test("a live miner is told why its incentive is not paid, and how to take the lead", () => {
  const live = (challengers) => board("live", { leader, challengers });
  const behind = assess(2, live([challenger(2, 0, -750_000)]));
  assert.match(behind.reasons.at(-1).text, /leader, uid 1, so its incentive of 20\.00% is not paid/);
  // 4 × 1.02 times the weight takes its square root in score.
  assert.equal(behind.advice[0].title, "Score about 102.0% higher");
  assert.equal(assess(2, live([challenger(2, 3, 50_000)])).advice[0].title, "Stay ahead for 1 more epoch");
  assert.equal(assess(1, live([challenger(2, 3, 50_000)])).advice[0].urgent, true);
  assert.equal(assess(3, live([])).advice[1].title, "Beat the leader");
});

test("a miner is told when its pay was burned", () => {
  const reason = (...args) => assess(...args).reasons.at(-1).text;
  const unpaid = { consensus: 0, paid_rao: 0 };
  assert.match(reason(2, board("live"), { standings: { leader: null } }), /no leader.*burned/);
  assert.match(reason(1, board("live", { leader }), undefined, unpaid), /burned because its consensus/);
  assert.match(reason(1, board("proportional"), { burned_pay_rao: 2e9 }), /burned 2\.0000 units/);
});

test("a contestant's pay is explained without advice about tasks", () => {
  for (const uid of UIDS) assert.deepEqual(assess(uid, COMPETITION).advice, []);
  assert.match(assess(2, COMPETITION).reasons.at(-1).text, /goes to the leader, uid 1/);
});

test("replacement spares the contest's uids, and ranks the others by incentive", () => {
  const member = (uid) => ({
    uid,
    paid_rao: 0,
    incentive: uid === 4 ? 9 : 0,
    immune_until: 0,
    registered_at: 0,
  });
  const rows = UIDS.map(member);
  const registration = { allowed: true, free: 0, per_epoch: 1, replaces: null };
  assert.deepEqual(
    rows.map((row) => replacementRisk({ row, rows, epoch: 20, registration }, COMPETITION).title),
    ["None", "None", "Low", "Low", "Low", "At risk"],
  );
});

test("a lead is the one in score, and a capped one is shown as a bound", () => {
  const text = (lead_ppm, scores) => formatTrueLead({ lead_ppm, scores }, 250_000);
  assert.equal(text(250_000, scores(740_000, { lead_ppm: 13_800_000 })), "+1380.00%");
  assert.deepEqual(
    [text(250_000), text(-250_000), text(31_400)],
    ["+25.00% or more", "−25.00% or less", "+3.14%"],
  );
});

test("metrics are short", () => {
  const shown = [0, 0.012344, 12345.6].map((value) => formatMetric({ value, unit: "ms" }));
  assert.deepEqual(shown, ["0 ms", "0.01234 ms", "12346 ms"]);
});

test("the metagraph ranks the leader first", () => {
  const rows = [null, 3, 1, 2, 4].map((rank, uid) => ({ uid, rank }));
  assert.deepEqual(
    leaderFirst({ rows, standings: LED }).rows.map(({ rank }) => rank),
    [null, 1, 2, 3, 4],
  );
  assert.equal(leaderFirst({ rows }).rows, rows);
});

test("a competition under rules 3 has no capped lead", () => {
  const cap = leadCap(board("submissions", { rules: 3 }));
  assert.deepEqual(
    [250_000, -1_000_000, 2 ** 31 - 1].map((lead_ppm) => formatTrueLead({ lead_ppm }, cap)),
    ["+25.00%", "−100.00%", "+∞"],
  );
  assert.equal(leadCap(board("live", { rules: 3 })), 250_000);
});

test("standings have the true leads that are known for their epoch", () => {
  const capped = { epochs: 2, lead_ppm: 250_000 };
  const standings = { leader: { uid: 1, ...capped }, challenger: { uid: 2, ...capped }, margin_ppm: 20_000 };
  const state = board("submissions", {
    task: { score_power: 2 },
    leader: { ...leader, ...capped, scores: scores(1, { lead_ppm: 500_000 }) },
    challengers: [challenger(2, 2, 250_000, { scores: scores(1, { lead_ppm: 1_800_000 }) })],
  });
  const won = "For 2 epochs; won by +50.00%";
  assert.deepEqual(standingsHints(standings, state, 20), [won, "Lead +180.00%; needs over 1%"]);
  assert.deepEqual(standingsHints(standings, { ...state, rules: 3 }, 12), [
    won,
    "Lead +25.00% or more; needs over 2%",
  ]);
});

test("the reward is the leader's share after the owner, the validators and the burn", () => {
  const state = board("submissions", { leader, payout: { burn_ppm: 250_000 } });
  const reward = (owner) => rewardPerDay(state, { owner, epoch_ms: 864_000 }, 65_535);
  assert.deepEqual([reward(null), reward("key")], [30n * 65_535n, 30n * 53_739n]);
});
