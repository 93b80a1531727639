// A task's input or answer, with its pictures shown and its sound ready to play.
import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import { classes, clean, Code, formatCount, Text } from "../ui/index.ts";
import { tryParse } from "../verify/json-value.ts";
import { compactJson, indentJson, objectMembers } from "../verify/text.ts";
import "./media.css";
import {
  describeMedia,
  findMedia,
  jsonStrings,
  replaceStrings,
  withoutMedia,
  type FoundMedia,
  type Media,
} from "./media.ts";

const SHOWN_CHARACTERS = 20_000;
const PATH_CHARACTERS = 48;
/** Smaller pictures are enlarged, and keep their pixels sharp. */
const SMALL_PICTURE = 160;
const REVOKE_DELAY_MS = 10_000;

export const shortPath = (path: string): string =>
  path.length > PATH_CHARACTERS ? `…${path.slice(-PATH_CHARACTERS)}` : path;

function useAddress({ bytes, format }: Media): string {
  const address = useMemo(() => URL.createObjectURL(new Blob([bytes], { type: format.type })), [bytes]);
  // A browser may still be reading the file of a removed element, and would log an error.
  useLayoutEffect(
    () => () => void setTimeout(() => URL.revokeObjectURL(address), REVOKE_DELAY_MS),
    [address],
  );
  return address;
}

interface FigureProps {
  media: Media;
  /** Whose file it is, such as "Output of uid 5". */
  label: string;
  /** Its place in the JSON. */
  path?: string;
  /** The name under which it is saved, without an extension. Never a text from the network. */
  saveAs?: string;
}

export function MediaFigure({ media, label, path, saveAs }: FigureProps) {
  const { format, size } = media;
  const address = useAddress(media);
  const [broken, setBroken] = useState<string | null>(null);
  const onError = () => setBroken(address);
  const name = clean([label, path && shortPath(path)].filter(Boolean).join(": "));
  return (
    <figure class={`media media-${format.kind}`}>
      {!media.isShown || broken === address ? (
        <p class="media-refused">
          This {format.kind} is {size && !media.isShown ? "too large to show" : "not readable here"}.
        </p>
      ) : size ? (
        <img
          class={Math.max(...size) < SMALL_PICTURE ? "media-small" : undefined}
          src={address}
          alt={name}
          onError={onError}
        />
      ) : (
        <audio src={address} controls preload="metadata" aria-label={name} onError={onError} />
      )}
      <figcaption>
        {path && <Text>{`${shortPath(path)} · `}</Text>}
        {describeMedia(media)}{" "}
        {saveAs && (
          <a href={address} download={`${saveAs}.${format.extension}`} aria-label={`Save ${name}`}>
            Save
          </a>
        )}
      </figcaption>
    </figure>
  );
}

interface PayloadProps {
  json: string;
  label: string;
  saveAs?: string;
  /** Gives each field of an object a box of its own, so that a long one hides no other. */
  byField?: boolean;
}

export function MediaFigures({ found, label, saveAs }: { found: FoundMedia[] } & Omit<PayloadProps, "json">) {
  if (found.length === 0) return null;
  return (
    <div class="media-list">
      {found.map((media, at) => (
        <MediaFigure media={media} label={label} path={media.path} saveAs={saveAs && `${saveAs}-${at + 1}`} />
      ))}
    </div>
  );
}

/** Matches a string, or an object of a few strings, once the values are emptied. */
const ONLY_STRINGS = /^(""|\{("[\w -]{1,32}":"",?){1,6}\})$/;

/** A text keeps its quotes if it could be taken for another value, such as the number 123. */
const unquoted = (text: string) => (tryParse(text) === undefined ? text : JSON.stringify(text));

/** The texts beside the files, if the value has nothing else. These read better without JSON's escapes. */
function textsOf(json: string, found: FoundMedia[]) {
  const strings = [...jsonStrings(json)];
  if (!ONLY_STRINGS.test(compactJson(replaceStrings(json, strings, () => "")))) return null;
  return strings
    .filter(({ start }) => !found.some((media) => media.start === start))
    .map(({ path, value }) => ({ path, value: unquoted(value) }));
}

const FIELDS_MAX = 8;

/** The fields of a small object as text. Null for any other value. */
function fieldsOf(json: string) {
  const members = objectMembers(json);
  if (members.length < 2 || members.length > FIELDS_MAX) return null;
  return members.map(([name, value]) => ({
    path: shortPath(name),
    value: value.startsWith('"') ? unquoted(JSON.parse(value) as string) : indentJson(value),
  }));
}

export function Payload({ json, label, saveAs, byField }: PayloadProps) {
  const { found, rest, texts } = useMemo(() => {
    const found = findMedia(json);
    const rest = withoutMedia(json, found);
    if (rest.length > SHOWN_CHARACTERS) return { found, rest, texts: null };
    return { found, rest, texts: textsOf(json, found) ?? (byField ? fieldsOf(rest) : null) };
  }, [json, byField]);
  const isLong = rest.length > SHOWN_CHARACTERS;
  return (
    <div class="payload">
      <MediaFigures found={found} label={label} saveAs={saveAs} />
      {!texts && <Code label={label}>{isLong ? rest.slice(0, SHOWN_CHARACTERS) : indentJson(rest)}</Code>}
      {texts && texts.length > 0 && (
        <div
          class={classes("payload-texts", byField && "payload-fields")}
          role="group"
          aria-label={label}
          tabIndex={byField ? undefined : 0}
        >
          {texts.map(({ path, value }) => (
            <p tabIndex={byField ? 0 : undefined}>
              {path && <span class="payload-key">{clean(path)} </span>}
              {value ? <Text>{value}</Text> : <em class="muted">empty</em>}
            </p>
          ))}
        </div>
      )}
      {isLong && (
        <p class="hint">
          The first {formatCount(SHOWN_CHARACTERS)} of {formatCount(rest.length)} characters.
        </p>
      )}
    </div>
  );
}
