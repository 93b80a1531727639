// A coldkey's balance, stake and amounts in transit.
import { useApi, useNode } from "../../api/hooks.ts";
import { withHotkey } from "../../api/links.ts";
import type { Account as Holdings, Metagraph } from "../../api/types.ts";
import { parseAddress } from "../../app/address.ts";
import { links, parseIndex, useQuery, type ViewProps } from "../../app/router.ts";
import {
  Amount,
  AsOf,
  Async,
  Card,
  Empty,
  Hash,
  PageHeader,
  Stat,
  Stats,
  sumRao,
  UidLink,
} from "../../ui/index.ts";
import { PrizePayCard } from "../prize/pay.tsx";
import { EarningsCard } from "./earnings.tsx";
import { HistoryCard } from "./history.tsx";
import { RecordNotice } from "./record-notice.tsx";
import { ownStake, Parts } from "./tables.tsx";

const ADDRESS = /^([1-9A-HJ-NP-Za-km-z]{46,50}|(0x)?[0-9a-fA-F]{64})$/;

function Headline({ account }: { account: Holdings }) {
  const delegated = account.delegations.map(({ amount_rao }) => amount_rao);
  const entering = account.entering.map(({ amount_rao }) => amount_rao);
  return (
    <Stats>
      <Stat label="Total" hint={`After epoch ${account.epoch}`}>
        <Amount rao={account.total_rao} unit />
      </Stat>
      <Stat
        label="Balance"
        hint={useNode().registry ? "Recorded, not on the chain" : "Free to transfer or stake"}
      >
        <Amount rao={account.balance_rao} unit />
      </Stat>
      <Stat label="Staked" hint="Own stake and delegations">
        <Amount rao={sumRao([...account.participants.map(ownStake), ...delegated])} unit />
      </Stat>
      <Stat label="In transit" hint="Entering stake or unbonding">
        <Amount rao={sumRao([...entering, account.unbonding_rao])} unit />
      </Stat>
    </Stats>
  );
}

function Found({ account, from }: { account: Holdings; from: number }) {
  const idle = account.participants.length === 0 && BigInt(account.total_rao) === BigInt(account.balance_rao);
  return (
    <>
      <RecordNotice />
      <Headline account={account} />
      <PrizePayCard whose={`coldkey=${account.coldkey}`} />
      <EarningsCard coldkey={account.coldkey} />
      <Parts account={account} from={from} />
      {idle && (
        <Card>
          <Empty title="Only a balance">This coldkey owns no participant and has no stake.</Empty>
        </Card>
      )}
      <HistoryCard coldkey={account.coldkey} />
    </>
  );
}

/** An address without an account may be a participant's hotkey. */
function NoAccount({ address }: { address: string }) {
  const { data } = useApi<Metagraph>("v1/metagraph", { live: false });
  const row = data && withHotkey(data, (hotkey) => hotkey === address)[0];
  return (
    <>
      <Card>
        <Empty title="This address has no account">
          {row ? (
            <>
              It is the {row.hotkey !== address && "linked "}hotkey of <UidLink uid={row.uid} />, whose
              rewards go to <a href={links.account(row.coldkey)}>its coldkey’s account</a>.
            </>
          ) : (
            "A transfer or a registration creates one, and an account that is emptied is removed."
          )}
          <AsOf />
        </Empty>
      </Card>
      {data && !row && <HistoryCard coldkey={parseAddress(address) ?? address} />}
    </>
  );
}

export function Account({ param }: ViewProps) {
  const valid = ADDRESS.test(param);
  const from = parseIndex(useQuery().get("from")) ?? 0;
  const account = useApi<Holdings>(valid ? `v1/accounts/${param}${from > 0 ? `?from=${from}` : ""}` : null, {
    keep: true,
  });
  const body = () => {
    if (!valid || account.error?.status === 400) {
      return (
        <Card>
          <Empty title="This is not a valid address">
            An SS58 address has 48 characters and a checksum. Check it for typing errors.
          </Empty>
        </Card>
      );
    }
    if (account.error?.status === 404) return <NoAccount address={param} />;
    return (
      <Async of={account} what="the account">
        {(data) => <Found account={data} from={from} />}
      </Async>
    );
  };
  return (
    <>
      <PageHeader title="Account">
        {valid && <Hash value={account.data?.coldkey ?? param} what="address" full />}
      </PageHeader>
      {body()}
    </>
  );
}
