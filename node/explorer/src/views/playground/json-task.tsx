import { useEffect, useMemo, useState } from "preact/hooks";
import { useBoard, useSubnet } from "../../api/hooks.ts";
import { useStore } from "../../api/store.ts";
import { formatsOf } from "../../media/formats.ts";
import { MAX_FILES } from "../../media/media.ts";
import { MediaFigure, shortPath } from "../../media/payload.tsx";
import { Card, clean, Field, formatBytes, Notice, Text } from "../../ui/index.ts";
import { usePackages } from "../join/package.tsx";
import { Answers, Output } from "./answers.tsx";
import {
  draft,
  fromSample,
  readChosen,
  roomFor,
  slotsOf,
  toJson,
  withText,
  type Draft,
  type Slot,
} from "./draft.ts";
import { prepareInput } from "./json-text.ts";
import { resetTask, usePackageSample } from "./task-call.ts";
import { AskControls, useSample } from "./task-controls.tsx";

/** Answers about the previous input would be misleading, so they are removed. */
function edit(next: Draft): void {
  resetTask();
  draft.set(next);
}

function Problem({ children }: { children: string }) {
  return (
    <div role="alert">
      <Notice tone="bad">
        <Text>{children}</Text>
      </Notice>
    </div>
  );
}

function FilePicker({ slot }: { slot: Slot }) {
  const { max_input_bytes } = useSubnet();
  const { media, index, path } = slot;
  const { kind } = media.format;
  const [problem, setProblem] = useState<string | null>(null);
  useEffect(() => setProblem(null), [media]);
  const room = useMemo(() => roomFor(draft.value, index, max_input_bytes), [draft.value, index]);
  const choose = async (field: HTMLInputElement) => {
    const file = field.files?.[0];
    if (!file) return;
    const chosen = await readChosen(file, slot, room);
    // The figure describes the file, and the same one can be chosen again.
    field.value = "";
    if (typeof chosen === "string") return setProblem(chosen);
    edit({ ...draft.value, files: draft.value.files.map((one) => (one === media ? chosen : one)) });
  };
  return (
    <div class="play-file">
      <MediaFigure media={media} label="Input" path={path} />
      <div class="row">
        <label class="button">
          Choose your own {kind}
          <span class="sr-only">{path && ` for ${clean(shortPath(path))}`}</span>
          <input
            class="sr-only"
            type="file"
            accept={formatsOf(kind)
              .map(({ type, extension }) => `${type},.${extension}`)
              .join()}
            onChange={(event) => void choose(event.currentTarget)}
          />
        </label>
        <span class="hint">Up to {formatBytes(room)}</span>
      </div>
      {problem && <Problem>{problem}</Problem>}
    </div>
  );
}

export function JsonTask() {
  const { max_input_bytes } = useSubnet();
  const current = useStore(draft);
  const slots = useMemo(() => slotsOf(current).slice(0, MAX_FILES), [current]);
  const [problem, setProblem] = useState<string | null>(null);
  useEffect(() => setProblem(null), [current]);
  const example = usePackageSample(usePackages(), useBoard()).data;
  useEffect(() => {
    if (example && draft.value.text === "") draft.set(fromSample(example));
  }, [example]);
  const sample = useSample((input) => edit(fromSample(input)));
  const prepare = () => {
    const prepared = prepareInput(toJson(current), max_input_bytes);
    if ("input" in prepared) return prepared.input;
    setProblem(prepared.problem);
    return null;
  };
  return (
    <div class="play-layout play-json">
      <Card title="Task" actions={sample.button}>
        <div class="stack">
          {sample.notice}
          {slots.map((slot) => (
            <FilePicker key={slot.path} slot={slot} />
          ))}
          <Field
            label="Input"
            hint={
              slots.length > 0
                ? "Each file is sent as base64, in the place that names it."
                : "Any JSON value that the task accepts. If it takes pictures or sound, load a sample to choose files."
            }
          >
            <textarea
              class="mono"
              rows={slots.length > 0 ? 4 : 12}
              spellcheck={false}
              aria-invalid={problem !== null}
              value={current.text}
              onInput={(event) => edit(withText(current, event.currentTarget.value))}
            />
          </Field>
          {problem && <Problem>{problem}</Problem>}
          <AskControls prepare={prepare} />
        </div>
      </Card>
      <Answers prompt="Type an input or load a sample, then send it." output={Output} />
    </div>
  );
}
