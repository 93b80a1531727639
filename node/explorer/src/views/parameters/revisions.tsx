// Proposed changes to the parameters, and how far their approval is.
import { useCountdown } from "../../api/condition.ts";
import { useBoard } from "../../api/hooks.ts";
import { paramChanges, type Change } from "../../api/params.ts";
import type { RevisionRow, Revisions } from "../../api/types.ts";
import { href, links } from "../../app/router.ts";
import {
  Amount,
  Badge,
  Bar,
  Card,
  Empty,
  EpochLink,
  Fact,
  Facts,
  formatPercent,
  Hash,
  Notice,
  plural,
  ratio,
  Sentence,
  Table,
  Text,
  type Column,
} from "../../ui/index.ts";
import { NodeCommand } from "../join/commands.tsx";
import { hasLeaderRule } from "../leaderboard/contest.ts";
import { TrackRulesTable } from "../tracks/tables.tsx";

/** The task param that names the code. */
const PACKAGE = "ganglion.package";

const cell = (text: string | undefined, absent: string) => (
  <div class="wrap">{text === undefined ? <em class="muted">{absent}</em> : <Text>{text}</Text>}</div>
);

const CHANGES: Column<Change>[] = [
  {
    key: "name",
    label: "Parameter",
    render: ({ name }) => (
      <code class="wrap">
        <Text>{name}</Text>
      </code>
    ),
  },
  { key: "from", label: "Before", render: ({ from }) => cell(from, "not set") },
  { key: "to", label: "Proposed", render: ({ to }) => cell(to, "removed") },
];

const account = (coldkey: string) => (
  <Hash key={coldkey} value={coldkey} href={links.account(coldkey)} copy={false} />
);

const nodeKey = (hotkey: string) => (
  <Hash key={hotkey} value={hotkey} href={href(`/uid/${encodeURIComponent(hotkey)}`)} copy={false} />
);

/** Where node keys vote, a proposer that is no known coldkey is one of them, and has no account. */
function proposerLink(key: string, { owner, hotkey_voters: voters = [] }: Revisions) {
  const isColdkey = voters.length === 0 || key === owner || voters.some(({ coldkey }) => coldkey === key);
  return isColdkey ? account(key) : nodeKey(key);
}

interface RevisionProps {
  revision: RevisionRow;
  all: Revisions;
}

function Progress({
  revision: { id, support_rao, approvals },
  all: { needed_rao, committee_rao, hotkey_voters: voters = [] },
}: RevisionProps) {
  const approvers =
    voters.length > 0
      ? voters.filter(({ approves }) => approves.includes(id)).map(({ hotkey }) => nodeKey(hotkey))
      : approvals.map(({ coldkey }) => account(coldkey));
  return (
    <>
      <Fact label="Support">
        <div class="revision-support">
          <span>
            <Amount rao={support_rao} decimals={2} /> of the <Amount rao={needed_rao} decimals={2} unit />{" "}
            needed
          </span>
          <Bar share={ratio(support_rao, committee_rao)} mark={ratio(needed_rao, committee_rao)} color={2} />
          <span class="hint">
            {formatPercent(ratio(support_rao, committee_rao), 1)} of the stake approves; it takes more than
            2/3.
          </span>
        </div>
      </Fact>
      {approvers.length > 0 && (
        <Fact label="Approved by">
          <div class="row">{approvers}</div>
        </Fact>
      )}
    </>
  );
}

/** The last approved revision of the task params that takes effect before this one. */
function predecessor({ id, decided_at }: RevisionRow, start: number, { revisions }: Revisions) {
  const precedes = (one: RevisionRow) =>
    one.effective < start || (one.effective === start && (decided_at === null || one.id < id));
  return revisions
    .filter((one) => one.task_params && one.decided_at !== null && precedes(one))
    .sort((a, b) => a.effective - b.effective)
    .at(-1);
}

function Revision({ revision, all, params }: RevisionProps & { params: string | null }) {
  const { id, proposer, proposed_at, decided_at, effective, lapses_at, task_params } = revision;
  const proposed = all.proposed_tracks?.find((one) => one.id === id);
  const byOwner = !proposed && revision.class === "owner" && proposer === all.owner;
  const countdown = useCountdown();
  // The delay counts from the approval.
  const start = decided_at === null ? Math.max(effective, all.epoch + all.revision_delay) : effective;
  const earlier = task_params ? predecessor(revision, start, all) : undefined;
  const changes = task_params ? paramChanges(earlier?.task_params ?? params, task_params) : revision.changes;
  return (
    <div class="revision">
      <div class="row">
        <h3>Revision {id}</h3>
        {decided_at === null ? (
          <Badge tone="warn">Waiting for approval</Badge>
        ) : (
          <Badge tone="ok">Approved</Badge>
        )}
      </div>
      {changes.some(({ name }) => name.startsWith(PACKAGE)) && (
        <Notice tone="warn" title="This revision replaces the task’s code.">
          Read the new code with <NodeCommand words="review" />.
        </Notice>
      )}
      <div class="grid-2">
        <div>
          {proposed && (
            <>
              {proposed.changes.map((change) => (
                <p class="hint">
                  <Sentence>{change}</Sentence>
                </p>
              ))}
              <TrackRulesTable label={`Tracks of revision ${id}`} tracks={proposed.tracks} />
            </>
          )}
          {task_params && (
            <p class="hint">
              Changes {plural(changes.length, "task param")}
              {earlier && ` of revision ${earlier.id}`}.
            </p>
          )}
          {changes.length > 0 && (
            <div class="revision-changes">
              <Table
                label={`Changes of revision ${id}`}
                columns={CHANGES}
                rows={changes}
                rowKey={(_, at) => at}
              />
            </div>
          )}
        </div>
        <Facts>
          <Fact label="Proposed">
            By {proposerLink(proposer, all)} in <EpochLink epoch={proposed_at} />
          </Fact>
          {byOwner ? (
            <Fact label="Support">The owner decides this alone.</Fact>
          ) : (
            <Progress revision={revision} all={all} />
          )}
          {decided_at === null ? (
            <Fact
              label="Takes effect"
              hint={`Without approval, it lapses after epoch ${lapses_at}${countdown(lapses_at)}.`}
            >
              In epoch {start} at the earliest
            </Fact>
          ) : (
            <Fact label="Takes effect" hint={`Approved in epoch ${decided_at}.`}>
              In epoch {start}
              {countdown(start - 1)}
            </Fact>
          )}
        </Facts>
      </div>
    </div>
  );
}

export function RevisionsCard({ all, params }: { all: Revisions; params: string | null }) {
  const hint = hasLeaderRule(useBoard()) ? (
    "Under the leader rule, every change needs validators with more than 2/3 of the stake."
  ) : all.owner === null ? (
    "This subnet has no owner, so every change needs validators with more than 2/3 of the stake."
  ) : (
    <>
      The owner, {account(all.owner)}, may change some parameters alone. Validators with more than 2/3 of the
      stake may change any.
    </>
  );
  return (
    <Card title="Pending revisions" hint={hint}>
      {all.revisions.length === 0 && (
        <Empty title="No revision is pending">
          A proposal appears here until it takes effect, lapses or is withdrawn.
        </Empty>
      )}
      {all.revisions.map((revision) => (
        <Revision key={revision.id} revision={revision} all={all} params={params} />
      ))}
    </Card>
  );
}
