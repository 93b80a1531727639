import assert from "node:assert/strict";
import { test } from "node:test";

import { load } from "./support/load.mjs";

// The router reads the address when it is loaded.
Object.assign(globalThis, { location: { hash: "" }, addEventListener() {} });
const { lookUp, parseAddress } = await load("app/lookup.ts", "app/address.ts");

const [HOTKEY_HEX, COLDKEY_HEX, OTHER_HEX] = ["11", "aa", "ee"].map((byte) => byte.repeat(32));
const [hotkey, coldkey, other] = [HOTKEY_HEX, COLDKEY_HEX, OTHER_HEX].map(parseAddress);
const KNOWN = { epoch: 1_200, rows: [{ uid: 7, role: "miner", hotkey, coldkey }] };

const found = (text, more) => lookUp(text, { ...KNOWN, ...more }).matches.map(({ link }) => link);

test("a number finds the uid and the epoch that exist, unless a word picks one", () => {
  assert.deepEqual(found("7"), ["#/uid/7", "#/epoch/7"]);
  assert.deepEqual(found("Epoch 7"), ["#/epoch/7"]);
  assert.deepEqual(found("uid 7"), ["#/uid/7"]);
  assert.deepEqual(found("1,200"), ["#/epoch/1200"]);
});

test("a key is found as SS58, in hexadecimal and by its start", () => {
  for (const text of [hotkey, HOTKEY_HEX, hotkey.slice(0, 8)]) assert.deepEqual(found(text), ["#/uid/7"]);
  for (const text of [coldkey, `0x${COLDKEY_HEX.toUpperCase()}`])
    assert.deepEqual(found(text), [`#/account/${coldkey}`]);
});

test("a linked hotkey finds its participant, which is listed once", () => {
  const links = [{ uid: 7, hotkey: other }];
  for (const text of [other, OTHER_HEX, other.slice(0, 8), hotkey])
    assert.deepEqual(found(text, { links }), ["#/uid/7"]);
  assert.deepEqual(found(hotkey, { links: [{ uid: 7, hotkey }] }), ["#/uid/7"]);
});

test("other hexadecimal is an operation if the node knows it, and may be an account if not", () => {
  const operation = `#/operation/${OTHER_HEX}`;
  assert.deepEqual(found(OTHER_HEX, { operation: { state: "decided" } }), [operation]);
  assert.deepEqual(found(OTHER_HEX, { operation: { state: "unknown" } }), [`#/account/${other}`, operation]);
});

test("it says when nothing matches", () => {
  const mistyped = hotkey.slice(0, -1) + (hotkey.endsWith("a") ? "b" : "a");
  for (const text of ["1201", "uid 8", "-1", "9".repeat(40), "<b>", mistyped]) {
    const { matches, note } = lookUp(text, KNOWN);
    assert.deepEqual(matches, [], text);
    assert.match(note, /^Nothing matches/);
  }
});
