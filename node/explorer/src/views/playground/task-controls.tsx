// The controls that the drawing pad and the JSON form share.
import { useState } from "preact/hooks";
import { toApiError, type ApiError } from "../../api/client.ts";
import { useBoard, useSubnet } from "../../api/hooks.ts";
import { useStore } from "../../api/store.ts";
import { useChoice } from "../../app/router.ts";
import { Field, formatDuration, Notice, Sentence, sentence } from "../../ui/index.ts";
import { isCompetition } from "../leaderboard/contest.ts";
import { KeyField } from "./key-field.tsx";
import { cancelTask, fetchSample, resetTask, sendTask, taskCall } from "./task-call.ts";

const MINERS = ["3", "1", "2", "5", "8", "16"] as const;
const TIMEOUT_SECONDS = ["10", "1", "5", "30", "60", "300", "600"] as const;

/** For a button that turns into its own undoing, which a double click would trigger. */
export const singleClick = (act: (event: Event) => void) => (event: MouseEvent) =>
  event.detail < 2 && act(event);

export function ErrorNotice({ title, error }: { title: string; error: ApiError }) {
  return (
    <div role="alert">
      <Notice tone="bad" title={title}>
        <Sentence>{[error.message, error.hint ?? ""].filter(Boolean).map(sentence).join(" ")}</Sentence>
      </Notice>
    </div>
  );
}

interface ChoiceProps<T extends string> {
  label: string;
  choices: readonly T[];
  value: T;
  format: (value: number) => string;
  onChange: (value: T) => void;
}

function NumberChoice<T extends string>({ label, choices, value, format, onChange }: ChoiceProps<T>) {
  return (
    <Field label={label}>
      <select value={value} onChange={(event) => onChange(event.currentTarget.value as T)}>
        {[...choices]
          .sort((a, b) => Number(a) - Number(b))
          .map((choice) => (
            <option key={choice} value={choice}>
              {format(Number(choice))}
            </option>
          ))}
      </select>
    </Field>
  );
}

/** `prepare` returns the input as JSON text, or null after it has told the user what is wrong. */
export function AskControls({ prepare }: { prepare: () => string | null }) {
  const subnet = useSubnet();
  const isHosted = isCompetition(useBoard());
  const track = useBoard().track?.name;
  const isWaiting = useStore(taskCall).state === "waiting";
  const [miners, setMiners] = useChoice("miners", MINERS);
  const [seconds, setSeconds] = useChoice("timeout", TIMEOUT_SECONDS);
  const ask = () => {
    const input = prepare();
    if (input === null) resetTask();
    else void sendTask(input, { miners: Number(miners), timeoutMs: Number(seconds) * 1_000, track }, subnet);
  };
  return (
    <>
      <KeyField onEnter={ask} />
      <div class="play-controls">
        {!isHosted && (
          <NumberChoice label="Miners" choices={MINERS} value={miners} format={String} onChange={setMiners} />
        )}
        <NumberChoice
          label="Timeout"
          choices={TIMEOUT_SECONDS}
          value={seconds}
          format={(value) => formatDuration(value * 1_000)}
          onChange={setSeconds}
        />
        <button type="button" class="button primary" onClick={singleClick(isWaiting ? cancelTask : ask)}>
          {isWaiting ? "Cancel" : isHosted ? "Ask the leader" : "Ask miners"}
        </button>
      </div>
    </>
  );
}

/** A button that loads a sample, and the notice to show if that fails. */
export function useSample(onSample: (input: string) => void) {
  const [state, setState] = useState<"idle" | "loading" | ApiError>("idle");
  const track = useBoard().track?.name;
  const load = async () => {
    if (state === "loading") return;
    setState("loading");
    try {
      onSample(await fetchSample(track));
      setState("idle");
    } catch (error) {
      setState(toApiError(error));
    }
  };
  return {
    button: (
      <button type="button" class="button" aria-busy={state === "loading"} onClick={() => void load()}>
        Load a sample
      </button>
    ),
    notice: typeof state === "object" && <ErrorNotice title="No sample." error={state} />,
  };
}
