// The request and response in the receipt form. They stay in memory, never in the URL: they may hold a prompt.
import { Store } from "../../api/store.ts";
import { href, navigate, setQuery } from "../../app/router.ts";
import { isResponse, type Exchange } from "../../verify/exchange.ts";
import { decodeText } from "../../verify/text.ts";

const FILE_BYTES_MAX = 32 << 20;

export interface ReceiptForm extends Exchange {
  /** False while the texts are being edited, so that no verdict outlives what it was about. */
  submitted: boolean;
  problem?: string;
}

export const receiptForm = new Store<ReceiptForm>({ request: "", response: "", submitted: false });

export function openInVerify(exchange: Exchange): void {
  receiptForm.set({ ...exchange, submitted: true });
  navigate(href("/verify", { kind: "receipt" }));
}

async function readText(file: File): Promise<string | null> {
  if (file.size > FILE_BYTES_MAX) return null;
  return file.arrayBuffer().then(
    (buffer) => decodeText(new Uint8Array(buffer)),
    () => null,
  );
}

/** Puts each file into the field that it belongs to. Returns whether the files were taken. */
export async function openReceiptFiles(files: File[], when: "always" | "if-response"): Promise<boolean> {
  const texts = await Promise.all(files.slice(0, 2).map(readText));
  if (when === "if-response" && texts[0]?.includes('"ganglion/proof/')) return false;
  const at = texts.findIndex((text) => text !== null && isResponse(text));
  if (at < 0 && when === "if-response") return false;
  const { request, response } = receiptForm.value;
  if (texts.includes(null)) {
    receiptForm.set({
      request,
      response,
      submitted: false,
      problem: "A file is not text, or is larger than 32 MiB.",
    });
  } else {
    const next = {
      request: texts[at === 0 ? 1 : 0] ?? request,
      response: texts[at < 0 ? 1 : at] ?? response,
    };
    receiptForm.set({ ...next, submitted: next.response !== "" });
  }
  setQuery({ kind: "receipt" });
  return true;
}
