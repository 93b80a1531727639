// Chooses the track that `useBoard` describes.
import { useBoard, useBoards } from "../../api/hooks.ts";
import { setQuery } from "../../app/router.ts";
import { Segmented, Text } from "../../ui/index.ts";
import { trackTerms } from "./tracks.ts";

/** Renders nothing in a subnet without tracks. */
export function TrackSelector() {
  const { track } = useBoard();
  const names = useBoards().flatMap((board) => board.track?.name ?? []);
  if (!track) return null;
  return (
    <div class="row">
      <Segmented
        label="Track"
        options={names.map((value) => ({ value, label: <Text>{value}</Text> }))}
        value={track.name}
        onChange={(name) => setQuery({ track: name })}
      />
      <span class="muted wrap">{trackTerms(track)}</span>
    </div>
  );
}
