// The conversation. It is kept outside the view, so that it survives a visit to another page.
import { ApiError, toApiError } from "../../api/client.ts";
import { modelParam } from "../../api/params.ts";
import { Store } from "../../api/store.ts";
import type { Leaderboard, Subnet } from "../../api/types.ts";
import { EventReader } from "../../verify/event-stream.ts";
import { addChunk, type Choice } from "../../verify/gateway-output.ts";
import { member, parseJson } from "../../verify/json-value.ts";
import { postWithKey } from "./api-key.ts";
import { checkReceipt, type CheckedReceipt } from "./receipt-status.tsx";

export interface Turn {
  prompt: string;
  state: "streaming" | "done" | "stopped" | "failed";
  reply?: Choice;
  uid?: number;
  tokens?: number;
  firstTokenMs?: number;
  totalMs?: number;
  receipt?: CheckedReceipt;
  error?: ApiError;
}

export const turns = new Store<Turn[]>([]);
let running: AbortController | undefined;

/** With tracks, the gateway knows each model by the name of its track. */
export function modelOf({ task_params, task }: Subnet, { track }: Leaderboard): string {
  const model = track?.name ?? modelParam(task_params);
  return typeof model === "string" ? model : task;
}

export function stop(): void {
  running?.abort();
}

export function clearConversation(): void {
  stop();
  turns.set([]);
}

function requestBody(prompt: string, model: string): string {
  const messages = turns.value
    .filter((turn) => turn.state === "done")
    .flatMap((turn) => [
      { role: "user", content: turn.prompt },
      { role: "assistant", content: turn.reply?.content ?? "" },
    ]);
  // The gateway refuses half of a surrogate pair, which pasted text can contain.
  messages.push({ role: "user", content: prompt.replace(/\p{Surrogate}/gu, "\ufffd") });
  return JSON.stringify({
    model,
    messages,
    stream: true,
    stream_options: { include_usage: true },
  });
}

const interrupted = () =>
  new ApiError(0, "interrupted", "The connection ended before the answer was complete.");

/** Passes on each chunk of a stream, and returns the stream's whole text. */
async function readChunks(response: Response, onChunk: (chunk: unknown) => void): Promise<string> {
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  const events = new EventReader();
  for (let text = ""; ;) {
    const piece = await reader?.read().catch(() => Promise.reject(interrupted()));
    if (!piece || piece.done) return text;
    text += piece.value;
    for (const data of events.feed(piece.value)) onChunk(parseJson(data, "a part of the answer"));
  }
}

function numberAt(chunk: unknown, ...path: string[]): number | undefined {
  const value = member(chunk, ...path);
  return typeof value === "number" ? value : undefined;
}

/** The turn after one more chunk, which is also added to `choices`. */
function withChunk(turn: Turn, choices: Choice[], chunk: unknown, elapsedMs: number): Turn {
  const failure = member(chunk, "error", "message");
  if (typeof failure === "string") throw new ApiError(-1, "stream", failure);
  addChunk(choices, chunk);
  const [reply] = choices;
  const hasOutput = reply && (reply.content || reply.reasoning || reply.refusal);
  return {
    ...turn,
    reply,
    uid: numberAt(chunk, "ganglion", "uid") ?? turn.uid,
    tokens: numberAt(chunk, "usage", "completion_tokens") ?? turn.tokens,
    firstTokenMs: turn.firstTokenMs ?? (hasOutput ? elapsedMs : undefined),
  };
}

/** Sends a message after the completed turns, and streams the answer into a new turn. */
export async function send(prompt: string, model: string, subnet: Subnet): Promise<void> {
  const controller = (running = new AbortController());
  const body = requestBody(prompt, model);
  const began = performance.now();
  const elapsed = () => performance.now() - began;
  const choices: Choice[] = [];
  let turn: Turn = { prompt, state: "streaming" };
  const update = (next: Turn) => {
    turns.set(turns.value.map((one) => (one === turn ? next : one)));
    turn = next;
  };
  turns.set([...turns.value, turn]);
  try {
    const stream = await postWithKey("v1/chat/completions", body, controller.signal);
    const response = await readChunks(stream, (chunk) => update(withChunk(turn, choices, chunk, elapsed())));
    if (!choices[0]?.finish) throw interrupted();
    update({
      ...turn,
      state: "done",
      totalMs: elapsed(),
      receipt: checkReceipt({ request: body, response }, subnet),
    });
  } catch (caught) {
    const error = controller.signal.aborted ? undefined : toApiError(caught);
    update({ ...turn, state: error ? "failed" : "stopped", totalMs: elapsed(), error });
    controller.abort();
  }
}

/** Replaces the last turn with a new attempt. */
export function retry(model: string, subnet: Subnet): void {
  const last = turns.value.at(-1);
  if (!last || last.state === "streaming") return;
  turns.set(turns.value.slice(0, -1));
  void send(last.prompt, model, subnet);
}
