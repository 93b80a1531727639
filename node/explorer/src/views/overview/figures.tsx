// The stake that secures the subnet, and the emission that it pays.
import { lacksQuorum } from "../../api/condition.ts";
import { useApi, useConnected, useRecentEpochs, useStatus } from "../../api/hooks.ts";
import type { Payouts } from "../../api/types.ts";
import { MissingValidators } from "../../app/halt.tsx";
import { Amount, Async, Bar, Card, Empty, EpochLink, formatPercent, plural, ratio } from "../../ui/index.ts";
import { burnedPay } from "../leaderboard/contest.ts";

export function Quorum() {
  const status = useStatus();
  const { presence, stake_total_rao: total, stake_to_certify_rao: needed } = status;
  const known = useConnected() && presence;
  const online = presence?.online_rao ?? 0;
  const [share, quorum] = [ratio(online, total), ratio(needed, total)];
  return (
    <Card title="Stake online" hint="An epoch is certified when more than two thirds of the stake signs it">
      {!known ? (
        <Empty title="Not known now">
          This node cannot tell who is online. An epoch needs <Amount rao={needed} /> of{" "}
          <Amount rao={total} unit />.
        </Empty>
      ) : (
        <>
          <p class="overview-figure" data-stat="Stake online">
            <span class="stat-value">{formatPercent(share, 1)}</span>{" "}
            <span class="muted">
              now{known.missing.length > 0 && `, without ${plural(known.missing.length, "validator")}`}
            </span>
          </p>
          <Bar
            share={share}
            mark={quorum}

            label={`${formatPercent(share, 1)} online; the quorum is ${formatPercent(quorum, 1)}`}
          />
          <dl class="overview-legend">
            {(
              [
                ["Online", online, "series-1"],
                ["Quorum", needed, "legend-mark"],
                ["Committee", total, "legend-track"],
              ] as const
            ).map(([label, rao, key]) => (
              <div data-fact={label}>
                <dt class={key}>{label}</dt>
                <dd>
                  <Amount rao={rao} decimals={2} unit />
                </dd>
              </div>
            ))}
          </dl>
          {known.missing.length > 0 && !lacksQuorum(status) && <MissingValidators missing={known.missing} />}
        </>
      )}
    </Card>
  );
}

const RECIPIENTS = [
  ["Miners", "miners_rao", "series-1"],
  ["Validators", "validators_rao", "series-2"],
  ["Delegators", "delegators_rao", "series-3"],
  ["Owner", "owner_rao", "series-4"],
  ["Burned", "burned_pay_rao", "series-5"],
] as const;

function Split({ payouts }: { payouts: Payouts }) {
  const parts = RECIPIENTS.filter(([, field], index) => index < 2 || Number(payouts[field] ?? 0) > 0);
  return (
    <>
      <p class="overview-figure" data-stat="Emission">
        <span class="stat-value">
          <Amount rao={payouts.emitted_rao} unit />
        </span>{" "}
        <span class="muted">
          {burnedPay(payouts) > 0n ? "emitted" : "paid"} in <EpochLink epoch={payouts.epoch} />
        </span>
      </p>
      <div class="overview-split">
        {parts.map(([label, field, color]) => (
          <span
            key={label}
            class={color}
            style={{ width: `${100 * ratio(payouts[field] ?? 0, payouts.budget_rao)}%` }}
          />
        ))}
      </div>
      <dl class="overview-legend">
        {parts.map(([label, field, color]) => (
          <div key={label} data-fact={label}>
            <dt class={color}>{label}</dt>
            <dd>
              <Amount rao={payouts[field] ?? 0} unit />
            </dd>
          </div>
        ))}
      </dl>
    </>
  );
}

export function Emission() {
  const { budget_rao } = useStatus();
  const epoch = useRecentEpochs()[0]?.epoch ?? 0;
  const payouts = useApi<Payouts>(epoch > 0 ? `v1/epochs/${epoch}/payouts` : null, {
    live: false,
    keep: true,
  });
  return (
    <Card
      title="Emission"
      hint={
        <>
          Each epoch pays out up to <Amount rao={budget_rao} unit />
        </>
      }
    >
      {epoch === 0 ? (
        <Empty title="Nothing paid yet">Payouts begin once an epoch is certified.</Empty>
      ) : (
        <Async of={payouts} what="the payouts">
          {(data) => <Split payouts={data} />}
        </Async>
      )}
    </Card>
  );
}
