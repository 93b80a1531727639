//! The summary that each founder confirms. What it says of the subnet comes from the manifest, so
//! each founder sees the same, and need not trust whoever launches.

use ganglion_base::exit::Failure;
use ganglion_base::units::{now_ms, show_bytes, show_ms, show_time};
use ganglion_config::address_warning;
use ganglion_config::invitation::Invitation;
use ganglion_config::manifest::{Committee, declared_in, list_shares};
use ganglion_config::package::Consent;
use ganglion_package::Host;
use ganglion_types::package::{PARAM, PackageId};
use ganglion_types::{GenesisParticipant, Hyperparameters, Manifest, Parameter, Parameters, Role};

use super::args::JoinArgs;
use super::summary;
use crate::cli::common::api::short;
use crate::cli::common::terminal;
use crate::cli::steps::subnet::model::Model;
use crate::cli::steps::subnet::{heats, periods, safety};
use crate::cli::steps::voting::task_params;
use crate::cli::{Global, output};
use crate::doctor::room;

const YEAR_MS: u64 = 365 * 86_400_000;
/// The number of miners for the smaller estimate of the archive.
const FEW_MINERS: u64 = 16;
/// The hyperparameters that other rows show.
const COVERED: [&str; 5] =
    ["emission", "stake_threshold", "revision_delay", "unbonding_epochs", "immunity_period"];
const PARAMS_CHARS: usize = 200;

pub(crate) fn confirm(
    global: &Global,
    args: &JoinArgs,
    invitation: &Invitation,
    (manifest, own): (&Manifest, &GenesisParticipant),
    question: &str,
) -> Result<(), Failure> {
    let committee = Committee::at_genesis(manifest);
    let mut rows = task_rows(manifest, args);
    rows.extend(invitation.addresses.iter().map(|it| ("address", endpoint(it.as_str()))));
    rows.extend(stake_rows(manifest, own));
    rows.extend(rule_rows(manifest, &committee));
    rows.extend(heats::rows(manifest));
    rows.extend(unusual(manifest).map(|text| ("unusual", text)));
    rows.push(("archive", archive(manifest, args)));
    rows.extend(test_data(global, args, manifest)?.map(|text| ("test data", text)));
    rows.push(("anchors", "in the founders' own logs, unless they set up a chain".into()));
    rows.push(("the rest", "`ganglion subnet show` takes subnet.toml or the invitation".into()));
    output::note(&format!("\n{}", summary::columns(&rows)));
    if let Some(warning) = crate::safety::small_reserve(manifest) {
        output::note(&format!("Warning: {warning}"));
    }
    if let Some(lack) = room::shortage(&super::setup::resolve(global, args)?, manifest) {
        output::note(&format!("Warning: {lack}."));
    }
    safety::note(manifest, "");

    for warning in invitation.addresses.iter().filter_map(address_warning) {
        output::note(&format!("Warning: {warning}"));
    }
    terminal::confirm(global, args.yes, "", question)
}

/// Names the private test set of this node. Whether the scorer needs one is in the package, which a
/// founder has not fetched yet.
fn test_data(
    global: &Global,
    args: &JoinArgs,
    manifest: &Manifest,
) -> Result<Option<String>, Failure> {
    let host = Host::of(&super::setup::resolve(global, args)?);
    let has_package = manifest.task.params.as_ref().and_then(PackageId::of).is_some();
    Ok(match host.test_data() {
        Some(path) => Some(format!("{}, which stays on this machine", path.display())),
        None => has_package
            .then(|| "none; a subnet with a private test set needs --test-data PATH".into()),
    })
}

/// Shows a multiaddr without its peer id.
fn endpoint(address: &str) -> String {
    match address.split('/').collect::<Vec<_>>()[..] {
        [_, _, host, _, port, ..] => format!("{host}, port {port}"),
        _ => address.into(),
    }
}

fn task_rows(manifest: &Manifest, args: &JoinArgs) -> Vec<(&'static str, String)> {
    let task = &manifest.task;
    let rules = manifest.hyperparameters.extensions.rules.number();
    let epoch = show_ms(manifest.epoch_ms);
    let mut rows = vec![(
        "subnet",
        format!("{}: task {}, rules {rules}, epochs of {epoch}", manifest.name, task.task_type),
    )];
    if manifest.genesis_time > now_ms() {
        rows.push(("starts", show_time(manifest.genesis_time)));
    }

    let params = task.params.clone().unwrap_or_default();
    if let Some(id) = PackageId::of(&params) {
        let is_allowed = args.own_package == Some(id.digest)
            || args.allow_code == Some(Consent::Package(id.digest));
        let runs = if is_allowed {
            "your node runs it"
        } else {
            "your node runs it if it is confined, and else asks"
        };
        rows.push(("package", format!("{:.16}; {runs}", id.digest.to_hex())));
    }
    let models = Model::all_of(manifest);
    rows.extend(models.iter().flat_map(Model::rows));
    if models.is_empty() && params.0.keys().any(|key| key != PARAM) {
        let listed =
            task_params::params_change(&Default::default(), &params, 0).replace("\n+", ",");
        rows.push(("params", ganglion_worker::printable(&listed.as_bytes()[2..], PARAMS_CHARS)));
    }
    let tracks = &manifest.extensions.tracks.tracks;
    rows.extend((!tracks.is_empty()).then(|| ("tracks", list_shares(tracks))));
    for (_, track) in tracks.active().filter(|(_, track)| !track.params.0.is_empty()) {
        let own =
            task_params::params_change(&Default::default(), &track.params, 0).replace("\n+", ",");
        let own = ganglion_worker::printable(&own.as_bytes()[2..], PARAMS_CHARS);
        rows.push(("", format!("{} has its own params: {own}", track.name)));
    }
    rows
}

