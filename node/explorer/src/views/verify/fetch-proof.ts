// What the Verify view asks of this node. None of it is trusted.
import { ApiError, get, request } from "../../api/client.ts";
import { hasEras } from "../../api/eras.ts";
import type { EpochCut, EpochDetail, NodeInfo, Subnet } from "../../api/types.ts";
import { parseIndex } from "../../app/router.ts";
import { formatCount } from "../../ui/format.ts";
import { decodeAddress, encodeAddress } from "../../verify/address.ts";
import type { Checkpoint } from "../../verify/checkpoint.ts";
import { LINKS_MAX } from "../../verify/proof-file.ts";

/** Without a checkpoint from the user, a proof starts at genesis only while it stays this short. */
const GENESIS_SPAN = 64;
const RECENT_SPAN = 16;
const PUBLIC_LINKS_MAX = 1_024;
const BUSY_DELAYS_MS = [300, 700, 1_500, 3_000, 5_000];

export interface NodeState {
  subnet: Subnet;
  node: NodeInfo;
  latest: number;
}

/** A payout as the user typed it. An empty epoch means the latest. */
export interface PayoutQuery {
  epoch: string;
  owner: string;
  /** Whether `owner` is a coldkey, whose pay in the era that contains the epoch is wanted. */
  isEra: boolean;
}

export interface Payout {
  epoch: number;
  /** A coldkey for an era, and otherwise a hotkey. */
  key: string;
  isEra: boolean;
}

const invalid = (message: string) => new ApiError(-1, "invalid", message);

const notStored = (epoch: number, { node }: NodeState) =>
  invalid(
    `Epoch ${epoch} is not stored on this node, whose results begin at epoch ${node.first_epoch}. Ask an archive node.`,
  );

function epochOf(text: string, { latest }: NodeState): number {
  const epoch = text === "" ? latest : parseIndex(text);
  if (epoch === null) throw invalid("The epoch must be a whole number.");
  if (latest === 0) throw invalid("No epoch has been certified yet. Try again after the first one.");
  if (epoch === 0) throw invalid("Epoch 0 is genesis, which pays nothing. Choose a later epoch.");
  if (epoch > latest) throw invalid(`This node has not certified epoch ${epoch} yet.`);
  return epoch;
}

/** A uid stands for the hotkey that held it in that epoch. */
export async function resolvePayout(
  query: PayoutQuery,
  state: NodeState,
  signal: AbortSignal,
): Promise<Payout> {
  const epoch = epochOf(query.epoch, state);
  const key = decodeAddress(query.owner.replace(/^(?=[0-9a-f]{64}$)/i, "0x"));
  const { isEra } = query;
  if (key) return { epoch, key: encodeAddress(key), isEra };
  if (isEra) throw invalid("That is not a coldkey. Check the address for typing errors.");
  const uid = parseIndex(query.owner);
  if (uid === null) throw invalid("That is neither a uid nor a hotkey. Check the address for typing errors.");
  if (epoch < state.node.first_epoch) {
    if (!(await hasEras(signal))) throw notStored(epoch, state);
    throw invalid(`This node does not store the uids of epoch ${epoch}. Give the hotkey instead.`);
  }
  const { rows } = await get<EpochDetail>(`v1/epochs/${epoch}`, signal);
  const row = rows.find((one) => one.uid === uid);
  if (!row) throw invalid(`Nobody held uid ${uid} in epoch ${epoch}.`);
  return { epoch, key: row.hotkey, isEra };
}

/** The epoch from which to ask for a proof: the checkpoint's, or else one that keeps the proof short. */
function startEpoch(epoch: number, checkpoint: Checkpoint | null, { node }: NodeState): number {
  const oldest = node.first_epoch > 1 ? node.first_epoch : 0;
  if (!checkpoint) return Math.max(oldest, epoch <= GENESIS_SPAN ? 0 : epoch - RECENT_SPAN);
  const from = Number(checkpoint.epoch);
  const limit = node.access === "public" ? PUBLIC_LINKS_MAX : LINKS_MAX;
  if (from > epoch) throw invalid(`Proofs lead forwards: give a checkpoint of epoch ${epoch} or earlier.`);
  if (from < oldest)
    throw invalid(`This node stores no cuts before epoch ${oldest}. Give a later checkpoint.`);
  if (epoch - from > limit) {
    throw invalid(
      `This node proves at most ${formatCount(limit)} epochs at once. Give a checkpoint of epoch ${epoch - limit} or later.`,
    );
  }
  return from;
}

/** The route's query: a forward proof where one can reach the payout, and otherwise a backward one. */
export async function proofQuery(
  { epoch, isEra }: Payout,
  checkpoint: Checkpoint | null,
  state: NodeState,
  signal: AbortSignal,
): Promise<string> {
  const isPruned = epoch < state.node.first_epoch;
  const needsBackward = isEra || isPruned || (checkpoint !== null && checkpoint.epoch > epoch);
  if (needsBackward && (await hasEras(signal))) {
    // `at=latest` could give a cut newer than `state`, which `nodeCheckpoint` would not confirm.
    const at = checkpoint?.epoch ?? state.latest;
    if (at < epoch) {
      const wanted = isEra ? "after the end of the era" : `of epoch ${epoch} or later`;
      throw invalid(`This proof leads backwards: give a checkpoint ${wanted}.`);
    }
    return `at=${at}${isEra ? "&era=true" : ""}`;
  }
  if (isEra) throw invalid("This subnet has no eras: they need version 3 of the rules.");
  if (isPruned) throw notStored(epoch, state);
  return `from=${startEpoch(epoch, checkpoint, state)}`;
}

/** The node builds one proof at a time, and answers 503 meanwhile. */
export async function fetchProof({ epoch, key }: Payout, query: string, signal: AbortSignal): Promise<Blob> {
  const path = `v1/epochs/${epoch}/proof/${encodeURIComponent(key)}?${query}`;
  for (let attempt = 0; ; attempt++) {
    try {
      return await (await request(path, { signal })).blob();
    } catch (error) {
      const delay = BUSY_DELAYS_MS[attempt];
      if (!(error instanceof ApiError) || error.status !== 503 || delay === undefined) throw error;
      await new Promise((resolve) => setTimeout(resolve, delay));
    }
  }
}

/** This node's cut of an epoch, or null if the node does not have it or does not answer. */
export async function nodeCheckpoint(
  epoch: bigint,
  state: NodeState,
  signal: AbortSignal,
): Promise<Checkpoint | null> {
  if (epoch === 0n) return { epoch, cut: state.subnet.genesis_cut };
  if (epoch > state.latest) return null;
  const found = await get<EpochCut>(`v1/epochs/${epoch}/cut`, signal).catch(() => null);
  return found && { epoch, cut: found.cut };
}
