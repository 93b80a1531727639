import { Fact, formatCount, formatDuration, Hash, Notice, Text, UidLink } from "../../ui/index.ts";
import { Refusal } from "../../verify/refusal.ts";
import type { Turn } from "./chat-session.ts";
import { ReceiptStatus } from "./receipt-status.tsx";
import { ErrorNotice } from "./task-controls.tsx";

function Figures({ turn: { uid, receipt, firstTokenMs, totalMs, tokens } }: { turn: Turn }) {
  const signed = receipt?.result instanceof Refusal ? undefined : receipt?.result;
  return (
    <dl class="chat-figures">
      {uid !== undefined && (
        <Fact label="Miner">
          <UidLink uid={uid} /> {signed && <Hash value={signed.hotkey} what="miner's hotkey" />}
        </Fact>
      )}
      {firstTokenMs !== undefined && <Fact label="First token">{formatDuration(firstTokenMs)}</Fact>}
      {totalMs !== undefined && <Fact label="Total time">{formatDuration(totalMs)}</Fact>}
      {tokens ? <Fact label="Tokens">{formatCount(tokens)}</Fact> : null}
    </dl>
  );
}

export function ChatTurn({ turn }: { turn: Turn }) {
  const { reply, state, error, receipt } = turn;
  const text = reply?.content || reply?.refusal;
  return (
    <li class="chat-turn">
      <p class="chat-prompt">
        <span class="sr-only">You: </span>
        <Text>{turn.prompt}</Text>
      </p>
      <div class="chat-reply" data-state={state}>
        {reply?.reasoning && (
          <details>
            <summary>Reasoning</summary>
            <p class="chat-reasoning muted">
              <Text>{reply.reasoning}</Text>
            </p>
          </details>
        )}
        {text && (
          <p class="chat-text">
            <Text>{text}</Text>
          </p>
        )}
        {state === "streaming" && (
          <p class="row hint">
            <span class="spinner" />{" "}
            {turn.firstTokenMs === undefined ? "Waiting for a miner…" : "The receipt follows the last token."}
          </p>
        )}
        {state === "done" && !text && <p class="muted">The answer has no text.</p>}
        {reply?.finish === "length" && <p class="hint">The answer ended at the model's token limit.</p>}
        {state === "stopped" && <Notice title="Stopped.">An unfinished answer has no receipt.</Notice>}
        {error && (
          <ErrorNotice
            title={text ? "The answer broke off, so it has no receipt." : "No answer."}
            error={error}
          />
        )}
        {state !== "streaming" && (receipt || text) && (
          <div class="chat-about">
            <Figures turn={turn} />
            {receipt && <ReceiptStatus {...receipt} />}
          </div>
        )}
      </div>
    </li>
  );
}