fn stake_rows(manifest: &Manifest, own: &GenesisParticipant) -> Vec<(&'static str, String)> {
    let mut rows = Vec::new();
    for entry in &manifest.participants {
        let who = if entry.hotkey == own.hotkey { " (you)" } else { "" };
        let [hotkey, coldkey] =
            [entry.hotkey.to_string(), entry.coldkey.to_string()].map(|key| short(&key));
        rows.push(match entry.role {
            Role::Validator => {
                ("founder", format!("{hotkey} with {} units of {coldkey}{who}", entry.stake))
            }
            Role::Miner => ("miner", hotkey),
        });
    }
    for (coldkey, balance) in &manifest.accounts {
        let who = if *coldkey == own.coldkey { " (you)" } else { "" };
        let amount = format!("{balance} units of {}{who}", short(&coldkey.to_string()));
        rows.push(match manifest.succession() {
            Some(_) => ("balance", amount),
            None => ("reserve", amount + ", for new validators"),
        });
    }
    rows
}

fn rule_rows(manifest: &Manifest, committee: &Committee) -> Vec<(&'static str, String)> {
    let task = &manifest.task;
    let rules = &manifest.hyperparameters;
    let tables = &rules.extensions;
    let mut rows = vec![("emission", format!("{} units per epoch", rules.emission))];
    let approval = if tables.committee.approval { "approval and " } else { "" };
    let validating = format!("validating needs {approval}{} units", rules.stake_threshold);
    let calling = if tables.least_stake > 0 { "; calls need a validator's gateway" } else { "" };
    rows.push(("strangers", format!("may mine; {validating}{calling}")));

    let needed = committee.fewest_holding(committee.to_certify());
    let alone = if manifest.owner.is_some() && tables.leader_rule().is_none() {
        " or the owner alone"
    } else {
        ""
    };
    let founders = committee.holders.len();
    let notice = show_ms(rules.revision_delay.saturating_mul(manifest.epoch_ms));
    rows.push((
        "upgrades",
        format!("need {needed} of {founders} founders{alone}, and take {notice}"),
    ));
    rows.push(("periods", periods::listed(manifest)));

    let [input, answer] =
        [task.input_limit(), task.output_limit()].map(|bytes| show_bytes(bytes.into()));
    let owner =
        manifest.owner.map_or("no owner".into(), |key| format!("owner {key}, who gets 18 %"));
    let batch =
        format!("{} tasks per round, {input} per input, {answer} per answer", task.batch_size);
    rows.push(("permanent", format!("name, {batch}, score power {}, {owner}", task.score_power)));

    rows
}

/// Lists what `launch` would not have written without being told.
fn unusual(manifest: &Manifest) -> impl Iterator<Item = String> {
    let mut usual = Parameters::of(manifest);
    let tables = &mut usual.hyperparameters.extensions;
    tables.committee.entry_limit = true;
    tables.rewards.restaking = true;
    tables.rewards.halving_epochs = 0;
    let hyperparameters = Hyperparameters { extensions: *tables, ..Hyperparameters::default() };
    let mut launched = Manifest { hyperparameters, ..manifest.clone() };
    heats::limit_uids(&mut launched);
    let defaults = Parameters::of(&launched);

    let values = Parameters::of(manifest);
    let all = ["hyperparameters", "committee", "rewards"].into_iter().flat_map(declared_in);
    let shown = all.filter(|it| !COVERED.contains(&it.key)).filter_map(move |declared| {
        let value = declared.get(&values)?;
        let is_usual = match (declared.table, declared.key) {
            (_, "min_balance") => value <= declared.default_value,
            ("hyperparameters", _) => {
                value == declared.default_value || Some(value) == declared.get(&defaults)
            }
            _ => Some(value) == declared.get(&usual),
        };
        let text = ganglion_config::parameters::show(Parameter::of(declared.number)?, value);
        (!is_usual).then(|| format!("{} = {text}", declared.name))
    });
    shown.chain(manifest.registry.as_ref().map(|_| "another chain decides all stakes".into()))
}

/// Estimates an archive's growth (`docs/spec/storage.md`, "Retention").
fn archive(manifest: &Manifest, args: &JoinArgs) -> String {
    if args.config.archive.as_deref() == Some("false") {
        return "none on this node; one founder should keep every epoch".into();
    }
    let rules = &manifest.hyperparameters;
    let validators = Committee::at_genesis(manifest).members.len() as u64;
    let per_weight = if rules.active_marking().is_some() { 135 } else { 5 };
    let yearly = |miners: u64| {
        let epoch = 900 + validators * (800 + miners * per_weight) + (validators + miners) * 100;
        let gigabytes = (epoch * (YEAR_MS / manifest.epoch_ms.max(1))) as f64 / 1e9;
        format!("{gigabytes:.*} GB", usize::from(gigabytes < 10.0))
    };

    let most = u64::from(rules.max_allowed_uids).saturating_sub(validators);
    let few = FEW_MINERS.min(most);
    format!(
        "your node keeps every epoch: about {} a year with {few} miners, {} with {most}",
        yearly(few),
        yearly(most)
    )
}
