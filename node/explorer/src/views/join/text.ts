// Text from the network that visitors copy.
import type { Subnet } from "../../api/types.ts";
import { clean } from "../../ui/format.ts";

/** The address in its normal form, which spells out look-alike letters; null unless it is plain https. */
export function httpsUrl(text: string): string | null {
  try {
    const url = new URL(text);
    return url.protocol === "https:" && !url.username && !url.password ? url.href : null;
  } catch {
    return null;
  }
}

/** The text as one word of a shell command, on one line. */
export function shellWord(text: string): string {
  const line = clean(text).replace(/\s/g, " ");
  return /^[\w@%+=:,./-]+$/.test(line) ? line : `'${line.replaceAll("'", `'\\''`)}'`;
}

/** Any response that has the subnet's id. */
export type OfSubnet = Pick<Subnet, "subnet">;

/**
 * A command for the visitor's node of this subnet, whatever that node is called. Without the flag, it
 * would use the default node, which belongs to the first subnet that the visitor joined.
 */
export const nodeCommand = ({ subnet }: OfSubnet, words: string): string =>
  `ganglion ${words} --node ${shellWord(`subnet-${subnet.slice(0, 8)}`)}`;
