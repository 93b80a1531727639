/** The encoding and white space of JSON files, which are read exactly as the command line reads them. */

/** Keeps the indentation of deeply nested JSON from growing quadratically. */
const INDENT_LEVELS_MAX = 32;
/** A pattern for a string token, which may lack its end. */
export const STRING = String.raw`"[^"\\]*(?:\\[^][^"\\]*)*"?`;

/** Decodes UTF-8, or UTF-16 with a byte-order mark, and removes the mark. Null for anything else. */
export function decodeText(bytes: Uint8Array): string | null {
  const mark = ((bytes[0] ?? 0) << 8) | (bytes[1] ?? 0);
  const encoding = mark === 0xfffe ? "utf-16le" : mark === 0xfeff ? "utf-16be" : "utf-8";
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes).replace(/^\ufeff+/, "");
  } catch {
    return null;
  }
}

/** JSON without the white space between its tokens. Numbers and key order are unchanged. */
export function compactJson(json: string): string {
  return json.replace(new RegExp(`(${STRING})|[ \\t\\r\\n]+`, "g"), "$1");
}

/** Valid JSON with one item per line, as if it stood `depth` levels deep. Only white space changes. */
export function indentJson(json: string, depth = 0): string {
  const line = () => `\n${"  ".repeat(Math.max(0, Math.min(depth, INDENT_LEVELS_MAX)))}`;
  const tokens = new RegExp(String.raw`${STRING}|\[\]|\{\}|[[\]{},:]`, "g");
  return compactJson(json).replace(tokens, (token) => {
    if (token === ":") return ": ";
    if (token === "[" || token === "{") depth++;
    if (token === "]" || token === "}") depth--;
    if (token.length > 1) return token;
    return "]}".includes(token) ? line() + token : token + line();
  });
}

/** The names and the JSON texts of the members of a valid JSON object. Empty for any other value. */
export function objectMembers(json: string): [name: string, value: string][] {
  const text = compactJson(json);
  if (!text.startsWith("{")) return [];
  const members: [string, string][] = [];
  let depth = 0;
  let start = 1;
  let colon = 0;
  for (const { 0: token, index } of text.matchAll(new RegExp(String.raw`${STRING}|[[\]{},:]`, "g"))) {
    if (depth === 1 && token === ":") colon = index;
    if (depth === 1 && colon > start && (token === "," || token === "}")) {
      members.push([JSON.parse(text.slice(start, colon)) as string, text.slice(colon + 1, index)]);
      start = index + 1;
    }
    if (token === "[" || token === "{") depth++;
    if (token === "]" || token === "}") depth--;
  }
  return members;
}
