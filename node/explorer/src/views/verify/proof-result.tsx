import { useSubnet } from "../../api/hooks.ts";
import { links } from "../../app/router.ts";
import {
  Amount,
  Card,
  CommandText,
  clean,
  EpochLink,
  Fact,
  Facts,
  formatPercent,
  formatTime,
  Hash,
  Percent,
  ratio,
  sentence,
  Text,
  UidLink,
} from "../../ui/index.ts";
import { encodeAddress } from "../../verify/address.ts";
import { toHex } from "../../verify/bytes.ts";
import type { Proven, ProvenEraPay, ProvenPayout } from "../../verify/proven.ts";
import { Refusal } from "../../verify/refusal.ts";
import { nodeCommand } from "../join/text.ts";
import { StandingsCard } from "../leaderboard/standings.tsx";
import { FactorWithStatus } from "../marking/factor.tsx";
import { statusOf } from "../marking/status.ts";
import { incentiveNote } from "../tracks/tracks.ts";
import { download } from "./files.tsx";
import type { Origin, Outcome } from "./proof-job.ts";
import { ProofSteps } from "./proof-steps.tsx";
import { NotChecked, Verdict } from "./report.tsx";

const ACCEPTED = {
  user: {
    verdict: "valid",
    title: "Valid for your checkpoint",
    text: "If your checkpoint is right, validators with more than two thirds of the stake certified this row.",
  },
  node: {
    verdict: "consistent",
    title: "Consistent with this node",
    text: "Every check passed, but the checkpoint came from this node, which could have made it up. Enter a checkpoint from an independent source to rule that out.",
  },
  file: {
    verdict: "unanchored",
    title: "Consistent only with itself",
    text: "This node could not confirm the file's checkpoint, so the file was checked against its own. Anyone can make such a file: it proves nothing until you enter a checkpoint that you trust.",
  },
} as const;

const CHECKPOINT_LIMITS: Record<Origin, string> = {
  user: "Everything depends on it. If it came in a link, it is the word of whoever sent the link.",
  node: "It is this node's word. Compare it with a node that you run or trust.",
  file: "It is the word of whoever made the file.",
};

/** One epoch's whole miners' pay, in the units of an era's `share`. */
const WHOLE_SHARE = 1n << 50n;

interface FactsProps<T> {
  proven: T;
  isLocal: boolean;
}

function ColdkeyFact({ coldkey, isLocal }: { coldkey: Uint8Array; isLocal: boolean }) {
  const address = encodeAddress(coldkey);
  return (
    <Fact label="Coldkey">
      <Hash value={address} what="coldkey" href={isLocal ? links.account(address) : undefined} full />
    </Fact>
  );
}

function EraFacts({ proven: { era, coldkey, pay }, isLocal }: FactsProps<ProvenEraPay>) {
  const amounts = { Mining: pay.mining, Validating: pay.validating, "To delegators": pay.delegators };
  return (
    <>
      <Fact label="Era">{`Epochs ${era.first} to ${era.last}`}</Fact>
      <ColdkeyFact coldkey={coldkey} isLocal={isLocal} />
      {Object.entries(amounts).map(([label, rao]) => (
        <Fact key={label} label={label}>
          <Amount rao={rao} decimals={9} unit />
        </Fact>
      ))}
      <Fact label="Share" hint="Of the miners’ pay, averaged over the era’s epochs.">
        {formatPercent(ratio(pay.share, (era.last - era.first + 1n) * WHOLE_SHARE))}
      </Fact>
    </>
  );
}

