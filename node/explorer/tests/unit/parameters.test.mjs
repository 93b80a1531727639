import assert from "node:assert/strict";
import { test } from "node:test";
import { load } from "./support/load.mjs";

const { byTopic, paramChanges, parseResponse } = await load("views/parameters/catalogue.ts", "api/params.ts");

test("params keep their text, and nothing else in a response does", () => {
  const params = '{"10":9007199254740993,"9":{"params":{"a":"},\\"params\\":{"}}}';
  const others = { note: ',"params":{}', metrics: { params: 7 }, task_params_genesis: null };
  const json = `{"task_params":${params},"tracks":[{"params":{}}],${JSON.stringify(others).slice(1)}`;
  assert.deepEqual(parseResponse(json), { task_params: params, tracks: [{ params: "{}" }], ...others });
});

test("changes of params name what is altered, added and removed, also within tables", () => {
  const before = '{"gone":1,"same":[1],"table":{"a":9007199254740992,"b":2},"type":"1"}';
  const after = '{"new":{},"same":[1],"table":{"a":9007199254740993,"b":2},"type":1}';
  assert.deepEqual(paramChanges(before, after), [
    { name: "new", from: undefined, to: "{}" },
    { name: "table.a", from: "9007199254740992", to: "9007199254740993" },
    { name: "type", from: '"1"', to: "1" },
    { name: "gone", from: "1", to: undefined },
  ]);
});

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
