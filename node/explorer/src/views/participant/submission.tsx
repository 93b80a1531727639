// A miner's submission, and what each validator reports about it.
import { useCondition } from "../../api/condition.ts";
import { useApi, useBoard, useNode, useSubnet } from "../../api/hooks.ts";
import type { SubmissionDetail, SubmissionReports, ValidatorReport } from "../../api/types.ts";
import {
  Async,
  Badge,
  Card,
  EpochLink,
  Fact,
  Facts,
  formatBytes,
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
import { useOffers } from "../front/downloads.tsx";
import { downloadEntry, folderOf } from "../join/steps.ts";
import { nodeCommand } from "../join/text.ts";
import { formatLead, formatMetric, formatScore, hasHeats, WITHHELD } from "../leaderboard/contest.ts";
import { CountedEpochs } from "../leaderboard/gauges.tsx";
import { Command, sourceOf, Submission } from "../leaderboard/parts.tsx";
import { privateUntil } from "../leaderboard/privacy.ts";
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
  // Validators have until the heat's first round to fetch it.
  const isEarly = submission.heat && submission.epoch < submission.heat.starts;
  return (
    <Badge tone={isEarly ? "neutral" : "warn"}>
      {Math.floor((100 * report.held_bytes) / submission.size)}%
    </Badge>
  );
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
  const status = nodeCommand(useSubnet(), `submission status ${submission.uid}`);
  if (submission.sealed) return <p>Validators fetch this entry when its heat forms.</p>;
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
      {submission.private && validators.some(({ problem }) => problem !== null) && (
        <p>
          An error may quote a private entry, so this page has only its code. The author sees all of it with{" "}
          <Command text={status} />
        </p>
      )}
    </>
  );
}

function Access({ uid, commitment, private: isPrivate, released_at, status, sealed }: SubmissionDetail) {
  const subnet = useSubnet();
  const offer = useOffers(status === "leading").leader;
  const isStalled = useCondition() === "stalled";
  if (!isPrivate) {
    return (
      <Fact label="Download" hint="Run another miner’s code only in the sandbox.">
        <Command text={downloadEntry(subnet, String(uid), folderOf("submission", commitment))} />
      </Fact>
    );
  }
  return (
    <Fact
      label="Access"
      hint={
        sealed
          ? "The committee can get it once its heat forms."
          : "Only its author and the committee can get it."
      }
    >
      {sealed ? "Sealed" : "Private"}
      {released_at !== null && ` ${privateUntil(released_at, offer, isStalled)}`}
    </Fact>
  );
}

function Summary(submission: SubmissionDetail) {
  const { status, size, epochs, hold, scores } = submission;
  const unit = hasHeats(useBoard()) ? "round" : "epoch";
  return (
    <Facts>
      <Fact label="Status">
        <StatusBadge {...submission} />
      </Fact>
      <Fact label="Size">{formatBytes(size)}</Fact>
      {status !== "queued" && (
        <Fact label="Trial">
          {status === "on_trial" ? <CountedEpochs epochs={epochs} hold={hold} /> : plural(epochs, unit)}{" "}
          counted
        </Fact>
      )}
      {scores && (
        <Fact label="Score in its trial" hint={`The mean; ${sourceOf(scores)}.`}>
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
      {(submission.private || isKept(submission)) && <Access {...submission} />}
    </Facts>
  );
}

function useHasEntry(uid: number): boolean {
  const { queue, challengers, decided } = useBoard();
  return [...queue, ...challengers, ...decided].some((row) => row.uid === uid);
}

/** Renders nothing for a miner without a submission. */
export function RecordCard({ uid }: { uid: number }) {
  const { data } = useApi<SubmissionDetail>(useHasEntry(uid) ? `v1/submissions/${uid}` : null);
  if (!data) return null;
  return (
    <Card title="The submission in the ledger">
      <Facts>
        <Fact label="Commitment" hint="The hash of its content.">
          <Submission {...data} />
        </Fact>
        <Fact label="Submitted">
          In <EpochLink epoch={data.submitted_at} />
        </Fact>
        {data.decided_at !== null && (
          <Fact label="Decided">
            In <EpochLink epoch={data.decided_at} />
          </Fact>
        )}
      </Facts>
    </Card>
  );
}

/** Renders nothing for a miner without a submission. */
export function SubmissionCards({ uid }: { uid: number }) {
  const subnet = useSubnet();
  const isPrivate = useNode().access === "full";
  const exists = useHasEntry(uid);
  const detail = useApi<SubmissionDetail>(exists ? `v1/submissions/${uid}` : null);
  const reports = useApi<SubmissionReports>(exists && isPrivate ? `v1/submissions/${uid}/reports` : null);
  if (!exists) return null;
  return (
    <>
      <Card title="Submission">
        <Async of={detail} what="the submission">
          {(data) => <Summary {...data} />}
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
            <Command text={nodeCommand(subnet, `submission status ${uid}`)} />
          </p>
        )}
      </Card>
    </>
  );
}
