//! The optional tables, such as `[payout]` and `[competition]`, in `subnet new`, `subnet show` and `subnet revise`.

use std::fmt::Write as _;

use clap::Args;
use ganglion_api::competition::show_percent;
use ganglion_api::types::{InForce, ParameterRow};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::units;
use ganglion_config::{manifest, parameters};
use ganglion_types::extensions::{MILLION, Rules};
use ganglion_types::{
    Change, Competition, Extensions, Hyperparameters, Parameter, PayoutRules, Tracks, Uid,
};

use super::current::Current;
use crate::cli::output;
use crate::cli::steps::voting::consequences::PRIVATE_EPOCHS;
use crate::safety::cheating;

/// How long the public preset keeps a leading entry private.
const PUBLIC_PRIVACY_MS: u64 = 86_400_000;

/// `records.per_uid` of a new subnet, so that participants may publish a name or an address.
const NEW_RECORDS_PER_UID: u16 = 4;
/// `payout.hold` of a new subnet with external weights. Bittensor validators evaluate about once an hour,
/// and the miners' pay is burned until there is a leader.
const EXTERNAL_HOLD: u16 = 3;
/// Time added to each round for generating tasks and starting sandboxes, on top of 10 % of the time
/// limits.
const ROUND_SPARE_MS: u64 = 3_000;
/// The upload rate that a miner is assumed to have: 20 Mbit/s.
const UPLOAD_BYTES_PER_MS: u64 = 2_500;

/// The flags of `subnet new` that change how miners are paid.
#[derive(Debug, Args)]
#[group(skip)]
pub(crate) struct PayoutFlags {
    /// Pay only the best miner
    #[arg(long)]
    leader: bool,
    /// How far a challenger's weight must exceed the leader's; implies --leader [default: 0.02]
    #[arg(long, value_name = "DECIMAL", value_parser = units::parse_millionths)]
    margin: Option<u32>,
    /// Epochs for which a challenger must stay ahead by the margin; implies --leader [default: 48,
    /// or 3 new evaluations with --external-weights]
    #[arg(long, value_name = "EPOCHS", value_parser = clap::value_parser!(u16).range(1..=10_000))]
    hold: Option<u16>,
    /// Share of the miners' pay to destroy, such as 0.25
    #[arg(long, value_name = "DECIMAL", value_parser = units::parse_millionths)]
    burn: Option<u32>,
    /// Uid whose pay is destroyed, so that validators can burn rewards by giving it weight
    #[arg(long, value_name = "UID", conflicts_with = "competition")]
    burn_uid: Option<u16>,
    /// Have validators' own programs set the weights, in place of rounds
    #[arg(long, conflicts_with_all = ["marking", "competition"])]
    external_weights: bool,
    /// Let nodes act for the sr25519 hotkeys of Bittensor wallets
    #[arg(long)]
    links: bool,
    /// Have miners submit a file that validators run in a sandbox; implies --leader
    #[arg(long, conflicts_with = "marking")]
    competition: bool,
    /// Time for one submission to load and to answer all tasks of a round [default: 10s]
    #[arg(long, value_name = "DURATION", value_parser = units::parse_ms, requires = "has_competition")]
    time_limit: Option<u64>,
    /// Separate time for a submission to load
    #[arg(long, value_name = "DURATION", value_parser = units::parse_ms, requires = "has_competition")]
    load_time: Option<u64>,
    /// Let submissions stay loaded between rounds
    #[arg(long, requires = "load_time")]
    keep_loaded: bool,
    /// Make each task an episode of at most this many actions
    #[arg(long, value_name = "N", requires = "has_competition")]
    max_steps: Option<u32>,
    /// Time that the environment may spend on one submission's episodes in a scoring round
    /// [default: the time limit]
    #[arg(long, value_name = "DURATION", value_parser = units::parse_ms, requires = "has_episodes")]
    environment_time: Option<u64>,
    /// Largest packed submission [default: 256MiB]
    #[arg(long, value_name = "SIZE", value_parser = units::parse_size, requires = "has_competition")]
    max_submission_bytes: Option<u64>,
    /// Cores that a submission sees and can use, or 0 for all [default: 1]
    #[arg(long, value_name = "N", requires = "has_competition")]
    cores: Option<u16>,
    /// Give each submission a GPU with this much free memory, which validators must then have
    #[arg(long, value_name = "SIZE", value_parser = units::parse_size, requires = "has_competition")]
    gpu_memory: Option<u64>,
    /// Keep a winner private until it has led for this long; other submissions stay private for
    /// ever. Implies --approval unless there is a stake threshold [default: 1d, unless --open]
    #[arg(long, value_name = "DURATION", value_parser = parse_privacy, requires = "has_competition")]
    #[arg(conflicts_with = "private_epochs")]
    privacy: Option<u64>,
    /// Like --privacy, but in epochs; 0 releases a winner at once (before rules 6, every entry)
    #[arg(long, value_name = "EPOCHS", requires = "has_competition")]
    private_epochs: Option<u32>,
    /// Proof of work for a submission while the queue is empty, in expected hashes [default:
    /// 10000000]
    #[arg(long, value_name = "HASHES", requires = "has_competition")]
    submission_work: Option<u64>,
    /// Epochs for validators to fetch the largest submission [default: 10]
    #[arg(long, value_name = "EPOCHS", requires = "has_competition")]
    fetch_epochs: Option<u16>,
    /// Most rounds of a heat, at least 48; fewer shorten the longest wait, but prove only larger
    /// gains [default: 16 times --hold, at least 768]
    #[arg(long, value_name = "ROUNDS", requires = "has_competition")]
    longest_heat: Option<u16>,
    /// Distinct tasks in a fixed test set, so that luck on it does not win [default: 0, for tasks
    /// that are always fresh]
    #[arg(long, value_name = "TASKS", requires = "has_competition")]
    test_size: Option<u32>,
}

