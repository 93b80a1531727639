// The live miners or submissions that are being compared with the leader.
import type { ChallengerRow, Leaderboard, ValidatorLead } from "../../api/types.ts";
import {
  Badge,
  Card,
  Empty,
  formatCount,
  Pager,
  Table,
  UidLink,
  usePage,
  type Column,
} from "../../ui/index.ts";
import {
  comparesScores,
  formatScore,
  hasHeats,
  isCompetition,
  outlook,
  scaleLimit,
  luckNote,
} from "./contest.ts";
import { CountedEpochs, HoldGauge, LeadGauge, LeadLegend } from "./gauges.tsx";
import { Estimate, LabelBadge, Lead, sourceOf, Submission, Who } from "./parts.tsx";

const PAGE_SIZE = 8;

const VALIDATORS: Column<ValidatorLead>[] = [
  { key: "uid", label: "Validator", render: ({ uid }) => <UidLink uid={uid} bare /> },
  { key: "epochs", label: "Epochs", numeric: true, render: ({ epochs }) => formatCount(epochs) },
  { key: "lead", label: "Mean lead", numeric: true, render: (row) => <Lead {...row} /> },
];

interface ChallengerProps {
  row: ChallengerRow;
  board: Leaderboard;
  limit: number;
}

function Challenger({ row, board, limit }: ChallengerProps) {
  const lead = isCompetition(board) && row.epochs === 0 ? null : row.lead_ppm;
  const counted = { epochs: row.epochs, hold: row.hold };
  const hasMeans = board.leader !== null && row.validators.length > 0;
  const waits = !hasHeats(board) && row.epochs >= row.hold && row !== board.challengers[0];
  return (
    <li class="challenger" data-uid={row.uid}>
      <div class="challenger-about">
        <div class="row">
          <Who {...row} /> <LabelBadge label={outlook(row, board)} />
          {row.second_trial && <Badge tone="accent">second trial</Badge>}
        </div>
        {row.scores && (
          <p>
            Score <strong>{formatScore(row.scores.score_ppm)}</strong>; {sourceOf(row.scores)}
          </p>
        )}
        <Estimate of={row} />
      </div>
      <div>
        {board.leader && (
          <>
            <p class="challenger-figure">
              <span class="muted">{row.scores ? "Lead in score" : "Lead"}</span>{" "}
              <strong>{lead === null ? "unknown" : <Lead {...row} />}</strong>
            </p>
            <LeadGauge lead={lead} margin={board.margin_ppm} limit={limit} validators={row.validators} />
          </>
        )}
      </div>
      <div>
        <p class="challenger-figure">
          <span class="muted">Counted</span>{" "}
          <strong>
            <CountedEpochs {...counted} />
          </strong>
        </p>
        <HoldGauge {...counted} />
        {waits && <p class="hint">Waits for the verdict on an earlier trial.</p>}
      </div>
      {(hasMeans || row.commitment !== null) && (
        <details>
          <summary>Details</summary>
          {row.commitment !== null && (
            <p class="hint">
              Commitment <Submission {...row} />. Its rounds count from epoch {row.starts}.
            </p>
          )}
          {hasMeans && (
            <Table
              label={`Validators’ means for uid ${row.uid}`}
              columns={VALIDATORS}
              rows={row.validators}
              rowKey={({ uid }) => uid}
            />
          )}
        </details>
      )}
    </li>
  );
}

function NoChallenger({ board }: { board: Leaderboard }) {
  if (!isCompetition(board)) {
    return (
      <Empty title="No challenger">
        No {board.leader && "other "}miner had a consensus weight in the last epoch.
      </Empty>
    );
  }
  if (hasHeats(board)) return <Empty title="No heat is running">The next entry starts one.</Empty>;
  return <Empty title="No submission is on trial">Trials start in the order of the queue.</Empty>;
}

export function ChallengersCard({ board }: { board: Leaderboard }) {
  const [shown, paging] = usePage(board.challengers, PAGE_SIZE, "challengers");
  const leads = shown.flatMap((row) => [row, ...row.validators]).map(({ lead_ppm }) => lead_ppm);
  const limit = scaleLimit(leads, board.margin_ppm);
  const order = hasHeats(board)
    ? "All entries play the same tasks, and the best is listed first."
    : "Trials are decided in this order.";
  const hint = isCompetition(board)
    ? `${order} A trial’s lead is the highest mean that over half of the stake reaches.`
    : "A streak grows while a miner’s weight exceeds the leader’s by more than the margin, and otherwise returns to 0.";
  return (
    <Card
      title={hasHeats(board) ? "Heat" : "Challengers"}
      hint={comparesScores(board) ? `${hint} ${luckNote(board)}` : hint}
    >
      {shown.length === 0 ? (
        <NoChallenger board={board} />
      ) : (
        <>
          <ol class="challengers">
            {shown.map((row) => (
              <Challenger key={row.uid} row={row} board={board} limit={limit} />
            ))}
          </ol>
          {board.leader && <LeadLegend margin={board.margin_ppm} withValidators={isCompetition(board)} />}
        </>
      )}
      <Pager {...paging} />
    </Card>
  );
}
