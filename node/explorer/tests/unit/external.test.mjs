// Subnets with external weights, links and a burn uid.

import assert from "node:assert/strict";
import { test } from "node:test";

import { board as makeBoard, lead, SUBNET_ID } from "./support/boards.mjs";
import { load } from "./support/load.mjs";

const { assessMiner, assessValidator, buildMatrix, mechanism, placeOf, purpose, replacementRisk } =
  await load(
    "views/epoch/matrix.ts",
    "views/leaderboard/contest.ts",
    "views/overview/summary.ts",
    "views/participant/miner-rules.ts",
    "views/participant/replacement.ts",
    "views/participant/validator-rules.ts",
  );

const ROUNDS = {
  subnet: SUBNET_ID,
  task: "echo",
  epoch_ms: 4_000,
  kappa: 32_767,
  score_power: 2,
  alpha: 100_000,
  commit_reveal: true,
};
const EXTERNAL = { ...ROUNDS, external_weights: true };
const BOARD = makeBoard("proportional", { payout: { burn_ppm: 0, burn_uid: 0, leader: false } });

const EMPTY = { consensus: 0, incentive: 0, dividends: 0, stake_weight: 0, paid_rao: 0, active: true };
const miner = (uid, share, paid_rao) => ({
  ...EMPTY,
  uid,
  role: "miner",
  consensus: share,
  incentive: share,
  paid_rao,
});
const EPOCH = {
  epoch: 20,
  items_kept: true,
  emitted_rao: 100e9,
  burned_pay_rao: 25e9,
  rows: [
    miner(0, 32_767, 0),
    miner(1, 19_660, 15e9),
    miner(2, 13_107, 10e9),
    miner(3, 0, 0),
    { ...EMPTY, uid: 4, role: "validator", stake_weight: 65_535, validator_permit: true, paid_rao: 50e9 },
  ],
  weights: [
    {
      uid: 4,
      weights: [
        [0, 50],
        [1, 30],
        [2, 20],
      ],
    },
  ],
};

const standing = (uid) => ({ result: EPOCH.rows[uid], detail: EPOCH, matrix: buildMatrix(EPOCH) });
const words = ({ reasons, advice }) =>
  [...reasons, ...advice].map(({ title, text }) => `${title}. ${text}`).join("\n");

test("with external weights, nothing refers to rounds or to the manifest's scoring rule", () => {
  const row = { ...EPOCH.rows[4], permit: true, last_update: 2, paid_delegators_rao: 0, take: 0 };
  const profile = { row, epoch: 20, rules: new Map([["activity_cutoff", 100]]) };
  const contest = makeBoard("leader", { leader: lead(1, 5, 15) });
  const everything = (subnet) =>
    [
      purpose(subnet, EPOCH.rows),
      mechanism(subnet, BOARD),
      ...[1, 2, 3].map((uid) => words(assessMiner(standing(uid), subnet, BOARD))),
      words(assessMiner(standing(2), subnet, contest)),
      words(assessValidator(profile, standing(4), subnet.external_weights)),
    ].join("\n");
  for (const claim of [
    /“echo” tasks/,
    /test the miners/,
    /round report/,
    /moving averages/,
    /to the power/,
    /Score about/,
    /node and scorer/,
  ]) {
    assert.match(everything(ROUNDS), claim);
    assert.doesNotMatch(everything(EXTERNAL), claim);
  }
});

test("the burn uid is marked, and its page gives the reason for its pay", () => {
  assert.equal(placeOf(BOARD, 0).text, "burn uid");
  assert.equal(placeOf(BOARD, 1), undefined);
  assert.equal(placeOf(makeBoard("proportional"), 0), undefined);
  assert.match(words(assessMiner(standing(0), EXTERNAL, BOARD)), /its incentive of 50.00% was burned/);
});

test("the burn uid is neither a rival nor a part of the miners' pay", () => {
  const text = words(assessMiner(standing(1), EXTERNAL, BOARD));
  assert.match(text, /No miner earns more/);
  assert.match(text, /miners received 25.0+ units/);
  assert.doesNotMatch(text, /its share of the/);
});

test("the burn uid is never replaced", () => {
  const rows = [0, 1].map((uid) => ({ ...miner(uid, uid, 0), registered_at: 0, immune_until: 0 }));
  const registration = { allowed: true, free: 0, per_epoch: 1 };
  const risk = (uid) => replacementRisk({ row: rows[uid], rows, epoch: 20, registration }, BOARD).title;
  assert.deepEqual([risk(0), risk(1)], ["None", "At risk"]);
});
