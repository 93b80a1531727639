import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";

import { SUBNET_ID } from "./support/boards.mjs";
import { load } from "./support/load.mjs";

const { httpsUrl, nodeCommand, shellWord } = await load("views/join/text.ts");
const { explain, minerFlags, validatorFlags } = await load("views/join/roles.ts");

test("a role's command names a worker unless the subnet has one", () => {
  const [url, own] = [" --worker-url URL", " --worker-command COMMAND"];
  const custom = { task: "wine", scorer: "wine" };
  for (const [subnet, programs, expected] of [
    [custom, { miner: "m", validator: "v" }, ["", ""]],
    [custom, { miner: null, validator: "v" }, [own, ""]],
    [custom, undefined, [own, own]],
    [{ ...custom, external_weights: true }, undefined, ["", ""]],
    [{ task: "digits", scorer: "digits-scorer" }, undefined, [own, ""]],
    [{ task: "chat", scorer: "chat-quiz" }, undefined, [url, ""]],
    [{ task: "chat", scorer: "chat-fidelity" }, undefined, [url, url]],
  ]) {
    assert.deepEqual([minerFlags(subnet, programs), validatorFlags(subnet, programs)], expected);
  }
  assert.equal(explain(" --mine --track=URL"), "");
  assert.match(explain(` --stake UNITS${own}`), /^, where UNITS is .* and COMMAND is /);
});

test("only plain https links pass, and look-alike hosts are spelled out", () => {
  assert.equal(httpsUrl("https://example.org/a"), "https://example.org/a");
  assert.match(httpsUrl("https://ex\u0430mple.org/"), /^https:\/\/xn--/);
  for (const text of ["http://example.org", "javascript:1", "https://good.org@example.org", "example.org"])
    assert.equal(httpsUrl(text), null, text);
});

test("a shell reads an invitation as one word", () => {
  for (const line of ["a:b@/ip4/1", "a; echo b", "it's $HOME `echo b`", "a?b=c&d"]) {
    assert.equal(execFileSync("sh", ["-c", `printf %s ${shellWord(line)}`], { encoding: "utf8" }), line);
  }
  assert.equal(shellWord("a\nb"), "'a b'");
});

test("a command selects its node by the first eight digits of the subnet's id", () => {
  assert.equal(
    nodeCommand({ subnet: SUBNET_ID }, "submit mine"),
    "ganglion submit mine --node subnet-58b5b65f",
  );
  assert.equal(nodeCommand({ subnet: "; echo b" }, "doctor"), "ganglion doctor --node 'subnet-; echo b'");
});

test("only commands that need no existing node are written without `nodeCommand`", () => {
  const views = globSync(join(import.meta.dirname, "../../src/{app,ui,views}/**/*.{ts,tsx}"));
  const code = views.map((path) => readFileSync(path, "utf8").replaceAll(/^\s*(\/\/|\/?\*).*/gm, ""));
  const commands = new Set(code.join("\n").match(/(?<=\bganglion\s+)[a-z-]+/g));
  assert.deepEqual([...commands].sort(), ["join", "receipt", "verify"]);
});
