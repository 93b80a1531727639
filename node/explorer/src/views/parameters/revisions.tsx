// Proposed changes to the parameters, and how far their approval is.
import { useBoard, useSubnet } from "../../api/hooks.ts";
import type { ChangeRow, RevisionRow, Revisions } from "../../api/types.ts";
import { href, links } from "../../app/router.ts";
import {
  Amount,
  Badge,
  Bar,
  Card,
  Code,
  Empty,
  EpochLink,
  Fact,
  Facts,
  formatDuration,
  formatPercent,
  Hash,
  plural,
  ratio,
  Sentence,
  Table,
  Text,
  type Column,
} from "../../ui/index.ts";
import { hasLeaderRule } from "../leaderboard/contest.ts";
import { TrackRulesTable } from "../tracks/tables.tsx";

const CHANGES: Column<ChangeRow>[] = [
  {
    key: "name",
    label: "Parameter",
    render: ({ name }) => (
      <code class="wrap">
        <Text>{name}</Text>
      </code>
    ),
  },
  { key: "from", label: "In force", numeric: true, render: ({ from }) => <Text>{from}</Text> },
  {
    key: "to",
    label: "Proposed",
    numeric: true,
    render: ({ to }) => (
      <strong>
        <Text>{to}</Text>
      </strong>
    ),
  },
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

function Revision({ revision, all }: RevisionProps) {
  const { id, proposer, proposed_at, decided_at, effective, lapses_at, changes, task_params } = revision;
  const proposed = all.proposed_tracks?.find((one) => one.id === id);
  const byOwner = !proposed && revision.class === "owner" && proposer === all.owner;
  const { epoch_ms } = useSubnet();
  const until = (epoch: number) => formatDuration(Math.max(0, epoch - all.epoch) * epoch_ms);
  const earliest = Math.max(effective, all.epoch + all.revision_delay);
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
          {changes.length > 0 && (
            <Table
              label={`Changes of revision ${id}`}
              columns={CHANGES}
              rows={changes}
              rowKey={({ number }) => number}
            />
          )}
          {task_params != null && (
            <>
              <p class="hint">Replaces the task params with:</p>
              <Code label={`Task params of revision ${id}`}>{JSON.stringify(task_params, null, 2)}</Code>
            </>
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
              hint={`Without approval, it lapses after epoch ${lapses_at}, in about ${until(lapses_at + 1)}.`}
            >
              In epoch {earliest} at the earliest
            </Fact>
          ) : (
            <Fact
              label="Takes effect"
              hint={`${plural(Math.max(0, effective - all.epoch), "epoch")} (${until(effective)}) from now; approved in epoch ${decided_at}.`}
            >
              In epoch {effective}
            </Fact>
          )}
        </Facts>
      </div>
    </div>
  );
}

export function RevisionsCard({ all }: { all: Revisions }) {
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
        <Revision key={revision.id} revision={revision} all={all} />
      ))}
    </Card>
  );
}
