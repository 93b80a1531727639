// A miner's submission, and what each validator reports about it.
import { useApi, useBoard, useNode } from "../../api/hooks.ts";
import type { SubmissionDetail, SubmissionReports, ValidatorReport } from "../../api/types.ts";
import { href } from "../../app/router.ts";
import {
  Async,
  Badge,
  Card,
  EpochLink,
  Fact,
  Facts,
  formatCount,
  formatPercent,
  None,
  Pager,
  plural,
  ratio,
  Sentence,
  Table,
  Text,
  UidLink,
  usePage,
  type Column,
} from "../../ui/index.ts";
import { formatLead, formatMargin, formatMetric, formatScore, WITHHELD } from "../leaderboard/contest.ts";
import { CountedEpochs } from "../leaderboard/gauges.tsx";
import { Command, Lead, sourceOf, Submission } from "../leaderboard/parts.tsx";
import { StatusBadge } from "../leaderboard/submissions.tsx";

const PAGE_SIZE = 16;

/** Validators delete a submission that has lost or was replaced. */
const isKept = ({ status }: SubmissionDetail) => status !== "lost" && status !== "replaced";

const score = (ppm: number | null) => (ppm === null ? <None /> : formatScore(ppm));

function Problems({
  error,
  transfer_problem,
  problem,
  problem_epoch,
  reasons,
  reasons_epoch,
}: ValidatorReport) {
  const given = reasons.map(({ text, count }) => `Epoch ${reasons_epoch}, ${plural(count, "task")}: ${text}`);
  const evaluation = problem === null ? null : `Epoch ${problem_epoch}: ${problem}`;
  const texts = [error, transfer_problem, evaluation, ...given].filter((text) => text !== null);
  if (texts.length === 0) return <None />;
  return (
    <div class="wrap">
      {texts.map((text) => (
        <p>
          <Sentence>{text}</Sentence>
        </p>
      ))}
    </div>
  );
}

function Held({ report, submission }: { report: ValidatorReport; submission: SubmissionDetail }) {
  if (report.error !== null) return <Badge tone="warn">no report</Badge>;
  if (report.held_bytes >= submission.size) return <Badge tone="ok">all</Badge>;
  if (!isKept(submission)) return <None />;
  return <Badge tone="warn">{Math.floor((100 * report.held_bytes) / submission.size)}%</Badge>;
}

const columns = (submission: SubmissionDetail): Column<ValidatorReport>[] => [
  { key: "uid", label: "Validator", render: ({ uid }) => <UidLink uid={uid} bare /> },
  { key: "held", label: "Holds", render: (report) => <Held report={report} submission={submission} /> },
  {
    key: "rounds",
    label: "Rounds",
    numeric: true,
    hide: "phone",
    render: ({ rounds }) => formatCount(rounds),
  },
  { key: "score", label: "Mean score", numeric: true, render: ({ score_ppm }) => score(score_ppm) },
  {
    key: "leader",
    label: "Leader’s score",
    help: "In the same rounds",
    numeric: true,
    hide: "phone",
    render: ({ leader_score_ppm }) => score(leader_score_ppm),
  },
  { key: "problem", label: "Problems and reasons", render: (report) => <Problems {...report} /> },
];

function Reports({ submission, validators, holding_stake_rao, total_stake_rao }: SubmissionReports) {
  const [shown, paging] = usePage(validators, PAGE_SIZE, "reports");
  const holding = formatPercent(ratio(holding_stake_rao, total_stake_rao), 1);
  return (
    <>
      {isKept(submission) && <p>Validators with {holding} of the stake hold all of it.</p>}
      <Table
        label="Validators’ reports"
        columns={columns(submission)}
        rows={shown}
        rowKey={({ uid }) => uid}
      />
      <Pager {...paging} />
    </>
  );
}

function Details(submission: SubmissionDetail) {
  const { uid, status, place, starts, epochs, hold, lead_ppm, margin_ppm, decided_at, scores } = submission;
  const board = useBoard();
  return (
    <Facts>
      <Fact label="Status">
        <StatusBadge {...submission} />
        {status === "queued" && ` in place ${place}`}
        {decided_at !== null && (
          <>
            {" "}
            decided in <EpochLink epoch={decided_at} />
          </>
        )}
      </Fact>
      <Fact label="Commitment">
        <Submission {...submission} />
      </Fact>
      <Fact label="Submitted">
        In <EpochLink epoch={submission.submitted_at} />
      </Fact>
      {status === "queued" ? (
        <Fact label="Trial">
          {starts === null
            ? "Not scheduled yet"
            : `From epoch ${Math.max(starts, submission.epoch + 1)} at the earliest`}
        </Fact>
      ) : (
        <Fact label="Trial">
          <CountedEpochs epochs={epochs} hold={hold} /> counted
        </Fact>
      )}
      {scores && (
        <Fact label="Score" hint={`Its mean in its trial; ${sourceOf(scores)}.`}>
          {formatScore(scores.score_ppm)}
          {scores.lead_ppm !== null && `, ${formatLead(scores.lead_ppm)} against the leader`}
        </Fact>
      )}
      {scores?.metrics.map((metric) => (
        <Fact label={metric.name} hint={`Reported; ${metric.better} is better.`}>
          <Text>{formatMetric(metric)}</Text>
        </Fact>
      ))}
      {scores?.metrics_withheld && <Fact label="Metrics">{WITHHELD}</Fact>}
      {status === "on_trial" && epochs > 0 && margin_ppm > 0 && (
        <Fact label="Lead" hint={`It must exceed ${formatMargin(board)} in score.`}>
          <Lead lead_ppm={lead_ppm} scores={scores} />
        </Fact>
      )}
      {submission.private && (
        <Fact label="Access" hint="Only its author and the committee can get it.">
          Private{submission.released_at !== null && ` until epoch ${submission.released_at}`}
        </Fact>
      )}
      {isKept(submission) && !submission.private && (
        <Fact label="Download">
          <Command text={`ganglion submission download ${Number(uid)} --output submission`} />
        </Fact>
      )}
    </Facts>
  );
}

/** Renders nothing for a miner without a submission. */
export function SubmissionCards({ uid }: { uid: number }) {
  const { queue, challengers, decided, track } = useBoard();
  const isPrivate = useNode().access === "full";
  const exists = [...queue, ...challengers, ...decided].some((row) => row.uid === uid);
  const detail = useApi<SubmissionDetail>(exists ? `v1/submissions/${uid}` : null);
  const reports = useApi<SubmissionReports>(exists && isPrivate ? `v1/submissions/${uid}/reports` : null);
  if (!exists) return null;
  return (
    <>
      <Card
        title="Submission"
        actions={<a href={href("/leaderboard", { track: track?.name })}>Leaderboard</a>}
      >
        <Async of={detail} what="the submission">
          {(data) => <Details {...data} />}
        </Async>
      </Card>
      <Card title="Validators’ reports" hint="Each validator’s own word, which it does not sign.">
        {isPrivate ? (
          <Async of={reports} what="the reports">
            {(data) => <Reports {...data} />}
          </Async>
        ) : (
          <p>
            This address does not query validators. Ask through your own node with{" "}
            <Command text={`ganglion submission status ${uid}`} />
          </p>
        )}
      </Card>
    </>
  );
}
