// Sums up the node's status in one word.
import { useContext } from "preact/hooks";
import { formatDuration } from "../ui/format.ts";
import { nodeNow } from "./client.ts";
import { BasicsContext, useClock, useStatus } from "./hooks.ts";
import { isCatchingUp, isJoining, live, type Live } from "./live.ts";
import { useStore } from "./store.ts";
import type { EpochSummary, Status } from "./types.ts";

export type Condition =
  | "connecting"
  | "disconnected"
  | "forked"
  | "halted"
  | "joining"
  | "catching_up"
  | "cut_off"
  | "waiting"
  | "stalled"
  | "live";

/** An epoch counts as overdue one epoch length after its deadline, within these bounds. */
const MIN_OVERDUE_MS = 8_000;
const MAX_OVERDUE_MS = 60_000;
/** After a pause the last epoch is old, but agreement on the next one still needs a moment. */
const AGREEMENT_MS = 3_000;

/** Whether the node knows that too little stake is online to certify an epoch. */
export const lacksQuorum = ({ presence }: Status): boolean =>
  presence != null && 3n * BigInt(presence.online_rao) <= 2n * BigInt(presence.total_rao);

const haltNotice = ({ notices }: Status) => notices.find(({ code }) => code === "halted");

/** The notice is only a warning before the first epoch, and while a restarted node cannot be sure. */
export const isHalted = (status: Status): boolean => haltNotice(status)?.level === "problem";

function isStalled(status: Status, closedAt: number, last: EpochSummary | undefined): boolean {
  if (status.deadline_in_ms > 0 || last?.epoch !== status.epoch) return false;
  const deadline = Math.max(last.time, status.genesis_time) + status.epoch_ms;
  const allowed = Math.min(Math.max(status.epoch_ms, MIN_OVERDUE_MS), MAX_OVERDUE_MS);
  return nodeNow() - deadline > allowed && Date.now() - closedAt > AGREEMENT_MS;
}

function conditionOf({ status, connection, closedAt }: Live, last: EpochSummary | undefined): Condition {
  if (connection === "lost") return "disconnected";
  if (!status) return "connecting";
  if (status.forks.length > 0) return "forked";
  if (status.halted != null) return "halted";
  if (isJoining(status)) return "joining";
  if (isCatchingUp(status)) return "catching_up";
  if (status.epoch === 0 && nodeNow() < status.genesis_time) return "waiting";
  if (!status.current) return "cut_off";
  return haltNotice(status) || lacksQuorum(status) || isStalled(status, closedAt, last) ? "stalled" : "live";
}

export function useCondition(): Condition {
  useClock(1_000);
  return conditionOf(useStore(live), useContext(BasicsContext)?.epochs[0]);
}

/** Gives ", in about 2 min" for the end of a future epoch, and nothing unless the subnet is live. */
export function useCountdown(): (epoch: number) => string {
  const { epoch: last, epoch_ms } = useStatus();
  const isLive = useCondition() === "live";
  return (epoch) => (isLive && epoch > last ? `, in about ${formatDuration((epoch - last) * epoch_ms)}` : "");
}
