// Follows a node's status, by event stream where that works and by polling otherwise.
import type { Status } from "./types.ts";

const POLL_INTERVAL_MS = 1_000;
const POLL_TIMEOUT_MS = 4_000;
/** The node sends the first event at once. A later one means that a proxy buffers the stream. */
const FIRST_EVENT_MS = 3_000;
/** The node sends an event at least every 5 seconds. */
const SILENCE_MS = 7_500;
const STREAM_RETRY_MS = 60_000;
/** One failed poll is tolerated, since a busy node refuses single requests. */
const GRACE_MS = 1_500;

export interface Update {
  /** Null if the node does not answer. */
  status: Status | null;
  /** When it arrived, by this computer's clock. */
  at: number;
}

function parseStatus(text: string): Status | null {
  try {
    const status = JSON.parse(text) as Partial<Status>;
    return typeof status.subnet === "string" && typeof status.epoch === "number" ? (status as Status) : null;
  } catch {
    return null;
  }
}

async function poll(base: string): Promise<Status | null> {
  try {
    const signal = AbortSignal.timeout(POLL_TIMEOUT_MS);
    const response = await fetch(new URL("v1/status", base), { cache: "no-store", signal });
    return parseStatus(await response.text());
  } catch {
    return null;
  }
}

/** Passes events on until the stream fails or falls silent. Resolves to whether any arrived. */
function listen(base: string, receive: (status: Status) => void): Promise<boolean> {
  return new Promise((resolve) => {
    const source = new EventSource(new URL("v1/events", base));
    let delivered = false;
    const end = () => {
      clearTimeout(timer);
      source.close();
      resolve(delivered);
    };
    let timer = setTimeout(end, FIRST_EVENT_MS);
    source.addEventListener("error", end);
    source.addEventListener("status", (event: MessageEvent<string>) => {
      const status = parseStatus(event.data);
      if (!status) return end();
      delivered = true;
      clearTimeout(timer);
      timer = setTimeout(end, SILENCE_MS);
      receive(status);
    });
  });
}

interface FeedOptions {
  /** The URL that API paths are relative to. */
  base: string;
  /** Whether to hold a connection open for the event stream. */
  stream: boolean;
  signal?: AbortSignal;
}

export async function follow({ base, stream, signal }: FeedOptions, emit: (update: Update) => void) {
  let heardAt = 0;
  let streamAfter = 0;
  const receive = (status: Status) => emit({ status, at: (heardAt = Date.now()) });
  while (!signal?.aborted) {
    const started = Date.now();
    const status = await poll(base);
    if (signal?.aborted) return;
    if (status) {
      receive(status);
      if (stream && Date.now() >= streamAfter && !(await listen(base, receive))) {
        streamAfter = Date.now() + STREAM_RETRY_MS;
      }
    } else if (Date.now() - heardAt > GRACE_MS) {
      streamAfter = 0;
      emit({ status: null, at: Date.now() });
    }
    await new Promise((resolve) => setTimeout(resolve, started + POLL_INTERVAL_MS - Date.now()));
  }
}
