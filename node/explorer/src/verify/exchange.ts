/** A saved request with its response, from which receipts are verified. */

import { rawMember } from "./json-reader.ts";
import { items, member, parseJson, tryParse } from "./json-value.ts";
import { verifyGatewayReceipt, verifyTaskReceipt, type Receipt } from "./receipt.ts";
import { check, Refusal } from "./refusal.ts";

/** Two HTTP bodies as text. The output of `ganglion task submit --sample --json` needs no request. */
export interface Exchange {
  request: string;
  response: string;
}

/** Whether a text is a response with receipts, rather than a request or a proof. */
export function isResponse(text: string): boolean {
  if (/^\s*(data|event):/.test(text)) return true;
  const json = tryParse(text);
  return ["ganglion", "answers", "output_json"].some((key) => member(json, key) !== undefined);
}

/** The exact text of a task's input: from the body of `POST /v1/tasks`, or from a sample's response. */
function taskInput(request: string, response: string): string {
  const source = request.trim() || rawMember(response, "sample");
  check(source !== undefined, "malformed", "the request is missing: a receipt covers the task's exact input");
  const isCall = member(parseJson(source, "the request"), "input") !== undefined;
  return (isCall && rawMember(source, "input")) || source;
}

function attempt<T>(verify: () => T): T | Refusal {
  try {
    return verify();
  } catch (error) {
    if (error instanceof Refusal) return error;
    throw error;
  }
}

/** Verifies every receipt in an exchange. Task receipts also cover the task type, which no body names. */
export function verifyExchange({ request, response }: Exchange, task: string): (Receipt | Refusal)[] {
  const json = tryParse(response);
  const answers = member(json, "output_json") === undefined ? items(member(json, "answers")) : [json];
  if (answers.length === 0) return [attempt(() => verifyGatewayReceipt(request, response))];
  return answers.map((answer) =>
    attempt(() => verifyTaskReceipt(answer, taskInput(request, response), task)),
  );
}
