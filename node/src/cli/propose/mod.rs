//! `ganglion propose`: runs a project's code and params, and then proposes exactly those.

mod merge;
mod test_sizes;
mod times;

use std::path::PathBuf;

use clap::Args;
use ganglion_api::types::RevisionRow;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::{Exit, Failure};
use ganglion_base::units::{show_millionths, show_ms};
use ganglion_config::manifest::params::Assignment;
use ganglion_config::package::{self, Consent};
use ganglion_config::parameters;
use ganglion_config::settings::HostArgs;
use ganglion_package::Host;
use ganglion_play::{Fingerprint, Reader};
use ganglion_types::extensions::Rules;
use ganglion_types::package::{PackageId, without_package};
use ganglion_types::parameters::Declaration;
use ganglion_types::{Change, Epoch, Manifest, Operation, Parameters, TaskParams, Tracks};

use self::merge::{Merge, Versions};
use self::times::NewTimes;
use super::common::terminal;
use super::steps::project::joined::Joined;
use super::steps::project::lineup::Project;
use super::steps::project::own_subnet::OwnSubnet;
use super::steps::project::public::MANIFEST;
use super::steps::project::publishing;
use super::steps::subnet::tracks;
use super::steps::voting::diff::{self, Diff};
use super::steps::voting::sending;
use super::steps::voting::task_params::{self, params_change};
use super::steps::voting::voter::{Voter, VoterArgs};
use super::{Global, output};

const TEST_SIZE: &Declaration = Declaration::known("competition.test_size");

/// Try an upgrade of the subnet's code and params, and propose it.
#[derive(Debug, Args)]
#[command(after_help = "\
Packs the project, and takes the task params that you have changed in its testnet.toml. The others
stay as they were last decided. It tries exactly these in a local run, as nodes will run them, with
the subnet's limits, times and tracks. If that fails, nothing is signed. Your node must be
running, because it serves the package to the others. Proposing also allows it to run that code.

The other validators then run `ganglion review`. If you have changed the tracks in
testnet.toml, this command says so, but proposes them only with --tracks.

If you have changed answer_time or scoring_time, it proposes only those, and keeps the duration of
the subnet's periods. The same goes for a competition's test_size, which it recounts unless you have
stated it; a private set needs --test-data. Repeat the command for the code once they are approved.
`ganglion subnet revise` changes everything else.

Examples:
  ganglion propose
  ganglion propose --dry-run
  ganglion propose wine --param candidates=100 --yes")]
pub(crate) struct ProposeArgs {
    /// The project
    #[arg(value_name = "DIR", default_value = ".")]
    dir: PathBuf,
    /// Start from the params in force instead of those in testnet.toml
    #[arg(long)]
    keep_params: bool,
    /// Set one task param; may be repeated
    #[arg(long = "param", value_name = "KEY=VALUE")]
    set: Vec<Assignment>,
    /// Remove one task param; may be repeated
    #[arg(long = "unset-param", value_name = "KEY")]
    unset: Vec<String>,
    /// Propose the tracks of testnet.toml too; a track that is missing there is retired for good
    #[arg(long)]
    tracks: bool,
    /// Propose without asking
    #[arg(long, short)]
    yes: bool,
    #[command(flatten)]
    sign: VoterArgs,
    #[command(flatten)]
    host: HostArgs,
}

