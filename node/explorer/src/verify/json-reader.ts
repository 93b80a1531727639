import { Refusal } from "./refusal.ts";

const SPACE = /[ \t\r\n]*/y;
const INTEGER = /(?:0|[1-9][0-9]{0,19})(?![0-9.eE])/y;
const LONE_SURROGATE = /\p{Surrogate}/u;

/**
 * Reads JSON of a known form, token by token. Unlike `JSON.parse`, it keeps 64-bit integers, refuses
 * repeated keys, and stops at the first value of an unexpected type, however deeply that is nested.
 */
export class JsonReader {
  position = 0;

  constructor(private readonly text: string) {}

  fail(problem: string): never {
    throw new Refusal("json", `malformed JSON at character ${this.position + 1}: ${problem}`);
  }

  string(): string {
    if (this.peek() !== '"') this.fail("expected a string");
    const end = this.stringEnd();
    let value: string;
    try {
      value = JSON.parse(this.text.slice(this.position, end)) as string;
    } catch {
      this.fail("invalid string");
    }
    if (LONE_SURROGATE.test(value)) this.fail("invalid Unicode in a string");
    this.position = end;
    return value;
  }

  u64(): bigint {
    this.peek();
    const digits = this.match(INTEGER);
    if (digits === "" || BigInt(digits) >> 64n) this.fail("expected an integer from 0 to 2^64 - 1");
    return BigInt(digits);
  }

  /** Yields each key of an object. The caller reads its value. */
  *keys(): Generator<string> {
    const seen = new Set<string>();
    this.expect("{");
    if (this.accept("}")) return;
    do {
      const key = this.string();
      if (seen.has(key)) this.fail(`the key ${quote(key)} is repeated`);
      seen.add(key);
      this.expect(":");
      yield key;
    } while (this.accept(","));
    this.expect("}");
  }

  /** Yields the index of each item of a list. The caller reads the item. */
  *items(): Generator<number> {
    this.expect("[");
    if (this.accept("]")) return;
    let index = 0;
    do yield index++;
    while (this.accept(","));
    this.expect("]");
  }

  /** The source text of the next value, whose syntax is not checked. */
  raw(): string {
    this.peek();
    const start = this.position;
    for (let depth = 0, next; (next = this.text[this.position]);) {
      if (depth === 0 && ",]}".includes(next)) break;
      if ("[{".includes(next)) depth++;
      if ("]}".includes(next)) depth--;
      this.position = next === '"' ? this.stringEnd() : this.position + 1;
    }
    return this.text.slice(start, this.position).trimEnd();
  }

  end(): void {
    if (this.peek() !== undefined) this.fail("expected the end of the file");
  }

  private stringEnd(): number {
    for (let at = this.position + 1; at < this.text.length; at++) {
      const code = this.text.charCodeAt(at);
      if (code === 0x22) return at + 1;
      if (code === 0x5c) at++;
    }
    this.fail("unterminated string");
  }

  private match(pattern: RegExp): string {
    pattern.lastIndex = this.position;
    const found = pattern.exec(this.text)?.[0] ?? "";
    this.position += found.length;
    return found;
  }

  private peek(): string | undefined {
    this.match(SPACE);
    return this.text[this.position];
  }

  private accept(token: string): boolean {
    if (this.peek() !== token) return false;
    this.position++;
    return true;
  }

  private expect(token: string): void {
    if (!this.accept(token)) this.fail(`expected "${token}"`);
  }
}

/** The beginning of an untrusted string, quoted for a message. */
export function quote(text: string): string {
  return JSON.stringify(text.length > 40 ? `${text.slice(0, 40)}…` : text);
}

/** The source text of one member of a JSON object. */
export function rawMember(json: string, name: string): string | undefined {
  const reader = new JsonReader(json);
  let found: string | undefined;
  for (const key of reader.keys()) {
    const value = reader.raw();
    if (key === name) found = value;
  }
  return found;
}
