import assert from "node:assert/strict";
import { test } from "node:test";

import { base64, gif, mp3, png, SVG, wav } from "./support/files.mjs";
import { load } from "./support/load.mjs";

const {
  findMedia,
  fromSample,
  jsonStrings,
  pictureAt,
  readChosen,
  roomFor,
  slotsOf,
  toJson,
  withoutMedia,
  withText,
} = await load("media/media.ts", "views/playground/draft.ts");

const hex = (text) => Buffer.from(text.replaceAll(" ", ""), "hex");
const riff = (rest) => Buffer.concat([Buffer.from("RIFF\0\0\0\0"), Buffer.from(rest, "latin1")]);
const find = (value) => findMedia(JSON.stringify(value));
const only = (bytes) => find(base64(bytes))[0];

test("each format is recognised by its first bytes, and a picture's size by its header", () => {
  const padding = "\0".repeat(12);
  for (const [bytes, name, size] of [
    [png(3, 2), "PNG", [3, 2]],
    [hex("ffd8 ffe0 0004 0000 ff ffc2 000b 08 0002 0003 01"), "JPEG", [3, 2]],
    [riff("WEBPVP8 \0\0\0\0\0\0\0\x9d\x01\x2a\x03\0\x02\0"), "WebP", [3, 2]],
    [riff("WEBPVP8L\0\0\0\0\x2f\x02\x40\0\0"), "WebP", [3, 2]],
    [riff("WEBPVP8X\0\0\0\0\0\0\0\0\x02\0\0\x01\0\0"), "WebP", [3, 2]],
    [wav(0.01), "WAV", null],
    [Buffer.from(`fLaC${padding}`), "FLAC", null],
    [Buffer.from(`OggS${padding}`), "Ogg", null],
    [gif(3), "GIF", [3, 3]],
    [Buffer.from(`RF64\0\0\0\0WAVE${padding}`), "WAV", null],
    [mp3(2), "MP3", null],
    [Buffer.from(`ID3\x04${padding}`), "MP3", null],
    [Buffer.from(`\0\0\0\x1cftypM4A ${padding}`), "M4A", null],
    [Buffer.from(`\0\0\0\x1cftypiso5${padding}`), "MP4", null],
    [Buffer.from(`\0\0\0\x18ftyp3gp4${padding}`), "MP4", null],
    [Buffer.from(`\0\0\0\x18ftypdash${padding}`), "MP4", null],
    [hex("1a45dfa3 9f 42868101 428284 7765626d"), "WebM", null],
  ]) {
    const media = only(bytes);
    assert.deepEqual([media.format.name, media.size, media.isShown], [name, size, true]);
    assert.deepEqual(Buffer.from(media.bytes), bytes);
  }
});

test("markup, addresses, keys and broken base64 are not files", () => {
  const picture = base64(png(3, 2));
  const texts = [base64(SVG), base64(Buffer.from("<!doctype html><p>")), base64(riff("AVI LIST"))];
  assert.deepEqual(find([...texts, "https://example.org/a.png", `${picture}!`, "", { [picture]: 1 }]), []);
});

test("files that only begin like a known format are not files", () => {
  const others = [
    "ID3 is a tag",
    "\xff\xfea\0 text in UTF-16",
    "\0\0\0\x18ftypheic",
    "\x1aE\xdf\xa3B\x82\x88matroska",
  ];
  assert.deepEqual(find(others.map((text) => base64(Buffer.from(text, "latin1")))), []);
});

test("a file may have line breaks or be in an address, whose declared type is ignored", () => {
  const sound = base64(mp3(2));
  const found = find([
    sound.replace(/.{10}/g, "$&\r\n"),
    `data:text/html;codecs=opus;base64,${sound}`,
    `data:image/png;base64,${base64(SVG)}`,
  ]);
  assert.deepEqual(
    found.map(({ format, bytes }) => [format.type, Buffer.from(bytes)]),
    Array(2).fill(["audio/mpeg", mp3(2)]),
  );
});

