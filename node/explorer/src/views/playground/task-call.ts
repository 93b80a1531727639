// A call of `POST /v1/tasks`. It is kept outside the view, so that it survives a visit to another page.
import { ApiError, request, toApiError } from "../../api/client.ts";
import { Store } from "../../api/store.ts";
import type { Subnet, TaskAnswer, TaskAnswers, TaskFailure } from "../../api/types.ts";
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

export type TaskCall =
  | { state: "idle" | "waiting" }
  | { state: "failed"; error: ApiError }
  | { state: "answered"; answers: CheckedAnswer[]; failures: TaskFailure[] };

export const taskCall = new Store<TaskCall>({ state: "idle" });
let running: AbortController | undefined;

/** Ends the running call and forgets the last answers. */
export function resetTask(): void {
  running?.abort();
  taskCall.set({ state: "idle" });
}

/** `input` is JSON text. It is sent unchanged, because the receipts cover its exact bytes. */
export async function sendTask(
  input: string,
  { miners, timeoutMs, track }: CallOptions,
  subnet: Subnet,
): Promise<void> {
  resetTask();
  const { signal } = (running = new AbortController());
  const options = JSON.stringify({ miners, timeout_ms: timeoutMs, track });
  const body = `{"input":${input},${options.slice(1)}`;
  const check = (answer: TaskAnswer) =>
    checkReceipt({ request: body, response: JSON.stringify(answer, null, 2) }, subnet);
  taskCall.set({ state: "waiting" });
  try {
    const response = await postWithKey("v1/tasks", body, signal);
    const { answers, failures } = (await response.json()) as TaskAnswers;
    const checked = answers.map((answer) => ({ ...answer, checked: check(answer) }));
    taskCall.set({ state: "answered", answers: checked, failures });
  } catch (error) {
    if (!signal.aborted) taskCall.set({ state: "failed", error: toApiError(error) });
  }
}

/** The JSON text of a random input from a validator's latest round. */
export async function fetchSample(track?: string): Promise<string> {
  const ofTrack = track ? `&track=${encodeURIComponent(track)}` : "";
  const response = await request(`v1/tasks/sample?number=${Math.floor(Math.random() * 65_536)}${ofTrack}`);
  const input = rawMember(await response.text(), "input");
  if (input === undefined) throw new ApiError(-1, "malformed", "The sample has no input.");
  return input;
}