pub(crate) fn run(global: &Global, args: &ProposeArgs) -> Result<(), Failure> {
    let send = &args.sign.sign.send;
    let project = Project::load(&args.dir)?;
    publishing::require_no_test_data(global, &project.dir, &project.packed)?;
    let node = Joined::running(global, &send.api)?;
    let launched = launched(&project, &node)?;
    let in_force = node.manifest.task.params.clone().ok_or_else(task_params::no_task_params)?;

    // A missing key should fail now, and not after a long local run.
    let voter = Voter::new(global, &args.sign)?;
    let current = decided_params(&voter)?.unwrap_or(in_force);
    let mut merge = Merge::begin(&node.config.data_dir);
    let decided = decided_values(&voter, &node.manifest);
    let mut first = FirstRevision::of(&project, (&launched, &node.manifest), decided, &mut merge);
    let params = params_of(args, &project, (&launched, &current), &mut merge)?;
    let (tracks, tracks_text) = tracks_of(args, &project, (&launched, &voter), &mut merge)?;
    merge.note_kept();

    let mut manifest = first.manifest.clone();
    manifest.task.params = Some(current.clone());
    manifest.extensions.tracks.tracks = tracks.clone();
    // The fingerprint is among the params, so only a revision of those can renew it.
    let lacks_fingerprint = Fingerprint::is_missing(&manifest, &project.packed.project);
    let [new, old] = [&params, &current].map(|it| (PackageId::of(it), without_package(it)));
    let has_new_code = new != old || lacks_fingerprint;
    let has_new_tracks = args.tracks && !tracks_text.is_empty();
    let rules = node.manifest.hyperparameters.extensions.rules;
    note_least_score(&project, &launched, &manifest);
    // A new private set can change `test_size` without any change to the project.
    if first.changes().is_empty() && !(args.host.test_data.is_some() && rules >= Rules::V6) {
        require_change(has_new_code, has_new_tracks, rules, &tracks_text)?;
    }

    let mut changes = describe(&voter, &project, &current, &params)? + &tracks_text;
    if lacks_fingerprint && new == old {
        changes += "\nThis renews the fingerprint, with which validators check their tasks.";
    }
    manifest.task.params = Some(params);
    // The node's own test set is only for the scorer in force.
    let host = Host::resolve(&args.host, global.home().path(), Some(&node.config))?;
    Host::of(&node.config).check_published(&project.dir, &project.packed.selection.files)?;
    let subnet = (&mut manifest, Reader::Validator);
    let sets = project.check(&host, subnet, args.host.test_data.is_some());
    let sets = sets.map_err(Failure::or_machine_fault).inspect_err(|failure| {
        let why = match failure.exit() {
            Exit::Environment => "cannot be tested on this machine",
            _ => "does not work",
        };
        output::note(&format!("{changes}\nThis upgrade {why}, so nothing was signed."));
    })?;
    node.warn_of_unfit_data(&project.packed.project);

    let launched = project.dir.join(MANIFEST).exists().then_some(&launched);
    if tracks.is_empty() {
        test_sizes::take_counted(&mut first.merge, &sets, launched, &mut first.manifest)?;
    } else {
        test_sizes::take_counted(&mut merge, &sets, launched, &mut manifest)?;
    }
    if !first.changes().is_empty() {
        return propose_first(global, args, &voter, &first, has_new_code || has_new_tracks);
    }

    let params = manifest.task.params.unwrap_or_default();
    let mut upgrade = Upgrade { params, tracks, has_new_code, has_new_tracks, text: changes };
    upgrade.take_counts(manifest.extensions.tracks.tracks);
    require_change(has_new_code, upgrade.has_new_tracks, rules, &tracks_text)?;
    propose_upgrade(global, args, (&voter, &node, &project), (upgrade, &merge))
}

/// The parameters that a project changes. One revision cannot change both parameters and code, and
/// a validator can have only one undecided proposal. So these go first, because new code may need them.
struct FirstRevision {
    times: Option<NewTimes>,
    /// The competition's `test_size` without this revision.
    test_size: u32,
    /// The subnet with this revision.
    manifest: Manifest,
    merge: Merge,
}

