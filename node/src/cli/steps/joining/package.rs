//! The subnet's package in `ganglion join`: its description, the consent to run it, and its program as
//! the worker.

use std::time::{Duration, Instant};

use ganglion_api::Client;
use ganglion_api::package::{PackageState, PackageStatus};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::text::line;
use ganglion_config::package::{self, Consent, Consents};
use ganglion_config::settings::{Config, ConfigArgs};
use ganglion_types::package::PackageId;
use ganglion_types::{Digest, Manifest, Role};

use super::args::JoinArgs;
use super::enroll::{Enrollment, Step, wait};
use super::summary;
use crate::cli::common::terminal;
use crate::cli::output;
use crate::cli::steps::subnet::model::Model;

/// How long a node that will not run the package waits for its description.
const DESCRIPTION_WAIT: Duration = Duration::from_secs(15);

/// With `--mine` or `--validate` and no other worker, chooses the package's program.
pub(crate) fn select_worker(
    args: &mut JoinArgs,
    config: &Config,
    manifest: &Manifest,
    role: Option<Role>,
) -> Result<(), Failure> {
    let ConfigArgs { worker, worker_command, worker_url, .. } = &args.config;
    let has_flag = worker.is_some() || worker_command.is_some() || worker_url.is_some();
    if args.mine && !has_flag && super::setup::has_own_worker(config) {
        output::note(
            "This node keeps the worker in its settings, which `ganglion config show` prints. To mine \
             with the subnet's own, remove that setting.",
        );
    }
    let is_wanted = (args.mine || args.validate) && !super::setup::has_own_worker(config);
    if !is_wanted {
        return Ok(());
    }
    let Some(role) = role else { return Ok(()) };
    let params = manifest.task.params.as_ref();
    let rules = manifest.hyperparameters.extensions;
    if role == Role::Miner && rules.competition.is_some() {
        let message = "the subnet is a competition: its miners submit files, and run no worker";
        let failure = Failure::input(Code::JOIN_CONFLICT, message);
        return Err(failure.with_hint("Use --submit PATH instead of --mine."));
    }
    let needs_none = match role {
        Role::Validator => {
            rules.external_weights || crate::models::builtin(&manifest.task.scorer).is_ok()
        }
        Role::Miner => !rules.has_live_rounds(),
    };
    if needs_none && params.and_then(PackageId::of).is_none() {
        return Ok(());
    }
    // A revision can add a package to any subnet that has task params.
    params.ok_or_else(|| no_program(role))?;
    args.config.package_worker = Some(role.name().into());
    Ok(())
}

fn no_program(role: Role) -> Failure {
    let message = format!("the subnet has no package with a {}'s program", role.name());
    Failure::input(Code::JOIN_CONFLICT, message)
        .with_hint("Give your own with --worker-command, --worker-url or --worker.")
}

/// Returns the package in force, if the subnet has one.
pub(crate) fn current(client: &Client) -> Result<Option<PackageStatus>, Failure> {
    match client.package() {
        Err(error) if error.status() == Some(404) => Ok(None),
        packages => Ok(packages?.current),
    }
}

/// Waits for the node to fetch the current package, and returns its status. If the package will not
/// be run, gives up after [`DESCRIPTION_WAIT`].
pub(crate) fn fetched(
    join: &Enrollment,
    client: &Client,
) -> Result<Option<PackageStatus>, Failure> {
    let began = Instant::now();
    // A host's question needs the package. Its warning does not, so a script is not held up.
    let is_needed =
        join.config.package_worker().is_some() || (hosts_with_package(join) && may_ask_host(join));
    wait(|| {
        let waits = is_needed || began.elapsed() < DESCRIPTION_WAIT;
        Ok(match current(client)? {
            Some(package) if waits && package.state == PackageState::Fetching => {
                let problem = package.problem.map_or_default(|text| format!(": {text}"));
                Step::Waiting(format!("fetching the subnet's package{problem}"))
            }
            package => Step::Done(package),
        })
    })
}

/// Returns the package's description and links as labelled rows.
pub(super) fn description(package: &PackageStatus) -> Vec<(&'static str, String)> {
    let lines = package.description.iter().flat_map(|text| text.lines());
    let lines = lines.filter(|line| !line.trim().is_empty()).enumerate();
    let lines = lines.map(|(at, line)| (if at == 0 { "description" } else { "" }, line.to_owned()));
    let links = package.links.iter().map(|link| ("link", format!("{}: {}", link.name, link.url)));
    lines.chain(links).collect()
}

/// Returns whether the node hosts a competition's leader, and needs the package's runner for that.
fn hosts_with_package(join: &Enrollment) -> bool {
    let settings = join.config.competition();
    join.config.values.host_leader
        && settings.runner_command.is_empty()
        && join.manifest.hyperparameters.extensions.competition.is_some()
}

/// With `--yes`, a host starts unattended even on a terminal, and gets the warning instead.
fn may_ask_host(join: &Enrollment) -> bool {
    terminal::is_interactive(&join.global) && !join.args.yes
}

/// Asks before any of the package's programs runs, unless it is allowed already.
pub(crate) fn obtain_consent(
    join: &Enrollment,
    client: &Client,
    package: Option<&PackageStatus>,
) -> Result<(), Failure> {
    match (join.config.package_worker(), package) {
        (Some(role), _) => consent_to_worker(join, client, package, role),
        (None, Some(package)) if hosts_with_package(join) => consent_to_runner(join, package),
        (None, _) => Ok(()),
    }
}

