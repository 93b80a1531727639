import { follow, type Update } from "./feed.ts";

const WORKER_START_MS = 1_500;
/** A running worker reports more often than this, even when the node does not answer. */
const WORKER_SILENCE_MS = 13_000;

/** Receives status updates from the shared worker, and polls the node while the worker is missing or silent. */
export function subscribe(emit: (update: Update) => void): void {
  let polling: AbortController | undefined;
  const poll = () => {
    if (polling) return;
    polling = new AbortController();
    void follow({ base: document.baseURI, stream: false, signal: polling.signal }, emit);
  };

  let worker: SharedWorker;
  try {
    worker = new SharedWorker("assets/events.js");
  } catch {
    return poll();
  }
  let watchdog = setTimeout(poll, WORKER_START_MS);
  worker.onerror = poll;
  worker.port.onmessage = ({ data }: MessageEvent<Update>) => {
    polling?.abort();
    polling = undefined;
    clearTimeout(watchdog);
    watchdog = setTimeout(poll, WORKER_SILENCE_MS);
    emit(data);
  };
  worker.port.postMessage(true);
  addEventListener("pagehide", () => worker.port.postMessage(false));
  addEventListener("pageshow", ({ persisted }) => persisted && worker.port.postMessage(true));
}
