import assert from "node:assert/strict";
import { test } from "node:test";

import { board } from "./support/boards.mjs";
import { load } from "./support/load.mjs";

const { purpose, verdict } = await load("views/overview/summary.ts");

const ROWS = [{ role: "miner", incentive: 65_535 }, { role: "validator" }, { role: "validator" }];

const stake = (scoring_rao, stopped_rao) => ({ scoring_rao, stopped_rao, total_rao: 100 });
const title = (scoring, mode = "proportional") =>
  verdict("live", { epoch: 20, scoring }, [], ROWS, board(mode)).title;

test("a subnet that pays a miner is healthy only while over half of the stake scores", () => {
  assert.equal(title(stake(51, 49)), "Healthy");
  assert.equal(title(stake(50, 50)), "Not scoring");
  assert.equal(title(stake(50, 0)), "Unknown");
  assert.equal(title(null), "Waiting");
});

test("a missing leader does not hide that nobody scores", () => {
  assert.equal(title(stake(0, 100), "leader"), "Not scoring");
});

test("only validators that score are said to", () => {
  assert.match(purpose({ task: "echo" }, ROWS, { scoring_uids: [1] }), /scored by 1 validator$/);
  assert.doesNotMatch(purpose({ task: "echo" }, ROWS, { scoring_uids: [] }), /scored/);
});

test("one track without a leader is not a subnet without one, and an unpaid track is not healthy", () => {
  const boards = [board("live"), board("live", { leader: {} })];
  const status = { epoch: 20, scoring: stake(100, 0) };
  assert.equal(verdict("live", status, [], ROWS, ...boards).title, "Healthy");
  const epochs = [{ tracks: [{ name: "small", miners: 1, paid_rao: 0 }] }];
  assert.equal(verdict("live", status, epochs, ROWS, ...boards).title, "Track unpaid");
});