/// Without consent, a host only warns, because its node is still of use as an observer.
fn consent_to_runner(join: &Enrollment, package: &PackageStatus) -> Result<(), Failure> {
    if package.runner.is_none() && package.state != PackageState::Fetching {
        let reason = package.problem.as_deref().unwrap_or("it has no runner; add --runner-command");
        output::note(&format!(
            "Warning: this node cannot host the leader with the subnet's package: {}.",
            line(reason)
        ));
    } else if !is_agreed(join, package, None)? {
        let digest = line(&package.digest);
        let flags = summary::flags(&join.global, &join.args);
        output::note(&format!(
            "Warning: this node does not host the leader, because the subnet's code needs your \
             consent. Add --allow-code {digest}, or run `ganglion package allow {digest}{flags}` \
             while the node runs."
        ));
    }
    Ok(())
}

fn consent_to_worker(
    join: &Enrollment,
    client: &Client,
    package: Option<&PackageStatus>,
    role: Role,
) -> Result<(), Failure> {
    let no_program = |role| match Model::all_of(&join.manifest).first() {
        Some(model) => no_program(role).with_hint(model.next_step()),
        None => no_program(role),
    };
    let package = package.ok_or_else(|| no_program(role))?;
    let command = if role == Role::Validator { &package.validator } else { &package.miner };
    let command =
        command.clone().ok_or_else(|| failed(package).unwrap_or_else(|| no_program(role)))?;
    if is_agreed(join, package, Some(command))? {
        return Ok(());
    }

    if Consents::read(&join.config.data_dir)?.allows_all() {
        return wait_for_consent(join, client);
    }

    let yes = if join.args.yes { "" } else { " --yes registers without a question." };
    let message = "the subnet's code was not run: it needs your consent";
    Err(Failure::check(Code::JOIN_UNCONFIRMED, message).with_hint(format!(
        "Add --allow-code {}, or --allow-code all for every confined package; in a container, set \
         GANGLION_ALLOW_CODE.{yes}",
        package.digest
    )))
}

/// Waits for consent to a package that consent to all does not cover. The node must run meanwhile, so
/// that its operator can read the package, and a container would only be restarted.
fn wait_for_consent(join: &Enrollment, client: &Client) -> Result<(), Failure> {
    let flags = summary::flags(&join.global, &join.args);
    wait(|| {
        Ok(match current(client)?.filter(|package| !package.allowed) {
            Some(package) => Step::Waiting(format!(
                "Waiting for your consent, because `all` covers no unconfined package. Run `ganglion \
                 package allow {}{flags}`, or give that digest to --allow-code.",
                package.digest
            )),
            None => Step::Done(()),
        })
    })
}

/// Shows what would run, and returns whether the package is allowed, after asking on a terminal if
/// necessary. `worker` is the command of the node's worker, if the package provides it.
fn is_agreed(
    join: &Enrollment,
    package: &PackageStatus,
    worker: Option<String>,
) -> Result<bool, Failure> {
    let invalid = || Failure::environment(Code::NODE_ANSWER, "the node sent an invalid digest");
    let digest = Digest::from_hex(&package.digest).ok_or_else(invalid)?;
    let may_ask =
        if worker.is_some() { terminal::is_interactive(&join.global) } else { may_ask_host(join) };
    let mut rows = vec![("package", digest.to_hex())];
    rows.extend(worker.map(|command| ("it runs", command)));
    rows.extend(package.runner.clone().map(|runner| ("its runner", runner)));
    rows.extend(package.requirements.clone().map(|file| ("it installs", file)));
    let code = summary::columns(&rows);
    let dir = &join.config.data_dir;
    let code = format!(
        "{code}\nThis code runs {}.",
        crate::doctor::package::enforcement_of(package, &join.config)
    );
    if package.allowed && Consents::read(dir)?.allows(&digest) {
        output::note(&code);
        return Ok(true);
    }
    if join.is_confirmed(package) {
        output::note(&code);
        package::allow(dir, Consent::Package(digest))?;
        return Ok(true);
    }

    let flags = summary::flags(&join.global, &join.args);
    let context = format!(
        "{code}\nTo read it first, use `ganglion package download{flags}` while the node runs."
    );
    let answer = if may_ask {
        terminal::ask(&context, "Run it? [y]es, [a]lso every confined upgrade, [N]o")
    } else {
        output::note(&context);
        String::new()
    };
    match answer.as_str() {
        "y" | "yes" => {}
        "a" | "all" | "also" => package::allow(dir, Consent::All)?,
        _ => return Ok(false),
    }
    package::allow(dir, Consent::Package(digest))?;
    Ok(true)
}

fn failed(package: &PackageStatus) -> Option<Failure> {
    if package.state != PackageState::Failed {
        return None;
    }
    let problem = package.problem.as_ref()?;
    Some(Failure::check(Code::JOIN_WORKER, format!("the subnet's package cannot run: {problem}")))
}

/// Waits while the node installs the package's requirements.
pub(super) fn wait_until_prepared(join: &Enrollment, client: &Client) -> Result<(), Failure> {
    if join.config.package_worker().is_none() {
        return Ok(());
    }
    wait(|| match current(client)?.filter(|package| package.state != PackageState::Ready) {
        Some(package) => {
            failed(&package).map_or(Ok(Step::Waiting("preparing the subnet's package".into())), Err)
        }
        None => Ok(Step::Done(())),
    })
}
