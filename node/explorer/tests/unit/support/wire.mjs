// Encoders for test data, written from the specification and independent of the code under test.

import { ed25519 } from "@noble/curves/ed25519.js";
import { blake3 } from "@noble/hashes/blake3.js";

export const SUBNET = Buffer.alloc(32, 1);
const SECRET = Buffer.alloc(32, 2);
export const HOTKEY = Buffer.from(ed25519.getPublicKey(SECRET));

export const join = (...parts) => Buffer.concat(parts.map((part) => Buffer.from(part)));
export const digest = (...parts) => Buffer.from(blake3(join(...parts)));
export const bigEndian = (value, bytes = 8) =>
  Buffer.from(value.toString(16).padStart(2 * bytes, "0"), "hex");
export const tagged = (tag, ...parts) =>
  digest(tag, [0], ...parts.flatMap((part) => [bigEndian(part.length), part]));

function varint(number) {
  const value = BigInt(number);
  return value < 128n ? [Number(value)] : [Number(value % 128n) + 128, ...varint(value / 128n)];
}

/** A protobuf message from an object of field numbers. Zeros are omitted. */
export function message(fields) {
  const encode = ([number, value]) =>
    Buffer.isBuffer(value)
      ? join(varint(number * 8 + 2), varint(value.length), value)
      : join(varint(number * 8), varint(value));
  return join(
    ...Object.entries(fields)
      .filter(([, value]) => value)
      .map(encode),
  );
}

export function sign(kind, body) {
  const hash = digest("ganglion/item", bigEndian(1, 4), SUBNET, bigEndian(kind, 4), body);
  return Buffer.from(ed25519.sign(join("ganglion/1 ", hash), SECRET));
}

/**
 * A proof of `count` links after the epoch `first`, in a subnet of one validator. `fields` extend its row.
 * It also proves `headerRow`, if that is given.
 */
export function makeProof(count, first = 0n, fields = {}, headerRow = null) {
  const row = message({ 1: 7, 2: HOTKEY, 3: HOTKEY, 4: 2n ** 60n + 1n, ...fields });
  const header = digest([0], headerRow ?? "header");
  const root = digest([2], bigEndian(2), digest([1], header, digest([0], row)));
  const committeeRoot = tagged("ganglion/committee", join(HOTKEY, bigEndian(5)));
  const zero = Buffer.alloc(32);
  const cuts = [];
  let id = zero;
  for (let at = 0n; at <= count; at++) {
    cuts.push(message({ 1: SUBNET, 2: first + at, 3: id, 7: zero, 8: root, 9: zero, 10: committeeRoot }));
    id = tagged("ganglion/cut", cuts.at(-1));
  }
  const epoch = first + BigInt(count);
  const vote = message({ 1: HOTKEY, 2: sign(21, message({ 1: 2, 2: epoch, 3: 300, 4: id })) });
  const links = cuts.slice(1).map((cut) => ({ cut: cut.toString("hex") }));
  links[0].committee = message({ 1: message({ 1: HOTKEY, 2: 5 }) }).toString("hex");
  links.at(-1).certificate = message({ 1: epoch, 2: 300, 3: id, 4: vote }).toString("hex");
  const checkpoint = { epoch: first, cut: tagged("ganglion/cut", cuts[0]).toString("hex") };
  const merkle = message({ 1: 1, 2: 2, 3: header });
  const headerPath = message({ 2: 2, 3: digest([0], row) }).toString("hex");
  const extra = headerRow
    ? `"header": {"row": "${headerRow.toString("hex")}", "merkle": "${headerPath}"},`
    : "";
  const text = `{"schema": "ganglion/proof/1", "subnet": "${SUBNET.toString("hex")}",
    "checkpoint": {"epoch": ${first}, "cut_id": "${checkpoint.cut}", "cut": "${cuts[0].toString("hex")}"},
    "links": ${JSON.stringify(links)},${extra}
    "claim": {"epoch": ${epoch}, "hotkey": "${HOTKEY.toString("hex")}",
      "row": "${row.toString("hex")}", "merkle": "${merkle.toString("hex")}"}}`;
  return { text, checkpoint };
}

/** A receipt item in hex, for a call by `HOTKEY` with the nonce 2^64 - 1. */
export function makeReceipt(service, request, output) {
  const requestDigest = tagged(
    "ganglion/task-request",
    HOTKEY,
    Buffer.alloc(8, 255),
    join(service),
    join(request),
  );
  const body = message({ 1: HOTKEY, 2: requestDigest, 3: digest(output), 4: 1_000 });
  return message({ 1: 1, 2: SUBNET, 3: 23, 4: body, 5: sign(23, body) }).toString("hex");
}
