// How to take part in the subnet, and what a registration costs.
import { useApi, useBoard, useNode, useOptional, useSubnet, type Resource } from "../../api/hooks.ts";
import type { InvitationReport, PackageStatus, PrizeEntry, Registration } from "../../api/types.ts";
import {
  Amount,
  Async,
  Card,
  Empty,
  Fact,
  Facts,
  formatCount,
  PageHeader,
  plural,
  UidLink,
} from "../../ui/index.ts";
import { isCompetition } from "../leaderboard/contest.ts";
import { useSeats } from "../network/seats.tsx";
import { usePrizes } from "../prize/hooks.ts";
import { payeeFlag } from "../prize/prizes.ts";
import { TrackSelector } from "../tracks/selector.tsx";
import { trackFlag } from "../tracks/tracks.ts";
import { CommandLine, JoinCommand } from "./commands.tsx";
import { EnterCard, FormatCard } from "./entering.tsx";
import { AboutCard, usePackages } from "./package.tsx";
import { explain, minerFlags, validatorFlags } from "./roles.ts";
import { shellWord } from "./text.ts";

interface InvitationProps {
  invitation: InvitationReport;
  programs: PackageStatus | null | undefined;
  prizes: PrizeEntry[];
}

function Invitation({ invitation, programs, prizes }: InvitationProps) {
  const board = useBoard();
  const subnet = useSubnet();
  const { registry } = useNode();
  const needsAdmission = useSeats()?.approval;
  const join = `ganglion join ${shellWord(invitation.line)}`;
  const mining = ` --mine${trackFlag(board)}${minerFlags(subnet, programs)}${payeeFlag(prizes)}`;
  // With a registry, stake is on the other chain.
  const validating = ` --validate${registry ? "" : " --stake UNITS"}${validatorFlags(subnet, programs)}`;
  return (
    <>
      {!isCompetition(board) && (
        <>
          <p>
            <strong>To mine</strong>
            {board.track && " on this track"}
            {explain(mining)}:
          </p>
          <CommandLine text={join + mining} what="command to mine" />
        </>
      )}
      <p>
        <strong>To validate</strong>
        {explain(validating)}
        {needsAdmission && ". The committee must admit you before you can stake"}:
      </p>
      <CommandLine text={join + validating} what="command to validate" />
      <p>
        <strong>To observe</strong>, without registering:
      </p>
      <JoinCommand {...invitation} what="command to observe" />
      <p class="muted">
        Each command checks the subnet against its id, shows what it is, creates keys and starts a node. It
        runs the subnet’s code only with your consent.
      </p>
    </>
  );
}

function Price({ allowed, burn_price_rao, difficulty, free, replaces, per_epoch }: Registration) {
  if (!allowed) return <Empty title="Registration is closed">A revision can open it.</Empty>;
  return (
    <Facts>
      <Fact label="Price" hint="Burned from a coldkey’s balance.">
        <Amount rao={burn_price_rao} unit />
      </Fact>
      <Fact label="Or proof of work" hint="Expected number; it needs no balance.">
        {formatCount(BigInt(difficulty))} hashes
      </Fact>
      <Fact label="Free uids">
        {formatCount(free)}
        {replaces && (
          <>
            ; the next newcomer replaces <UidLink uid={replaces.uid} />
          </>
        )}
      </Fact>
      <Fact label="Limit">{plural(per_epoch, "registration")} in each epoch</Fact>
    </Facts>
  );
}

function RegistrationCard({ terms }: { terms: Resource<Registration> }) {
  const hint = terms.data && `As of epoch ${terms.data.epoch}. The cost follows the demand.`;
  return (
    <Card title="Registration" hint={hint}>
      {useNode().registry ? (
        <Empty title="Register on the chain">This subnet takes its participants from another chain.</Empty>
      ) : (
        <Async of={terms} what="the price">
          {(data) => <Price {...data} />}
        </Async>
      )}
    </Card>
  );
}

export function Join() {
  const invitation = useOptional<InvitationReport>("v1/invitation");
  const packages = usePackages().data;
  const prizes = usePrizes();
  const takesEntries = isCompetition(useBoard());
  const terms = useApi<Registration>(useNode().registry ? null : "v1/registration");
  return (
    <>
      <PageHeader title="How to join">
        {takesEntries
          ? "Follow these steps to enter the competition."
          : "Install Ganglion, and run one command."}
      </PageHeader>
      <TrackSelector />
      {takesEntries && (
        <>
          <EnterCard current={packages?.current} prizes={prizes} />
          <FormatCard current={packages?.current} prizes={prizes} />
        </>
      )}
      <Card title={takesEntries ? "Join without an entry" : "Invitation"}>
        <Async of={invitation} what="the invitation">
          {(data) =>
            data ? (
              <Invitation invitation={data} programs={packages?.current} prizes={prizes} />
            ) : (
              <Empty title="This node offers no invitation">Ask the subnet’s founders for one.</Empty>
            )
          }
        </Async>
      </Card>
      <RegistrationCard terms={terms} />
      <AboutCard packages={packages} />
    </>
  );
}
