// A sample task and, for a visitor to whom the playground is open, the miners' answers to it.
import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { toApiError, type ApiError } from "../../api/client.ts";
import { useBoard, useNode, useSubnet, type Resource } from "../../api/hooks.ts";
import { Store, useStore } from "../../api/store.ts";
import type { Subnet, SubnetPackages } from "../../api/types.ts";
import { href } from "../../app/router.ts";
import { Payload } from "../../media/payload.tsx";
import { Card, Loading, Notice, Sentence } from "../../ui/index.ts";
import { answersTasks, isCompetition } from "../leaderboard/contest.ts";
import { AnswerList, Output } from "../playground/answers.tsx";
import { apiKey } from "../playground/api-key.ts";
import { modelOf, send, turns } from "../playground/chat-session.ts";
import { ChatTurn } from "../playground/chat-turn.tsx";
import { DigitInput, DigitLabel } from "../playground/digits.tsx";
import { draft, fromSample } from "../playground/draft.ts";
import {
  callTask,
  fetchSample,
  resetTask,
  usePackageSample,
  type Answered,
} from "../playground/task-call.ts";

const MINERS = 3;
const TIMEOUT_MS = 30_000;
const QUESTION = "Explain in two sentences why the sky is blue.";

interface Showcase {
  input?: string;
  answered?: Answered;
  error?: ApiError;
}

/** By subnet and track. An entry lasts as long as the document, so that miners are asked only once. */
const showcases = new Store<Record<string, Showcase>>({});

async function ask(key: string, example: string | null, subnet: Subnet, track?: string): Promise<void> {
  if (key in showcases.value) return;
  const update = (part: Showcase) =>
    showcases.set({ ...showcases.value, [key]: { ...showcases.value[key], ...part } });
  update({});
  try {
    const input = example ?? (await fetchSample(track));
    update({ input });
    update({ answered: await callTask(input, { miners: MINERS, timeoutMs: TIMEOUT_MS, track }, subnet) });
  } catch (error) {
    update({ error: toApiError(error) });
  }
}

function Frame({ onTry, children }: { onTry?: () => void; children: ComponentChildren }) {
  const track = useBoard().track?.name;
  const link = onTry && (
    <a href={href("/playground", { track })} onClick={onTry}>
      Try your own
    </a>
  );
  return (
    <Card class="sample" title="Sample" actions={link}>
      {children}
    </Card>
  );
}

/** A chat answer is costly, so it takes a click. The playground continues the conversation. */
function ChatSample() {
  const subnet = useSubnet();
  const model = modelOf(subnet, useBoard());
  const [wasAsked, setAsked] = useState(false);
  const turn = useStore(turns).at(-1);
  const start = () => {
    setAsked(true);
    void send(QUESTION, model, subnet);
  };
  return (
    <Frame onTry={() => {}}>
      {wasAsked && turn ? (
        <ol class="play-answers" aria-live="polite">
          <ChatTurn turn={turn} />
        </ol>
      ) : (
        <div class="chat-turn">
          <p class="chat-prompt">{QUESTION}</p>
          <p>
            <button type="button" class="button" disabled={turn?.state === "streaming"} onClick={start}>
              Ask a miner
            </button>
          </p>
        </div>
      )}
    </Frame>
  );
}

function Outcome({ showcase: { answered, error } }: { showcase: Showcase }) {
  const isDigits = useSubnet().task === "digits";
  if (answered) return <AnswerList {...answered} output={isDigits ? DigitLabel : Output} />;
  if (!error) return <Loading what="the answers" />;
  return (
    <Notice>
      {error.status === 401 ? (
        "Answers need an API key, which the playground asks for."
      ) : (
        <Sentence>{error.message}</Sentence>
      )}
    </Notice>
  );
}

/** Renders nothing if there is no sample to show. */
export function SampleCard({ packages }: { packages: Resource<SubnetPackages | null> }) {
  const subnet = useSubnet();
  const board = useBoard();
  const track = board.track?.name;
  const isOpen = useNode().playground && !subnet.external_weights && answersTasks(board);
  const example = usePackageSample(packages, board);
  const key = `${subnet.subnet} ${track}`;
  const showcase = useStore(showcases)[key];
  const isChat = subnet.task === "chat";
  // Until a miner has a result, validators have no sample and the node has nobody to ask.
  const hasWorked = board.ranking.miners.some(
    ({ score_ppm, pay_rao }) => score_ppm !== null || Number(pay_rao) > 0,
  );
  const lacksKey = apiKey.value === "";
  const mayAsk = isOpen && hasWorked && !isChat && !lacksKey && !example.loading;
  useEffect(() => {
    if (mayAsk) void ask(key, example.data ?? null, subnet, track);
  }, [mayAsk, key]);

  if (isOpen && hasWorked && isChat && !isCompetition(board)) return <ChatSample />;
  const input = showcase?.input ?? example.data;
  if (!input && !showcase) return null;
  const tryIt = () => {
    resetTask();
    if (input) draft.set(fromSample(input));
  };
  return (
    <Frame onTry={isOpen ? tryIt : undefined}>
      {input && (
        <>
          <h3 class="eyebrow">Input</h3>
          {subnet.task === "digits" ? (
            <DigitInput json={input} />
          ) : (
            <Payload json={input} label="Sample input" byField />
          )}
        </>
      )}
      {input && showcase && <h3 class="eyebrow">Answers</h3>}
      {showcase && <Outcome showcase={showcase} />}
    </Frame>
  );
}
