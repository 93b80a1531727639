// The node's status as this tab knows it, and the signal to load data again.
import type { Update } from "./feed.ts";
import { Store } from "./store.ts";
import type { Status } from "./types.ts";

const REFRESH_MS = 1_000;
const REFRESH_CATCHING_UP_MS = 5_000;

export interface Live {
  /** The last status received; it stays while the node does not answer. */
  status: Status | null;
  /** When it arrived, by this computer's clock. */
  at: number;
  connection: "connecting" | "live" | "lost";
  /** When this tab saw the open epoch pass its deadline; 0 if it did not see that. */
  closedAt: number;
  /** The name of the subnet that this address served before, if it changed. */
  replaced: string | null;
}

export const live = new Store<Live>({
  status: null,
  at: 0,
  connection: "connecting",
  closedAt: 0,
  replaced: null,
});

/** Counts the occasions to load data again: a new epoch, or the node's return. */
export const refreshes = new Store(0);

export const isJoining = (status: Status): boolean => status.phase === "joining" || status.joining != null;

/** A peer is often one epoch ahead for a moment, which is not worth reporting. */
export const isCatchingUp = (status: Status): boolean =>
  status.phase === "catching_up" || (status.behind ?? 0) > status.epoch + 1;

let due = false;
let pause: number | undefined;

/** Refreshes at a bounded rate, and not at all while nobody can see the tab. */
function refreshIfDue(): void {
  const { status } = live.value;
  if (!due || pause !== undefined || document.hidden || !status) return;
  due = false;
  pause = setTimeout(
    () => {
      pause = undefined;
      refreshIfDue();
    },
    isCatchingUp(status) ? REFRESH_CATCHING_UP_MS : REFRESH_MS,
  );
  refreshes.set(refreshes.value + 1);
}

export function receive({ status, at }: Update): void {
  const before = live.value;
  if (!status) {
    if (before.connection !== "lost") live.set({ ...before, connection: "lost" });
    return;
  }
  const last = before.status ?? status;
  const advanced = last.cut !== status.cut;
  live.set({
    status,
    at,
    connection: "live",
    closedAt: advanced || last.deadline_in_ms > 0 ? at : before.closedAt,
    replaced: last.subnet === status.subnet ? before.replaced : last.name,
  });
  // For another subnet the views start over, and must not repeat their old requests.
  due = last.subnet === status.subnet && (due || advanced || before.connection === "lost");
  refreshIfDue();
}

document.addEventListener("visibilitychange", refreshIfDue);
