// Bittensor hotkeys that participants' keys act for (docs/spec/links.md).
import type { Metagraph, MetagraphRow } from "./types.ts";

/** The node omits `links` if there are none. */
export type Participants = Pick<Metagraph, "rows"> & Partial<Pick<Metagraph, "links">>;

export const linkedByUid = ({ links = [] }: Participants): ReadonlyMap<number, string> =>
  new Map(links.map(({ uid, hotkey }) => [uid, hotkey]));

/** The participants whose own or linked hotkey matches. */
export function withHotkey(all: Participants, matches: (hotkey: string) => boolean): MetagraphRow[] {
  const linked = new Set(all.links?.filter(({ hotkey }) => matches(hotkey)).map(({ uid }) => uid));
  return all.rows.filter(({ uid, hotkey }) => linked.has(uid) || matches(hotkey));
}
