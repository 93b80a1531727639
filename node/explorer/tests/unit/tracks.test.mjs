import assert from "node:assert/strict";
import { test } from "node:test";

import { board, challenger, lead, scores, SUBNET_ID } from "./support/boards.mjs";
import { load } from "./support/load.mjs";

const { assessMiner, buildMatrix, outlook, rewardPerDay, replacementRisk } = await load(
  "views/epoch/matrix.ts",
  "views/leaderboard/contest.ts",
  "views/participant/miner-rules.ts",
  "views/participant/replacement.ts",
);

const track = { name: "small", share_ppm: 300_000, least_score_ppm: 200_000 };

/** Uids 1 and 2 are on a large track, and the others on the small one. */
const MINERS = [
  [1, 4e9],
  [2, 3e9],
  [1, 2e9],
  [2, 1e9],
  [3, 0],
].map(([rank, paid_rao], at) => ({
  uid: at + 1,
  rank,
  paid_rao,
  incentive: paid_rao / 1e6,
  consensus: 0,
  dividends: 0,
  registered_at: 0,
}));

function assess(uid, rule = track) {
  const validator = { uid: 0, stake_weight: 65_535, validator_permit: true, active: true };
  const detail = {
    items_kept: true,
    rows: [validator, ...MINERS],
    weights: [{ uid: 0, weights: MINERS.map((row) => [row.uid, row.incentive]) }],
    tracks: [
      { name: "large", paid_rao: 7e9 },
      { name: "small", paid_rao: 3e9 },
    ],
  };
  const standing = {
    result: detail.rows[uid],
    detail,
    matrix: buildMatrix(detail),
    trackUids: new Set([3, 4, 5]),
  };
  const subnet = { subnet: SUBNET_ID, score_power: 1, alpha: 100_000 };
  return assessMiner(standing, subnet, board("proportional", { track: rule }));
}

test("a miner is compared only with its own track", () => {
  assert.match(assess(3).reasons.at(-1).text, /^Track small has 30% .* shared 3\.0000 units/);
  assert.equal(assess(3).advice[0].title, "No miner on its track earns more");
  assert.equal(assess(4).advice[0].title, "Score about 100.0% higher to catch uid 3");
});

test("an unpaid miner is told of the least score, or that its track is retired", () => {
  assert.match(assess(5).advice[0].text, /below 0\.2 on average.*“ganglion doctor --node subnet-58b5b65f”/);
  const [{ title, text }] = assess(5, { ...track, share_ppm: 0 }).advice;
  assert.equal(title, "Switch to another track");
  assert.equal(text, "Run “ganglion set-track NAME --node subnet-58b5b65f”.");
});

test("a track's reward is its share, and needs its least score", () => {
  const small = board("submissions", { track });
  assert.equal(rewardPerDay(small, { owner: null, epoch_ms: 86_400_000 }, 200), 30n);
  assert.equal(outlook(challenger(3, 2, 0, { scores: scores(199_999) }), small).tone, "bad");
  assert.equal(outlook(challenger(3, 2, 0, { scores: scores(200_000) }), small).text, "qualifying");
});

test("the risk of replacement follows the rank on a track, and spares every track's leader", () => {
  const profile = { row: MINERS[2], rows: MINERS, epoch: 20, registration: { allowed: true, free: 0 } };
  const large = board("live", { track: { name: "large" } });
  assert.match(replacementRisk(profile, large).text, / 4 would go before/);
  assert.equal(
    replacementRisk(profile, large, board("live", { track, leader: lead(3, 1, 9) })).title,
    "None",
  );
});
