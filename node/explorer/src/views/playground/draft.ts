// The JSON form's input. Its files are kept beside the text, in which `"<file 1>"` stands for the first.
import { Store } from "../../api/store.ts";
import { formatsOf } from "../../media/formats.ts";
import {
  encodeLike,
  findMedia,
  jsonStrings,
  readMedia,
  replaceStrings,
  type JsonString,
  type Media,
} from "../../media/media.ts";
import { formatBytes } from "../../ui/format.ts";
import { utf8 } from "../../verify/bytes.ts";
import { compactJson, indentJson } from "../../verify/text.ts";
import { inputLimit } from "./json-text.ts";

/** A file, and the string that is sent for it. */
type DraftFile = Media & { value: string };

export interface Draft {
  text: string;
  files: readonly DraftFile[];
}

const EMPTY: Draft = { text: "", files: [] };

export const draft = new Store(EMPTY);

/** Moves any base64 files out of a text that was typed, pasted or loaded. */
export function withText({ files }: Draft, text: string): Draft {
  const found = findMedia(text);
  return {
    text: replaceStrings(text, found, (_, at) => `<file ${files.length + at + 1}>`),
    files: [...files, ...found],
  };
}

export const fromSample = (json: string): Draft => withText(EMPTY, indentJson(json));

export type Slot = JsonString & { index: number; media: DraftFile };

/** The places in the text that stand for a file. */
export function slotsOf({ text, files }: Draft): Slot[] {
  return [...jsonStrings(text)].flatMap((string) => {
    const index = Number(/^<file (\d+)>$/.exec(string.value)?.[1]) - 1;
    const media = files[index];
    return media ? [{ ...string, index, media }] : [];
  });
}

/** The text with each file in its place. */
export const toJson = (draft: Draft): string =>
  replaceStrings(draft.text, slotsOf(draft), ({ media }) => media.value);

/** Another file for the place of `old`. It keeps that form, because the task expects it. */
const inPlaceOf = (old: DraftFile, media: Media): DraftFile => ({
  ...media,
  value: encodeLike(old.value, media),
});

/** The size of the largest file that fits into a slot, given the rest of the input. */
export function roomFor(draft: Draft, index: number, maxBytes: number): number {
  const files = draft.files.map((file, at) =>
    at === index ? inPlaceOf(file, { ...file, bytes: new Uint8Array() }) : file,
  );
  const rest = utf8(compactJson(toJson({ ...draft, files }))).length;
  return Math.max(0, Math.floor((inputLimit(maxBytes) - rest) / 4) * 3);
}

/** Reads a file that the user chose for a slot, or says why it cannot take that place. */
export async function readChosen(file: Blob, { media }: Slot, room: number): Promise<DraftFile | string> {
  if (file.size > room) {
    const sizes = `It has ${formatBytes(file.size)}, and at most ${formatBytes(room)} fit`;
    return `This file is too large. ${sizes} within the subnet’s input limit.`;
  }
  const contents = await file.arrayBuffer().catch(() => null);
  if (!contents) return "This file could not be read.";
  const { kind } = media.format;
  const chosen = readMedia(new Uint8Array(contents));
  if (chosen?.format.kind === kind) return inPlaceOf(media, chosen);
  const names = new Intl.ListFormat("en-GB", { type: "disjunction" });
  return `This file is not ${names.format(formatsOf(kind).map(({ name }) => name))}.`;
}
