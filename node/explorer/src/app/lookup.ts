// Turns the search box's text into places to go.
import { withHotkey, type Participants } from "../api/links.ts";
import type { MetagraphRow, OpStatus } from "../api/types.ts";
import { plural, shorten } from "../ui/format.ts";
import { parseAddress, parseHex } from "./address.ts";
import { links, parseIndex } from "./router.ts";

const MIN_PREFIX = 4;
const MAX_MATCHES = 6;

export interface Match {
  title: string;
  detail: string;
  link: string;
}

export interface Matches {
  matches: Match[];
  /** Says what was not found. */
  note?: string;
}

export interface Known extends Participants {
  /** The last certified epoch. */
  epoch: number;
  /** The node's answer, if the text could be an operation id. */
  operation?: OpStatus;
}

const participant = ({ uid, role, hotkey }: MetagraphRow): Match => ({
  title: `Uid ${uid}`,
  detail: `${role} ${shorten(hotkey)}`,
  link: links.uid(uid),
});

const account = (coldkey: string, detail: string): Match => ({
  title: `Account ${shorten(coldkey)}`,
  detail,
  link: links.account(coldkey),
});

function byNumber(kind: string | undefined, number: number, { rows, epoch }: Known): Matches {
  const matches = kind === "epoch" ? [] : rows.filter(({ uid }) => uid === number).map(participant);
  if (kind !== "uid" && number <= epoch) {
    matches.push({
      title: `Epoch ${number}`,
      detail: number === 0 ? "genesis" : "certified",
      link: links.epoch(number),
    });
  }
  if (matches.length > 0) return { matches };
  return {
    matches,
    note: `Nothing matches. The subnet has ${plural(rows.length, "uid")}, and its last epoch is ${epoch}.`,
  };
}

function byKeyPrefix(prefix: string, known: Known): Match[] {
  const { rows } = known;
  const found = (row: MetagraphRow): Match =>
    row.hotkey.startsWith(prefix)
      ? participant(row)
      : { ...participant(row), detail: `${row.role}, by its linked hotkey` };
  const owners = new Set(rows.map(({ coldkey }) => coldkey).filter((coldkey) => coldkey.startsWith(prefix)));
  return [
    ...withHotkey(known, (hotkey) => hotkey.startsWith(prefix)).map(found),
    ...[...owners].map((coldkey) => account(coldkey, "coldkey")),
  ].slice(0, MAX_MATCHES);
}

/** Hexadecimal can be a key or an operation id. An account without a uid is known only once it is opened. */
function byAddress(address: string, id: string | null, known: Known): Matches {
  const matches = byKeyPrefix(address, known);
  const operation = (detail: string) =>
    id ? [{ title: `Operation ${shorten(id)}`, detail, link: links.operation(id) }] : [];
  const state = known.operation?.state;
  if (state === "pending" || state === "decided") matches.push(...operation(state));
  if (matches.length > 0) return { matches };
  return { matches: [account(address, "look up its balance"), ...operation("look it up")] };
}

export function lookUp(text: string, known: Known): Matches {
  const [, kind, digits] = /^(uid|epoch)?\s*#?([\d,]+)$/.exec(text.toLowerCase()) ?? [];
  const number = parseIndex(digits?.replaceAll(",", ""));
  if (number !== null) return byNumber(kind, number, known);
  if (/^(epoch\s+)?latest$/i.test(text)) {
    return {
      matches: [{ title: "Latest epoch", detail: `now ${known.epoch}`, link: links.epoch("latest") }],
    };
  }
  const address = parseAddress(text);
  if (address) return byAddress(address, parseHex(text), known);
  const matches = text.length >= MIN_PREFIX ? byKeyPrefix(text, known) : [];
  if (matches.length > 0) return { matches };
  const advice = /^5\w{44,49}$/.test(text)
    ? "This address is invalid; check it for a typing error."
    : "Enter a uid, an epoch, a hotkey, a coldkey or an operation id.";
  return { matches, note: `Nothing matches. ${advice}` };
}
