// The commands that lead from a competition's front page to a verdict.
import type { Leaderboard, PackageStatus } from "../../api/types.ts";
import { trackFlag } from "../tracks/tracks.ts";
import { httpsUrl, shellWord } from "./text.ts";

/**
 * The node's archives have no top directory, so they need one made for them. The marker keeps `ganglion dev`
 * from taking a stranger's testnet.toml for the user's own, whose commands it runs unasked. It is written
 * first, because `tar` can fail after it has unpacked that file.
 */
export const unpack = (fileName: string, folder: string): string =>
  `mkdir ${folder} && touch ${folder}/.ganglion-download && tar -xf ${shellWord(fileName)} -C ${folder}`;

export function downloadLeader({ track }: Leaderboard): string {
  const which = track ? ` leader:${shellWord(track.name)}` : "";
  return `ganglion submission download${which} --output leader`;
}

export interface Link {
  name: string;
  address: string;
}

/** The package's links that a visitor may follow. */
export const linksOf = (current: PackageStatus | null | undefined): Link[] =>
  (current?.links ?? []).flatMap(({ name, url }) => {
    const address = httpsUrl(url);
    return address ? [{ name, address }] : [];
  });

export const baselineOf = (links: readonly Link[]): Link | undefined =>
  links.find(({ name }) => /baseline/i.test(name));

/** What a newcomer can compare its entry with. A private leader would only make the command fail. */
export function rivalOf({ leader }: Leaderboard, links: readonly Link[]): "leader" | "baseline" | null {
  if (leader && !leader.private) return "leader";
  return baselineOf(links) ? "baseline" : null;
}

const runEntry = (board: Leaderboard) => `ganglion dev --once${trackFlag(board)} --submission mine`;

export const compareWith = (board: Leaderboard, path: string): string =>
  `${runEntry(board)} --against ${shellWord(path)}`;

export function testCommand(board: Leaderboard, rival: ReturnType<typeof rivalOf>): string {
  if (rival === "leader") return `${runEntry(board)} --leader`;
  return rival ? compareWith(board, rival) : runEntry(board);
}
