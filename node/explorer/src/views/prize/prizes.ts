// The sponsors' prizes. The node computes every figure, and decides which prize is the headline.
import type { PrizeEntry } from "../../api/types.ts";
import { formatTime } from "../../ui/format.ts";
import type { Label } from "../leaderboard/contest.ts";

export const headlineOf = (prizes: PrizeEntry[]): PrizeEntry | undefined =>
  prizes.find(({ headline }) => headline);

/** Whether a newcomer may still be paid by one of the prizes. */
export const hasOpenPrize = (prizes: PrizeEntry[]): boolean => prizes.some(({ state }) => state !== "ended");

export const payeeFlag = (prizes: PrizeEntry[]): string => (hasOpenPrize(prizes) ? " --payee ADDRESS" : "");

/** When a prize runs, in the viewer's time zone. `now` is in milliseconds, and a prize's times are seconds. */
export function periodOf({ start, ends_at, stopped }: PrizeEntry, now: number): string {
  const opening = start * 1_000 > now ? `Begins on ${formatTime(start * 1_000)}, and ends` : "Ends";
  const reason = stopped ? ", because its sponsor has stopped it" : "";
  return `${opening} on ${formatTime(ends_at * 1_000)}${reason}.`;
}

const STATES = new Map<string, Label>([
  ["committed", { text: "Committed", tone: "ok" }],
  ["withdrawable", { text: "Can be withdrawn", tone: "warn" }],
  ["unconfirmed", { text: "Unconfirmed", tone: "warn" }],
  ["unfunded", { text: "Not funded", tone: "warn" }],
  ["ended", { text: "Ended", tone: "neutral" }],
]);

/** A state that this page does not know must not look like money on offer. */
export const stateLabel = (state: string): Label =>
  STATES.get(state) ?? { text: "Not committed", tone: "warn" };

const importance = ({ headline, state }: PrizeEntry) => (headline ? 2 : state === "committed" ? 1 : 0);

/** The page lists only a few prizes, so no mere report may push a committed one out. */
export const byImportance = (prizes: PrizeEntry[]): PrizeEntry[] =>
  [...prizes].sort((a, b) => importance(b) - importance(a));
