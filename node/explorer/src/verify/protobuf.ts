/** Canonical protobuf (docs/spec/items.md): every message has exactly one accepted encoding. */

export class NotCanonical extends Error {}

export function ensure(condition: boolean, problem: string): asserts condition {
  if (!condition) throw new NotCanonical(problem);
}

interface Field {
  number: bigint;
  value: bigint | Uint8Array;
}

function readFields(bytes: Uint8Array): Field[] {
  let at = 0;
  function varint(): bigint {
    for (let value = 0n, shift = 0n; ; shift += 7n) {
      const byte = bytes[at++];
      ensure(byte !== undefined, "a number is truncated");
      value |= BigInt(byte & 0x7f) << shift;
      ensure(shift < 64n && value >> 64n === 0n, "a number exceeds 64 bits");
      ensure(byte !== 0 || shift === 0n, "a number is longer than necessary");
      if (byte < 0x80) return value;
    }
  }
  function byteString(): Uint8Array {
    const length = Number(varint());
    ensure(length <= bytes.length - at, "a byte string is truncated");
    return bytes.subarray(at, (at += length));
  }
  const fields: Field[] = [];
  while (at < bytes.length) {
    const tag = varint();
    const wireType = tag & 7n;
    ensure(wireType === 0n || wireType === 2n, "a field is neither a number nor a byte string");
    fields.push({ number: tag >> 3n, value: wireType === 0n ? varint() : byteString() });
  }
  return fields;
}

function ensureRowFields(fields: Field[], before: bigint): void {
  for (const { number, value } of fields) {
    ensure(number > before, "the fields are not in ascending order");
    ensure(typeof value === "bigint" ? value > 0n : value.length > 0, "a zero is written out");
    before = number;
  }
}

/** Reads the fields of one message. They must be requested in ascending order. */
export class Message {
  private readonly fields: Field[];
  private next = 0;

  constructor(bytes: Uint8Array) {
    this.fields = readFields(bytes);
  }

  uint(number: number, bits = 64n): bigint {
    const value = this.take(number);
    if (value === undefined) return 0n;
    ensure(typeof value === "bigint" && value > 0n && value >> bits === 0n, `invalid field ${number}`);
    return value;
  }

  /** A byte string that must be present; of exactly `length` bytes, if that is given. */
  bytes(number: number, length?: number): Uint8Array {
    const value = this.take(number);
    ensure(value instanceof Uint8Array && value.length > 0, `field ${number} is missing or misplaced`);
    ensure(length === undefined || value.length === length, `field ${number} has the wrong length`);
    return value;
  }

  /** A nested message, which may be empty. Null if it is absent. */
  message<T>(number: number, read: (message: Message) => T): T | null {
    const value = this.take(number);
    if (value === undefined) return null;
    ensure(value instanceof Uint8Array, `invalid field ${number}`);
    return decode(value, read);
  }

  repeated(number: number, limit: number, length?: number): Uint8Array[] {
    const values: Uint8Array[] = [];
    while (this.fields[this.next]?.number === BigInt(number)) values.push(this.bytes(number, length));
    ensure(values.length <= limit, `field ${number} has more than ${limit} entries`);
    return values;
  }

  /** A byte string among the remaining fields, without consuming any. */
  peek(number: number): Uint8Array | undefined {
    const value = this.fields.slice(this.next).find((field) => field.number === BigInt(number))?.value;
    return value instanceof Uint8Array ? value : undefined;
  }

  /** Accepts any remaining fields after field `last` that are ascending and not zero. */
  skipAfter(last: number): void {
    ensureRowFields(this.fields.splice(this.next), BigInt(last));
  }

  end(): void {
    ensure(this.next === this.fields.length, "a field is unknown, repeated or out of order");
  }

  private take(number: number): Field["value"] | undefined {
    return this.fields[this.next]?.number === BigInt(number) ? this.fields[this.next++]?.value : undefined;
  }
}

/** Reads only the wanted fields of a row, in any order. All its fields must be ascending and not zero. */
export class Row {
  private readonly fields: Field[];

  constructor(bytes: Uint8Array) {
    this.fields = readFields(bytes);
    ensureRowFields(this.fields, 0n);
  }

  uint(number: number): bigint {
    const value = this.find(number) ?? 0n;
    ensure(typeof value === "bigint", `field ${number} is not a number`);
    return value;
  }

  /** A byte string that must be present; of exactly `length` bytes, if that is given. */
  bytes(number: number, length?: number): Uint8Array {
    const value = this.find(number);
    ensure(value instanceof Uint8Array, `field ${number} is missing`);
    ensure(length === undefined || value.length === length, `field ${number} has the wrong length`);
    return value;
  }

  private find(number: number): Field["value"] | undefined {
    return this.fields.find((field) => field.number === BigInt(number))?.value;
  }
}

/** Decodes a message with `read`, which must consume all its fields. */
export function decode<T>(bytes: Uint8Array, read: (message: Message) => T): T {
  const message = new Message(bytes);
  const value = read(message);
  message.end();
  return value;
}

/** The result of `read`, or null if what it reads is not canonical. */
export function orNull<T>(read: () => T): T | null {
  try {
    return read();
  } catch (error) {
    if (error instanceof NotCanonical) return null;
    throw error;
  }
}

/** A `Root` is four words of 8 bytes, each after a tag. */
export const rootBytes = (root: Uint8Array): Uint8Array => root.filter((_, at) => at % 9 !== 0);

/** The encoding of a numeric field below number 16. It is empty for zero. */
export function uintField(number: number, value: bigint): number[] {
  if (value === 0n) return [];
  const bytes = [number << 3];
  for (; value > 0x7fn; value >>= 7n) bytes.push(Number(value & 0x7fn) | 0x80);
  return [...bytes, Number(value)];
}
