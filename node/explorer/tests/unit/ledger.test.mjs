import assert from "node:assert/strict";
import { test } from "node:test";

import { SUBNET_ID } from "./support/boards.mjs";
import { load } from "./support/load.mjs";

const {
  assessMiner,
  assessValidator,
  buildMatrix,
  layOutFlow,
  normalise,
  replacementRisk,
  verdict,
  withRoles,
} = await load(
  "views/epoch/flow-layout.ts",
  "views/epoch/matrix.ts",
  "views/participant/miner-rules.ts",
  "views/participant/replacement.ts",
  "views/participant/validator-rules.ts",
);

const SUBNET = { subnet: SUBNET_ID, kappa: 32_767, score_power: 2, alpha: 100_000, commit_reveal: true };
const EMPTY = {
  consensus: 0,
  incentive: 0,
  dividends: 0,
  validator_trust: 0,
  stake_weight: 0,
  paid_rao: 0,
  validator_permit: false,
  active: true,
};
const row = (uid, fields) => ({ ...EMPTY, uid, hotkey: `key ${uid}`, ...fields });
const validator = (uid, stake_weight, fields) =>
  row(uid, { stake_weight, validator_permit: true, ...fields });

/** Validators 0 to 2 have 40%, 35% and 25% of the active stake; validator 3 is inactive. */
const EPOCH = {
  epoch: 20,
  items_kept: true,
  emitted_rao: 100e9,
  rows: [
    validator(0, 20_000, { validator_trust: 65_535, dividends: 30_000, paid_rao: 30e9 }),
    validator(1, 17_500, { validator_trust: 49_151, dividends: 20_000, paid_rao: 20e9 }),
    validator(2, 12_500, { validator_trust: 49_151, dividends: 15_535 }),
    validator(3, 15_535, { active: false }),
    row(4, { consensus: 49_151, incentive: 52_428, paid_rao: 40e9 }),
    row(5, { consensus: 16_383, incentive: 13_107, paid_rao: 10e9 }),
    row(6),
  ],
  weights: [
    {
      uid: 0,
      weights: [
        [4, 65_535],
        [5, 21_845],
      ],
    },
    {
      uid: 1,
      weights: [
        [4, 65_535],
        [5, 65_535],
      ],
    },
    { uid: 2, weights: [[4, 65_535]] },
  ],
};

const standing = (uid, detail = EPOCH) => ({ result: detail.rows[uid], detail, matrix: buildMatrix(detail) });
const titles = (findings) => findings.map(({ title }) => title);

test("weights are normalised with the ledger's rounding", () => {
  const weights = Array.from({ length: 4_096 }, (_, uid) => [uid, (uid * 7_919) % 65_536]);
  for (const vector of [weights, weights.slice(1, 4), weights.slice(9, 10)]) {
    const sum = vector.reduce((total, [, weight]) => total + BigInt(weight), 0n);
    const exact = vector.map(([uid, weight]) => [
      uid,
      Number((((BigInt(weight) << 32n) / sum) * 65_535n) >> 32n),
    ]);
    assert.deepEqual([...normalise(vector)], exact);
  }
  assert.equal(normalise([[1, 0]]).size, 0);
});

test("the matrix counts only active stake, and says what happened to each weight", () => {
  const { validators } = buildMatrix(EPOCH);
  const found = validators.map((one) => [one.result.uid, one.influence, verdict(one, EPOCH.rows[5])]);
  assert.deepEqual(found, [
    [0, 0.4, "Sets the consensus"],
    [1, 0.35, "Clipped"],
    [3, 0, "Inactive"],
    [2, 0.25, "No weight"],
  ]);
});

test("a validator without stake is not shown as a miner", () => {
  const { targets } = buildMatrix(withRoles(EPOCH, [{ hotkey: "key 6", role: "validator" }]));
  assert.deepEqual(
    targets.map(({ uid }) => uid),
    [4, 5],
  );
});

test("a miner's reasons and advice follow from the weights", () => {
  const { reasons, advice } = assessMiner(standing(5), SUBNET);
  assert.deepEqual(titles(reasons), [
    "2 of 3 active validators gave it weight",
    "Its consensus weight is 25.00%",
    "Clipping removed 31.8% of its weight",
    "It earned 10.0000 units",
  ]);
  assert.match(advice[0].text, /no weight from uid 2, with 25\.0% of the active stake/);
  // Four times the incentive takes twice the score at power 2.
  assert.equal(advice[1].title, "Score about 100.0% higher to catch uid 4");
  assert.equal(advice[2].title, "Raise its score with uids 0 and 2");
  assert.match(advice[3].text, /after 7 epochs/);
});

test("missing weights are not blamed on the miner", () => {
  const pruned = assessMiner(standing(5, { ...EPOCH, weights: [], items_kept: false }), SUBNET);
  assert.deepEqual(titles(pruned.reasons), ["It earned 10.0000 units"]);
  const unweighted = assessMiner(standing(6, { ...EPOCH, weights: [] }), SUBNET);
  assert.deepEqual(titles(unweighted.reasons), ["No active validator had weights in effect"]);
});

function assess(uid, fields) {
  const member = {
    uid,
    permit: true,
    active: true,
    last_update: 19,
    take: 0,
    paid_delegators_rao: 0,
    ...fields,
  };
  return assessValidator(
    { row: member, rows: [], epoch: 20, rules: new Map([["activity_cutoff", 14]]) },
    standing(uid),
  );
}

test("a validator is told about clipping, forfeits and inactivity", () => {
  assert.match(assess(1).advice[0].text, /uid 5: 50\.00% against a consensus of 25\.00%/);
  assert.match(assess(2).reasons.at(-1).text, /forfeited/);
  assert.match(assess(0, { last_update: 10 }).advice[0].text, /stops counting in epoch 25/);
  assert.deepEqual(titles(assess(3, { active: false, last_update: 2 }).advice).slice(0, 1), [
    "Set weights again",
  ]);
});

test("only a full subnet puts a uid at risk", () => {
  const member = (uid, paid_rao, immune_until) => ({
    uid,
    paid_rao,
    immune_until,
    registered_at: 0,
    permit: false,
  });
  const rows = [member(0, 0, 14), member(1, 5, 14), member(2, 9, 14), member(3, 0, 30)];
  const risks = (free) => {
    const registration = { allowed: true, free, per_epoch: 2, replaces: free > 0 ? null : { uid: 0 } };
    return titles(rows.map((one) => replacementRisk({ row: one, rows, epoch: 20, registration })));
  };
  assert.deepEqual(risks(0), ["Next to be replaced", "At risk", "Low", "Immune"]);
  assert.deepEqual(new Set(risks(1)), new Set(["None for now"]));
});

test("flow bands are in proportion, and tiny ones keep room for a label", () => {
  const node = (rao, ...children) => ({ rao, children });
  const { nodes, height } = layOutFlow(
    node(1_000n, node(750n, node(748n), node(1n), node(1n)), node(250n)),
    3,
  );
  const [miners, validators] = nodes.filter(({ level }) => level === 1);
  assert.equal(miners.height, 3 * validators.height);
  assert.equal(validators.source, miners.source + miners.height);
  const [, second, third] = nodes.filter(({ level }) => level === 2);
  assert.ok(third.top - second.top >= 18);
  assert.ok(nodes.every((one) => one.top >= 0 && one.top + one.height <= height));
});
