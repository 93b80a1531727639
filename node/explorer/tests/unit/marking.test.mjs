import assert from "node:assert/strict";
import { test } from "node:test";

import { load } from "./support/load.mjs";

const { assessValidator, buildMatrix, formatDecimal, statusOf, summarise } = await load(
  "views/epoch/matrix.ts",
  "views/marking/status.ts",
  "views/participant/validator-rules.ts",
);

const ONE = 65_535;
const measure = (as_author = ONE, as_marker = ONE) => ({
  as_author,
  as_marker,
  standard: ONE,
  floor: 49_151,
});
const marking = (status, factor, fields) => ({
  status,
  factor,
  agreement: measure(),
  coverage: measure(),
  ...fields,
});

/** Assesses the first of some validators, each given as its marking and payout. */
function assess(...validators) {
  const rows = validators.map(([marking, paid_rao], uid) => ({
    uid,
    marking,
    paid_rao,
    dividends: 32_768,
    incentive: 0,
    stake_weight: 32_768,
    validator_permit: true,
    active: true,
  }));
  const detail = { rows, weights: [], items_kept: false, emitted_rao: 10e9 };
  const row = { uid: 0, permit: true, active: true, last_update: 19, take: 0, paid_delegators_rao: 0 };
  const profile = { row, rows: [], epoch: 20, rules: new Map() };
  return assessValidator(profile, { result: rows[0], detail, matrix: buildMatrix(detail) });
}

const HONEST = [marking("enforced", ONE), 10e9];

test("only 0 and 1 themselves are shown as 0 and 1", () => {
  assert.deepEqual([0, 1, 32_768, 65_534, ONE].map(formatDecimal), ["0", "0.001", "0.500", "0.999", "1"]);
});

test("a payout of nothing is blamed on the factor only if a factor of 0 was applied", () => {
  const cause = (one) => assess([one, 0], HONEST).reasons.at(-1).text;
  assert.match(cause(marking("enforced", 0)), /^Its factor of 0 withheld all of its dividends of 50\.00%/);
  for (const one of [marking("observed", 0), marking("enforced", 32_768), undefined])
    assert.match(cause(one), /forfeited/);
});

test("the reasons say whether a factor is applied, and who gains from it", () => {
  const [, step, paid] = assess([marking("enforced", 32_768), 3e9], HONEST).reasons;
  assert.deepEqual([step.title, step.urgent], ["Its cross-marking factor is 0.500 (applied)", true]);
  assert.match(paid.text, /before the factors\.$/);
  assert.match(assess(HONEST, [marking("enforced", 0), 0]).reasons[1].text, /receives a share/);

  const [, published, whole] = assess([marking("observed", 0), 5e9], [marking("observed", ONE), 5e9]).reasons;
  assert.deepEqual(
    [published.title, published.urgent],
    ["Its cross-marking factor is 0 (published only)", false],
  );
  assert.doesNotMatch(published.text + whole.text, /withheld|before/);
  assert.equal(assess([undefined, 5e9]).reasons.length, 2);
});

test("a measure below its floor gives advice already in the warm-up, and an unknown one gives none", () => {
  const urgent = (fields) =>
    assess([marking("warming_up", ONE, fields), 5e9])
      .advice.filter(({ urgent }) => urgent)
      .map(({ title }) => title);
  assert.deepEqual(urgent({ agreement: measure(null, null), coverage: measure(49_151) }), []);
  assert.deepEqual(urgent({ agreement: measure(null, 0), coverage: measure(32_768, ONE) }), [
    "Raise its agreement from 0 to the floor of 0.750",
    "Raise its coverage from 0.500 to the floor of 0.750",
  ]);
});

test("an epoch's summary tells applied factors from published ones", () => {
  const summary = (status, ...factors) =>
    summarise([marking("exempt", ONE), ...factors.map((factor) => marking(status, factor))]);
  assert.match(summary("enforced", ONE, 0), /^Factors are applied: 1 validator has a factor below 1/);
  assert.match(summary("observed", 9, 0), /^Factors are only published: 2 validators have/);
  assert.match(summary("suspended", ONE), /^Half of the active stake would have factor 0/);
  assert.match(summary("warming_up", ONE), /^Every factor is 1/);
});

test("a status of a later version is shown by its name", () => {
  assert.equal(statusOf({ status: "constructor" }).label, "constructor");
});
