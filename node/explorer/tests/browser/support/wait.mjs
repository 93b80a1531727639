import { setTimeout as delay } from "node:timers/promises";

/** Stretches epochs, for a slow or busy machine. */
export const SLOWDOWN = Number(process.env.EXPLORER_SLOWDOWN ?? 1);
/** The longest wait for any one condition. It only turns a hang into a failure. */
export const TIMEOUT_MS = 600_000;
const POLL_MS = 200;

/** Polls `probe` until it returns something truthy, and returns that. */
export async function waitFor(what, probe) {
  const deadline = Date.now() + TIMEOUT_MS;
  for (;;) {
    const found = await probe();
    if (found) return found;
    if (Date.now() > deadline) throw new Error(`timed out waiting for ${what}`);
    await delay(POLL_MS);
  }
}
