// Finds pictures and sound in JSON, where they are base64 strings or `data:` addresses. It works on the
// text, because parsing and writing JSON again would change numbers, and receipts cover exact bytes.
import { formatBytes } from "../ui/format.ts";
import { STRING } from "../verify/text.ts";
import { formatOf, SIGNATURE_BYTES, sizeOf, type Format } from "./formats.ts";

const MAX_DEPTH = 16;
export const MAX_FILES = 8;
/** A shorter file holds nothing beside its signature. */
const MIN_BYTES = 12;
/** For all pictures of one value. A small file can declare a picture that fills the memory. */
const MAX_PIXELS = 4_096 ** 2;

export interface Media {
  format: Format;
  bytes: Uint8Array<ArrayBuffer>;
  /** Null for sound, and for a picture with a damaged header. */
  size: [width: number, height: number] | null;
  /** False for a picture that is damaged or too large. */
  isShown: boolean;
}

/** A string among the values of a JSON text. */
export interface JsonString {
  /** Such as `clips.0`; empty if the whole text is the string. */
  path: string;
  value: string;
  /** Its place in the text, with the quotes. */
  start: number;
  end: number;
}

export type FoundMedia = JsonString & Media;

function parseString(token: string): string | null {
  try {
    return JSON.parse(token) as string;
  } catch {
    return null;
  }
}

/** Each string's path repeats its keys, so a long one would take quadratic time. */
const MAX_KEY = 64;

/** Yields the strings that are values, down to a bounded depth. The text need not be valid JSON. */
export function* jsonStrings(json: string): Generator<JsonString> {
  // An index in a list, a key in an object, or null where a key comes next.
  const path: (number | string | null)[] = [];
  for (const { 0: token, index: start } of json.matchAll(new RegExp(String.raw`${STRING}|[[\]{},]`, "g"))) {
    const last = path.at(-1);
    if (token === "[") path.push(0);
    else if (token === "{") path.push(null);
    else if (token === "]" || token === "}") path.pop();
    else if (token === ",") path.splice(-1, 1, typeof last === "number" ? last + 1 : null);
    else if (last === null) path.splice(-1, 1, parseString(token)?.slice(0, MAX_KEY) ?? "");
    else if (path.length <= MAX_DEPTH) {
      const value = parseString(token);
      if (value !== null) yield { path: path.join("."), value, start, end: start + token.length };
    }
  }
}

/** Puts other strings in the place of these, which must be in order. */
export function replaceStrings<T extends JsonString>(
  json: string,
  strings: readonly T[],
  replacement: (string: T, index: number) => string,
): string {
  const parts = strings.map(
    (one, at) => json.slice(strings[at - 1]?.end ?? 0, one.start) + JSON.stringify(replacement(one, at)),
  );
  return parts.join("") + json.slice(strings.at(-1)?.end ?? 0);
}

function fromBase64(text: string): Uint8Array<ArrayBuffer> | null {
  if (!/^[A-Za-z0-9+/]*={0,2}$/.test(text) || text.length % 4 !== 0) return null;
  const binary = atob(text);
  const bytes = new Uint8Array(binary.length);
  for (let at = 0; at < bytes.length; at++) bytes[at] = binary.charCodeAt(at);
  return bytes;
}

const addressStart = ({ type }: Format) => `data:${type};base64,`;

function toBase64(bytes: Uint8Array): string {
  const CHUNK = 8_192;
  let binary = "";
  for (let at = 0; at < bytes.length; at += CHUNK)
    binary += String.fromCharCode(...bytes.subarray(at, at + CHUNK));
  return btoa(binary);
}

/** Writes a file in the form of `model`: as a `data:` address if that is one, and else as base64. */
export const encodeLike = (model: string, { format, bytes }: Media): string =>
  (model.startsWith("data:") ? addressStart(format) : "") + toBase64(bytes);

const pixelsOf = ({ size }: Pick<Media, "size">) => (size ? size[0] * size[1] : 0);

export function readMedia(bytes: Uint8Array<ArrayBuffer>, maxPixels = MAX_PIXELS): Media | null {
  const format = formatOf(bytes);
  if (!format) return null;
  const size = sizeOf(format, bytes);
  const pixels = pixelsOf({ size });
  return { format, bytes, size, isShown: format.kind === "sound" || (pixels > 0 && pixels <= maxPixels) };
}

/** Decodes all of a string only if its start is that of a known format, whatever type it declares. */
export function decodeMedia(text: string, maxPixels?: number): Media | null {
  const base64 = text.replace(/^data:.*?;base64,|[\r\n]/g, "");
  const start = fromBase64(base64.slice(0, (SIGNATURE_BYTES / 3) * 4));
  const bytes = start && start.length >= MIN_BYTES && formatOf(start) && fromBase64(base64);
  return bytes ? readMedia(bytes, maxPixels) : null;
}

export function findMedia(json: string): FoundMedia[] {
  const found: FoundMedia[] = [];
  let pixelsLeft = MAX_PIXELS;
  for (const string of jsonStrings(json)) {
    const media = decodeMedia(string.value, pixelsLeft);
    if (!media) continue;
    if (media.isShown) pixelsLeft -= pixelsOf(media);
    if (found.push({ ...string, ...media }) === MAX_FILES) break;
  }
  return found;
}

/** "PNG, 64 × 48, 2 KiB". */
export const describeMedia = ({ format, size, bytes }: Media): string =>
  [format.name, size?.join(" × "), formatBytes(bytes.length)].filter(Boolean).join(", ");

/** The text with a few words in the place of each file. */
export const withoutMedia = (json: string, found: readonly FoundMedia[]): string =>
  replaceStrings(json, found, (media) => `<${describeMedia(media)}>`);

/** The picture in a `data:` address, if its bytes are of the declared format and it may be shown. */
export function pictureAt(url: string): Media | null {
  const media = decodeMedia(url);
  return media?.size && media.isShown && url.startsWith(addressStart(media.format)) ? media : null;
}
