// When a private leader becomes public.
import type { LeaderDownload } from "../../api/types.ts";
import { formatDuration } from "../../ui/format.ts";

const MINUTE_MS = 60_000;

/** Completes "It is private …". The time is the node's, and is left out if it gives none, or in a halt. */
export function privateUntil(releasedAt: number | null, offer?: LeaderDownload, isStalled = false): string {
  const ms = offer?.released_in_ms;
  if (ms == null || isStalled) return releasedAt === null ? "for now" : `until epoch ${releasedAt}`;
  const rounded = ms > 2 * MINUTE_MS ? Math.round(ms / MINUTE_MS) * MINUTE_MS : Math.max(1_000, ms);
  return `for about ${formatDuration(rounded)} more (until epoch ${offer?.released_at})`;
}