impl FirstRevision {
    fn of(
        project: &Project,
        (launched, in_force): (&Manifest, &Manifest),
        decided: Parameters,
        merge: &mut Merge,
    ) -> Self {
        let own = project.tested.as_ref().map(|tested| &tested.manifest);
        let times = own.and_then(|own| NewTimes::of(merge, (launched, own), &decided));

        let values = times.as_ref().map_or(decided, |times| times.values);
        let mut manifest = in_force.clone();
        manifest.hyperparameters = values.hyperparameters;
        (manifest.epoch_ms, manifest.phases) = (values.timing.epoch_ms, values.timing.phases);
        let test_size = test_sizes::size_in(&manifest, None);
        test_sizes::take_stated(merge, project, launched, &mut manifest);
        Self { times, test_size, manifest, merge: merge.clone() }
    }

    fn new_test_size(&self) -> Option<u32> {
        Some(test_sizes::size_in(&self.manifest, None)).filter(|size| *size != self.test_size)
    }

    fn changes(&self) -> Vec<Change> {
        let mut changes = self.times.as_ref().map_or_default(|times| times.changes.clone());
        let size = self.new_test_size();
        changes.extend(size.map(|size| Change { parameter: TEST_SIZE.number, value: size.into() }));
        changes.sort_by_key(|change| change.parameter);
        changes
    }
}

/// Says so if the project has changed its least score, which is a parameter and is not proposed here.
fn note_least_score(project: &Project, launched: &Manifest, decided: &Manifest) {
    let least = |manifest: &Manifest| manifest.hyperparameters.extensions.rewards.least_score;
    if let Some(own) = project.tested.as_ref().map(|tested| least(&tested.manifest))
        && ![least(launched), least(decided)].contains(&own)
    {
        output::note(&format!(
            "Note: the least_score of testnet.toml is not proposed. Run `ganglion subnet revise \
             rewards.least_score={}` for that.",
            show_millionths(own.into())
        ));
    }
}

/// New code, params or tracks that have passed the local run.
struct Upgrade {
    params: TaskParams,
    tracks: Tracks,
    has_new_code: bool,
    has_new_tracks: bool,
    text: String,
}

impl Upgrade {
    /// Takes its tracks with the sizes that were counted for their test sets.
    fn take_counts(&mut self, counted: Tracks) {
        if counted != self.tracks {
            self.text +=
                &format!("\ncounted\n{}", tracks::describe(&self.tracks, &counted).trim_end());
            self.tracks = counted;
            self.has_new_tracks = true;
        }
    }
}

fn propose_upgrade(
    global: &Global,
    args: &ProposeArgs,
    (voter, node, project): (&Voter<'_>, &Joined, &Project),
    (upgrade, merge): (Upgrade, &Merge),
) -> Result<(), Failure> {
    let Upgrade { params, tracks, has_new_code, has_new_tracks, text: changes } = upgrade;
    let send = &args.sign.sign.send;
    let delay = voter.report.revision_delay;
    let notice = show_ms(delay.saturating_mul(node.manifest.epoch_ms));
    let summary = format!("{changes}\nIt takes effect {notice} after it is approved.");
    output::note(&summary);
    let proposal = |voter: &Voter<'_>| {
        let effective = Epoch::new(voter.report.epoch.saturating_add(delay));
        let params = params.clone();
        let tracks = tracks.clone();
        match (has_new_code, has_new_tracks) {
            (false, _) => Operation::ReviseTracks { effective, tracks },
            (true, true) => Operation::ReviseTask { effective, params, tracks },
            (true, false) => Operation::ReviseTaskParams { effective, params },
        }
    };
    voter.warn_of(proposal(voter))?;
    terminal::confirm(global, args.yes || send.dry_run, "", "Propose?")?;

    // The ledger has moved on meanwhile.
    let voter = Voter::new(global, &args.sign)?.after(voter);
    if !send.dry_run {
        project.share_downloads(global.home().path())?;
        publishing::upload(&voter.sender.client, &project.packed)?;
    }
    sending::send_proposal(&voter, proposal(&voter))?;
    if !send.dry_run {
        merge.record()?;
    }
    if has_new_code && !send.dry_run && node.config.package_worker().is_some() {
        package::allow(&node.config.data_dir, Consent::Package(project.packed.id().digest))?;
        output::note(
            "Your node may run the upgrade. Keep it running, so that others can fetch it.",
        );
    }
    Ok(())
}

