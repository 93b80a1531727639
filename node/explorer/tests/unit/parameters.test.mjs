import assert from "node:assert/strict";
import { test } from "node:test";
import { load } from "./support/load.mjs";

const { byTopic } = await load("views/parameters/catalogue.ts");

test("parameters in use are grouped in the node's order, whatever their names", () => {
  const describe = (number, topic, in_use = true) => ({ number, topic, in_use });
  const descriptions = [
    describe(3, "New"),
    describe(4, "New"),
    describe(2, "Off", false),
    describe(1, "Old"),
    describe(5, "Filtered"),
  ];
  const topics = byTopic(
    [1, 2, 3, 4].map((number) => ({ number })),
    descriptions,
  );
  assert.deepEqual(
    topics.map(([topic, rows]) => `${topic} ${rows.length}`),
    ["New 2", "Old 1"],
  );
});
