import { parseResponse } from "./params.ts";
import type { ErrorBody } from "./types.ts";

/** Longer than the node's own limit on a read, so that its answer normally arrives first. */
const READ_TIMEOUT_MS = 20_000;
/** The `Date` header has whole seconds, so a smaller difference between the clocks cannot be measured. */
const MIN_CLOCK_SKEW_MS = 3_000;

/** A failed request. `status` is 0 if no response arrived. */
export class ApiError extends Error {
  readonly status: number;
  readonly code: string;
  readonly hint: string | null;

  constructor(status: number, code: string, message: string, hint: string | null = null) {
    super(message);
    this.status = status;
    this.code = code;
    this.hint = hint;
  }

  /** Whether the same request may succeed shortly. */
  get transient(): boolean {
    return [0, 429, 502, 503, 504].includes(this.status);
  }
}

export function toApiError(error: unknown): ApiError {
  if (error instanceof ApiError) return error;
  return new ApiError(-1, "unexpected", error instanceof Error ? error.message : String(error));
}

let clockSkew = 0;

/** The time by the node's clock, in Unix milliseconds. */
export const nodeNow = (): number => Date.now() + clockSkew;

function noteClock(response: Response): void {
  const skew = Date.parse(response.headers.get("date") ?? "") + 500 - Date.now();
  if (!Number.isNaN(skew)) clockSkew = Math.abs(skew) < MIN_CLOCK_SKEW_MS ? 0 : skew;
}

const textOr = <T>(value: unknown, fallback: T) => (typeof value === "string" ? value : fallback);

/** Reads the node's error body, the OpenAI routes' error body, or a proxy's page. */
async function responseError(response: Response): Promise<ApiError> {
  type Body = Partial<ErrorBody> & { error?: Partial<ErrorBody> };
  const body = (await response.json().catch(() => null)) as Body | null;
  const { code, message, cure } = body?.error ?? body ?? {};
  const fallback = `The server answered with status ${response.status}.`;
  return new ApiError(response.status, textOr(code, "http"), textOr(message, fallback), textOr(cure, null));
}

const unreachable = () => new ApiError(0, "unreachable", "The node did not answer.");

/** Fetches a relative path such as `v1/status`. Throws an `ApiError` unless the status is 2xx. */
export async function request(path: string, init: RequestInit = {}): Promise<Response> {
  const response = await fetch(path, { cache: "no-store", ...init }).catch((error: unknown) => {
    throw init.signal?.aborted ? error : unreachable();
  });
  noteClock(response);
  if (!response.ok) throw await responseError(response);
  return response;
}

async function json<T>(response: Response): Promise<T> {
  try {
    return parseResponse(await response.text()) as T;
  } catch (error) {
    if (error instanceof SyntaxError) throw new ApiError(-1, "malformed", "The response is not JSON.");
    throw unreachable();
  }
}

export async function get<T>(path: string, signal?: AbortSignal): Promise<T> {
  signal?.throwIfAborted();
  const limit = new AbortController();
  const forward = () => limit.abort(signal?.reason);
  const timer = setTimeout(() => limit.abort(unreachable()), READ_TIMEOUT_MS);
  signal?.addEventListener("abort", forward);
  try {
    return await json<T>(await request(path, { signal: limit.signal }));
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener("abort", forward);
  }
}

/**
 * Like `get`, but without its time limit, which megabytes can exceed on a slow link. The browser may
 * keep the response, and reuses it if the node confirms that it is unchanged.
 */
export const getLarge = async <T>(path: string, signal: AbortSignal): Promise<T> =>
  json<T>(await request(path, { signal, cache: "no-cache" }));
