/** Verifies a parsed proof against a checkpoint, in the order of docs/spec/proofs.md. */

import type { PayoutOutcome } from "../api/types.ts";
import { encodeAddress } from "./address.ts";
import { verifyBackward } from "./backward.ts";
import { equal, fromHex, toHex } from "./bytes.ts";
import type { Checkpoint } from "./checkpoint.ts";
import { followPath } from "./merkle.ts";
import { decodeRowFigures, decodeRowOwner } from "./messages.ts";
import type { Certificate, Committee, Cut } from "./messages.ts";
import type { Pacer } from "./pacer.ts";
import { ROW_BYTES_MAX, type ForwardProof, type Link, type Proof } from "./proof-file.ts";
import { uintField } from "./protobuf.ts";
import type { Proven, Tally } from "./proven.ts";
import { check, Refusal } from "./refusal.ts";
import { decodePayoutOutcome } from "./result-header.ts";
import { signedMessage, verifyStrict } from "./signature.ts";

const VOTE_KIND = 21;
const PRECOMMIT = 2n;

function checkStart({ stated, start, subnet }: Proof, checkpoint: Checkpoint): void {
  check(
    stated.epoch === checkpoint.epoch && stated.cut === checkpoint.cut,
    "checkpoint",
    `the proof starts from epoch ${stated.epoch}, cut ${stated.cut}, which is not the checkpoint`,
  );
  check(
    start.epoch === stated.epoch && toHex(start.id) === stated.cut,
    "checkpoint_cut",
    "the checkpoint's cut does not match the id or epoch stated in the file",
  );
  check(equal(start.subnet, subnet), "subnet", `the cut of epoch ${start.epoch} belongs to another subnet`);
}

function checkSuccession(before: Cut, { subnet, epoch, prev }: Cut): void {
  check(equal(subnet, before.subnet), "subnet", `the cut of epoch ${epoch} belongs to another subnet`);
  check(epoch === before.epoch + 1n, "epoch", `epoch ${before.epoch} is followed by a cut of epoch ${epoch}`);
  check(equal(prev, before.id), "prev", `the cut of epoch ${epoch} does not link to the previous cut`);
}

/** The committee of a link: its own members, or else those given most recently. */
function committeeOf(link: Link, before: Cut, recent: Committee | null): Committee {
  const committee = link.committee ?? recent;
  if (committee && equal(committee.root, before.nextCommitteeRoot)) return committee;
  const subject = `the committee of epoch ${link.cut.epoch}`;
  throw link.committee
    ? new Refusal("committee", `${subject} does not match the previous cut`)
    : new Refusal("committee_missing", `${subject} is missing`);
}

function countStake({ epoch, signatures }: Certificate, { stakes, total }: Committee): Tally {
  let signed = 0n;
  for (const { signer } of signatures) {
    const stake = stakes.get(toHex(signer));
    if (stake === undefined) {
      throw new Refusal(
        "signer",
        `signer ${encodeAddress(signer)} is not in the committee of epoch ${epoch}`,
      );
    }
    signed += stake;
  }
  check(
    3n * signed > 2n * total,
    "quorum",
    `${signed} of ${total} rao signed for epoch ${epoch}, which is not a quorum`,
  );
  return { epoch, signers: signatures.length, members: stakes.size, signed, total };
}

function precommit(subnet: Uint8Array, { epoch, round, cut }: Certificate): Uint8Array {
  const numbers = [uintField(1, PRECOMMIT), uintField(2, epoch), uintField(3, round)].flat();
  return signedMessage(subnet, VOTE_KIND, Uint8Array.of(...numbers, (4 << 3) | 2, cut.length, ...cut));
}

async function checkCertificate(
  certificate: Certificate,
  { epoch, id, subnet }: Cut,
  committee: Committee,
  tick: () => Promise<void>,
): Promise<Tally> {
  const subject = `the certificate of epoch ${epoch}`;
  check(certificate.epoch === epoch, "certificate_epoch", `${subject} is for epoch ${certificate.epoch}`);
  check(equal(certificate.cut, id), "certificate_cut", `${subject} is for another cut`);
  const tally = countStake(certificate, committee);
  const message = precommit(subnet, certificate);
  for (const { signer, signature } of certificate.signatures) {
    if (!verifyStrict(signer, message, signature)) {
      throw new Refusal(
        "signature",
        `the signature of ${encodeAddress(signer)} for epoch ${epoch} is invalid`,
      );
    }
    await tick();
  }
  return tally;
}

async function checkLinks({ start, links }: ForwardProof, pacer: Pacer): Promise<Tally[]> {
  const tallies: Tally[] = [];
  let before = start;
  let committee: Committee | null = null;
  for (const [at, link] of links.entries()) {
    const { cut, certificate } = link;
    const tick = () => pacer.tick("checking", at / links.length);
    checkSuccession(before, cut);
    committee = committeeOf(link, before, committee);
    if (certificate) {
      tallies.push(await checkCertificate(certificate, cut, committee, tick));
    } else {
      const isCoveredLater = at + 1 < links.length && equal(cut.nextCommitteeRoot, committee.root);
      check(isCoveredLater, "certificate_missing", `the certificate of epoch ${cut.epoch} is missing`);
    }
    before = cut;
    await tick();
  }
  return tallies;
}

function checkClaim({ epoch, hotkey, row: hex, merkle }: ForwardProof["claim"], cut: Cut) {
  check(
    epoch === cut.epoch,
    "claim",
    `the row is for epoch ${epoch}, but the last cut is for epoch ${cut.epoch}`,
  );
  check(hex.length <= 2 * ROW_BYTES_MAX, "row", "the row is larger than 4,096 bytes");
  const row = fromHex(hex);
  const owner = decodeRowOwner(row);
  check(owner !== null, "row", "the row is not a valid result row");
  check(
    equal(owner.hotkey, hotkey),
    "hotkey",
    `the row belongs to another hotkey, ${encodeAddress(owner.hotkey)}`,
  );
  // Leaf 0 is the header of the result, not a row.
  const path = merkle.index > 0n ? followPath(row, merkle) : null;
  check(
    path !== null && equal(path.root, cut.resultRoot),
    "merkle",
    `the row's Merkle path does not lead to the result root of epoch ${epoch}`,
  );
  return { ...owner, epoch, time: cut.time, figures: decodeRowFigures(row), paths: { claim: path } };
}

function checkHeader({ header }: ForwardProof, cut: Cut): PayoutOutcome | null {
  if (!header) return null;
  const row = fromHex(header.row);
  const path = header.merkle.index === 0n ? followPath(row, header.merkle) : null;
  check(
    path !== null && equal(path.root, cut.resultRoot),
    "merkle",
    `the header's Merkle path does not lead to the result root of epoch ${cut.epoch}`,
  );
  return decodePayoutOutcome(row);
}

/** Returns what the proof shows to somebody who trusts `checkpoint`, or throws a `Refusal`. */
export async function verifyProof(proof: Proof, checkpoint: Checkpoint, pacer: Pacer): Promise<Proven> {
  checkStart(proof, checkpoint);
  if ("leaves" in proof) return verifyBackward(proof);
  const tallies = await checkLinks(proof, pacer);
  const cut = proof.links.at(-1)?.cut ?? proof.start;
  return { ...checkClaim(proof.claim, cut), payout: checkHeader(proof, cut), cut, tallies };
}
