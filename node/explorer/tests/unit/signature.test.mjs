import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";

import { ed25519, ED25519_TORSION_SUBGROUP } from "@noble/curves/ed25519.js";
import { bytesToNumberLE, numberToBytesLE } from "@noble/curves/utils.js";

import { load } from "./support/load.mjs";
import { join } from "./support/wire.mjs";

const { verifyStrict } = await load("verify/signature.ts");
const { BASE, ZERO, Fn } = ed25519.Point;
const MESSAGE = join("message");
const TORSION = ED25519_TORSION_SUBGROUP.map((hex) => ed25519.Point.fromHex(hex)).filter(
  (point) => !point.is0(),
);

/** Signs with chosen scalars, and adds `offset` to the point R. */
function sign({ secret = 11n, nonce = 13n, offset = ZERO }) {
  const key = BASE.multiplyUnsafe(secret).toBytes();
  const r = BASE.multiplyUnsafe(nonce).add(offset).toBytes();
  const challenge = bytesToNumberLE(
    createHash("sha512")
      .update(join(r, key, MESSAGE))
      .digest(),
  );
  return { key, signature: join(r, numberToBytesLE((nonce + challenge * secret) % Fn.ORDER, 32)) };
}

test("an ordinary signature is valid for its message only", () => {
  const { key, signature } = sign({});
  assert.equal(verifyStrict(key, MESSAGE, signature), true);
  assert.equal(verifyStrict(key, join("other"), signature), false);
});

test("a signature that only the cofactored equation accepts is invalid", () => {
  for (const offset of TORSION) {
    const { key, signature } = sign({ offset });
    assert.equal(ed25519.verify(signature, MESSAGE, key), true);
    assert.equal(verifyStrict(key, MESSAGE, signature), false);
  }
});

test("a key or an R of small order is invalid although the equation is true", () => {
  for (const { key, signature } of [sign({ secret: 0n }), sign({ nonce: 0n })]) {
    assert.equal(verifyStrict(key, MESSAGE, signature), false);
  }
});
