import { useState } from "preact/hooks";
import { useSubnet } from "../../api/hooks.ts";
import { Store, useStore } from "../../api/store.ts";
import { Card, Field, Notice, Text } from "../../ui/index.ts";
import { indentJson } from "../../verify/text.ts";
import { Answers, OutputText } from "./answers.tsx";
import { prepareInput } from "./json-text.ts";
import { AskControls, useSample } from "./task-controls.tsx";

const draft = new Store("");

export function JsonTask() {
  const { max_input_bytes } = useSubnet();
  const text = useStore(draft);
  const [problem, setProblem] = useState<string | null>(null);
  const edit = (next: string) => {
    draft.set(next);
    setProblem(null);
  };
  const sample = useSample((input) => edit(indentJson(input)));
  const prepare = () => {
    const prepared = prepareInput(text, max_input_bytes);
    if ("input" in prepared) return prepared.input;
    setProblem(prepared.problem);
    return null;
  };
  return (
    <div class="play-layout play-json">
      <Card title="Task" actions={sample.button}>
        <div class="stack">
          {sample.notice}
          <Field
            label="Input"
            hint="Any JSON value that the task accepts. A sample is one of a validator's latest tasks."
          >
            <textarea
              class="mono"
              rows={12}
              spellcheck={false}
              aria-invalid={problem !== null}
              value={text}
              onInput={(event) => edit(event.currentTarget.value)}
            />
          </Field>
          {problem && (
            <div role="alert">
              <Notice tone="bad">
                <Text>{problem}</Text>
              </Notice>
            </div>
          )}
          <AskControls prepare={prepare} />
        </div>
      </Card>
      <Answers
        prompt="Type an input or load a sample, then send it."
        output={(answer) => <OutputText answer={answer} />}
      />
    </div>
  );
}