fn propose_first(
    global: &Global,
    args: &ProposeArgs,
    earlier: &Voter<'_>,
    first: &FirstRevision,
    has_more: bool,
) -> Result<(), Failure> {
    let send = &args.sign.sign.send;
    if let Some(times) = &first.times {
        output::note(&times.text);
    }
    if let Some(size) = first.new_test_size() {
        output::note(&format!(
            "test set from {} to {size} tasks; this restarts a running heat",
            first.test_size
        ));
    }
    if has_more {
        let what = if first.new_test_size().is_some() { "these values" } else { "the times" };
        output::note(&format!(
            "Only {what} are proposed now. Once they are approved, repeat this command for the rest."
        ));
    }
    terminal::confirm(global, args.yes || send.dry_run, "", "Propose?")?;

    let voter = Voter::new(global, &args.sign)?.after(earlier);
    let effective = Epoch::new(voter.report.epoch.saturating_add(voter.report.revision_delay));
    sending::send_proposal(&voter, Operation::Revise { effective, changes: first.changes() })?;
    if !send.dry_run {
        first.merge.record()?;
    }
    Ok(())
}

/// Returns the manifest with which the project was launched, if the node belongs to that subnet.
fn launched(project: &Project, node: &Joined) -> Result<Manifest, Failure> {
    let own = OwnSubnet::of(&project.dir, project.tested.as_ref());
    if !own.fits(&node.subnet, &node.manifest) {
        let name = ganglion_base::text::line(&node.manifest.name);
        let message =
            format!("the node belongs to {name}, but the project's subnet.toml or task does not");
        return Err(Failure::input(Code::UPGRADE_CONFLICT, message)
            .with_hint("Select this project's node with --node."));
    }
    Ok(own.launched.map_or_else(|| ganglion_config::manifest::load(&node.config.manifest), Ok)?)
}

/// Returns the params of the last revision that is decided and will precede this proposal.
fn decided_params(voter: &Voter<'_>) -> Result<Option<TaskParams>, Failure> {
    let rows = voter.report.revisions.iter().filter(|row| precedes(voter, row));
    let all = rows.filter_map(|row| Some(((row.effective, row.id), row.task_params.as_ref()?)));
    all.max_by_key(|(order, _)| *order).map(|(_, json)| task_params::from_json(json)).transpose()
}

/// Returns the parameters with the decided revisions that will precede this proposal.
fn decided_values(voter: &Voter<'_>, in_force: &Manifest) -> Parameters {
    let mut rows = Vec::from_iter(voter.report.revisions.iter().filter(|row| precedes(voter, row)));
    rows.sort_by_key(|row| (row.effective, row.id));
    let mut values = Parameters::of(in_force);
    for row in rows.iter().flat_map(|row| &row.changes) {
        // The node may run a later release, which has more parameters.
        if let Ok(change) = parameters::parse(&format!("{}={}", row.name, row.to)) {
            let _ = values.set(&change);
        }
    }
    values
}

fn precedes(voter: &Voter<'_>, row: &RevisionRow) -> bool {
    let pending = &voter.report;
    let earliest = pending.epoch.saturating_add(pending.revision_delay).saturating_add(1);
    row.decided_at.is_some() && row.effective <= earliest
}

fn params_of(
    args: &ProposeArgs,
    project: &Project,
    (launched, current): (&Manifest, &TaskParams),
    merge: &mut Merge,
) -> Result<TaskParams, Failure> {
    let mut params = match &project.tested {
        Some(tested) if !args.keep_params => {
            let [launched, own] =
                [launched, &tested.manifest].map(|it| it.task.params.clone().unwrap_or_default());
            merge.params("", Versions { launched: &launched, own: &own, current })
        }
        _ => current.clone(),
    };
    task_params::edit(&mut params, &args.unset, &args.set)?;
    project.packed.id().put_into(&mut params);
    task_params::check_size(&params)?;
    Ok(params)
}

