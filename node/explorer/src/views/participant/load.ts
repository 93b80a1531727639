// Loads one participant together with the epoch that its figures come from.
import { get } from "../../api/client.ts";
import { linkedByUid, withHotkey } from "../../api/links.ts";
import type {
  EpochDetail,
  Explanation,
  InForce,
  Leaderboard,
  Metagraph,
  MetagraphRow,
  NodeInfo,
  Registration,
  ResultRow,
} from "../../api/types.ts";
import { hasResult, optional } from "../epoch/load.ts";
import { buildMatrix, withRoles, type Matrix } from "../epoch/matrix.ts";
import { leaderFirst } from "../leaderboard/ranking.ts";
import { boardPath, tracksByUid } from "../tracks/tracks.ts";

/** The participant's part in the latest epoch. */
export interface Standing {
  result: ResultRow;
  detail: EpochDetail;
  matrix: Matrix;
  /** With tracks, the uids on the miner's own. */
  trackUids?: ReadonlySet<number>;
}

export interface Profile {
  epoch: number;
  row: MetagraphRow;
  /** The Bittensor hotkey that its key acts for. */
  linked?: string;
  /** Its self-declared name. */
  name?: string;
  /** All participants. */
  rows: MetagraphRow[];
  /** The number of miners among which it is ranked. */
  ranked: number;
  /** With tracks, the board of a miner's own, which may be retired. */
  board?: Leaderboard;
  /** Absent at genesis, and in the epoch of its registration. */
  standing?: Standing;
  explanation?: Explanation;
  registration?: Registration;
  /** The parameters in force, by name, as encoded in a revision. */
  rules: ReadonlyMap<string, number>;
}

/** Null if no participant has this uid, hotkey or linked hotkey. */
export async function loadProfile(
  key: number | string,
  node: NodeInfo,
  signal: AbortSignal,
): Promise<Profile | null> {
  const metagraph = leaderFirst(await get<Metagraph>("v1/metagraph", signal));
  const { epoch, rows } = metagraph;
  const row =
    rows.find(({ uid, hotkey }) => uid === key || hotkey === key) ??
    withHotkey(metagraph, (hotkey) => hotkey === key)[0];
  if (!row) return null;
  const paid = hasResult(epoch, node) && row.registered_at < epoch;
  const explained = paid && epoch >= node.items_from;
  const tracks = tracksByUid(metagraph);
  const track = tracks.get(row.uid);
  const rivals = rows.filter(({ uid, role }) => role === "miner" && tracks.get(uid) === track);
  const [stored, explanation, registration, { parameters }, board] = await Promise.all([
    paid ? optional<EpochDetail>(`v1/epochs/${epoch}`, signal) : undefined,
    explained ? optional<Explanation>(`v1/epochs/${epoch}/explain?uid=${row.uid}`, signal) : undefined,
    node.registry ? undefined : optional<Registration>("v1/registration", signal),
    get<InForce>("v1/parameters", signal),
    track ? get<Leaderboard>(boardPath(track), signal) : undefined,
  ]);
  const detail = stored && withRoles(stored, rows);
  const result = detail?.rows.find(({ hotkey }) => hotkey === row.hotkey);
  const trackUids = board && new Set(rivals.map(({ uid }) => uid));
  const standing = detail && result && { result, detail, matrix: buildMatrix(detail), trackUids };
  const rules = new Map(parameters.map(({ name, value }) => [name, Number(value)]));
  const linked = linkedByUid(metagraph).get(row.uid);
  const name = metagraph.names?.find(({ uid }) => uid === row.uid)?.name;
  const ranked = rivals.length;
  return { epoch, row, linked, name, rows, ranked, board, standing, explanation, registration, rules };
}
