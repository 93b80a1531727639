import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import { useHasEras } from "../../api/eras.ts";
import { useStatus } from "../../api/hooks.ts";
import { parseIndex, setQuery, useParam, useQuery } from "../../app/router.ts";
import { Bar, Card, Empty, Field, formatPercent, Notice, Segmented, sentence } from "../../ui/index.ts";
import { parseCheckpoint } from "../../verify/checkpoint.ts";
import type { Progress } from "../../verify/pacer.ts";
import { NodeCommand } from "../join/commands.tsx";
import type { PayoutQuery } from "./fetch-proof.ts";
import { FilePicker } from "./files.tsx";
import { useProofJob, type Job } from "./proof-job.ts";
import { ProofResult } from "./proof-result.tsx";
import { openReceiptFiles } from "./receipt-files.ts";
import { Results } from "./report.tsx";

const STAGES = { reading: "Reading the file", decoding: "Hashing the cuts", checking: "Checking signatures" };

const CLAIMS = [
  { value: "payout", label: "One payout" },
  { value: "era", label: "Pay in an era" },
] as const;

function PayoutForm({ asked, onAsk }: { asked: PayoutQuery; onAsk: (query: PayoutQuery) => void }) {
  const hasEras = useHasEras();
  const latest = useStatus().epoch;
  const [draft, setDraft] = useState(asked);
  useLayoutEffect(() => setDraft(asked), [asked]);
  const submit = (event: Event) => {
    event.preventDefault();
    onAsk({ ...draft, epoch: draft.epoch.trim() || String(latest), owner: draft.owner.trim() });
  };
  return (
    <form class="stack" onSubmit={submit}>
      {(hasEras || draft.isEra) && (
        <div>
          <Segmented
            label="What to prove"
            options={CLAIMS}
            value={draft.isEra ? "era" : "payout"}
            onChange={(claim) => setDraft({ ...draft, isEra: claim === "era" })}
          />
        </div>
      )}
      <div class="verify-payout">
        <Field label="Epoch">
          <input
            inputMode="numeric"
            required={draft.isEra}
            placeholder={draft.isEra ? "" : "latest"}
            value={draft.epoch}
            onInput={(event) => setDraft({ ...draft, epoch: event.currentTarget.value })}
          />
        </Field>
        <Field label={draft.isEra ? "Coldkey" : "Uid or hotkey"}>
          <input
            required
            spellcheck={false}
            value={draft.owner}
            onInput={(event) => setDraft({ ...draft, owner: event.currentTarget.value })}
          />
        </Field>
      </div>
      {draft.isEra && <p class="hint">Give any epoch of an era that has ended.</p>}
      <button class="button primary">Fetch and verify</button>
    </form>
  );
}

function PasteForm({ onFile }: { onFile: (file: File) => void }) {
  const [text, setText] = useState("");
  return (
    <details>
      <summary>Paste a proof</summary>
      <div class="stack">
        <Field label="Proof text">
          <textarea
            class="mono"
            rows={5}
            spellcheck={false}
            value={text}
            onInput={(event) => setText(event.currentTarget.value)}
          />
        </Field>
        <button type="button" class="button" onClick={() => onFile(new File([text], "pasted-proof.json"))}>
          Verify text
        </button>
      </div>
    </details>
  );
}

function Working({ progress }: { progress: Progress | undefined }) {
  return (
    <Card>
      <div class="state loading verify-progress">
        <p role="status">{progress ? STAGES[progress.stage] : "Loading the proof"}…</p>
        {!progress && <p class="hint">An old epoch can take a minute.</p>}
        <Bar share={progress?.done ?? 0} label={`${formatPercent(progress?.done ?? 0, 0)} done`} />
      </div>
    </Card>
  );
}

function JobState({ job }: { job: Job | null }) {
  if (job?.outcome) return <ProofResult outcome={job.outcome} />;
  if (job && !job.error) return <Working progress={job.progress} />;
  return (
    <Card>
      {job?.error ? (
        <div role="alert">
          <Empty title="No proof to verify">
            {/* The node's hints are about the command line. */}
            {sentence(job.error.message)}
          </Empty>
        </div>
      ) : (
        <Empty title="Check that a payout was certified">
          A proof leads from a checkpoint that you trust to a row of the subnet's results. Fetch one from this
          node, or open a file.
        </Empty>
      )}
    </Card>
  );
}

const NO_PAYOUT = { epoch: null, uid: null, hotkey: null, coldkey: null };

/** The proof to verify: the payout in the URL, or else the file that was opened last. */
function useSource() {
  const query = useQuery();
  const [epoch, isEra] = [query.get("epoch") ?? "", query.has("coldkey")];
  const owner = query.get("coldkey") ?? query.get("hotkey") ?? query.get("uid") ?? "";
  const [attempt, setAttempt] = useState(0);
  const [file, setFile] = useState<File | null>(null);
  const asked = useMemo(() => ({ epoch, owner, isEra }), [epoch, owner, isEra, attempt]);
  const ask = (next: PayoutQuery) => {
    const name = next.isEra ? "coldkey" : parseIndex(next.owner) === null ? "hotkey" : "uid";
    setQuery({ ...NO_PAYOUT, epoch: next.epoch, [name]: next.owner });
    setAttempt(attempt + 1);
    setFile(null);
  };
  const open = (next: File) => {
    setQuery(NO_PAYOUT);
    setFile(next);
  };
  return { source: owner ? asked : file, asked, ask, open };
}

export function ProofPanel() {
  const { source, asked, ask, open } = useSource();
  const [text, setText] = useParam("checkpoint");
  const checkpoint = parseCheckpoint(text);
  const isInvalid = !checkpoint && text.trim() !== "";
  const job = useProofJob(isInvalid ? null : source, checkpoint);
  const openFiles = async (files: File[]) => {
    if (files[0] && !(await openReceiptFiles(files, "if-response"))) open(files[0]);
  };
  return (
    <div class="verify-layout">
      <div class="stack">
        <Card title="Choose a proof">
          <div class="stack">
            <PayoutForm asked={asked} onAsk={ask} />
            <FilePicker label="Proof file" onFiles={(files) => void openFiles(files)}>
              Choose or drop the output of <NodeCommand words="epoch prove EPOCH HOTKEY" />.
            </FilePicker>
            <PasteForm onFile={open} />
          </div>
        </Card>
        <Card title="Choose what to trust">
          <Field
            label="Checkpoint"
            hint="An epoch and the id of its cut, from a source other than this node and the proof's sender. If you leave it empty, this node's own cut is used, which only shows consistency with this node."
          >
            <textarea
              class="mono"
              rows={3}
              placeholder="EPOCH:CUT"
              spellcheck={false}
              aria-invalid={isInvalid}
              value={text}
              onInput={(event) => setText(event.currentTarget.value)}
            />
          </Field>
        </Card>
      </div>
      <Results revealFor={source}>
        {isInvalid ? (
          <div role="alert">
            <Notice tone="bad" title="Invalid checkpoint.">
              Give the epoch, a colon and the 64 hex characters of its cut id.
            </Notice>
          </div>
        ) : (
          <JobState job={job} />
        )}
      </Results>
    </div>
  );
}
