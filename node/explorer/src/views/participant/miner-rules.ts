// Why a miner earned what it did, and what would raise it (docs/spec/yuma.md and tasks.md).
import type { Leaderboard, ResultRow, Subnet } from "../../api/types.ts";
import { formatFraction, formatPercent, plural, sumRao } from "../../ui/format.ts";
import {
  clippedPart,
  formatShare,
  hasAllWeights,
  influenceOf,
  setsConsensus,
  shareOf,
  validates,
  type Validator,
} from "../epoch/matrix.ts";
import { nodeCommand } from "../join/text.ts";
import { burnedPay, burnUid, hasLeaderRule, isCompetition } from "../leaderboard/contest.ts";
import { nameUids, present, units, type Assessment, type Finding } from "./finding.ts";
import type { Standing } from "./load.ts";
import { paidByLeaderRule, streakAdvice } from "./payout-rules.ts";
import { paidOnTrack, retired } from "./track-rules.ts";

type Rules = Pick<
  Subnet,
  "subnet" | "kappa" | "score_power" | "alpha" | "commit_reveal" | "external_weights"
>;

const OWN_PROGRAMS = "The validators’ own programs decide how results become weights.";

const named = (validators: Validator[]) => nameUids(validators.map(({ result }) => result.uid));
const stakeOf = (validators: Validator[]) =>
  `${formatPercent(influenceOf(validators), 1)} of the active stake`;
const counted = ({ matrix }: Standing) => matrix.validators.filter(({ influence }) => influence > 0);

function weighed(standing: Standing): Finding {
  const all = counted(standing);
  const shares = all.map((one) => shareOf(one, standing.result)).filter((share) => share > 0);
  const title = `${shares.length} of ${plural(all.length, "active validator")} gave it weight`;
  if (shares.length === 0)
    return { title, text: "A miner is paid only for the weight that validators give it." };
  const [least, most] = [formatShare(Math.min(...shares)), formatShare(Math.max(...shares))];
  const range = least === most ? least : `between ${least} and ${most}`;
  return {
    title,
    text: `Each validator divides its weight among the miners by their scores. This miner received ${range}.`,
  };
}

function agreed(standing: Standing, { kappa }: Rules): Finding {
  const { result } = standing;
  const title = `Its consensus weight is ${formatShare(result.consensus)}`;
  const rule = `That is the highest weight that ${formatFraction(kappa, 0)} of the active stake supports.`;
  if (result.consensus === 0) {
    const backers = counted(standing).filter((one) => shareOf(one, result) > 0);
    return { title, text: `${rule} Validators with ${stakeOf(backers)} gave it any.` };
  }
  const setters = counted(standing).filter((one) => setsConsensus(one, result));
  return { title, text: setters.length > 0 ? `${rule} It was set by ${named(setters)}.` : rule };
}

function clipped(standing: Standing): Finding | undefined {
  const { result } = standing;
  const above = counted(standing).filter((one) => clippedPart(one, result) > 0);
  if (above.length === 0) return undefined;
  const weighted = (part: typeof shareOf) =>
    counted(standing).reduce((sum, one) => sum + one.influence * part(one, result), 0);
  return {
    title: `Clipping removed ${formatPercent(weighted(clippedPart) / weighted(shareOf), 1)} of its weight`,
    text: `Weight above the consensus does not count, and ${named(above)} gave more.`,
  };
}

function paid(standing: Standing, board?: Leaderboard): Finding {
  const { result, detail } = standing;
  if (result.uid === burnUid(board) && BigInt(result.paid_rao) === 0n)
    return {
      title: "It earned nothing",
      text: `It is the burn uid, so its incentive of ${formatShare(result.incentive)} was burned.`,
    };
  if (board?.track) return paidOnTrack(standing, board.track);
  if (detail.standings) return paidByLeaderRule(standing, detail.standings);
  const burned =
    burnedPay(detail) > 0n ? ` The subnet burned ${units(burnedPay(detail))} of the miners’ pay.` : "";
  if (BigInt(result.paid_rao) === 0n) {
    const text =
      result.incentive === 0
        ? "Without a consensus weight, a miner has no incentive."
        : `This epoch paid miners nothing.${burned}`;
    return { title: "It earned nothing", text };
  }
  const pool = sumRao(detail.rows.filter((row) => !validates(row)).map((row) => row.paid_rao));
  const hasBurnedShare = detail.rows.some(({ uid, incentive }) => uid === burnUid(board) && incentive > 0);
  const share = hasBurnedShare
    ? `The burn uid’s incentive is not paid, and miners received ${units(pool)}.`
    : `That is its share of the ${units(pool)} paid to miners.`;
  return {
    title: `It earned ${units(result.paid_rao)}`,
    text: `The weights that count, averaged by stake and compared with all other miners’, give it an incentive of ${formatShare(result.incentive)}. ${share}${burned}`,
  };
}

function missingValidators(standing: Standing, rules: Rules, least = 0): Finding | undefined {
  const silent = counted(standing).filter(
    (one) => one.shares.size > 0 && shareOf(one, standing.result) === 0,
  );
  if (silent.length === 0) return undefined;
  const check = rules.external_weights
    ? "Check that their programs reach the miner, and how they score it."
    : `Either its answers do not arrive there in time, or they score ${least > 0 ? `below ${least / 1e6} on average` : 0}. On the miner’s node, “${nodeCommand(rules, "doctor")}” and the round report show which.`;
  return {
    title: "Get a score from every validator",
    text: `It has no weight from ${named(silent)}, with ${stakeOf(silent)}. ${check}`,
    urgent: true,
  };
}

