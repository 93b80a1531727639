// Says on every page when its figures are not current, and why, and shows the node's notices.
import type { ComponentChildren } from "preact";
import { isHalted, lacksQuorum, useCondition, type Condition } from "../api/condition.ts";
import { live } from "../api/live.ts";
import { useStore } from "../api/store.ts";
import type { Status } from "../api/types.ts";
import {
  formatBytes,
  formatCount,
  formatDuration,
  formatPercent,
  formatTime,
  Notice,
  ratio,
  Sentence,
  Text,
  type Tone,
} from "../ui/index.ts";
import { NodeCommand } from "../views/join/commands.tsx";
import { MissingValidators } from "./halt.tsx";

const remaining = (seconds: number | null | undefined) =>
  seconds ? ` About ${formatDuration(seconds * 1_000)} to go.` : "";

function joiningText({ joining }: Status): string {
  if (!joining) return "It is looking for a peer that has one.";
  const { cut, epoch, chunks_all, bytes, bytes_all, eta_s } = joining;
  return chunks_all === 0
    ? `It has verified the certificates up to epoch ${cut} of ${epoch}.`
    : `It has ${formatBytes(bytes)} of ${formatBytes(bytes_all)} of the state at epoch ${epoch}.${remaining(eta_s)}`;
}

function catchingUpText({ epoch, behind, sync }: Status): string {
  const target = behind == null ? "" : ` of ${formatCount(behind)}`;
  return `It has verified epoch ${formatCount(epoch)}${target}, so these figures are behind the subnet.${remaining(sync?.eta_s)}`;
}

function cutOffText({ epoch, peers }: Status): string {
  const cause = peers === 0 ? "has no peers" : "cannot tell whether the subnet has gone on";
  return `This node ${cause}. Everything here is as of epoch ${formatCount(epoch)}.`;
}

function stalledText({ closing, presence }: Status): string {
  const online = presence && formatPercent(ratio(presence.online_rao, presence.total_rao), 1);
  const share = online ? `, and ${online} is online` : "";
  return `Epoch ${closing} needs the signatures of more than two thirds of the stake${share}. Payouts and operations are on hold.`;
}

type Message = [tone: Tone, title: string, text: ComponentChildren];

function message(condition: Condition, status: Status | null, at: number): Message | null {
  if (condition === "disconnected") {
    const shown = status
      ? ` These figures are from epoch ${status.epoch}, last confirmed ${formatTime(at)}.`
      : "";
    return ["bad", "Disconnected from the node.", `Reconnecting automatically.${shown}`];
  }
  if (!status) return null;
  switch (condition) {
    case "forked": {
      const text = `Validators certified two different results for epoch ${status.forks[0]?.epoch}. This node is frozen; do not rely on figures from that epoch on.`;
      return ["bad", "The subnet has forked.", text];
    }
    case "halted":
      return ["bad", "This node has halted.", <Sentence>{status.halted ?? ""}</Sentence>];
    case "joining":
      return ["warn", "This node is joining from a snapshot.", joiningText(status)];
    case "catching_up":
      return ["warn", "This node is catching up.", catchingUpText(status)];
    case "cut_off":
      return ["warn", "These figures are not current.", cutOffText(status)];
    case "stalled":
      return isHalted(status)
        ? ["bad", "The subnet has halted.", stalledText(status)]
        : ["warn", "Waiting for a quorum.", stalledText(status)];
    case "waiting":
      return [
        "neutral",
        "The subnet has not started.",
        `Its first epoch opens on ${formatTime(status.genesis_time)}.`,
      ];
    default:
      return null;
  }
}

const LEVELS: Record<string, Tone> = { info: "neutral", warning: "warn", problem: "bad" };

/** These scroll away with the page, because there can be several long ones. */
function Notices({ status, isOperator }: { status: Status; isOperator: boolean }) {
  const missing = lacksQuorum(status) ? (status.presence?.missing ?? []) : [];
  // The list says what the notice of a halt says, with links and names.
  const notices = status.notices
    .filter(({ code }) => code !== "halted" || missing.length === 0)
    // Of a notice for its operator, the node publishes only the code, which tells a visitor nothing.
    .filter(({ text }) => isOperator || !text.endsWith("details are not published."));
  return (
    <aside class="banners banners-static" aria-label="Current conditions" aria-live="polite">
      {missing.length > 0 && (
        <Notice tone={isHalted(status) ? "bad" : "warn"}>
          <MissingValidators missing={missing} />
          {isHalted(status) && (
            <p>
              Ask their operators to start their nodes. If the halt lasts,{" "}
              <NodeCommand words="subnet relaunch --without UID" /> continues the subnet without them.
            </p>
          )}
        </Notice>
      )}
      {notices.map(({ code, level, text }) => (
        <Notice key={code} tone={LEVELS[level]}>
          <Sentence>{text}</Sentence>
        </Notice>
      ))}
    </aside>
  );
}

export function Banners({ isOperator }: { isOperator: boolean }) {
  const state = useStore(live);
  const [tone, title, text] = message(useCondition(), state.status, state.at) ?? [];
  return (
    <>
      <aside class="banners" aria-label="Node notices" aria-live="polite">
        {title && (
          <Notice tone={tone} title={title}>
            {text}
          </Notice>
        )}
        {state.replaced !== null && (
          <Notice tone="accent" title="This address now serves a different subnet.">
            It served <Text>{state.replaced}</Text> before; these figures are from the new one.{" "}
            <button type="button" class="button" onClick={() => live.set({ ...live.value, replaced: null })}>
              Dismiss
            </button>
          </Notice>
        )}
      </aside>
      {state.status && state.connection === "live" && (
        <Notices status={state.status} isOperator={isOperator} />
      )}
    </>
  );
}
