// A call of `POST /v1/tasks`. It is kept outside the view, so that it survives a visit to another page.
import { ApiError, request, toApiError } from "../../api/client.ts";
import { nullIfMissing, useLoad, type Resource } from "../../api/resource.ts";
import { Store } from "../../api/store.ts";
import type {
  Leaderboard,
  Subnet,
  SubnetPackages,
  TaskAnswer,
  TaskAnswers,
  TaskFailure,
} from "../../api/types.ts";
import { rawMember } from "../../verify/json-reader.ts";
import { postWithKey } from "./api-key.ts";
import { checkReceipt, type CheckedReceipt } from "./receipt-status.tsx";

export interface CallOptions {
  miners: number;
  timeoutMs: number;
  track?: string;
}

export type CheckedAnswer = TaskAnswer & {
  /** The commitment of the leader's submission, if the node ran it itself. */
  submission?: string;
  checked: CheckedReceipt;
};

export interface Answered {
  answers: CheckedAnswer[];
  failures: TaskFailure[];
}

export type TaskCall =
  { state: "idle" | "waiting" } | { state: "failed"; error: ApiError } | ({ state: "answered" } & Answered);

export const taskCall = new Store<TaskCall>({ state: "idle" });
let running: AbortController | undefined;

/** Ends the running call and forgets the last answers. */
export function resetTask(): void {
  running?.abort();
  taskCall.set({ state: "idle" });
}

export function cancelTask(): void {
  resetTask();
  taskCall.set({ state: "failed", error: toApiError("you cancelled the call") });
}

/** `input` is JSON text. It is sent unchanged, because the receipts cover its exact bytes. */
export async function callTask(
  input: string,
  { miners, timeoutMs, track }: CallOptions,
  subnet: Subnet,
  signal?: AbortSignal,
): Promise<Answered> {
  const options = JSON.stringify({ miners, timeout_ms: timeoutMs, track });
  const body = `{"input":${input},${options.slice(1)}`;
  // Parsing has rounded the numbers of `output`, which only repeats `output_json`.
  const check = (answer: TaskAnswer) =>
    checkReceipt(
      { request: body, response: JSON.stringify({ ...answer, output: undefined }, null, 2) },
      subnet,
    );
  const response = await postWithKey("v1/tasks", body, signal);
  const { answers, failures } = (await response.json()) as TaskAnswers;
  return { answers: answers.map((answer) => ({ ...answer, checked: check(answer) })), failures };
}

/** Makes the playground's call, in place of any earlier one. */
export async function sendTask(input: string, options: CallOptions, subnet: Subnet): Promise<void> {
  resetTask();
  const { signal } = (running = new AbortController());
  taskCall.set({ state: "waiting" });
  try {
    taskCall.set({ state: "answered", ...(await callTask(input, options, subnet, signal)) });
  } catch (error) {
    if (!signal.aborted) taskCall.set({ state: "failed", error: toApiError(error) });
  }
}

async function sampleAt(path: string, signal?: AbortSignal): Promise<string> {
  const input = rawMember(await (await request(path, { signal })).text(), "input");
  if (input === undefined) throw new ApiError(-1, "malformed", "The sample has no input.");
  return input;
}

/** The JSON text of a random input from a validator's latest round. */
export function fetchSample(track?: string): Promise<string> {
  const ofTrack = track ? `&track=${encodeURIComponent(track)}` : "";
  return sampleAt(`v1/tasks/sample?number=${Math.floor(Math.random() * 65_536)}${ofTrack}`);
}

/** The JSON text of the package's own sample; null or absent if there is none. It calls no other node. */
export function usePackageSample(
  packages: Resource<SubnetPackages | null>,
  { track }: Leaderboard,
): Resource<string | null> {
  const current = packages.data?.current;
  const query = track ? `?track=${encodeURIComponent(track.name)}` : "";
  const path = current && current.state !== "fetching" ? `v1/package/${current.digest}/sample${query}` : null;
  const load = (signal: AbortSignal) => sampleAt(path ?? "", signal).catch(nullIfMissing);
  const sample = useLoad(path, load, { live: false });
  return { ...sample, loading: sample.loading || packages.loading };
}
