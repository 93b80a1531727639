// Small pieces that the leaderboard shares with other views.
import { useBoard, useBoards } from "../../api/hooks.ts";
import { useCondition } from "../../api/condition.ts";
import type { QueueRow } from "../../api/types.ts";
import {
  Badge,
  CommandText,
  CopyButton,
  formatBytes,
  Hash,
  Named,
  None,
  Sentence,
  UidLink,
} from "../../ui/index.ts";
import { formatTrueLead, leadCap, placeOf, type Compared, type Label } from "./contest.ts";
import "./leaderboard.css";

export interface Entrant {
  uid: number | null;
  /** A leader that gave up its lead has no `uid`, but is still registered. */
  current_uid?: number | null;
  hotkey: string;
  name: string | null;
}

export function Who({ hotkey, name, ...row }: Entrant) {
  const uid = row.uid ?? row.current_uid ?? null;
  return (
    <span class="entrant">
      {uid === null ? <Badge>left</Badge> : <UidLink uid={uid} />}
      <Named hotkey={hotkey} name={name} />
    </span>
  );
}

export function LabelBadge({ label }: { label: Label | undefined }) {
  return label ? <Badge tone={label.tone}>{label.text}</Badge> : null;
}

/** Marks the leader, challengers, queued miners and the burn uid. */
export function PlaceBadge({ uid }: { uid: number }) {
  const places = useBoards().map((board) => placeOf(board, uid));
  return <LabelBadge label={places.find(Boolean)} />;
}

export function Lead({ lead_ppm, scores }: Compared) {
  const cap = leadCap(useBoard());
  const title = scores ? `In score; ${sourceOf(scores)}` : `In ${cap ? "weight" : "score"}; certified`;
  return (
    <data class="number" value={scores?.lead_ppm ?? lead_ppm} title={title}>
      {formatTrueLead({ lead_ppm, scores }, cap)}
    </data>
  );
}

/** The node's estimate for a queued entry or a trial. The page computes no such time itself. */
export function Estimate({ of }: { of: Pick<QueueRow, "estimate"> | undefined }) {
  if (useCondition() === "stalled" || !of?.estimate) return null;
  return (
    <p class="estimate">
      <Sentence>{of.estimate.text}</Sentence>
    </p>
  );
}

export const sourceOf = ({ certified }: { certified: boolean }): string =>
  certified ? "certified" : "reported";

export function Submission({ commitment, size }: { commitment: string | null; size?: number | null }) {
  if (commitment === null) return <None />;
  return (
    <>
      <Hash value={commitment} what="commitment" />
      {size != null && <span class="muted number"> {formatBytes(size)}</span>}
    </>
  );
}

export function Command({ text }: { text: string }) {
  return (
    <span class="command">
      <CommandText text={text} />
      <CopyButton text={text} what="command" />
    </span>
  );
}
