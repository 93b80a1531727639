import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { gunzipSync } from "node:zlib";

import { load } from "./support/load.mjs";
import { DIGITS } from "./support/strokes.mjs";

const { toPixels } = await load("views/playground/digit-image.ts");
const csv = gunzipSync(readFileSync(new URL("../../../data/digits.csv.gz", import.meta.url))).toString();
const TRAINING = csv.split("\n", 1_200).map((row) => row.split(",").map(Number));

/** The label of the nearest image among those that miners train on. */
function recognise(pixels) {
  const distances = TRAINING.map((row) => pixels.reduce((sum, ink, at) => sum + (ink - row[at]) ** 2, 0));
  return TRAINING[distances.indexOf(Math.min(...distances))][64];
}

const VARIANTS = {
  plain: ([x, y]) => [x, y],
  "small, in a corner": ([x, y]) => [x / 4, 70 + y / 4],
  wide: ([x, y]) => [x * 1.5, y],
  narrow: ([x, y]) => [x * 0.7, y],
  slanted: ([x, y]) => [x - y * 0.15, y],
  shaky: ([x, y]) => [x + 2 * Math.sin(y / 5), y + 2 * Math.sin(x / 5)],
};

for (const [name, move] of Object.entries(VARIANTS)) {
  test(`drawn digits resemble the training images: ${name}`, () => {
    const results = DIGITS.map(([digit, strokes]) => [
      digit,
      recognise(toPixels(strokes.map((stroke) => stroke.map(move)))),
    ]);
    const wrong = results.filter(([digit, found]) => digit !== found);
    assert.ok(wrong.length <= 2, `drawn and recognised: ${JSON.stringify(wrong)}`);
  });
}

test("a dot, a flat line and an empty pad give valid input", () => {
  for (const strokes of [
    [[[5, 5]]],
    [
      [
        [0, 9],
        [90, 9],
      ],
    ],
    [],
  ]) {
    const pixels = toPixels(strokes);
    assert.equal(pixels.filter((ink) => Number.isInteger(ink) && ink >= 0 && ink <= 16).length, 64);
    assert.equal(pixels.some(Boolean), strokes.length > 0);
  }
});
