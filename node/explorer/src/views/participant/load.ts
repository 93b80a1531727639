// Loads one participant together with the epoch that its figures come from.
import { get } from "../../api/client.ts";
import { linkedByUid, withHotkey } from "../../api/links.ts";
import type {
  EpochDetail,
  Explanation,
  InForce,
  Metagraph,
  MetagraphRow,
  NodeInfo,
  Registration,
  ResultRow,
} from "../../api/types.ts";
import { hasResult, optional } from "../epoch/load.ts";
import { buildMatrix, withRoles, type Matrix } from "../epoch/matrix.ts";
import { leaderFirst } from "../leaderboard/ranking.ts";

/** The participant's part in the latest epoch. */
export interface Standing {
  result: ResultRow;
  detail: EpochDetail;
  matrix: Matrix;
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
  const [stored, explanation, registration, { parameters }] = await Promise.all([
    paid ? optional<EpochDetail>(`v1/epochs/${epoch}`, signal) : undefined,
    explained ? optional<Explanation>(`v1/epochs/${epoch}/explain?uid=${row.uid}`, signal) : undefined,
    node.registry ? undefined : optional<Registration>("v1/registration", signal),
    get<InForce>("v1/parameters", signal),
  ]);
  const detail = stored && withRoles(stored, rows);
  const result = detail?.rows.find(({ hotkey }) => hotkey === row.hotkey);
  const standing = detail && result && { result, detail, matrix: buildMatrix(detail) };
  const rules = new Map(parameters.map(({ name, value }) => [name, Number(value)]));
  const linked = linkedByUid(metagraph).get(row.uid);
  const name = metagraph.names?.find(({ uid }) => uid === row.uid)?.name;
  return { epoch, row, linked, name, rows, standing, explanation, registration, rules };
}
