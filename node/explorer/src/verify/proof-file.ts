/** Reads a proof file: the checks of docs/spec/proofs.md that need no checkpoint, in their order. */

import { fromHex } from "./bytes.ts";
import type { Checkpoint } from "./checkpoint.ts";
import { JsonReader, quote } from "./json-reader.ts";
import { decodeCertificate, decodeCommittee, decodeCut, decodeMerklePath } from "./messages.ts";
import type { Certificate, Committee, Cut, MerklePath } from "./messages.ts";
import type { Pacer } from "./pacer.ts";
import { ensure, NotCanonical } from "./protobuf.ts";
import { check, LEAF_NAMES, Refusal, type LeafName } from "./refusal.ts";
import { decodeText } from "./text.ts";

export const FILE_BYTES_MAX = 64 << 20;
export const LINKS_MAX = 65_536;
export const ROW_BYTES_MAX = 4096;
const PART_BYTES_MAX = 256 << 10;
const SCHEMA = "ganglion/proof/1";
const BACKWARD_SCHEMA = "ganglion/proof/2";

export interface Link {
  cut: Cut;
  certificate: Certificate | null;
  committee: Committee | null;
}

interface ProofStart {
  subnet: Uint8Array;
  /** The checkpoint that the file names. Nothing vouches for it. */
  stated: Checkpoint;
  start: Cut;
}

export interface ForwardProof extends ProofStart {
  links: Link[];
  /** The row stays in hex until its length has been checked. */
  claim: { epoch: bigint; hotkey: Uint8Array; row: string; merkle: MerklePath };
  /** The header of the same result, which nodes add under `[payout]`. */
  header: { row: string; merkle: MerklePath } | null;
}

export interface Leaf {
  row: Uint8Array;
  merkle: MerklePath;
}

export interface BackwardProof extends ProofStart {
  leaves: { header: Leaf; era?: Leaf; epoch?: Leaf; claim: Leaf };
}

export type Proof = ForwardProof | BackwardProof;

interface LeafText {
  row: string;
  merkle: string;
}

interface LinkText {
  cut: string;
  certificate?: string;
  committee?: string;
}

/** The keys of both schemas, because `schema` may come last in the file. */
interface ProofText {
  schema: string;
  subnet: string;
  checkpoint: { epoch: bigint; cut_id: string; cut: string };
  links?: LinkText[];
  claim: LeafText & { epoch?: bigint; hotkey?: string };
  header?: LeafText;
  era?: LeafText;
  epoch?: LeafText;
  /** A hint for verifiers that read a chain. */
  anchor?: string;
}

type Form<T> = { [Key in keyof T]-?: () => T[Key] | Promise<T[Key]> };

/** Reads an object that has the keys of `form` and no others. */
async function readObject<T>(json: JsonReader, form: Form<T>, optional: string[] = []): Promise<T> {
  const found: Partial<T> = {};
  for (const key of json.keys()) {
    if (!Object.hasOwn(form, key)) json.fail(`unknown key ${quote(key)}`);
    found[key as keyof T] = await form[key as keyof T]();
  }
  const missing = Object.keys(form).find((key) => !(key in found) && !optional.includes(key));
  if (missing) json.fail(`the key "${missing}" is missing`);
  return found as T;
}

async function readJson(text: string, pacer: Pacer): Promise<ProofText> {
  const json = new JsonReader(text);
  const string = () => json.string();
  const epoch = () => json.u64();
  const leaf = () => readObject<LeafText>(json, { row: string, merkle: string });
  async function links(): Promise<LinkText[]> {
    const form = { cut: string, certificate: string, committee: string };
    const all: LinkText[] = [];
    for (const index of json.items()) {
      const link = await readObject<LinkText>(json, form, ["certificate", "committee"]);
      // One link beyond the limit is enough to refuse the file, once the rest is known to be JSON.
      if (index <= LINKS_MAX) all.push(link);
      await pacer.tick("reading", json.position / text.length);
    }
    return all;
  }
  const file = await readObject<ProofText>(
    json,
    {
      schema: string,
      subnet: string,
      checkpoint: () => readObject(json, { epoch, cut_id: string, cut: string }),
      links,
      claim: () =>
        readObject<ProofText["claim"]>(json, { epoch, hotkey: string, row: string, merkle: string }, [
          "epoch",
          "hotkey",
        ]),
      header: leaf,
      era: leaf,
      epoch: leaf,
      anchor: string,
    },
    ["links", "header", "era", "epoch", "anchor"],
  );
  json.end();
  return file;
}

function required<T>(key: string, value: T | undefined): T {
  check(value !== undefined, "json", `the key "${key}" is missing`);
  return value;
}

function checkAbsent(values: Record<string, unknown>): void {
  for (const [key, value] of Object.entries(values))
    check(value === undefined, "json", `unknown key "${key}"`);
}