function nextRank(
  { result, detail, trackUids }: Standing,
  { score_power, external_weights }: Rules,
  board?: Leaderboard,
): Finding | undefined {
  const merit = (row: ResultRow) => (trackUids ? Number(row.paid_rao) : row.incentive);
  const onTrack = trackUids ? " on its track" : "";
  if (merit(result) === 0) return undefined;
  const others = detail.rows
    .filter((row) => !validates(row) && row.uid !== result.uid && row.uid !== burnUid(board))
    .filter(({ uid }) => trackUids?.has(uid) ?? true)
    .sort((a, b) => merit(b) - merit(a));
  const next = others.findLast((row) => merit(row) > merit(result));
  const power = score_power === 1 ? "in proportion to scores" : `scores raised to the power ${score_power}`;
  if (!next) {
    const [second] = others;
    if (!second)
      return {
        title: `It is the only miner${onTrack}`,
        text: `It already receives everything that is paid to miners${onTrack}.`,
      };
    const lead =
      merit(second) === merit(result)
        ? `It is level with uid ${second.uid}`
        : `The next miner, uid ${second.uid}, has an incentive of ${formatShare(second.incentive)}`;
    return {
      title: `No miner${onTrack} earns more`,
      text: `${lead}. Weights are relative${external_weights ? "" : ` and are ${power}`}, so only a larger lead in score raises its pay.`,
    };
  }
  const rival = `That miner is one rank up, with an incentive of ${formatShare(next.incentive)} and ${units(next.paid_rao)} paid.`;
  if (external_weights) return { title: `Catch uid ${next.uid}`, text: `${rival} ${OWN_PROGRAMS}` };
  const factor = merit(next) / merit(result);
  const gain = (times: number) =>
    times >= 3
      ? `${times.toFixed(1)} times as high`
      : `${formatPercent(Math.max(0.001, times - 1), 1)} higher`;
  return {
    title: `Score about ${gain(factor ** (1 / score_power))} to catch uid ${next.uid}`,
    text: `${rival} The estimate assumes that other scores stay the same, and that weights are ${power}.`,
  };
}

function majority(standing: Standing, { kappa }: Rules): Finding | undefined {
  const { result } = standing;
  const above = counted(standing).filter((one) => clippedPart(one, result) > 0);
  const nearest = counted(standing)
    .filter((one) => one.shares.size > 0 && clippedPart(one, result) === 0)
    .sort((a, b) => shareOf(b, result) - shareOf(a, result));
  if (above.length === 0 || nearest.length === 0) return undefined;
  return {
    title: `Raise its score with ${named(nearest)}`,
    text: `Those are the validators at or below the consensus; more weight from ${named(above)} would be clipped. The consensus rises only when ${formatFraction(kappa, 0)} of the active stake gives more; ${formatPercent(influenceOf(above), 1)} does now. `,
  };
}

function delay({ alpha, commit_reveal, external_weights }: Rules): Finding {
  const half = Math.max(1, Math.ceil(Math.log(0.5) / Math.log(1 - alpha / 1e6)));
  const wait = external_weights
    ? "An improvement shows once the validators’ programs set new weights."
    : `Scores are moving averages, so half of an improvement shows after ${plural(half, "epoch")}.`;
  return {
    title: "Allow time for a change to show",
    text: `${wait}${commit_reveal ? " Commit-reveal delays the weights by one more epoch." : ""}`,
  };
}

/** A contestant has weight only while it leads or is on trial. Its advice is in entry.ts. */
function assessEntrant(standing: Standing, rules: Rules, board: Leaderboard): Assessment {
  const isWeighed = standing.result.consensus > 0 && hasAllWeights(standing.detail);
  return { reasons: present([isWeighed && agreed(standing, rules), paid(standing, board)]), advice: [] };
}

export function assessMiner(standing: Standing, rules: Rules, board?: Leaderboard): Assessment {
  if (standing.result.uid === burnUid(board)) {
    const advice = {
      title: "Nothing, while it is the burn uid",
      text: "Only a revision of payout.burn_uid changes that.",
    };
    return { reasons: [paid(standing, board)], advice: [advice] };
  }
  if (board?.track?.share_ppm === 0) return retired(rules);
  if (board && isCompetition(board)) return assessEntrant(standing, rules, board);
  const goal =
    board && hasLeaderRule(board)
      ? streakAdvice(standing, board, rules.external_weights ? null : rules.score_power)
      : nextRank(standing, rules, board);
  if (!hasAllWeights(standing.detail)) {
    return { reasons: [paid(standing, board)], advice: present([goal, delay(rules)]) };
  }
  if (counted(standing).every(({ shares }) => shares.size === 0)) {
    return {
      reasons: [
        {
          title: "No active validator had weights in effect",
          text: `Without weights, no miner is paid. This is normal in a subnet’s first epochs, and it also happens if ${rules.external_weights ? "the validators’ programs have set none" : "no miner has answered"} for a long time.`,
        },
      ],
      advice: [
        {
          title: "Keep answering tasks",
          text: standing.detail.standings
            ? "A streak toward the lead starts once validators have scored it and their weights count."
            : "Miners are paid as soon as validators have scored them and their weights count.",
        },
      ],
    };
  }
  // The result has the consensus and clipping of the whole matrix, which do not decide a track's pay.
  if (board?.track) {
    return {
      reasons: [weighed(standing), paid(standing, board)],
      advice: present([missingValidators(standing, rules, board.track.least_score_ppm), goal, delay(rules)]),
    };
  }
  const weighted = counted(standing).some((one) => shareOf(one, standing.result) > 0);
  return {
    reasons: present([
      weighed(standing),
      weighted && agreed(standing, rules),
      clipped(standing),
      paid(standing, board),
    ]),
    advice: present([missingValidators(standing, rules), goal, majority(standing, rules), delay(rules)]),
  };
}
