// How a visitor gets the leading entry, or when it will be able to.
import { useCondition } from "../../api/condition.ts";
import { useBoard, useSubnet } from "../../api/hooks.ts";
import type { LeaderDownload } from "../../api/types.ts";
import { DownloadButton } from "../front/downloads.tsx";
import { downloadEntry, folderOf, testCommand, unpack } from "../join/steps.ts";
import { Command } from "./parts.tsx";
import { privateUntil } from "./privacy.ts";

/** Renders nothing without a leading entry. */
export function LeaderOffer({ offer }: { offer: LeaderDownload | undefined }) {
  const board = useBoard();
  const subnet = useSubnet();
  const isStalled = useCondition() === "stalled";
  const { leader, track } = board;
  if (!leader?.commitment) return null;
  if (offer ? offer.state === "private" : leader.private) {
    return (
      <p class="leader-offer">
        The leader’s entry is private {privateUntil(leader.released_at, offer, isStalled)}, or until it loses
        the lead.
      </p>
    );
  }
  const file = offer?.url ? offer.file_name : null;
  const folder = folderOf("leader", leader.commitment);
  const which = track ? `leader:${track.name}` : "leader";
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
        <Command text={testCommand(subnet, board, "mine", file ?? "leader")} />
        <p>This gives you its files to read, and runs none of them:</p>
        <Command text={file ? unpack(file, folder) : downloadEntry(subnet, which, folder)} />
      </details>
    </div>
  );
}
