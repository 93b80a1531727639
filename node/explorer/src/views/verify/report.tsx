// The parts that the reports on proofs and receipts share.
import type { ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { Card, Icon, Text } from "../../ui/index.ts";

const LOOKS = {
  valid: ["ok", "check"],
  consistent: ["accent", "info"],
  unanchored: ["warn", "alert"],
  refused: ["bad", "cross"],
} as const;

interface Parent {
  children?: ComponentChildren;
}

/** The column of results. On a narrow screen it is below the form, so it scrolls into view for each new input. */
export function Results({ revealFor, children }: Parent & { revealFor: object | null }) {
  const column = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const top = column.current?.getBoundingClientRect().top ?? 0;
    if (revealFor && top > innerHeight * 0.7) scrollBy({ top: top - innerHeight * 0.25 });
  }, [revealFor]);
  return (
    <div class="stack verify-results" ref={column}>
      {children}
    </div>
  );
}

interface VerdictProps extends Parent {
  verdict: keyof typeof LOOKS;
  title: string;
  code?: string;
  source?: string;
}

export function Verdict({ verdict, title, code, source, children }: VerdictProps) {
  const [tone, icon] = LOOKS[verdict];
  return (
    <div
      class={`verify-verdict tone-${tone}`}
      role="alert"
      data-verdict={verdict}
      data-code={code}
      data-source={source}
    >
      <span class="verify-mark">
        <Icon name={icon} />
      </span>
      <div>
        <h2>
          {title} {code && <code>({code})</code>}
        </h2>
        <p>{children}</p>
        {source && (
          <p class="verify-source mono">
            File: <Text>{source}</Text>
          </p>
        )}
      </div>
    </div>
  );
}

export type StepState = "passed" | "failed" | "skipped";

const STEP_LOOKS = {
  passed: { tone: "ok", icon: "check", label: "Passed" },
  failed: { tone: "bad", icon: "cross", label: "Failed" },
  skipped: { tone: "neutral", icon: null, label: "Not completed" },
} as const;

export function Step({ state, title, children }: Parent & { state: StepState; title: string }) {
  const { tone, icon, label } = STEP_LOOKS[state];
  return (
    <li class={`verify-step tone-${tone}`} data-step={title} data-state={state}>
      <span class="verify-mark">{icon && <Icon name={icon} />}</span>
      <div>
        <h3>
          {title} <span class={state === "passed" ? "sr-only" : "hint"}>{label}</span>
        </h3>
        {children}
      </div>
    </li>
  );
}

/** `command` is the command that repeats the check without this page. */
export function NotChecked({ command, children }: Parent & { command: string }) {
  return (
    <Card title="What was not checked">
      <ul class="verify-limits">
        {children}
        <li>
          <strong>This page.</strong> Its code came from this node, which could have altered it. For a check
          that does not depend on the node, run <code>{command}</code> on your own computer.
        </li>
      </ul>
    </Card>
  );
}
