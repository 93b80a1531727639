import assert from "node:assert/strict";
import { test } from "node:test";

import { load } from "./support/load.mjs";
import { join, makeProof, message } from "./support/wire.mjs";

const { parseProof, verifyProof, Pacer } = await load(
  "verify/proof-file.ts",
  "verify/proof.ts",
  "verify/pacer.ts",
);
const short = makeProof(3);

async function verify(file, checkpoint = short.checkpoint, pacer = new Pacer()) {
  return verifyProof(await parseProof(Buffer.from(file), pacer), checkpoint, pacer);
}

test("epochs and amounts above 2^53 stay exact", async () => {
  const { text, checkpoint } = makeProof(2, 2n ** 64n - 3n);
  const { cut, figures, uid } = await verify(text, checkpoint);
  assert.deepEqual([cut.epoch, figures.paid, uid], [2n ** 64n - 1n, 2n ** 60n + 1n, 7]);
  await assert.rejects(verify(text.replace("551615", "551614"), checkpoint), { code: "claim" });
});

async function provenFigures(fields) {
  const { text, checkpoint } = makeProof(1, 0n, fields);
  return (await verify(text, checkpoint)).figures;
}

test("a proof gives the status and factor of cross-marking, if its row has them", async () => {
  // A measure may be empty, and an optional zero in it is written out.
  const measures = { 4: Buffer.alloc(0), 5: Buffer.of(8, 0) };
  const marking = async (fields) => (await provenFigures({ 7: 9, 15: 3, ...fields })).marking;
  assert.equal(await marking({}), null);
  assert.deepEqual(await marking({ 16: message({ 1: 5, ...measures }) }), { status: "enforced", factor: 0 });
  assert.deepEqual(await marking({ 16: message({ 1: 4, 2: 300, 3: 7, ...measures }), 17: 1 }), {
    status: "observed",
    factor: 300,
  });
});

test("an assessment of an unknown layout gives no factor, and the payout is still proven", async () => {
  for (const assessment of [1, Buffer.of(0xff), message({ 1: 6 }), message({ 1: 5, 2: 65_536 })]) {
    const { marking, paid } = await provenFigures({ 16: assessment });
    assert.deepEqual([marking, paid], [null, 2n ** 60n + 1n]);
  }
});

const withHeader = (extensions) => makeProof(1, 0n, {}, message({ 1: 1, 3: 100, 7: extensions }));

test("a proof's header gives the burned pay and the standings", async () => {
  // Leads are zigzag-encoded, and uid 0 without epochs or lead is an empty message.
  const standings = message({ 1: 1, 2: 20_000, 3: 48, 4: message({ 1: 7, 2: 3, 3: 5 }), 5: Buffer.alloc(0) });
  const { text, checkpoint } = withHeader(message({ 1: 2n ** 60n + 1n, 2: standings }));
  assert.deepEqual((await verify(text, checkpoint)).payout, {
    burned_pay_rao: String(2n ** 60n + 1n),
    standings: {
      counted: true,
      margin_ppm: 20_000,
      hold: 48,
      leader: { uid: 7, epochs: 3, lead_ppm: -3 },
      challenger: { uid: 0, epochs: 0, lead_ppm: 0 },
    },
  });
  assert.equal((await verify(short.text)).payout, null);
});

test("the terms of a prize do not hide the standings", async () => {
  for (const terms of [Buffer.alloc(0), message({ 1: 5, 4: 9, 5: 2 })]) {
    const { text, checkpoint } = withHeader(message({ 2: message({ 3: 48, 6: terms }) }));
    assert.equal((await verify(text, checkpoint)).payout.standings.hold, 48);
  }
});

test("a header gives each track's pay, unless a name is invalid", async () => {
  function track(name) {
    const words = name.padEnd(32, "\0").match(/.{8}/g);
    const root = join(...words.flatMap((word, at) => [[9 + 8 * at], word]));
    return message({ 1: root, 2: 500_000, 3: 2n ** 60n + 1n, 4: 3 });
  }
  const names = ["a", "b".repeat(32)];
  const good = withHeader(message({ 5: track(names[0]), 6: track(names[1]) }));
  const figures = { share_ppm: 500_000, paid_rao: String(2n ** 60n + 1n), miners: 3, standings: null };
  assert.deepEqual(
    (await verify(good.text, good.checkpoint)).payout.tracks,
    names.map((name) => ({ name, ...figures })),
  );

  const bad = withHeader(message({ 5: track("<b>") }));
  assert.equal((await verify(bad.text, bad.checkpoint)).payout, null);
});

