// "Why did it earn this?" and "What would raise it?"
import { useBoard, useSubnet } from "../../api/hooks.ts";
import type { Explanation, Rounds } from "../../api/types.ts";
import { links } from "../../app/router.ts";
import { Card, classes, Empty, EpochLink, Icon, sentence, Text } from "../../ui/index.ts";
import type { Finding } from "./finding.ts";
import type { Profile } from "./load.ts";
import { assessMiner } from "./miner-rules.ts";
import { assessValidator } from "./validator-rules.ts";
import { isFault } from "./rounds.tsx";

function Item({ finding: { title, text, urgent }, marker }: { finding: Finding; marker?: number }) {
  return (
    <li class={classes(urgent ? "tone-warn" : "tone-accent")}>
      <span class="finding-marker" aria-hidden="true">
        {urgent ? <Icon name="alert" /> : (marker ?? <Icon name="up" />)}
      </span>
      <div>
        <h3>{title}</h3>
        <p>{text}</p>
      </div>
    </li>
  );
}

function NodeExplanation({ explanation: { rows, summary }, uid }: { explanation: Explanation; uid: number }) {
  return (
    <div class="finding-source">
      <p>
        <strong>The node’s explanation: </strong>
        <Text>{rows.find((row) => row.uid === uid)?.text ?? ""}</Text>
      </p>
      <details>
        <summary>How this epoch was paid</summary>
        {summary.map((paragraph) => (
          <p>
            <Text>{paragraph}</Text>
          </p>
        ))}
      </details>
    </div>
  );
}

/** The latest fault that this node reports about its own work. */
function roundProblem(rounds?: Rounds): Finding[] {
  const troubled = rounds?.rounds.find(({ problems }) => problems.some(isFault));
  const problem = rounds?.problem ?? troubled?.problems.find(isFault);
  if (!problem) return [];
  const title = rounds?.problem
    ? "Fix the problem that stops this node"
    : `Avoid the problem it had in epoch ${troubled?.epoch}`;
  return [{ title, text: sentence(problem.message), urgent: true }];
}

function NotPaidYet({ epoch, row }: Profile) {
  if (row.registered_at < epoch) {
    return (
      <Empty title="No result for this hotkey yet">
        The node has none from epoch {epoch}, as after a snapshot or a hotkey rotation. The next epoch brings
        one.
      </Empty>
    );
  }
  return (
    <Empty title="Nothing earned yet">
      {epoch === 0
        ? "The subnet has not certified its first epoch."
        : `It registered in epoch ${epoch}, after that epoch’s payouts.`}{" "}
      It can earn once weights from a later epoch count.
    </Empty>
  );
}

export function Answers({ profile, rounds }: { profile: Profile; rounds?: Rounds }) {
  const subnet = useSubnet();
  const board = useBoard();
  const { row, epoch, standing, explanation } = profile;
  if (!standing)
    return (
      <Card>
        <NotPaidYet {...profile} />
      </Card>
    );
  const { reasons, advice } =
    row.role === "validator"
      ? assessValidator(profile, standing, subnet.external_weights)
      : assessMiner(standing, subnet, board);
  const steps = [...roundProblem(rounds), ...advice];
  const verify = <a href={links.verify(epoch, row.hotkey)}>Verify this payout</a>;
  return (
    <div class={steps.length > 0 ? "grid-2" : undefined}>
      <Card
        title="Why did it earn this?"
        hint={
          <>
            In <EpochLink epoch={epoch} />, step by step.
          </>
        }
        actions={verify}
      >
        <ol class="findings">
          {reasons.map((finding, index) => (
            <Item finding={finding} marker={index + 1} />
          ))}
        </ol>
        {explanation && <NodeExplanation explanation={explanation} uid={row.uid} />}
      </Card>
      {steps.length > 0 && (
        <Card title="What would raise it?" hint="Derived from the same figures, most important first.">
          <ul class="findings">
            {steps.map((finding) => (
              <Item finding={finding} />
            ))}
          </ul>
        </Card>
      )}
    </div>
  );
}