function PayoutFacts({ proven, isLocal }: FactsProps<ProvenPayout>) {
  const { epoch, time, figures, uid } = proven;
  return (
    <>
      {figures && (
        <Fact label="Paid">
          <Amount rao={figures.paid} decimals={9} unit />
        </Fact>
      )}
      <Fact label="Epoch" hint={formatTime(Number(time))}>
        {isLocal ? <EpochLink epoch={Number(epoch)} bare /> : String(epoch)}
      </Fact>
      <Fact label="Uid">{isLocal ? <UidLink uid={uid} bare /> : uid}</Fact>
      <Fact label="Hotkey">
        <Hash value={encodeAddress(proven.hotkey)} what="hotkey" full />
      </Fact>
      {figures && <ColdkeyFact coldkey={figures.coldkey} isLocal={isLocal} />}
      {figures && (
        <>
          <Fact label="Incentive" hint={incentiveNote(proven.payout)}>
            <Percent value={figures.incentive} />
          </Fact>
          <Fact label="Dividends" hint={figures.marking && "Yuma’s value, before the factor."}>
            <Percent value={figures.dividends} />
          </Fact>
          {figures.marking && (
            <Fact label="Factor" hint={statusOf(figures.marking).meaning}>
              <FactorWithStatus marking={figures.marking} />
            </Fact>
          )}
          <Fact label="Consensus">
            <Percent value={figures.consensus} />
          </Fact>
        </>
      )}
    </>
  );
}

function ProvenRow({ proven, file }: { proven: Proven; file: File }) {
  const { cut } = proven;
  const subnet = useSubnet();
  const isLocal = toHex(cut.subnet) === subnet.subnet;
  const save = (
    <button type="button" class="button" onClick={() => download(clean(file.name), file)}>
      Download proof
    </button>
  );
  return (
    <Card title="The row" hint="Read from the proof itself." actions={save}>
      <Facts>
        {"era" in proven ? (
          <EraFacts proven={proven} isLocal={isLocal} />
        ) : (
          <PayoutFacts proven={proven} isLocal={isLocal} />
        )}
        <Fact label="Subnet" hint={isLocal ? <Text>{subnet.name}</Text> : "Not the subnet of this node"}>
          <Hash value={toHex(cut.subnet)} what="subnet id" />
        </Fact>
        <Fact label="Cut" hint={`Of epoch ${cut.epoch}`}>
          <Hash value={toHex(cut.id)} what="cut id" />
        </Fact>
      </Facts>
    </Card>
  );
}

function ProvenStandings({ proven: { payout, cut } }: { proven: Proven & ProvenPayout }) {
  const isLocal = toHex(cut.subnet) === useSubnet().subnet;
  return payout && <StandingsCard outcome={payout} hint="Read from the proof itself." linked={isLocal} />;
}

function Limits({ cut, origin, isBackward }: { cut: Proven["cut"]; origin: Origin; isBackward: boolean }) {
  // A proof from a file can be of another subnet than this page's.
  const replay = nodeCommand({ subnet: toHex(cut.subnet) }, "epoch replay EPOCH");
  return (
    <NotChecked command="ganglion verify">
      <li>
        <strong>The checkpoint.</strong> {CHECKPOINT_LIMITS[origin]}{" "}
        {isBackward
          ? "This proof has no signatures, and anyone can make one that fits an invented cut. The cut id must come from a source that you trust, never from the file."
          : origin === "user" && "It should be younger than half the unbonding period."}
      </li>
      <li>
        <strong>Execution.</strong> The proof shows what was certified, not that it follows from the weights.{" "}
        <CommandText text={replay} /> recomputes that.
      </li>
      <li>
        <strong>Data availability.</strong> The items behind the cuts may no longer be retrievable.
      </li>
      <li>
        <strong>Anchors.</strong> The proof does not show that the cut is known outside the subnet.
      </li>
    </NotChecked>
  );
}

export function ProofResult({ outcome }: { outcome: Outcome }) {
  const { file, basis, result } = outcome;
  const steps = <ProofSteps outcome={outcome} />;
  if (result instanceof Refusal) {
    return (
      <>
        <Verdict verdict="refused" title="Proof refused" code={result.code} source={file.name}>
          <Text>{sentence(result.message)}</Text>
        </Verdict>
        {steps}
      </>
    );
  }
  const origin = basis?.origin ?? "file";
  const { verdict, title, text } = ACCEPTED[origin];
  return (
    <>
      <Verdict verdict={verdict} title={title} source={file.name}>
        {text}
      </Verdict>
      <ProvenRow proven={result} file={file} />
      {"payout" in result && <ProvenStandings proven={result} />}
      {steps}
      <Limits cut={result.cut} origin={origin} isBackward={basis !== undefined && "leaves" in basis.proof} />
    </>
  );
}
