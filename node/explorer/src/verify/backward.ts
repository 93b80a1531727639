/** Follows the Merkle paths of a backward proof (docs/spec/proofs.md, docs/spec/proto/history.proto). */

import { equal } from "./bytes.ts";
import { followPath, type MerkleTrace } from "./merkle.ts";
import { decodeRowFigures, decodeRowOwner } from "./messages.ts";
import type { BackwardProof, Leaf } from "./proof-file.ts";
import { orNull, rootBytes, Row } from "./protobuf.ts";
import type { Proven } from "./proven.ts";
import { Refusal, type LeafName } from "./refusal.ts";
import { decodePayoutOutcome } from "./result-header.ts";

const HEADER_FIELDS = { extensions: 7, erasRoot: 3, epochsRoot: 4 };
const ERA_FIELDS = { epochsRoot: 6, payRoot: 7 };

function checkPath(name: LeafName, { row, merkle }: Leaf, root: Uint8Array): MerkleTrace {
  const path = followPath(row, merkle);
  if (path && equal(path.root, root)) return path;
  throw new Refusal("merkle", `the ${name}'s Merkle path does not lead to its root`, name);
}

function checkResultPath(name: "header" | "claim", leaf: Leaf, root: Uint8Array): MerkleTrace {
  if ((leaf.merkle.index === 0n) === (name === "header")) return checkPath(name, leaf, root);
  throw new Refusal("merkle", `the ${name} cannot be leaf ${leaf.merkle.index} of a result`, name);
}

function readRow<T>(name: LeafName, { row }: Leaf, read: (row: Row) => T): T {
  const value = orNull(() => read(new Row(row)));
  if (value !== null) return value;
  throw new Refusal("row", `the ${name}'s row is malformed, or lacks a field that the proof needs`, name);
}

const headerRoot = (header: Leaf, root: "erasRoot" | "epochsRoot") =>
  readRow("header", header, (row) =>
    rootBytes(new Row(row.bytes(HEADER_FIELDS.extensions)).bytes(HEADER_FIELDS[root], 36)),
  );

const readEra = (era: Leaf, root: keyof typeof ERA_FIELDS) =>
  readRow("era", era, (row) => ({
    first: row.uint(1),
    last: row.uint(2),
    root: row.bytes(ERA_FIELDS[root], 32),
  }));

const readEpoch = (epoch: Leaf) =>
  readRow("epoch", epoch, (row) => ({ epoch: row.uint(1), time: row.uint(2), resultRoot: row.bytes(4, 32) }));

const readPay = (claim: Leaf) =>
  readRow("claim", claim, (row) => ({
    coldkey: row.bytes(1, 32),
    pay: { mining: row.uint(2), validating: row.uint(3), delegators: row.uint(4), share: row.uint(5) },
  }));

/** The caller must have compared the proof's cut with the checkpoint. */
export function verifyBackward({ start: cut, leaves }: BackwardProof): Proven {
  const { header, era, epoch, claim } = leaves;
  const paths: Proven["paths"] = { header: checkResultPath("header", header, cut.resultRoot) };
  if (era) paths.era = checkPath("era", era, headerRoot(header, "erasRoot"));
  if (era && !epoch) {
    const { root, ...span } = readEra(era, "payRoot");
    paths.claim = checkPath("claim", claim, root);
    return { era: span, ...readPay(claim), cut, paths, tallies: [] };
  }
  if (epoch) {
    const root = era ? readEra(era, "epochsRoot").root : headerRoot(header, "epochsRoot");
    paths.epoch = checkPath("epoch", epoch, root);
  }
  const { epoch: number, time, resultRoot } = epoch ? readEpoch(epoch) : cut;
  paths.claim = checkResultPath("claim", claim, resultRoot);
  const owner = decodeRowOwner(claim.row);
  if (!owner) throw new Refusal("row", "the row is not a valid result row", "claim");
  const figures = decodeRowFigures(claim.row);
  // The header's burn and standings describe only the checkpoint's own epoch.
  const payout = epoch ? null : decodePayoutOutcome(header.row);
  return { ...owner, epoch: number, time, figures, payout, cut, paths, tallies: [] };
}
