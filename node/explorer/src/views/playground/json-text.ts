// JSON as the user types it.
import { formatCount } from "../../ui/format.ts";
import { utf8 } from "../../verify/bytes.ts";
import { compactJson } from "../../verify/text.ts";

/** The node's limit for the input of an external task, whatever the manifest allows. */
const INPUT_BYTES_MAX = (2 << 20) - 4_096;

export const inputLimit = (maxBytes: number): number => Math.min(maxBytes, INPUT_BYTES_MAX);

/**
 * The text to send for a typed input, or what is wrong with it. An input that is too large is compacted
 * here: the node would otherwise rewrite it, and the receipts would cover bytes that this page never saw.
 */
export function prepareInput(text: string, maxBytes: number): { input: string } | { problem: string } {
  if (text.trim() === "") return { problem: "The input is empty. Type a JSON value or load a sample." };
  try {
    JSON.parse(text);
  } catch (error) {
    const advice = "Keys and strings need straight double quotes, and no comma may follow the last item.";
    return { problem: `The input is not JSON: ${(error as SyntaxError).message}. ${advice}` };
  }
  const limit = inputLimit(maxBytes);
  const input = utf8(text).length > limit ? compactJson(text) : text.trim();
  const bytes = utf8(input).length;
  if (bytes <= limit) return { input };
  return {
    problem: `The input has ${formatCount(bytes)} bytes; this subnet accepts at most ${formatCount(limit)}.`,
  };
}
