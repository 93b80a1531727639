// The commands that lead from a competition's front page to a verdict.
import type { Leaderboard, PackageStatus } from "../../api/types.ts";
import { trackFlag } from "../tracks/tracks.ts";
import { httpsUrl, nodeCommand, shellWord, type OfSubnet } from "./text.ts";

/**
 * Names a download's folder after its content, as the command `package download` does. With a fixed name,
 * an earlier download from this or another subnet would be in the way.
 */
export const folderOf = (what: string, digest: string): string => shellWord(`${what}-${digest.slice(0, 12)}`);

/**
 * The node's archives have no top directory, so they need one made for them. The marker keeps `ganglion dev`
 * from taking a stranger's testnet.toml for the user's own, whose commands it runs unasked. It is written
 * first, because `tar` can fail after it has unpacked that file.
 */
export const unpack = (fileName: string, folder: string): string =>
  `mkdir ${folder} && touch ${folder}/.ganglion-download && tar -xf ${shellWord(fileName)} -C ${folder}`;

/** `which` is a uid, a winner's commitment, `leader` or `leader:TRACK`. */
export const downloadEntry = (subnet: OfSubnet, which: string, folder: string): string =>
  nodeCommand(subnet, `submission download ${shellWord(which)} --output ${folder}`);

export const submitCommand = (subnet: OfSubnet, board: Leaderboard, words: string): string =>
  nodeCommand(subnet, `submit${trackFlag(board)} ${words}`);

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

/** Runs the entry at `path`, and compares it with `rival`, which is "leader" or another entry's path. */
export function testCommand(
  subnet: OfSubnet,
  board: Leaderboard,
  path: string,
  rival: string | null,
): string {
  const against = rival === "leader" ? " --leader" : rival ? ` --against ${shellWord(rival)}` : "";
  return nodeCommand(subnet, `dev --once${trackFlag(board)} --submission ${path}${against}`);
}
