import assert from "node:assert/strict";
import { test } from "node:test";

import { load } from "./support/load.mjs";

const { clean, formatAmount, formatDuration, formatFraction, sumRao } = await load("ui/format.ts");

test("amounts above 2^53 keep every digit", () => {
  assert.equal(formatAmount("18446744073709551615", 9), "18,446,744,073.709551615");
  assert.equal(sumRao(["9007199254740993", 2]), 9_007_199_254_740_995n);
});

test("amounts round down, and only zero looks like zero", () => {
  assert.equal(formatAmount(999_999_999), "0.9999");
  assert.deepEqual(
    [1, 45_678, 4_567_890, 4_567_890_123].map((rao) => formatAmount(rao, 2)),
    ["0.000000001", "0.0000456", "0.00456", "4.56"],
  );
  assert.deepEqual(
    [12.34e9, 1_234.5e9].map((rao) => formatAmount(rao, 0)),
    ["12.3", "1,234"],
  );
  assert.equal(formatAmount(0), "0");
  assert.notEqual(formatFraction(1), formatFraction(0));
  assert.equal(formatFraction(65_535), "100.00%");
});

test("durations carry into the next unit", () => {
  const shown = [250, 999.7, 2_500, 59_700, 200_000, 90_000_000].map(formatDuration);
  assert.deepEqual(shown, ["250 ms", "1 s", "2.5 s", "1 min", "3 min 20 s", "1 d 1 h"]);
});

test("control and reordering characters are replaced, and other text is kept", () => {
  assert.equal(clean("a\u202eb\u2066c\u001b[0m\0"), "a\ufffdb\ufffdc\ufffd[0m\ufffd");
  assert.equal(clean("שלום\t👩‍🔬\r\n<b>"), "שלום\t👩‍🔬\n<b>");
});
