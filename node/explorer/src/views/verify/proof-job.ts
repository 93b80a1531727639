// One verification, from the source of a proof to its outcome.
import { useLayoutEffect, useState } from "preact/hooks";
import { toApiError, type ApiError } from "../../api/client.ts";
import { useNode, useStatus, useSubnet } from "../../api/hooks.ts";
import { parseIndex } from "../../app/router.ts";
import { encodeAddress } from "../../verify/address.ts";
import { toHex } from "../../verify/bytes.ts";
import { formatCheckpoint, type Checkpoint } from "../../verify/checkpoint.ts";
import { Pacer, type Progress } from "../../verify/pacer.ts";
import { FILE_BYTES_MAX, parseProof, type Proof } from "../../verify/proof-file.ts";
import { verifyProof } from "../../verify/proof.ts";
import type { Proven } from "../../verify/proven.ts";
import { check, Refusal } from "../../verify/refusal.ts";
import { fetchProof, nodeCheckpoint, proofQuery, resolvePayout } from "./fetch-proof.ts";
import type { NodeState, Payout, PayoutQuery } from "./fetch-proof.ts";

export type Source = File | PayoutQuery;

/** Where the checkpoint came from. Only the user's can be independent of the proof. */
export type Origin = "user" | "node" | "file";

/** A proof that was read, and the checkpoint it was checked against. */
export interface Basis {
  proof: Proof;
  checkpoint: Checkpoint;
  origin: Origin;
}

export interface Outcome {
  file: File;
  /** Undefined if the file could not be read. */
  basis: Basis | undefined;
  result: Proven | Refusal;
}

interface Context {
  checkpoint: Checkpoint | null;
  state: NodeState;
  signal: AbortSignal;
  pacer: Pacer;
}

async function basisOf(proof: Proof, { checkpoint, state, signal }: Context): Promise<Basis> {
  if (checkpoint) return { proof, checkpoint, origin: "user" };
  const isLocal = toHex(proof.subnet) === state.subnet.subnet;
  const own = isLocal ? await nodeCheckpoint(proof.stated.epoch, state, signal) : null;
  return { proof, checkpoint: own ?? proof.stated, origin: own ? "node" : "file" };
}

/** A node could answer with a valid proof of some other payout. */
function checkAsked(proven: Proven, { epoch, key, isEra }: Payout, state: NodeState): void {
  const sent = "the node sent a proof for";
  const hasEra = "era" in proven;
  check(toHex(proven.cut.subnet) === state.subnet.subnet, "subnet", `${sent} another subnet`);
  check(hasEra === isEra, "claim", `${sent} ${hasEra ? "a whole era" : "a single payout"}`);
  const { first, last } = hasEra ? proven.era : { first: proven.epoch, last: proven.epoch };
  const span = hasEra ? `epochs ${first} to ${last}` : `epoch ${first}`;
  check(first <= epoch && epoch <= last, "claim", `${sent} ${span} instead of epoch ${epoch}`);
  const found = encodeAddress(hasEra ? proven.coldkey : proven.hotkey);
  check(found === key, hasEra ? "claim" : "hotkey", `${sent} ${found} instead of ${key}`);
}

async function verifyFile(file: File, context: Context, also?: (proven: Proven) => void): Promise<Outcome> {
  let basis: Basis | undefined;
  try {
    const bytes = new Uint8Array(await file.slice(0, FILE_BYTES_MAX + 1).arrayBuffer());
    basis = await basisOf(await parseProof(bytes, context.pacer), context);
    const proven = await verifyProof(basis.proof, basis.checkpoint, context.pacer);
    also?.(proven);
    return { file, basis, result: proven };
  } catch (error) {
    if (error instanceof Refusal) return { file, basis, result: error };
    throw error;
  }
}

async function verifyPayout(query: PayoutQuery, context: Context): Promise<Outcome> {
  const { checkpoint, state, signal } = context;
  const payout = await resolvePayout(query, state, signal);
  const body = await fetchProof(payout, await proofQuery(payout, checkpoint, state, signal), signal);
  const file = new File(
    [body],
    `proof-${payout.isEra ? "era-" : ""}${payout.epoch}-${payout.key.slice(0, 8)}.json`,
  );
  return verifyFile(file, context, (proven) => {
    checkAsked(proven, payout, state);
    if ("era" in proven) return;
    const { uid } = proven;
    const isAskedUid = (parseIndex(query.owner) ?? uid) === uid;
    check(isAskedUid, "hotkey", `the node sent a proof for uid ${uid} instead of uid ${query.owner}`);
  });
}

export interface Job {
  progress?: Progress;
  outcome?: Outcome;
  error?: ApiError;
}

/** Verifies the source, and starts over when it or the checkpoint changes. Null without a source. */
export function useProofJob(source: Source | null, checkpoint: Checkpoint | null): Job | null {
  const state = { subnet: useSubnet(), node: useNode(), latest: useStatus().epoch };
  const key = checkpoint && formatCheckpoint(checkpoint);
  const [job, setJob] = useState<Job & { source?: Source; key?: string | null }>({});
  useLayoutEffect(() => {
    if (!source) return;
    const controller = new AbortController();
    const { signal } = controller;
    const report = (next: Job) => signal.aborted || setJob({ ...next, source, key });
    const context = {
      checkpoint,
      state,
      signal,
      pacer: new Pacer((progress) => report({ progress }), signal),
    };
    (source instanceof File ? verifyFile(source, context) : verifyPayout(source, context)).then(
      (outcome) => report({ outcome }),
      (error: unknown) => report({ error: toApiError(error) }),
    );
    return () => controller.abort();
  }, [source, key]);
  return source && (job.source === source && job.key === key ? job : {});
}