fn parse_privacy(text: &str) -> Result<u64, String> {
    match units::parse_ms(text).map_err(|error| error.to_string())? {
        0 => Err("must be above zero; --private-epochs 0 releases a winner at once".into()),
        ms => Ok(ms),
    }
}

/// Converts a period of privacy to epochs, rounding up.
fn privacy_epochs(ms: u64, epoch_ms: u64) -> Result<u32, Failure> {
    let epochs = ms.div_ceil(epoch_ms.max(1));
    let (_, most) = PRIVATE_EPOCHS.range;
    match u32::try_from(epochs) {
        Ok(count) if epochs <= most => Ok(count),
        _ => {
            let [given, length, longest] =
                [ms, epoch_ms, most.saturating_mul(epoch_ms)].map(units::show_ms);
            let message = format!(
                "a privacy of {given} is too long: with epochs of {length}, the longest is \
                 {longest} ({most} epochs)"
            );
            Err(Failure::input(Code::USAGE, message).with_hint("Use a shorter duration."))
        }
    }
}

impl PayoutFlags {
    /// Keeps a competition's entries private, unless a flag says for how long.
    pub(super) fn default_to_private(&mut self) {
        if self.competition && self.private_epochs.is_none() {
            self.privacy.get_or_insert(PUBLIC_PRIVACY_MS);
        }
    }

