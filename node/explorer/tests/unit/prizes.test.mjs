import assert from "node:assert/strict";
import { test } from "node:test";

import { load } from "./support/load.mjs";
import { HEADLINE, lesser } from "./support/prizes.mjs";

const { byImportance, headlineOf, payeeFlag, periodOf, stateLabel } = await load("views/prize/prizes.ts");

test("only the node's flag makes a prize the headline", () => {
  const others = ["unconfirmed", "unfunded", "committed"].map(lesser);
  assert.equal(headlineOf(others), undefined);
  assert.equal(headlineOf([...others, HEADLINE]), HEADLINE);
});

test("committed prizes are listed first, and the others keep the node's order", () => {
  const [ended, unfunded, committed] = ["ended", "unfunded", "committed"].map(lesser);
  const listed = byImportance([ended, unfunded, committed, HEADLINE]);
  assert.deepEqual(listed, [HEADLINE, committed, ended, unfunded]);
});

test("no other state looks like a committed prize, even an unknown one", () => {
  assert.equal(stateLabel("committed").tone, "ok");
  for (const state of ["withdrawable", "unconfirmed", "unfunded", "ended", "constructor", undefined])
    assert.notEqual(stateLabel(state).tone, "ok", state);
});

test("newcomers are told to name a payee until every prize has ended", () => {
  assert.equal(payeeFlag([lesser("ended"), lesser("unfunded")]), " --payee ADDRESS");
  assert.equal(payeeFlag([lesser("ended")]), "");
  assert.equal(payeeFlag([]), "");
});

test("a prize's start is named only until it has begun", () => {
  const startMs = HEADLINE.start * 1_000;
  assert.match(periodOf(HEADLINE, startMs - 1), /^Begins on .* 2020, .*, and ends on .* 2030, [\d:]+\.$/);
  assert.match(periodOf(HEADLINE, startMs), /^Ends on .* 2030, [\d:]+\.$/);
});
