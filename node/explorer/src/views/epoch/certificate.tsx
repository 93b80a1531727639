// Who signed an epoch, and what they signed.
import type { EpochCut, EpochDetail, EpochSummary, Signers } from "../../api/types.ts";
import {
  Amount,
  Badge,
  Bar,
  Card,
  clean,
  Fact,
  Facts,
  formatCount,
  formatDuration,
  formatPercent,
  formatTime,
  Hash,
  None,
  Pager,
  ratio,
  Table,
  UidLink,
  usePage,
  type Column,
} from "../../ui/index.ts";

type Member = Signers["members"][number];

function memberColumns({ total_rao }: Signers): Column<Member>[] {
  return [
    { key: "uid", label: "Uid", render: ({ uid }) => (uid === null ? <None /> : <UidLink uid={uid} bare />) },
    {
      key: "hotkey",
      label: "Hotkey",
      hide: "phone",
      render: ({ hotkey }) => <Hash value={hotkey} copy={false} />,
    },
    {
      key: "stake",
      label: "Stake (units)",
      numeric: true,
      render: ({ stake_rao }) => <Amount rao={stake_rao} decimals={2} />,
    },
    {
      key: "share",
      label: "Share",
      numeric: true,
      hide: "phone",
      render: ({ stake_rao }) => formatPercent(ratio(stake_rao, total_rao), 1),
    },
    {
      key: "signed",
      label: "Signature",
      render: ({ signed }) => (
        <Badge tone={signed ? "ok" : "neutral"}>{signed ? "Signed" : "Not included"}</Badge>
      ),
    },
  ];
}

function Committee({ signers }: { signers: Signers }) {
  const { signed_rao, quorum_rao, total_rao } = signers;
  const members = signers.members.toSorted((a, b) => Number(BigInt(b.stake_rao) - BigInt(a.stake_rao)));
  const [shown, paging] = usePage(members, 8, "signers");
  return (
    <>
      <div class="epoch-quorum">
        <p>
          <strong>
            <Amount rao={signed_rao} decimals={2} />
          </strong>{" "}
          of <Amount rao={total_rao} decimals={2} unit /> signed. The mark is the quorum,{" "}
          <Amount rao={quorum_rao} decimals={2} unit />.
        </p>
        <Bar share={ratio(signed_rao, total_rao)} mark={ratio(quorum_rao, total_rao)} color={2} />
      </div>
      <Table label="Signers" columns={memberColumns(signers)} rows={shown} rowKey={({ hotkey }) => hotkey} />
      <Pager {...paging} />
    </>
  );
}

export function SignersCard({ detail, signers }: { detail: EpochDetail; signers?: Signers }) {
  return (
    <Card
      title="Signers"
      hint="An epoch is final once more than 2/3 of the stake signs it. A certificate may omit later signatures."
    >
      {signers ? (
        <Committee signers={signers} />
      ) : (
        <div class="stack">
          <p class="muted">
            This node does not store that epoch’s committee, so it can show only the hotkeys that signed.
          </p>
          <div class="row">
            {detail.signed_by.map((hotkey) => (
              <Hash key={hotkey} value={hotkey} what="hotkey" />
            ))}
          </div>
        </div>
      )}
    </Card>
  );
}

const HASHES = [
  ["Cut id", "cut"],
  ["Previous cut", "prev"],
  ["Result root", "result_root"],
  ["State root", "state_root"],
] as const;

export function CutCard({
  summary,
  kinds = {},
}: {
  summary: EpochSummary | EpochCut;
  kinds?: Record<string, number>;
}) {
  const items = Object.entries(kinds).map(
    ([kind, count]) => `${clean(kind).replaceAll("_", " ")}: ${formatCount(count)}`,
  );
  return (
    <Card
      title="Cut"
      hint="The cut is the record that validators sign. Its roots commit to every payout and balance."
    >
      <Facts>
        <Fact label="Time">{formatTime(summary.time)}</Fact>
        {HASHES.map(([label, field]) => (
          <Fact key={field} label={label}>
            <Hash value={summary[field]} what={label.toLowerCase()} />
          </Fact>
        ))}
        {"items" in summary && (
          <>
            <Fact label="Items" hint={items.join(", ")}>
              {formatCount(summary.items)}
            </Fact>
            <Fact label="Agreement" hint={summary.missed && "This node received the certificate late."}>
              Round {summary.round}
              {summary.latency_ms !== null && `, ${formatDuration(summary.latency_ms)} after the deadline`}
            </Fact>
          </>
        )}
      </Facts>
    </Card>
  );
}
