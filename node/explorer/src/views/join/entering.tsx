// What a competition accepts and pays, and the commands that enter it.
import type { ComponentChildren } from "preact";
import { useBoard, useOptional, useStatus, useSubnet } from "../../api/hooks.ts";
import type { InvitationReport, PackageStatus, PrizeEntry } from "../../api/types.ts";
import {
  Amount,
  Card,
  Fact,
  Facts,
  formatBytes,
  formatDuration,
  formatTime,
  Loading,
  plural,
  Sentence,
  Text,
} from "../../ui/index.ts";
import { DownloadButton, useOffers, type Offers } from "../front/downloads.tsx";
import { formatEpochs, goalOf, hasHeats, rewardPerDay } from "../leaderboard/contest.ts";
import { hasOpenPrize, headlineOf, payeeFlag } from "../prize/prizes.ts";
import { CommandLine, JoinCommand } from "./commands.tsx";
import { PackageLink } from "./package.tsx";
import { explain } from "./roles.ts";
import { baselineOf, folderOf, linksOf, rivalOf, submitCommand, testCommand, unpack } from "./steps.ts";
import { nodeCommand } from "./text.ts";

/** The leader's rewards in a day, in the subnet's own units. */
export const useLeaderReward = (): bigint => rewardPerDay(useBoard(), useSubnet(), useStatus().budget_rao);

export interface EnteringProps {
  current: PackageStatus | null | undefined;
  prizes: PrizeEntry[];
}

export function FormatCard({ current, prizes }: EnteringProps) {
  const board = useBoard();
  const { competition: rule, rules } = board;
  const { epoch_ms, genesis_time } = useSubnet();
  const reward = useLeaderReward();
  const prize = headlineOf(prizes);
  if (!rule) return null;
  const limits = [
    `${formatDuration(rule.time_limit_ms)} for all tasks of a round`,
    rule.load_time_ms && `${formatDuration(rule.load_time_ms)} to load`,
    rule.max_steps && `${plural(rule.max_steps, "step")} per episode`,
    rule.max_steps && `${formatDuration(rule.environment_time_ms)} for the environment`,
    rule.cores && plural(rule.cores, "core"),
    `${formatBytes(rule.memory_bytes)} of memory`,
    rule.gpu_memory_bytes && `${formatBytes(rule.gpu_memory_bytes)} of GPU memory`,
    `${formatBytes(rule.scratch_bytes)} of temporary files`,
    `${rule.processes} processes and threads`,
    "no network",
  ];
  return (
    <Card title="Entry format and rewards">
      <Facts>
        <Fact label="Entry">A file or a directory of at most {formatBytes(rule.max_bytes)}</Fact>
        {current?.runner && (
          <Fact label="Runner">
            <code>
              <Text>{current.runner}</Text>
            </code>
          </Fact>
        )}
        {current?.python && (
          <Fact label="Python">
            <Text>{current.python + (current.requirements ? `, with ${current.requirements}` : "")}</Text>
          </Fact>
        )}
        <Fact label="Limits">{limits.filter(Boolean).join(", ")}</Fact>
        <Fact label="Access">
          {rule.private_epochs
            ? `Private. A leader’s entry becomes public when ${rules >= 3 ? "its lead ends" : "it is replaced"}, or after ${formatEpochs(rule.private_epochs, epoch_ms)}`
            : hasHeats(board)
              ? "Private. An entry becomes public if it wins"
              : "Public. Anyone can download an entry"}
        </Fact>
        <Fact label="Rewards" hint="For the leader, at the current emission.">
          <Amount rao={reward} decimals={0} /> units per day
        </Fact>
        {prize && (
          <Fact label="Prize" hint={<Sentence>{prize.source}</Sentence>}>
            <Text>{prize.remaining_text ?? ""}</Text> still to be won, in <Text>{prize.token_text}</Text> on{" "}
            <Text>{prize.chain_text}</Text>
          </Fact>
        )}
        <Fact label="Dates">
          From {formatTime(genesis_time)}
          {prize && `; the prize ends on ${formatTime(prize.ends_at * 1_000)}`}
          {!hasOpenPrize(prizes.filter(({ confirmed }) => confirmed)) && "; the ledger sets no deadline"}
        </Fact>
      </Facts>
    </Card>
  );
}