/// Returns the tracks that will be in force with this proposal, and how the project's differ from
/// the subnet's.
fn tracks_of(
    args: &ProposeArgs,
    project: &Project,
    (launched, voter): (&Manifest, &Voter<'_>),
    merge: &mut Merge,
) -> Result<(Tracks, String), Failure> {
    if args.tracks && project.tested.is_none() {
        return Err(Failure::input(
            Code::UPGRADE_CONFLICT,
            "--tracks needs the project's testnet.toml",
        )
        .with_hint("Omit it, or change tracks with `ganglion subnet revise --track`."));
    }
    let decided = tracks::decided(&voter.sender.client, &voter.report)?;
    let Some(tested) = &project.tested else { return Ok((decided, String::new())) };
    let [launched, own] = [launched, &tested.manifest].map(|it| &it.extensions.tracks.tracks);
    let versions = Versions { launched, own, current: &decided };
    let own = if args.tracks {
        merge.tracks(versions)?
    } else {
        // Nothing of this is proposed, so it must not be recorded.
        merge.clone().tracks(versions).unwrap_or_else(|_| tracks::of_project(&decided, own))
    };
    if own == decided {
        return Ok((decided, String::new()));
    }

    let text = tracks::describe(&decided, &own);
    if !args.tracks {
        let heading =
            "testnet.toml has other tracks, which are NOT tried or proposed without --tracks:";
        return Ok((decided, format!("\ntracks   {heading}\n{}", text.trim_end())));
    }
    let revived = (!own.follows(&decided)).then_some("that are retired cannot return");
    if let Some(rule) = revived.or(own.violation()) {
        return Err(Failure::input(Code::CHANGE_VALUE, format!("tracks {rule}"))
            .with_hint("Correct the tracks in testnet.toml."));
    }
    Ok((own, format!("\ntracks   those of testnet.toml:\n{}", text.trim_end())))
}

/// Fails unless there is something to propose, and one revision can hold it.
fn require_change(
    has_code: bool,
    has_tracks: bool,
    rules: Rules,
    tracks_text: &str,
) -> Result<(), Failure> {
    let (message, hint) = match (has_code, has_tracks) {
        (true, true) if rules < Rules::V5 => (
            "one revision can change both the code and the tracks only under rules 5",
            "Propose the code without --tracks. Once it is in force, repeat this command.",
        ),
        (false, false) => (
            "nothing to propose: this code and these params are in force or decided",
            if tracks_text.is_empty() {
                "Edit the project's code first. `ganglion subnet revise` changes parameters."
            } else {
                "Add --tracks."
            },
        ),
        _ => return Ok(()),
    };
    if !tracks_text.is_empty() {
        output::note(tracks_text.trim_start());
    }
    Err(Failure::input(Code::UPGRADE_CONFLICT, message).with_hint(hint))
}

/// Lists the changes, and what the proposal leaves out or competes with.
fn describe(
    voter: &Voter<'_>,
    project: &Project,
    current: &TaskParams,
    proposed: &TaskParams,
) -> Result<String, Failure> {
    let old = diff::download(&voter.sender.client, PackageId::of(current))?;
    let code = Diff::of(old, diff::of_packed(&project.packed)?).summary(9);
    let mut text = format!("code     {code}\nparams   {}", params_change(current, proposed, 9));

    let rivals = voter.report.revisions.iter().filter(|row| !precedes(voter, row));
    for row in rivals.filter(|row| row.task_params.is_some()) {
        text += &format!(
            "\nNote: revision {} also replaces the code and params, so one of the two will be lost.",
            row.id
        );
    }
    Ok(text)
}
