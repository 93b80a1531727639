/** Verifies miners' receipts: of tasks (docs/spec/tasks.md, section 7) and of gateway calls. */

import { decodeAddress, encodeAddress } from "./address.ts";
import { equal, fromHex, hash, taggedHash, toHex, u64, utf8 } from "./bytes.ts";
import { parseGatewayResponse } from "./gateway-output.ts";
import { canonical, isObject, member, parseJson } from "./json-value.ts";
import { decode, ensure } from "./protobuf.ts";
import { check, Refusal } from "./refusal.ts";
import { PROTOCOL_VERSION, signedMessage, verifyStrict } from "./signature.ts";
import { compactJson, indentJson } from "./text.ts";

const RECEIPT_KIND = 23;
/** Request members that only choose how the answer is delivered. */
const UNSIGNED = ["stream", "stream_options", "encoding_format"];

/** A verified statement: `hotkey` answered the request with `output`. */
export interface Receipt {
  hotkey: string;
  caller: string;
  subnet: string;
  /** The task type, or the gateway's route. */
  service: string;
  /** The commitment of the submission that `hotkey` ran, in a competition. */
  submission?: string;
  output: string;
  requestDigest: string;
  outputDigest: string;
  /** Unix milliseconds, by the miner's clock. */
  time: number;
}

interface Expected {
  /** In hex. Any subnet is accepted if this is undefined. */
  subnet: string | undefined;
  service: string;
  /** The receipt must cover one of these. */
  requests: Uint8Array[];
  output: Uint8Array;
}

function decodeItem(hex: unknown) {
  try {
    return decode(fromHex(hex as string), (item) => {
      const [version, subnet, kind, body] = [item.uint(1), item.bytes(2, 32), item.uint(3), item.bytes(4)];
      ensure(version === BigInt(PROTOCOL_VERSION) && kind === BigInt(RECEIPT_KIND), "not a receipt");
      const statement = decode(body, (fields) => ({
        signer: fields.bytes(1, 32),
        request: fields.bytes(2, 32),
        output: fields.bytes(3, 32),
        time: fields.uint(4),
      }));
      return { ...statement, subnet, body, signature: item.bytes(5, 64) };
    });
  } catch {
    throw new Refusal("malformed", "the receipt is not a canonical receipt item");
  }
}

function keyOf(envelope: unknown, name: string): Uint8Array {
  const text = member(envelope, name);
  const key = typeof text === "string" ? decodeAddress(text) : null;
  check(key !== null, "malformed", `the receipt's ${name} is missing or not an address`);
  return key;
}

function nonceOf(envelope: unknown): Uint8Array {
  const text = member(envelope, "nonce");
  const isNonce = typeof text === "string" && /^\d{1,20}$/.test(text) && BigInt(text) >> 64n === 0n;
  check(isNonce, "malformed", "the receipt's nonce is missing or not a 64-bit number");
  return u64(BigInt(text));
}

function submissionOf(answer: unknown): string | undefined {
  const text = member(answer, "submission") ?? undefined;
  if (text === undefined) return undefined;
  const isCommitment = typeof text === "string" && /^[0-9a-f]{64}$/.test(text);
  check(isCommitment, "malformed", "the answer's submission is not a commitment");
  return text;
}

/** Checks the `receipt`, `hotkey`, `caller` and `nonce` that both kinds of response have. */
function verifyEnvelope(envelope: unknown, expected: Expected): Omit<Receipt, "output"> {
  const [hotkey, caller, nonce] = [keyOf(envelope, "hotkey"), keyOf(envelope, "caller"), nonceOf(envelope)];
  const item = decodeItem(member(envelope, "receipt"));
  const subnet = toHex(item.subnet);
  const isCovered = (request: Uint8Array) =>
    equal(
      item.request,
      taggedHash("ganglion/task-request", [caller, nonce, utf8(expected.service), request]),
    );
  check((expected.subnet ?? subnet) === subnet, "subnet", "the receipt belongs to another subnet");
  check(equal(item.signer, hotkey), "miner", "the receipt names another miner");
  check(expected.requests.some(isCovered), "request", "the receipt was signed for another request");
  check(equal(item.output, hash(expected.output)), "output", "the receipt was signed for another output");
  const message = signedMessage(item.subnet, RECEIPT_KIND, item.body);
  check(verifyStrict(hotkey, message, item.signature), "signature", "the receipt's signature does not match");
  return {
    hotkey: encodeAddress(hotkey),
    caller: encodeAddress(caller),
    subnet,
    service: expected.service,
    requestDigest: toHex(item.request),
    outputDigest: toHex(item.output),
    time: Number(item.time),
  };
}

/**
 * Verifies one of the `answers` of `POST /v1/tasks`, or throws a `Refusal`. `input` is the JSON text that
 * was sent. Two other spacings are accepted: the node compacts a large input, and the command line indents it.
 */
export function verifyTaskReceipt(answer: unknown, input: string, task: string): Receipt {
  const output = member(answer, "output_json");
  check(typeof output === "string", "malformed", "the answer has no output_json");
  const requests = [input, compactJson(input), indentJson(input, 1)].map(utf8);
  const submission = submissionOf(answer);
  const receipt = verifyEnvelope(answer, {
    subnet: undefined,
    service: submission ? `${task}@${submission}` : task,
    requests,
    output: utf8(output),
  });
  // The node adds a parsed copy, which is what most readers of the response see.
  const copy = member(answer, "output");
  const isFaithful = copy === undefined || equal(canonical(copy), canonical(parseJson(output, "the output")));
  check(isFaithful, "output", "the answer's output differs from the signed output_json");
  return { ...receipt, service: task, submission, output };
}

/** Verifies a gateway's response to a request, as `ganglion receipt verify` does, or throws a `Refusal`. */
export function verifyGatewayReceipt(request: string, response: string): Receipt {
  const body = parseJson(request, "the request");
  check(isObject(body), "malformed", "the request is not a JSON object");
  const covered = Object.fromEntries(Object.entries(body).filter(([key]) => !UNSIGNED.includes(key)));
  const { route, signed, text, envelope } = parseGatewayResponse(response);
  const subnet = member(envelope, "subnet");
  check(typeof subnet === "string", "malformed", "the receipt's subnet is missing");
  const expected = { service: route, requests: [canonical(covered)], output: canonical(signed) };
  return { ...verifyEnvelope(envelope, { ...expected, subnet: subnet.toLowerCase() }), output: text };
}
