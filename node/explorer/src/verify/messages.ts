/** The messages in a proof file (docs/spec/proto/proofs.proto). */

import { concatBytes } from "@noble/hashes/utils.js";
import { compare, taggedHash, toHex, u64 } from "./bytes.ts";
import { decode, ensure, Message, orNull } from "./protobuf.ts";

const MEMBERS_MAX = 256;
const CUT_ITEMS_MAX = 6400;
const SIBLINGS_MAX = 64;
const STAKE_BOUND = (1n << 62n) - 1n;
/** By their numbers, from 1. */
const MARKING_STATUSES = ["warming_up", "exempt", "suspended", "observed", "enforced"];

export interface Cut {
  id: Uint8Array;
  subnet: Uint8Array;
  epoch: bigint;
  prev: Uint8Array;
  time: bigint;
  resultRoot: Uint8Array;
  nextCommitteeRoot: Uint8Array;
}

export interface Certificate {
  epoch: bigint;
  round: bigint;
  cut: Uint8Array;
  signatures: { signer: Uint8Array; signature: Uint8Array }[];
}

export interface Committee {
  root: Uint8Array;
  /** Stake in rao, by hotkey in hex. */
  stakes: Map<string, bigint>;
  total: bigint;
}

export interface MerklePath {
  index: bigint;
  count: bigint;
  siblings: Uint8Array[];
}

export interface RowOwner {
  uid: number;
  hotkey: Uint8Array;
}

/** Amounts are in rao, and fractions are out of 65,535. */
export interface RowFigures {
  coldkey: Uint8Array;
  paid: bigint;
  consensus: number;
  incentive: number;
  dividends: number;
  /** Null without cross-marking. */
  marking: { status: string; factor: number } | null;
}

function ensureAscending(ids: Uint8Array[], name: string): void {
  const isAscending = ids.every((id, at) => compare(ids[at - 1] ?? new Uint8Array(), id) < 0);
  ensure(isAscending, `the ${name} are not strictly ascending`);
}

export function decodeCut(bytes: Uint8Array): Cut {
  return decode(bytes, (cut) => {
    const [subnet, epoch, prev] = [cut.bytes(1, 32), cut.uint(2), cut.bytes(3, 32)];
    ensureAscending(cut.repeated(4, MEMBERS_MAX, 32), "lists");
    ensureAscending(cut.repeated(5, CUT_ITEMS_MAX, 32), "items");
    const time = cut.uint(6);
    cut.bytes(7, 32); // The registry digest.
    const resultRoot = cut.bytes(8, 32);
    cut.bytes(9, 32); // The state root.
    const nextCommitteeRoot = cut.bytes(10, 32);
    const id = taggedHash("ganglion/cut", [bytes]);
    return { id, subnet, epoch, prev, time, resultRoot, nextCommitteeRoot };
  });
}

export function decodeCertificate(bytes: Uint8Array): Certificate {
  return decode(bytes, (certificate) => {
    const [epoch, round, cut] = [certificate.uint(1), certificate.uint(2, 32n), certificate.bytes(3, 32)];
    const signatures = certificate
      .repeated(4, MEMBERS_MAX)
      .map((entry) => decode(entry, (vote) => ({ signer: vote.bytes(1, 32), signature: vote.bytes(2, 64) })));
    ensureAscending(
      signatures.map((vote) => vote.signer),
      "signers",
    );
    return { epoch, round, cut, signatures };
  });
}

export function decodeCommittee(bytes: Uint8Array): Committee {
  const members = decode(bytes, (committee) => committee.repeated(1, MEMBERS_MAX)).map((entry) =>
    decode(entry, (member) => ({ hotkey: member.bytes(1, 32), stake: member.uint(2) })),
  );
  ensure(members.length > 0, "it has no members");
  ensureAscending(
    members.map((member) => member.hotkey),
    "members",
  );
  ensure(
    members.every((member) => member.stake > 0n),
    "a member has no stake",
  );
  const total = members.reduce((sum, member) => sum + member.stake, 0n);
  ensure(total < STAKE_BOUND, "the total stake is not below 2^62 - 1");
  const parts = members.map(({ hotkey, stake }) => concatBytes(hotkey, u64(stake)));
  const stakes = new Map(members.map(({ hotkey, stake }) => [toHex(hotkey), stake]));
  return { root: taggedHash("ganglion/committee", parts), stakes, total };
}

export function decodeMerklePath(bytes: Uint8Array): MerklePath {
  return decode(bytes, (path) => {
    const [index, count] = [path.uint(1), path.uint(2)];
    ensure(index < count, "the index is not below the count");
    return { index, count, siblings: path.repeated(3, SIBLINGS_MAX, 32) };
  });
}

/** Fields 1 and 2 of a result row, whatever fields follow. Null if the row is not canonical. */
export function decodeRowOwner(bytes: Uint8Array): RowOwner | null {
  return orNull(() =>
    decode(bytes, (row) => {
      const owner = { uid: Number(row.uint(1, 16n)), hotkey: row.bytes(2, 32) };
      row.skipAfter(2);
      return owner;
    }),
  );
}

/** Fields 1 and 2 of an assessment, whatever fields follow. Null if its layout is unknown. */
function decodeFactor(bytes: Uint8Array): RowFigures["marking"] {
  return orNull(() => {
    const assessment = new Message(bytes);
    const status = MARKING_STATUSES[Number(assessment.uint(1)) - 1];
    ensure(status !== undefined, "the status is unknown");
    return { status, factor: Number(assessment.uint(2, 16n)) };
  });
}

/** The payout in a result row. Null for a row of an unknown layout, which can still be proven. */
export function decodeRowFigures(bytes: Uint8Array): RowFigures | null {
  return orNull(() =>
    decode(bytes, (row) => {
      const fraction = (number: number) => Number(row.uint(number, 16n));
      row.uint(1);
      row.bytes(2);
      const payout = { coldkey: row.bytes(3, 32), paid: row.uint(4) };
      const shares = { consensus: fraction(5), incentive: fraction(6), dividends: fraction(7) };
      const assessment = row.peek(16);
      row.skipAfter(7);
      return { ...payout, ...shares, marking: assessment ? decodeFactor(assessment) : null };
    }),
  );
}
