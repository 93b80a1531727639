// How a visitor gets the leading entry, or when it will be able to.
import { useBoard } from "../../api/hooks.ts";
import type { LeaderDownload } from "../../api/types.ts";
import { DownloadButton } from "../front/downloads.tsx";
import { compareWith, downloadLeader, testCommand, unpack } from "../join/steps.ts";
import { Command } from "./parts.tsx";
import { privateUntil } from "./privacy.ts";

/** Renders nothing without a leading entry. */
export function LeaderOffer({ offer }: { offer: LeaderDownload | undefined }) {
  const board = useBoard();
  const { leader } = board;
  if (!leader?.commitment) return null;
  if (offer ? offer.state === "private" : leader.private) {
    return (
      <p class="leader-offer">
        The leader’s entry is private {privateUntil(leader.released_at, offer)}, or until it loses the lead.
      </p>
    );
  }
  return (
    <div class="leader-offer">
      <DownloadButton of={offer} what="the leader" />
      {offer?.state === "fetching" && <p>This node is still fetching the leader for its visitors.</p>}
      {offer?.state === "failed" && <p>This node cannot store the leader for its visitors.</p>}
      <p>
        {!offer?.url && "The leader’s entry is public. "}
        <strong>It is a stranger’s code,</strong> so run it only in Ganglion’s sandbox.
      </p>
      <details>
        <summary>How to run it safely</summary>
        <p>Once you have joined, this compares your entry with it in the sandbox:</p>
        <Command text={offer?.url ? compareWith(board, offer.file_name) : testCommand(board, "leader")} />
        <p>This gives you its files to read, and runs none of them:</p>
        <Command text={offer?.url ? unpack(offer.file_name, "leader") : downloadLeader(board)} />
      </details>
    </div>
  );
}