    /// Sets the values that depend on the version of the rules, the committee and the epoch length.
    /// `is_tested` means that the limits come from a testnet file.
    pub(super) fn complete(
        &self,
        rules: &mut Hyperparameters,
        epoch_ms: u64,
        is_tested: bool,
    ) -> Result<(), Failure> {
        let extensions = &mut rules.extensions;
        let is_known = extensions.rules >= Rules::V2;
        let Some(table) = &mut extensions.competition else { return Ok(()) };
        if !is_tested {
            table.cores = self.cores.unwrap_or(is_known.into());
        }
        if let Some(ms) = self.privacy {
            table.private_epochs = privacy_epochs(ms, epoch_ms)?;
        }
        if table.private_epochs > 0
            && rules.stake_threshold.is_zero()
            && !extensions.committee.approval
        {
            extensions.committee.approval = true;
            output::note(
                "Validators can read private submissions, so new ones need the committee's approval.",
            );
        }

        let flags = [
            ("--cores", table.cores > 0),
            ("--privacy", self.privacy.is_some()),
            ("--private-epochs", table.private_epochs > 0),
            ("--load-time", table.load_time_ms > 0),
            ("--max-steps", table.max_steps > 0),
        ];
        if let Some((flag, _)) = flags.into_iter().find(|&(_, is_set)| is_set && !is_known) {
            return Err(Failure::input(Code::USAGE, format!("{flag} needs rules = 2 or later"))
                .with_hint("Omit --rules."));
        }
        Ok(())
    }

    /// Builds the optional manifest tables from the flags and from the tables of a testnet file.
    pub(super) fn extensions(&self, tested: Option<&Extensions>) -> Result<Extensions, Failure> {
        let base = tested.copied().unwrap_or_default();
        let mut payout = base.payout.unwrap_or(PayoutRules::OFF);
        payout.leader |=
            self.leader || self.competition || self.margin.is_some() || self.hold.is_some();
        payout.margin = self.margin.unwrap_or(payout.margin);
        let is_slow = self.external_weights && payout.leader;
        payout.hold = self.hold.unwrap_or(if is_slow { EXTERNAL_HOLD } else { payout.hold });
        payout.burn = self.burn.unwrap_or(payout.burn);
        payout.burn_uid = self.burn_uid.map(Uid::new).or(payout.burn_uid);
        let mut extensions = Extensions {
            payout: (payout != PayoutRules::OFF).then_some(payout),
            external_weights: self.external_weights || base.external_weights,
            links: self.links || base.links,
            records_per_uid: NEW_RECORDS_PER_UID.max(base.records_per_uid),
            ..Extensions::default()
        };
        let table = self.limits(base.competition.unwrap_or(Competition::DEFAULT));
        if self.competition || base.competition.is_some() {
            extensions.competition = Some(table);
        } else if table != Competition::DEFAULT || self.privacy.is_some() {
            return Err(Failure::input(Code::USAGE, "the testnet file has no [competition]")
                .with_hint("Add --competition, or remove the flags about submissions."));
        }
        Ok(extensions)
    }

    fn limits(&self, mut table: Competition) -> Competition {
        table.time_limit_ms = self.time_limit.unwrap_or(table.time_limit_ms);
        table.load_time_ms = self.load_time.unwrap_or(table.load_time_ms);
        table.keep_loaded |= self.keep_loaded;
        table.max_steps = self.max_steps.unwrap_or(table.max_steps);
        let usual = match table.environment_time_ms {
            0 if table.max_steps > 0 => table.time_limit_ms,
            ms => ms,
        };
        table.environment_time_ms = self.environment_time.unwrap_or(usual);
        table.max_bytes = self.max_submission_bytes.unwrap_or(table.max_bytes);
        table.cores = self.cores.unwrap_or(table.cores);
        table.gpu_memory_bytes = self.gpu_memory.unwrap_or(table.gpu_memory_bytes);
        table.private_epochs = self.private_epochs.unwrap_or(table.private_epochs);
        table.work = self.submission_work.unwrap_or(table.work);
        table.fetch_epochs = self.fetch_epochs.unwrap_or(table.fetch_epochs);
        table.longest_heat = self.longest_heat.unwrap_or(table.longest_heat);
        table.test_size = self.test_size.unwrap_or(table.test_size);
        table
    }
}

