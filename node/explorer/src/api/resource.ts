import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { get, toApiError, type ApiError } from "./client.ts";
import { live, refreshes } from "./live.ts";

const RETRY_MS = 2_000;

export interface Resource<T> {
  /** Stays while it is loaded again, and while the node does not answer. */
  data: T | undefined;
  /** Why there is no data. */
  error: ApiError | undefined;
  /** Whether the first answer for the current key is still to come. */
  loading: boolean;
}

export interface LoadOptions {
  /** False for data that never changes, such as a certified epoch. */
  live?: boolean;
  /** Whether to show the previous key's data until the new key's arrives. */
  keep?: boolean;
  /** Also load again at this interval, for data that changes within an epoch. */
  everyMs?: number;
}

interface Outcome<T> {
  data?: T;
  error?: ApiError;
}

/** Loads now and at each refresh, one request at a time, until `signal` aborts. */
function keepLoaded<T>(
  load: () => Promise<T>,
  { live: changes = true, everyMs }: LoadOptions,
  signal: AbortSignal,
  report: (outcome: Outcome<T>) => void,
): void {
  let [running, queued, loaded] = [false, false, false];
  let timer: number | undefined;

  const later = (ms: number) => {
    timer = setTimeout(
      () => (document.hidden || live.value.connection === "lost" ? later(ms) : void run()),
      ms,
    );
  };
  const run = async () => {
    if (loaded && !changes) return;
    queued = running;
    if (running) return;
    running = true;
    clearTimeout(timer);
    const outcome: Outcome<T> = await load().then(
      (data) => ({ data }),
      (error: unknown) => ({ error: toApiError(error) }),
    );
    running = false;
    if (signal.aborted) return;
    const transient = outcome.error?.transient ?? false;
    if (!transient || !loaded) report(outcome);
    if (!transient) loaded = !outcome.error;
    const delay = transient ? RETRY_MS : everyMs;
    if (queued) void run();
    else if (delay) later(delay);
  };

  const unsubscribe = refreshes.subscribe(() => void run());
  signal.addEventListener("abort", () => {
    unsubscribe();
    clearTimeout(timer);
  });
  void run();
}

/** The result of `load`, kept current. A new `key` starts over; a null key loads nothing. */
export function useLoad<T>(
  key: string | null,
  load: (signal: AbortSignal) => Promise<T>,
  options: LoadOptions = {},
): Resource<T> {
  const [state, setState] = useState<Outcome<T> & { key?: string }>({});
  const latest = useRef(load);
  latest.current = load;

  useLayoutEffect(() => {
    if (key === null) return;
    const controller = new AbortController();
    const { signal } = controller;
    const loadLatest = () => latest.current(signal);
    keepLoaded(loadLatest, options, signal, (outcome) => setState({ key, ...outcome }));
    return () => controller.abort();
  }, [key, options.live, options.everyMs]);

  if (state.key === key) return { data: state.data, error: state.error, loading: false };
  const loading = key !== null;
  return { data: loading && options.keep ? state.data : undefined, error: undefined, loading };
}

/** The response to a GET of `path`, kept current. */
export function useApi<T>(path: string | null, options?: LoadOptions): Resource<T> {
  return useLoad(path, (signal) => get<T>(path ?? "", signal), options);
}

/** For `catch`: turns a 404 into null. */
export function nullIfMissing(error: unknown): null {
  if (toApiError(error).status !== 404) throw error;
  return null;
}

/** Like `useApi`, for something that a subnet may not have: a 404 gives null. */
export function useOptional<T>(path: string | null, options?: LoadOptions): Resource<T | null> {
  return useLoad(path, (signal) => get<T>(path ?? "", signal).catch(nullIfMissing), options);
}
