import type { ComponentChildren } from "preact";
import { useStore } from "../../api/store.ts";
import {
  Card,
  Code,
  Empty,
  formatCount,
  formatDuration,
  Hash,
  Loading,
  Notice,
  plural,
  Sentence,
  UidLink,
} from "../../ui/index.ts";
import { Results } from "../verify/report.tsx";
import { indentJson } from "../../verify/text.ts";
import { ReceiptStatus } from "./receipt-status.tsx";
import { taskCall, type CheckedAnswer } from "./task-call.ts";
import { ErrorNotice } from "./task-controls.tsx";

const SHOWN_CHARACTERS = 20_000;

/** A miner's output as text, exactly as it was signed but for its indentation. */
export function OutputText({ answer }: { answer: CheckedAnswer }) {
  const json = answer.output_json;
  const isLong = json.length > SHOWN_CHARACTERS;
  return (
    <div class="answer-output">
      <Code label={`Output of uid ${answer.uid}`}>
        {isLong ? json.slice(0, SHOWN_CHARACTERS) : indentJson(json)}
      </Code>
      {isLong && (
        <p class="hint">
          The first {formatCount(SHOWN_CHARACTERS)} of {formatCount(json.length)} characters. Open it in
          Verify to save all of it.
        </p>
      )}
    </div>
  );
}

interface AnswersProps {
  /** What to do to get answers. */
  prompt: string;
  output: (answer: CheckedAnswer) => ComponentChildren;
}

function Answer({ answer, children }: { answer: CheckedAnswer; children: ComponentChildren }) {
  return (
    <li class="answer" data-uid={answer.uid}>
      <div class="answer-about">
        <div class="row">
          <UidLink uid={answer.uid} />
          {answer.submission ? (
            <span>
              <span class="muted">submission</span> <Hash value={answer.submission} what="commitment" />
            </span>
          ) : (
            <Hash value={answer.hotkey} what={`hotkey of uid ${answer.uid}`} />
          )}
          <span class="muted number">{formatDuration(answer.latency_ms)}</span>
        </div>
        <ReceiptStatus {...answer.checked} />
      </div>
      {children}
    </li>
  );
}

const summarise = (answers: CheckedAnswer[]) =>
  answers.some(({ submission }) => submission)
    ? "This node ran the leader’s submission, and signed the answer."
    : `${plural(answers.length, "miner")} answered, in order of incentive.`;

export function Answers({ prompt, output }: AnswersProps) {
  const call = useStore(taskCall);
  const summary = call.state === "answered" && summarise(call.answers);
  return (
    <Results revealFor={call.state === "idle" ? null : call}>
      <Card title="Answers" hint={<span role="status">{summary}</span>}>
        {call.state === "idle" && <Empty title="Nothing asked yet">{prompt}</Empty>}
        {call.state === "waiting" && <Loading what="the answers" />}
        {call.state === "failed" && <ErrorNotice title="No answer." error={call.error} />}
        {call.state === "answered" && (
          <div class="stack">
            <ol class="play-answers">
              {call.answers.map((answer) => (
                <Answer key={answer.uid} answer={answer}>
                  {output(answer)}
                </Answer>
              ))}
            </ol>
            {call.failures.map(({ uid, reason }) => (
              <Notice key={uid} tone="warn">
                No answer from <UidLink uid={uid} />. <Sentence>{reason}</Sentence>
              </Notice>
            ))}
          </div>
        )}
      </Card>
    </Results>
  );
}