/// Returns the answer time in which a validator can run the leader and all trials.
pub(crate) fn answer_time(extensions: &Extensions, tracks: &Tracks) -> u64 {
    let tracks = tracks.active().count().max(1) as u64;
    let limits = extensions.competition.map_or(0, |table| table.round_ms().saturating_mul(tracks));
    limits.saturating_add(limits / 10).saturating_add(ROUND_SPARE_MS)
}

/// Appends the payout rule, the optional tables and their warnings.
pub(crate) fn show(text: &mut String, current: &Current) {
    let extensions = &current.manifest.hyperparameters.extensions;
    if extensions.payout.is_some() {
        let _ = writeln!(text, "\nPay of miners {}:", current.when());
        for message in super::win_time::pay_sentences(&current.manifest) {
            let _ = writeln!(text, "  {message}");
        }
        if extensions.leader_rule().is_some() {
            text.push_str(
                "  The committee decides every revision; the owner decides none alone.\n",
            );
        }
    }
    for (table, values) in manifest::extensions::values(extensions) {
        let _ = writeln!(text, "\n[{table}] {}:", current.when());
        super::fields::show_table(text, &current.manifest, table, values);
    }
    for warning in [warnings(current), super::registry::warnings(&current.manifest)].concat() {
        let _ = writeln!(text, "WARNING: {warning}");
    }
}

/// Returns warnings about ineffective or poorly tuned payout rules.
pub(super) fn warnings(current: &Current) -> Vec<String> {
    let extensions = &current.manifest.hyperparameters.extensions;
    let Some(rules) = extensions.leader_rule() else {
        let is_idle = extensions.payout.is_some() && extensions.active_payout().is_none();
        let idle = "[payout] has no effect. Set payout.leader to true, or payout.burn above 0.";
        return if is_idle { vec![idle.to_owned()] } else { Vec::new() };
    };

    let samples = if extensions.external_weights {
        long_hold(&rules)
    } else if extensions.competition.is_some() && extensions.rules.number() >= 4 {
        // These trials last until they have enough samples.
        None
    } else {
        few_samples(current, &rules)
    };
    [samples, remainder(&rules), short_fetch(current)].into_iter().flatten().collect()
}

/// Warns if a trial has too few tasks for its margin. With pass-or-fail scores near 90 %, the lead
/// between equal miners over `n` tasks has standard deviation `score_power · √(2 / 9n)`, and the
/// margin should be twice that.
fn few_samples(current: &Current, rules: &PayoutRules) -> Option<String> {
    let task = &current.manifest.task;
    let validators = current.members.validators.len().max(1) as u64;
    let per_epoch = validators * u64::from(task.batch_size.max(1));
    let needed = (8 * (u64::from(task.score_power) * u64::from(MILLION)).pow(2))
        .div_ceil(9 * u64::from(rules.margin.max(1)).pow(2));
    let samples = per_epoch * u64::from(rules.hold);
    (samples < needed).then(|| {
        format!(
            "a challenger is judged on {samples} tasks ({validators} × {} × {}: validators, \
             batch_size, payout.hold), so with noisy scores an equal one can win by luck. A margin \
             of {} needs about {needed}. Raise payout.hold to {}, or raise the margin or batch_size.",
            task.batch_size,
            rules.hold,
            show_percent(rules.margin),
            needed.div_ceil(per_epoch)
        )
    })
}

fn long_hold(rules: &PayoutRules) -> Option<String> {
    (rules.hold >= PayoutRules::LEADER.hold).then(|| {
        format!(
            "the miners' pay is burned until validators have posted {0} evaluations: {0} hours, if \
             they post once an hour. Lower payout.hold, such as to {EXTERNAL_HOLD}.",
            rules.hold
        )
    })
}

fn remainder(rules: &PayoutRules) -> Option<String> {
    let rest = cheating::shared_part(rules);
    (rest > 0).then(|| {
        format!(
            "payout.shares leaves {} to be split by incentive, and a model that is registered \
             several times can take most of that. Make the shares add up to 1.",
            show_percent(rest)
        )
    })
}