test("the roots of the history in a header do not change what it shows", async () => {
  for (const [burned, payout] of [
    [5, { burned_pay_rao: "5", standings: null }],
    [0, null],
  ]) {
    const { text, checkpoint } = withHeader(message({ 1: burned, 3: Buffer.alloc(36), 4: Buffer.alloc(36) }));
    assert.deepEqual((await verify(text, checkpoint)).payout, payout);
  }
});

test("a header of an unknown layout is not shown, and one that is not leaf 0 is refused", async () => {
  const { text, checkpoint } = withHeader(message({ 1: 5, 3: 1 }));
  assert.equal((await verify(text, checkpoint)).payout, null);
  const { header, claim, ...file } = JSON.parse(text);
  for (const [forged, code] of [
    [{ ...header, row: `${header.row}00` }, "merkle"],
    [{ row: claim.row, merkle: claim.merkle }, "merkle"],
    [{ ...header, merkle: "" }, "encoding"],
    [{ ...header, row: "0G" }, "hex"],
    [null, "json"],
  ]) {
    await assert.rejects(verify(JSON.stringify({ ...file, claim, header: forged }), checkpoint), { code });
  }
});

const utf16 = Buffer.from(`\ufeff${short.text}`, "utf16le");
for (const [name, file] of Object.entries({
  "byte-order marks": `\ufeff\ufeff${short.text}`,
  "UTF-16, little-endian": utf16,
  "UTF-16, big-endian": Buffer.from(utf16).swap16(),
  "an escaped key": short.text.replace('"schema"', '"\\u0073chema"'),
})) {
  test(`a file with ${name} is accepted, as by the command line`, async () => {
    assert.equal((await verify(file)).cut.epoch, 3n);
  });
}

const withEpoch = (epoch) => short.text.replace('"epoch": 3', `"epoch": ${epoch}`);
for (const [name, file, code = "json"] of [
  ...["03", "3e0", "3.0", "+3", "1".repeat(21)].map((epoch) => [`the number ${epoch}`, withEpoch(epoch)]),
  ["a key repeated through an escape", withEpoch('3, "\\u0065poch": 3')],
  ["a key that every object inherits", withEpoch('3, "constructor": 3')],
  ["a trailing comma", short.text.replace("}]", "},]")],
  ["deep nesting", short.text.replace('"links": ', `"links": ${"[".repeat(1_000_000)}`)],
  ["a lone surrogate", short.text.replace("proof/1", "proof/\\ud800")],
  ["a line break in a string", short.text.replace("proof/1", "proof/\n")],
  ["no-break spaces", short.text.replaceAll(" ", "\u00a0")],
  ["a form feed", `\f${short.text}`],
  ["invalid UTF-8", join('{"schema": "', [0xc0, 0x80], short.text.slice(12))],
  ["UTF-16 without a mark", utf16.subarray(2)],
  ["a no-break space in a string", short.text.replace("proof/1", "proof/1\u00a0"), "schema"],
  [
    "bad hex after a bad encoding",
    short.text.replace('"cut": "', '"cut": "00').replace('"row": "', '"row": "G'),
    "hex",
  ],
]) {
  test(`a file with ${name} is refused with ${code}`, () => assert.rejects(verify(file), { code }));
}

test("a long proof lets other tasks run, reports progress and can be aborted", async () => {
  const { text, checkpoint } = makeProof(10_000);
  let [ticks, reports] = [0, 0];
  const timer = setInterval(() => ticks++, 1).unref();
  const { cut } = await verify(text, checkpoint, new Pacer(() => reports++));
  clearInterval(timer);
  assert.equal(cut.epoch, 10_000n);
  assert.ok(ticks > 0 && reports > 0, `${ticks} timer ticks, ${reports} reports`);
  await assert.rejects(verify(text, checkpoint, new Pacer(undefined, AbortSignal.abort())), {
    name: "AbortError",
  });
});
