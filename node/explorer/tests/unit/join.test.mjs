import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";

import { load } from "./support/load.mjs";

const { httpsUrl, readmeBlocks, shellWord } = await load("views/join/text.ts");

test("only plain https links pass, and look-alike hosts are spelled out", () => {
  assert.equal(httpsUrl("https://example.org/a"), "https://example.org/a");
  assert.match(httpsUrl("https://ex\u0430mple.org/"), /^https:\/\/xn--/);
  for (const text of ["http://example.org", "javascript:1", "https://good.org@example.org", "example.org"])
    assert.equal(httpsUrl(text), null, text);
});

test("a README has only headings, code and text", () => {
  assert.deepEqual(
    readmeBlocks("# Title\r\n\r\n![a](b)\u202e\n```sh\n  # comment\n# too\n```\n## <b>\n```\nunclosed"),
    [
      ["h3", "Title"],
      ["p", "![a](b)\ufffd"],
      ["pre", "  # comment\n# too"],
      ["h3", "<b>"],
      ["pre", "unclosed"],
    ],
  );
});

test("a shell reads an invitation as one word", () => {
  for (const line of ["a:b@/ip4/1", "a; echo b", "it's $HOME `echo b`", "a?b=c&d"]) {
    assert.equal(execFileSync("sh", ["-c", `printf %s ${shellWord(line)}`], { encoding: "utf8" }), line);
  }
  assert.equal(shellWord("a\nb"), "'a b'");
});