fn short_fetch(current: &Current) -> Option<String> {
    let table = current.manifest.hyperparameters.extensions.competition?;
    let epoch_ms = current.manifest.epoch_ms.max(1);
    let needed = table.max_bytes.div_ceil(UPLOAD_BYTES_PER_MS * epoch_ms);
    (u64::from(table.fetch_epochs) < needed).then(|| {
        format!(
            "validators have {} to fetch a submission, and at 20 Mbit/s one of {} takes {}. It \
             scores 0 until it has arrived. Raise competition.fetch_epochs to {needed}, or lower \
             competition.max_bytes.",
            units::show_ms(epoch_ms * u64::from(table.fetch_epochs)),
            units::show_bytes(table.max_bytes),
            units::show_ms((table.max_bytes / UPLOAD_BYTES_PER_MS).next_multiple_of(1_000))
        )
    })
}

fn row<'a>(now: &'a InForce, name: &str) -> Option<&'a ParameterRow> {
    now.parameters.iter().find(|row| row.name == name)
}

/// Returns whether the leader rule is on, in which case every revision needs the committee's
/// approval.
pub(crate) fn has_leader_rule(now: &InForce) -> bool {
    row(now, "payout.leader").is_some_and(|row| row.value.0 != 0)
}

/// Refuses changes of a table that cannot be added, and warns of those that have no effect.
pub(crate) fn check_revision(now: &InForce, changes: &[Change]) -> Result<(), Failure> {
    let names = changes.iter().filter_map(|change| Parameter::of(change.parameter));
    let names: Vec<&str> = names.map(|parameter| parameter.name).collect();
    let is_missing =
        |name: &&&str| name.starts_with(parameters::COMPETITION_PREFIX) && row(now, name).is_none();
    if let Some(name) = names.iter().find(is_missing) {
        let message = format!("cannot revise {name}: the subnet has no [competition]");
        return Err(Failure::check(Code::CHANGE_UNKNOWN, message).with_hint(
            "A revision cannot add that table. `ganglion subnet new --competition` writes a new subnet.",
        ));
    }
    let is_tuned =
        names.iter().any(|name| name.starts_with("payout.") && !name.starts_with("payout.burn"));
    if is_tuned && !has_leader_rule(now) && proposed(changes, "payout.leader").is_none() {
        output::note("Note: the leader rule stays off until payout.leader is true.");
    }
    warn_of_leader_rule(now, changes);
    Ok(())
}

fn proposed(changes: &[Change], name: &str) -> Option<u64> {
    let number = Parameter::named(name)?.number;
    changes.iter().find(|change| change.parameter == number).map(|change| change.value)
}

fn turns_leader_rule_on(now: &InForce, changes: &[Change]) -> bool {
    !has_leader_rule(now) && proposed(changes, "payout.leader").is_some_and(|value| value != 0)
}

/// Returns the warning for changes that turn the leader rule on under rules 1 to 5. A competition
/// always has the rule, so the subnet's miners are live.
pub(crate) fn leader_rule_warning(now: &InForce, changes: &[Change]) -> Option<&'static str> {
    let rules = proposed(changes, "rules").max(row(now, "rules").map(|row| row.value.0));
    (turns_leader_rule_on(now, changes) && rules < Some(6)).then_some(cheating::LIVE_LEADER)
}

/// Tells a proposer or a voter what turning the leader rule on means, if these changes do that.
pub(crate) fn warn_of_leader_rule(now: &InForce, changes: &[Change]) {
    if !turns_leader_rule_on(now, changes) {
        return;
    }
    output::note(
        "Note: the miners' pay is burned until there is a first leader, for at least payout.hold \
         epochs. The owner will decide no revision alone.",
    );
    if let Some(warning) = leader_rule_warning(now, changes) {
        output::note(&format!("Warning: {warning}"));
    }
}
