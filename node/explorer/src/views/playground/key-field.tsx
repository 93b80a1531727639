import { useStore } from "../../api/store.ts";
import { Field } from "../../ui/index.ts";
import { NodeCommand } from "../join/commands.tsx";
import { apiKey } from "./api-key.ts";

/** Appears once the node has asked for a key. */
export function KeyField({ onEnter }: { onEnter: () => void }) {
  const key = useStore(apiKey);
  if (key === null) return null;
  const submit = (event: Event) => {
    event.preventDefault();
    onEnter();
  };
  return (
    <form onSubmit={submit}>
      <Field
        label="API key"
        hint={
          <>
            This gateway needs a key from its operator (<NodeCommand words="api-key create NAME" />
            ). The page keeps it in memory only.
          </>
        }
      >
        <input
          class="mono chat-key"
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
          placeholder="gk-…"
          value={key}
          onInput={(event) => apiKey.set(event.currentTarget.value)}
        />
      </Field>
    </form>
  );
}
