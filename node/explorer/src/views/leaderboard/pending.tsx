// The entries that wait for a verdict, for the front page.
import type { Leaderboard } from "../../api/types.ts";
import { href } from "../../app/router.ts";
import { Card, plural } from "../../ui/index.ts";
import { Estimate, Who } from "./parts.tsx";
import { StatusBadge } from "./submissions.tsx";

const ENTRIES_SHOWN = 5;

/** Renders nothing while no entry waits. */
export function PendingCard({ board }: { board: Leaderboard }) {
  const entries = [
    ...board.challengers.map((row) => ({ ...row, status: "on_trial" })),
    ...board.queue.map((row) => ({ ...row, status: "queued" })),
  ];
  if (entries.length === 0) return null;
  const hidden = entries.length - ENTRIES_SHOWN;
  const link = <a href={href("/leaderboard", { track: board.track?.name })}>All entries</a>;
  return (
    <Card title="Awaiting a verdict" actions={link}>
      <ol class="pending">
        {entries.slice(0, ENTRIES_SHOWN).map((entry) => (
          <li key={entry.uid}>
            <div class="row">
              <Who {...entry} /> <StatusBadge {...entry} />
            </div>
            <Estimate of={entry} />
          </li>
        ))}
      </ol>
      {hidden > 0 && <p class="hint">And {plural(hidden, "more entry", "more entries")}.</p>}
    </Card>
  );
}
