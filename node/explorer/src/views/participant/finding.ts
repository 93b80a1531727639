// What the rules for miners and validators have in common.
import { formatAmount, plural } from "../../ui/format.ts";

/** One statement about a participant: a conclusion, and the figures behind it. */
export interface Finding {
  title: string;
  text: string;
  /** Whether it is a fault, and not only room for improvement. */
  urgent?: boolean;
}

export interface Assessment {
  /** Why it earned what it did, in the order of the calculation. */
  reasons: Finding[];
  /** What would raise it, most important first. */
  advice: Finding[];
}

const NAMED = 3;
const list = new Intl.ListFormat("en-GB");

/** "uid 1", "uids 1 and 2", "uids 1, 2, 3 and 5 others". */
export function nameUids(uids: readonly number[]): string {
  const names = uids
    .slice(0, NAMED)
    .sort((a, b) => a - b)
    .map(String);
  if (uids.length > NAMED) names.push(plural(uids.length - NAMED, "other"));
  return `${uids.length === 1 ? "uid" : "uids"} ${list.format(names)}`;
}

export const units = (rao: number | string | bigint): string => `${formatAmount(rao)} units`;

export const present = (findings: (Finding | false | undefined)[]): Finding[] =>
  findings.filter((one) => !!one);
