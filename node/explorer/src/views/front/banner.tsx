// The top of the front page: what the subnet is for, and its headline figures.
import { useBoard, useNode, useSubnet } from "../../api/hooks.ts";
import type { PackageStatus, PrizeEntry } from "../../api/types.ts";
import { href } from "../../app/router.ts";
import { Amount, classes, formatCount, None, Sentence, Stat, sumRao, Text } from "../../ui/index.ts";
import {
  answersTasks,
  formatMetric,
  formatScore,
  formatTarget,
  hasLeaderRule,
  isCompetition,
  perDay,
  targetNote,
} from "../leaderboard/contest.ts";
import { NodeCommand } from "../join/commands.tsx";
import { useLeaderReward } from "../join/entering.tsx";
import { PackageLink } from "../join/package.tsx";
import { linksOf, type Link } from "../join/steps.ts";
import { LeaderOffer } from "../leaderboard/leader-offer.tsx";
import { topMiner } from "../leaderboard/ranking.ts";
import { VerdictLine } from "../overview/verdict.tsx";
import { aim } from "../overview/summary.ts";
import { HeadlinePrize } from "../prize/headline.tsx";
import { DownloadButton, useOffers, type Offers } from "./downloads.tsx";

function Figures() {
  const board = useBoard();
  const { epoch_ms } = useSubnet();
  const reward = useLeaderReward();
  const { ranking, track } = board;
  const { miners, has_scores, score_to_beat_ppm: target } = ranking;
  const top = topMiner(ranking);
  const metric = top?.metrics[0];
  const isLed = hasLeaderRule(board);
  // In a competition, the metric and the score to beat average different rounds.
  const isChampion = isCompetition(board) && board.leader !== null;
  const goal = isChampion ? "To take the lead; follows the leader’s latest rounds" : "To take the lead";
  const paid = perDay(Number(sumRao(miners.map(({ pay_rao }) => pay_rao))), epoch_ms);
  const holder = top && (top.name ? `${top.name}, uid ${top.uid}` : `Uid ${top.uid}`);
  return (
    <div>
      {track && (
        <p class="eyebrow">
          Track <Text>{track.name}</Text>
        </p>
      )}
      <dl class="home-figures">
        {metric ? (
          <Stat
            label={metric.name}
            hint={`${isChampion ? "The leader’s mean of about 16 rounds" : "Of the top miner"}; ${metric.better === "lower" ? "lower" : "higher"} is better`}
          >
            <Text>{formatMetric(metric)}</Text>
          </Stat>
        ) : (
          has_scores && (
            <Stat label="Top score" hint={holder ? <Text>{holder}</Text> : "Not known yet"}>
              {top?.score_ppm == null ? <None /> : formatScore(top.score_ppm)}
            </Stat>
          )
        )}
        {has_scores && (
          <Stat
            label="Score to beat"
            hint={
              targetNote(target, board) ??
              (target === null ? "Not known yet" : isLed ? goal : "To rank first")
            }
          >
            {target === null ? <None /> : formatTarget(target)}
          </Stat>
        )}
        <Stat label="Miners" hint={has_scores && `${miners.filter(({ rank }) => rank).length} with a rank`}>
          {formatCount(miners.length)}
        </Stat>
        <Stat label="Rewards per day" hint={isLed ? "For the leader" : "At the last epoch’s rate"}>
          <Amount rao={isLed ? reward : paid} decimals={0} unit />
        </Stat>
      </dl>
    </div>
  );
}

/** What is in the package, or why there is no button for it. */
function PackageNote({ archive }: Offers) {
  if (!archive) return null;
  if (archive.url)
    return <p class="hint">The package has the task’s code, its README and any public data.</p>;
  return (
    <p class="hint">
      {archive.state === "fetching" ? "This node is still fetching the package. " : ""}Once you have joined,{" "}
      <NodeCommand words="package download" /> saves the task’s code and any public data.
    </p>
  );
}

/** The subnet's health comes last here, so that a phone's first screen has the score to beat. */
function Resources({ offers, links }: { offers: Offers; links: Link[] }) {
  return (
    <div class="home-resources">
      <LeaderOffer offer={offers.leader} />
      {links.length > 0 && (
        <ul aria-label="The package’s links">
          {links.map((link) => (
            <li key={link.name}>
              <PackageLink {...link} />
            </li>
          ))}
        </ul>
      )}
      <VerdictLine />
    </div>
  );
}

interface BannerProps {
  current: PackageStatus | null | undefined;
  /** The prize that the node has chosen as the headline. */
  prize: PrizeEntry | undefined;
}

export function Banner({ current, prize }: BannerProps) {
  const subnet = useSubnet();
  const board = useBoard();
  const takesEntries = isCompetition(board);
  const offers = useOffers(takesEntries);
  const description = current?.description;
  const tracks = board.tracks?.length;
  const track = board.track?.name;
  const canTry =
    useNode().playground &&
    !subnet.external_weights &&
    answersTasks(board) &&
    (!takesEntries || board.leader !== null);
  return (
    <section class="hero home-banner inverse">
      <div class="hero-text">
        <h1>
          <Text>{subnet.name}</Text>
        </h1>
        <p class="home-description">
          {description ? <Sentence>{description}</Sentence> : `${aim(subnet, tracks)}.`}
        </p>
        {prize && <HeadlinePrize {...prize} />}
        <div class="row">
          <DownloadButton of={offers.archive} what="the package" primary />
          <a class={classes("button", !offers.archive?.url && "primary")} href={href("/join", { track })}>
            {takesEntries ? "Submit an entry" : "How to join"}
          </a>
          {canTry && (
            <a class="button" href={href("/playground", { track })}>
              {takesEntries ? "Try the leader" : "Try the miners"}
            </a>
          )}
        </div>
        <PackageNote {...offers} />
        {!takesEntries && <VerdictLine />}
      </div>
      <Figures />
      {takesEntries && <Resources offers={offers} links={linksOf(current)} />}
    </section>
  );
}
