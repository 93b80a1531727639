import { useMemo } from "preact/hooks";
import { useSubnet } from "../../api/hooks.ts";
import { useStore } from "../../api/store.ts";
import { Card, Empty, Field, Notice } from "../../ui/index.ts";
import { verifyExchange, type Exchange } from "../../verify/exchange.ts";
import { download, FilePicker } from "./files.tsx";
import { openReceiptFiles, receiptForm } from "./receipt-files.ts";
import { ReceiptResults } from "./receipt-result.tsx";
import { Results } from "./report.tsx";

function BodyField({ label, part }: { label: string; part: keyof Exchange }) {
  const { request, response } = receiptForm.value;
  const edit = (text: string) => receiptForm.set({ request, response, [part]: text, submitted: false });
  return (
    <Field label={label}>
      <textarea
        class="mono"
        rows={6}
        spellcheck={false}
        value={receiptForm.value[part]}
        onInput={(event) => edit(event.currentTarget.value)}
      />
    </Field>
  );
}

function Downloads({ request, response }: Exchange) {
  const responseName = response.trimStart().startsWith("{") ? "response.json" : "response.txt";
  return (
    <div class="row">
      <button
        type="button"
        class="button"
        disabled={!request}
        onClick={() => download("request.json", request)}
      >
        Save request
      </button>
      <button
        type="button"
        class="button"
        disabled={!response}
        onClick={() => download(responseName, response)}
      >
        Save response
      </button>
    </div>
  );
}

export function ReceiptPanel() {
  const form = useStore(receiptForm);
  const { task } = useSubnet();
  const results = useMemo(() => (form.submitted ? verifyExchange(form, task) : null), [form, task]);
  const submit = () => receiptForm.set({ request: form.request, response: form.response, submitted: true });
  return (
    <div class="verify-layout">
      <Card title="Choose a request and its response">
        <div class="stack">
          <FilePicker
            label="Receipt files"
            multiple
            onFiles={(files) => void openReceiptFiles(files, "always")}
          >
            Choose or drop the two bodies of a gateway call or of <code>POST /v1/tasks</code>.
          </FilePicker>
          <BodyField label="Request" part="request" />
          <BodyField label="Response" part="response" />
          <button type="button" class="button primary" onClick={submit}>
            Verify receipt
          </button>
          <Downloads {...form} />
        </div>
      </Card>
      <Results revealFor={results}>
        {form.problem && (
          <div role="alert">
            <Notice tone="bad">{form.problem}</Notice>
          </div>
        )}
        {results ? (
          <ReceiptResults results={results} />
        ) : (
          <Card>
            <Empty title="Check who gave an answer">
              A miner signs the request together with its complete output, and the response carries that
              receipt. Give both bodies, or open a receipt from the playground.
            </Empty>
          </Card>
        )}
      </Results>
    </div>
  );
}