test("depth, count and pixels are bounded", () => {
  const picture = base64(png(3, 2));
  const nested = (depth) => `${"[".repeat(depth)}"${picture}"${"]".repeat(depth)}`;
  assert.deepEqual(
    [16, 17, 100_000].map((depth) => findMedia(nested(depth)).length),
    [1, 0, 0],
  );
  assert.equal(find(Array(100).fill(picture)).length, 8);

  const shown = (...files) => find(files.map(base64)).map(({ isShown }) => isShown);
  assert.deepEqual(shown(png(5_000, 5_000, 1), png(3, 2)), [false, true]);
  assert.deepEqual(shown(png(4_000, 3_000, 1), png(4_000, 3_000, 1)), [true, false]);
  assert.deepEqual(shown(gif(5_000, 1), gif(1, 5_000), gif().subarray(0, 25)), [false, false, false]);
  // The first is cut short. In the second, a decoder would read a frame header that a length skips.
  const hidden = hex("ffd8 ffd0 000b ffc0000b08ffffffff ffc0 000b 08 0002 0003 01");
  assert.deepEqual(shown(png(3, 2).subarray(0, 18), hidden), [false, false]);
});

test("only the files are replaced in a text", () => {
  const sound = base64(wav(0.128)).replaceAll("/", "\\/");
  const json = `{"id": 18446744073709551615, "a,\\"": [{}, "x", {"clip": "${sound}"}], "z": 1.0}`;
  const found = findMedia(json);
  assert.equal(found[0].path, 'a,".2.clip');
  assert.equal(withoutMedia(json, found), json.replace(sound, "<WAV, 1 KiB>"));
});

test("a README's picture must be inline, and be what it claims", () => {
  assert.ok(pictureAt(`data:image/png;base64,${base64(png(3, 2))}`));
  for (const url of [
    "https://example.org/a.png",
    `data:image/svg+xml;base64,${base64(SVG)}`,
    `data:image/png;base64,${base64(SVG)}`,
    `data:audio/mpeg;base64,${base64(mp3(2))}`,
    base64(png(3, 2)),
    `data:image/jpeg;base64,${base64(png(3, 2))}`,
    `data:image/png;base64,${base64(png(5_000, 5_000, 1))}`,
  ])
    assert.equal(pictureAt(url), null, url);
});

const SAMPLE = JSON.stringify({ image: base64(png(3, 2)), audio: base64(wav(0.1)), speed: 2 });

test("the form shows no base64, and sends the files intact", () => {
  const draft = fromSample(SAMPLE);
  assert.deepEqual(JSON.parse(draft.text), { image: "<file 1>", audio: "<file 2>", speed: 2 });
  assert.deepEqual(JSON.parse(toJson(draft)), JSON.parse(SAMPLE));

  const pasted = base64(png(5, 5));
  const edited = withText(draft, `["<file 2>", "${pasted}", "<file 9>"]`);
  assert.equal(edited.text, '["<file 2>", "<file 3>", "<file 9>"]');
  assert.deepEqual(JSON.parse(toJson(edited)), [base64(wav(0.1)), pasted, "<file 9>"]);
});

test("a chosen file must be of the sample's kind, and fit into the input", async () => {
  const draft = fromSample(SAMPLE);
  const slot = slotsOf(draft)[1];
  const room = roomFor(draft, slot.index, 4_096);
  const sizeWith = (bytes) =>
    JSON.stringify({ ...JSON.parse(SAMPLE), audio: base64(Buffer.alloc(bytes)) }).length;
  assert.ok(sizeWith(room) <= 4_096 && sizeWith(room + 1) > 4_096);

  const choose = (bytes) => readChosen(new Blob([bytes]), slot, room);
  assert.deepEqual(Buffer.from((await choose(wav(0.2))).bytes), wav(0.2));
  assert.match(await choose(wav(1)), /too large\. It has 7\.9 KiB, and at most 2\.9 KiB fit/);
  assert.equal(await choose(png(3, 2)), "This file is not WAV, FLAC, Ogg, MP3, M4A, MP4 or WebM.");
});

test("a sample's files are sent as they were written, and a chosen file keeps an address's form", async () => {
  const sample = [`data:image/png;name=a;base64,${base64(png(3, 2))}`, `${base64(wav(0.01))}\n`];
  const draft = fromSample(JSON.stringify(sample));
  assert.deepEqual(JSON.parse(toJson(draft)), sample);

  const [picture, sound] = slotsOf(draft);
  const files = [
    await readChosen(new Blob([gif()]), picture, 999),
    await readChosen(new Blob([mp3(1)]), sound, 999),
  ];
  assert.deepEqual(JSON.parse(toJson({ ...draft, files })), [
    `data:image/gif;base64,${base64(gif())}`,
    base64(mp3(1)),
  ]);
});

test("a long key does not lengthen every path below it", () => {
  const json = JSON.stringify({ ["k".repeat(10_000)]: ["", ""] });
  assert.deepEqual(
    [...jsonStrings(json)].map(({ path }) => path.length),
    [66, 66],
  );
});
