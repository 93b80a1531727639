// Why a validator earned what it did, and what would raise it (docs/spec/yuma.md and ledger.md).
import { formatFraction, formatPercent, FULL, plural, sumRao } from "../../ui/format.ts";
import {
  clippedPart,
  formatShare,
  shareOf,
  unknownWeights,
  validates,
  type Validator,
} from "../epoch/matrix.ts";
import { isPenalised } from "../marking/status.ts";
import { nameUids, present, units, type Assessment, type Finding } from "./finding.ts";
import type { Profile, Standing } from "./load.ts";
import { factorAdvice, factorStep } from "./marking-rules.ts";

/** Clipping below this part of a weight vector is noise. */
const NOTABLE_CLIPPING = 0.005;

function stake({ row }: Profile, own?: Validator): Finding {
  if (own && own.influence > 0) {
    return {
      title: `It holds ${formatPercent(own.influence, 1)} of the active stake`,
      text: "Stake sets both its influence on the consensus and the size of its dividends.",
    };
  }
  const cause = row.permit
    ? row.active
      ? "Its permit or its stake is too new to have counted."
      : "It is inactive."
    : "It has no validator permit.";
  return { title: "Its stake did not count", text: cause };
}

function trust({ result, matrix, detail }: Standing, own?: Validator): Finding | undefined {
  if (!own?.influence || !detail.items_kept || unknownWeights(detail).includes(result.uid)) return undefined;
  if (own.shares.size === 0)
    return {
      title: "It had no weights in effect",
      text: "Any dividends come from the bonds of earlier epochs, which decay.",
    };
  const clipped = matrix.targets.filter((target) => clippedPart(own, target) > 0).length;
  return {
    title: `Consensus kept ${formatFraction(result.validator_trust)} of its weights`,
    text: `This is its validator trust. It exceeded the consensus for ${plural(clipped, "miner")}. Its weights build bonds, which earn a part of each miner’s incentive.`,
  };
}

function paid({ row }: Profile, { result, detail }: Standing): Finding {
  const title = `It earned ${units(result.paid_rao)}`;
  if (result.dividends > 0 && BigInt(result.paid_rao) === 0n && BigInt(detail.emitted_rao) > 0n) {
    const text =
      result.marking?.factor === 0 && isPenalised(result.marking)
        ? `Its factor of 0 withheld all of its dividends of ${formatFraction(result.dividends)}.`
        : "It forfeited this epoch’s dividends, by signing conflicting weights, by not revealing committed ones, or by no longer evaluating while entries wait.";
    return { title, text, urgent: true };
  }
  const pool = sumRao(detail.rows.filter(validates).map((one) => one.paid_rao));
  const before = detail.rows.some(({ marking }) => isPenalised(marking)) ? ", before the factors" : "";
  const basis = detail.rows.some((one) => one.incentive + one.dividends > 0)
    ? `Its bonds and stake give it dividends of ${formatFraction(result.dividends)}. That is its share of the ${units(pool)} paid to validators${before}.`
    : "No miner earned incentive, so validators were paid by stake alone.";
  const shared =
    BigInt(row.paid_delegators_rao) > 0n
      ? ` Its delegators received ${units(row.paid_delegators_rao)} of it.`
      : "";
  return { title, text: basis + shared };
}

function permit({ row, rows, rules }: Profile): Finding | undefined {
  if (row.permit) return undefined;
  const holders = rows.filter((one) => one.permit).map((one) => BigInt(one.stake_rao));
  const limit = rules.get("max_validators") ?? Infinity;
  const threshold = BigInt(rules.get("stake_threshold") ?? 0);
  const lowest = holders.reduce((a, b) => (b < a ? b : a), holders[0] ?? 0n);
  const needed =
    holders.length >= limit
      ? `All ${limit} permits are taken, and the smallest holder has ${units(lowest)}.`
      : `A permit is free for a validator with ${threshold > 0n ? `at least ${units(threshold)} of` : "any"} stake.`;
  return {
    title: "Stake enough for a permit",
    text: `Only a validator with a permit can set weights. ${needed} This one has ${units(row.stake_rao)}.`,
    urgent: true,
  };
}