function checkHex(field: string, text = "", bytes = text.length >> 1): void {
  const isValid = text.length === 2 * bytes && !/[^0-9a-f]/.test(text);
  check(isValid, "hex", `invalid ${field}: expected lowercase hex of the correct length`);
}

async function checkAllHex(file: ProofText, pacer: Pacer): Promise<void> {
  const { subnet, checkpoint, links = [], claim } = file;
  checkHex("subnet", subnet, 32);
  checkHex("checkpoint.cut_id", checkpoint.cut_id, 32);
  checkHex("checkpoint.cut", checkpoint.cut);
  for (const [at, link] of links.entries()) {
    for (const part of ["cut", "certificate", "committee"] as const)
      checkHex(`links[${at}].${part}`, link[part]);
    await pacer.tick("reading", 1);
  }
  if (claim.hotkey !== undefined) checkHex("claim.hotkey", claim.hotkey, 32);
  for (const name of LEAF_NAMES) {
    checkHex(`${name}.row`, file[name]?.row);
    checkHex(`${name}.merkle`, file[name]?.merkle);
  }
}

function decodePart<T>(field: string, hex: string, decode: (bytes: Uint8Array) => T): T {
  try {
    ensure(hex.length <= 2 * PART_BYTES_MAX, "it is larger than 256 KiB");
    return decode(fromHex(hex));
  } catch (error) {
    if (!(error instanceof NotCanonical)) throw error;
    throw new Refusal("encoding", `${field} is not canonical: ${error.message}`);
  }
}

function decodeLink(link: LinkText, at: number): Link {
  function optional<T>(part: keyof LinkText, decode: (bytes: Uint8Array) => T): T | null {
    const hex = link[part];
    return hex === undefined ? null : decodePart(`links[${at}].${part}`, hex, decode);
  }
  return {
    cut: decodePart(`links[${at}].cut`, link.cut, decodeCut),
    certificate: optional("certificate", decodeCertificate),
    committee: optional("committee", decodeCommittee),
  };
}

function decodeStart({ subnet, checkpoint }: ProofText): ProofStart {
  return {
    subnet: fromHex(subnet),
    stated: { epoch: checkpoint.epoch, cut: checkpoint.cut_id },
    start: decodePart("checkpoint.cut", checkpoint.cut, decodeCut),
  };
}

async function decodeForward(file: ProofText, pacer: Pacer): Promise<ForwardProof> {
  const { schema, claim, header } = file;
  const texts = required("links", file.links);
  const [epoch, hotkey] = [required("claim.epoch", claim.epoch), required("claim.hotkey", claim.hotkey)];
  checkAbsent({ era: file.era, epoch: file.epoch, anchor: file.anchor });
  check(schema === SCHEMA, "schema", `unsupported proof schema ${quote(schema)}: expected "${SCHEMA}"`);
  check(texts.length <= LINKS_MAX, "bounds", "the file has more than 65,536 epochs");
  await checkAllHex(file, pacer);
  const start = decodeStart(file);
  const links: Link[] = [];
  for (const [at, link] of texts.entries()) {
    links.push(decodeLink(link, at));
    await pacer.tick("decoding", at / texts.length);
  }
  const merkle = decodePart("claim.merkle", claim.merkle, decodeMerklePath);
  return {
    ...start,
    links,
    claim: { epoch, hotkey: fromHex(hotkey), row: claim.row, merkle },
    header: header
      ? { ...header, merkle: decodePart("header.merkle", header.merkle, decodeMerklePath) }
      : null,
  };
}

function decodeLeaf(name: LeafName, { row, merkle }: LeafText): Leaf {
  check(row.length <= 2 * ROW_BYTES_MAX, "encoding", `${name}.row is larger than 4,096 bytes`);
  return { row: fromHex(row), merkle: decodePart(`${name}.merkle`, merkle, decodeMerklePath) };
}

async function decodeBackward(file: ProofText, pacer: Pacer): Promise<BackwardProof> {
  const { links, era, epoch, claim } = file;
  const header = required("header", file.header);
  checkAbsent({ links, "claim.epoch": claim.epoch, "claim.hotkey": claim.hotkey });
  await checkAllHex(file, pacer);
  return {
    ...decodeStart(file),
    leaves: {
      header: decodeLeaf("header", header),
      era: era && decodeLeaf("era", era),
      epoch: epoch && decodeLeaf("epoch", epoch),
      claim: decodeLeaf("claim", claim),
    },
  };
}

/** Parses a proof file, or throws a `Refusal`. */
export async function parseProof(bytes: Uint8Array, pacer: Pacer): Promise<Proof> {
  check(bytes.length <= FILE_BYTES_MAX, "size", "the file is larger than 64 MiB");
  const text = decodeText(bytes);
  check(text !== null, "json", "the file is not UTF-8 text");
  const file = await readJson(text, pacer);
  return file.schema === BACKWARD_SCHEMA ? decodeBackward(file, pacer) : decodeForward(file, pacer);
}
