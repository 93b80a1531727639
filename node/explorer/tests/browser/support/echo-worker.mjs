// Miner and validator of the custom task "echo". Its name, answers, errors and log are all HTML.
// The miner fails every task while its directory has a file named `fail`.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";

import { MARKUP } from "./markup.mjs";

let directory;

const methods = {
  hello({ dir }) {
    directory = dir;
    console.error(MARKUP.error);
    return { name: MARKUP.name, version: MARKUP.version, tasks: ["echo"] };
  },
  forward({ input }) {
    if (existsSync(join(directory ?? ".", "fail"))) throw new Error(MARKUP.error);
    return { output: { echo: input?.text ?? null, note: MARKUP.output } };
  },
  make_task({ seed, n }) {
    const texts = Array.from({ length: n }, (_, index) => `${seed.slice(0, 8)}-${index}`);
    return { tasks: texts.map((text) => ({ input: { text }, secret: text })) };
  },
  score({ secret, responses }) {
    return { scores: responses.map(({ output }) => Number(output?.echo === secret)) };
  },
};

function reply({ method, params }) {
  if (!Object.hasOwn(methods, method)) return { error: { code: -32601, message: "unknown method" } };
  try {
    return { result: methods[method](params) };
  } catch (error) {
    return { error: { code: -32000, message: error.message } };
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const call = JSON.parse(line);
  if ("id" in call) console.log(JSON.stringify({ jsonrpc: "2.0", id: call.id, ...reply(call) }));
}