function activity({ row, epoch, rules }: Profile, isExternal: boolean): Finding | undefined {
  const age = epoch - row.last_update;
  // Weights are late only after the rate limit and the time allowed for a reveal.
  const normal = (rules.get("weights_rate_limit") ?? 1) + (rules.get("reveal_grace") ?? 1);
  if (!row.permit || (row.active && age <= normal)) return undefined;
  const cutoff = rules.get("activity_cutoff") ?? 0;
  const effect = row.active
    ? `Its stake stops counting in epoch ${row.last_update + cutoff + 1}.`
    : `Its stake does not count, because the limit is ${plural(cutoff, "epoch")}.`;
  return {
    title: "Set weights again",
    text: `It has set none for ${plural(age, "epoch")}. ${effect} Check that its node and ${isExternal ? "the program that sets its weights" : "scorer"} are running.`,
    urgent: true,
  };
}

function agreement({ result, matrix }: Standing, own?: Validator): Finding | undefined {
  if (!own?.influence || own.shares.size === 0) return undefined;
  const lost = 1 - result.validator_trust / FULL;
  const [worst] = matrix.targets.toSorted((a, b) => clippedPart(own, b) - clippedPart(own, a));
  if (!worst || lost < NOTABLE_CLIPPING || clippedPart(own, worst) === 0) {
    return {
      title: "Its weights already match the consensus",
      text: "Almost nothing is clipped, so different weights would gain little.",
    };
  }
  return {
    title: `Reduce the ${formatPercent(lost, 1)} of its weight that is clipped`,
    text: `The largest excess is on uid ${worst.uid}: ${formatShare(shareOf(own, worst))} against a consensus of ${formatShare(worst.consensus)}. Small differences come from sampling; large or lasting ones suggest a different scorer or lost answers.`,
  };
}

function coverage({ rules }: Profile, { matrix }: Standing, own?: Validator): Finding | undefined {
  if (!own?.influence || own.shares.size === 0) return undefined;
  const missed = matrix.targets
    .filter((target) => target.incentive > 0 && shareOf(own, target) === 0)
    .sort((a, b) => b.incentive - a.incentive);
  if (missed.length === 0) return undefined;
  const incentive = missed.reduce((sum, target) => sum + target.incentive, 0);
  const sources = rules.has("competition.trials") ? "submissions" : "answers";
  return {
    title: "Score the miners that other validators reward",
    text: `It gave no weight to ${nameUids(missed.map(({ uid }) => uid))}, with ${formatShare(incentive)} of the incentive, so it builds no bonds there. Check that their ${sources} reach it.`,
  };
}

function bonds({ result }: Standing, own?: Validator): Finding | undefined {
  if (!own?.influence || own.shares.size === 0 || result.dividends / FULL >= own.influence * 0.9)
    return undefined;
  return {
    title: "Let its bonds catch up",
    text: `Its dividends of ${formatFraction(result.dividends)} are below its ${formatPercent(own.influence, 1)} of the stake. Bonds are a moving average, so they reflect earlier clipping or absence for some epochs.`,
  };
}

function growth({ row }: Profile): Finding | undefined {
  if (!row.permit) return undefined;
  return {
    title: "Add stake or attract delegators",
    text: `Dividends grow with its share of the stake. Its owner keeps ${formatFraction(row.take, 1)} of what delegated stake earns.`,
  };
}

export function assessValidator(profile: Profile, standing: Standing, isExternal = false): Assessment {
  const own = standing.matrix.validators.find(({ result }) => result.uid === profile.row.uid);
  const { marking } = standing.result;
  const factor = marking ? factorStep(marking, standing.detail.rows) : undefined;
  return {
    reasons: present([stake(profile, own), trust(standing, own), factor, paid(profile, standing)]),
    advice: present([
      permit(profile),
      activity(profile, isExternal),
      ...(marking ? factorAdvice(marking) : []),
      coverage(profile, standing, own),
      agreement(standing, own),
      bonds(standing, own),
      growth(profile),
    ]),
  };
}
