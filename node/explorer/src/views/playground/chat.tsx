import { useLayoutEffect, useRef } from "preact/hooks";
import { useBoard, useSubnet } from "../../api/hooks.ts";
import { Store, useStore } from "../../api/store.ts";
import { Card, Empty, Field, Text } from "../../ui/index.ts";
import { clearConversation, modelOf, retry, send, stop, turns, type Turn } from "./chat-session.ts";
import { ChatTurn } from "./chat-turn.tsx";
import { singleClick } from "./task-controls.tsx";
import { KeyField } from "./key-field.tsx";

/** The log follows new text while it is scrolled to within this many pixels of its end. */
const FOLLOW_WITHIN = 48;

const draft = new Store("");

function Log({ all }: { all: Turn[] }) {
  const log = useRef<HTMLDivElement>(null);
  const follows = useRef(true);
  useLayoutEffect(() => void (follows.current = true), [all.length]);
  useLayoutEffect(() => {
    if (follows.current) log.current?.scrollTo({ top: log.current.scrollHeight });
  }, [all]);
  const noteScroll = ({ scrollHeight, scrollTop, clientHeight }: Element) => {
    follows.current = scrollHeight - scrollTop - clientHeight < FOLLOW_WITHIN;
  };
  return (
    <div
      class="chat-log"
      ref={log}
      role="log"
      aria-label="Conversation"
      aria-busy={all.at(-1)?.state === "streaming"}
      tabIndex={0}
      onScroll={(event) => noteScroll(event.currentTarget)}
    >
      {all.length === 0 ? (
        <Empty title="Ask the subnet's model">
          The node passes your message to one of its best miners and streams the answer back.
        </Empty>
      ) : (
        <ol>
          {all.map((turn, at) => (
            <ChatTurn key={at} turn={turn} />
          ))}
        </ol>
      )}
    </div>
  );
}

function Composer({ last }: { last: Turn | undefined }) {
  const subnet = useSubnet();
  const model = modelOf(subnet, useBoard());
  const text = useStore(draft);
  const isStreaming = last?.state === "streaming";
  const submit = (event: Event) => {
    event.preventDefault();
    if (isStreaming || text.trim() === "") return;
    draft.set("");
    void send(text.trim(), model, subnet);
  };
  return (
    <div class="chat-composer">
      <Field label="Message" hint="Enter sends. Shift and Enter start a new line.">
        <textarea
          rows={2}
          value={text}
          onInput={(event) => draft.set(event.currentTarget.value)}
          onKeyDown={(event) =>
            event.key === "Enter" && !event.shiftKey && !event.isComposing && submit(event)
          }
        />
      </Field>
      <button type="button" class="button primary" onClick={singleClick(isStreaming ? stop : submit)}>
        {isStreaming ? "Stop" : "Send"}
      </button>
    </div>
  );
}

export function Chat() {
  const subnet = useSubnet();
  const model = modelOf(subnet, useBoard());
  const all = useStore(turns);
  const last = all.at(-1);
  const canRetry = last?.state === "failed" || last?.state === "stopped";
  const actions = last && (
    <>
      {canRetry && (
        <button type="button" class="button" onClick={() => retry(model, subnet)}>
          Try again
        </button>
      )}
      <button type="button" class="button" onClick={clearConversation}>
        New chat
      </button>
    </>
  );
  return (
    <Card
      title="Chat"
      hint={
        <>
          Model: <Text>{model}</Text>
        </>
      }
      actions={actions}
      class="chat"
    >
      <div class="stack">
        <Log all={all} />
        <KeyField onEnter={() => canRetry && retry(model, subnet)} />
        <Composer last={last} />
      </div>
    </Card>
  );
}