function Step({
  title,
  text,
  children,
}: {
  title: string;
  text: ComponentChildren;
  children: ComponentChildren;
}) {
  return (
    <li>
      <div>
        <h3>{title}</h3>
        <p>{text}</p>
      </div>
      <div class="stack">{children}</div>
    </li>
  );
}

function DataStep({ archive, current }: Offers & { current: PackageStatus }) {
  const subnet = useSubnet();
  const baseline = baselineOf(linksOf(current));
  const command = archive?.url
    ? unpack(archive.file_name, folderOf("package", current.digest))
    : nodeCommand(subnet, "package download");
  const text = (
    <>
      The package has the scorer and any public data. Its README says how to build an entry.
      {baseline && (
        <>
          {" "}
          To compare with the <PackageLink {...baseline} />, put it in a folder named <code>baseline</code>.
        </>
      )}
    </>
  );
  return (
    <Step title="Get the data" text={text}>
      <DownloadButton of={archive} what="the package" />
      <CommandLine text={command} />
    </Step>
  );
}

/** The whole way from a visit to a verdict. No command may fail for a reason that the page knows. */
export function EnterCard({ current, prizes }: EnteringProps) {
  const { data } = useOptional<InvitationReport>("v1/invitation");
  const { archive, loading } = useOffers();
  const board = useBoard();
  const subnet = useSubnet();
  const payee = payeeFlag(prizes);
  const rival = rivalOf(board, linksOf(current));
  // The order of the steps depends on the offer, so none is shown before it is known.
  if (loading)
    return (
      <Card title="Submit an entry">
        <Loading what="the steps" />
      </Card>
    );
  const getData = current && <DataStep archive={archive} current={current} />;
  const testing = (
    <>
      In a second terminal, this runs your entry in the validators’ sandbox
      {rival ? `, and compares it with the ${rival}. ` : ". "}
      {rival !== "baseline" && (
        <>
          To compare it with another entry, such as a baseline, {rival ? "use" : "add"}{" "}
          <code class="nowrap">--against PATH</code>.{" "}
        </>
      )}
      If the test data is private, local scores are on a stand-in, and flatter an entry that trained on it.
    </>
  );
  const verdict = (
    <>
      {board.win_time && <Sentence>{board.win_time.text}</Sentence>} The first terminal prints each change of
      your entry’s status, and this command shows it at any time.
    </>
  );
  return (
    <Card
      title="Submit an entry"
      hint={
        <>
          You need Ganglion, and bubblewrap for its sandbox.
          {board.competition?.gpu_memory_bytes ? " Testing needs an NVIDIA card." : ""} In the commands,{" "}
          <code>mine</code> is your entry’s file or folder.
        </>
      }
    >
      <ol class="steps-to-enter">
        {archive?.url && getData}
        <Step
          title="Join"
          text="This starts your node for this subnet, which only observes until you submit. Leave it running, or skip this step if it already runs."
        >
          <JoinCommand line="INVITATION" {...data} what="command to join" />
          {data === null && <p class="muted">Ask the subnet’s founders for the invitation.</p>}
        </Step>
        {/* Without a button, the package comes through the visitor's own node. */}
        {!archive?.url && getData}
        <Step title="Test your entry" text={testing}>
          <CommandLine text={testCommand(subnet, board, "mine", rival)} what="command to test" />
        </Step>
        <Step
          title="Submit it"
          text={`This registers you and submits the entry${explain(payee)}. To win, it must ${goalOf(board)}.`}
        >
          <CommandLine text={submitCommand(subnet, board, `mine${payee}`)} what="command to submit" />
        </Step>
        <Step title="Get the verdict" text={verdict}>
          <CommandLine text={nodeCommand(subnet, "submission status")} what="command for the status" />
        </Step>
      </ol>
    </Card>
  );
}
