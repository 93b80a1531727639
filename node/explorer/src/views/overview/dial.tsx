// The open epoch as a dial: one tick per sixtieth of its window, and a long one where a phase begins.
import { useCondition } from "../../api/condition.ts";
import { useBoard, useClock, useStatus, useSubnet } from "../../api/hooks.ts";
import { live } from "../../api/live.ts";
import type { Subnet } from "../../api/types.ts";
import { classes, formatDuration, Icon } from "../../ui/index.ts";
import { isCompetition } from "../leaderboard/contest.ts";

const TICKS = 60;

interface Phase {
  name: string;
  text: string;
  /** Milliseconds from the start of the window. */
  start: number;
}

const roundPhases = ({ commit_deadline_ms }: Subnet, runsSubmissions: boolean): Phase[] => [
  {
    name: "Answer",
    text: runsSubmissions ? "Validators run the submissions" : "Miners work on the validators' tasks",
    start: 0,
  },
  { name: "Score", text: "Validators check the answers", start: commit_deadline_ms },
];

const EVALUATE: Phase = { name: "Evaluate", text: "Validators' own programs set weights", start: 0 };

const phasesOf = (subnet: Subnet, runsSubmissions: boolean): Phase[] => [
  ...(subnet.external_weights ? [EVALUATE] : roundPhases(subnet, runsSubmissions)),
  {
    name: "Weigh",
    text: subnet.commit_reveal ? "Validators commit to their weights" : "Validators publish their weights",
    start: subnet.weights_ms,
  },
  { name: "Certify", text: "A quorum signs the payouts", start: subnet.epoch_ms },
];

/** Milliseconds until the window closes, or null if the epoch is not known to be running. */
function useTimeLeft(): number | null {
  const { deadline_in_ms } = useStatus();
  const now = useClock(200);
  const condition = useCondition();
  if (condition !== "live" && condition !== "stalled") return null;
  return Math.max(0, deadline_in_ms - (now - live.value.at));
}

function Ticks({ progress, starts }: { progress: number; starts: number[] }) {
  const marked = starts.map((start) => Math.round(start * TICKS) % TICKS);
  return (
    <svg viewBox="-100 -100 200 200" aria-hidden="true">
      {Array.from({ length: TICKS }, (_, tick) => (
        <line
          class={tick < progress * TICKS ? "passed" : undefined}
          y1={-96}
          y2={marked.includes(tick) ? -74 : -85}
          transform={`rotate(${(tick * 360) / TICKS})`}
        />
      ))}
    </svg>
  );
}

export function EpochDial() {
  const { closing, round } = useStatus();
  const subnet = useSubnet();
  const left = useTimeLeft();
  const phases = phasesOf(subnet, isCompetition(useBoard()));
  const elapsed = left === null ? -1 : Math.max(0, subnet.epoch_ms - left);
  const current = phases.findLastIndex(({ start }) => start <= elapsed);
  const closed = round ? `round ${round}` : "closing";
  return (
    <div class="dial-box">
      <div class="dial" role="timer">
        <Ticks
          progress={elapsed / subnet.epoch_ms}
          starts={phases.map(({ start }) => start / subnet.epoch_ms)}
        />
        <h2>
          <span class="eyebrow">Epoch</span>{" "}
          <span class={classes("dial-epoch", closing >= 1e6 && "long")}>{closing}</span>
        </h2>
        <span class="hint number">
          {left === null
            ? "not live"
            : left > 0
              ? `${formatDuration(Math.ceil(left / 1_000) * 1_000)} left`
              : closed}
        </span>
      </div>
      <ol class="phases" aria-label="Phases of the epoch">
        {phases.map(({ name, text }, index) => (
          <li aria-current={index === current ? "step" : undefined}>
            <span class="phase-mark">{index < current && <Icon name="check" />}</span>
            <strong>{name}</strong>
            <span class="hint">{text}</span>
          </li>
        ))}
      </ol>
    </div>
  );
}
