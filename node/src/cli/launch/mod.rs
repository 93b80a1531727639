//! `ganglion launch`: tests a project, writes its manifest, and starts the first founder's node.

use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};

use clap::Args;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::{self, Access, FileError};
use ganglion_base::units;
use ganglion_config::invitation::{Invitation, PeerAddress, Scope};
use ganglion_config::manifest;
use ganglion_config::settings::Source;
use ganglion_p2p::has_ipv6;
use ganglion_package::{Host, Packed, check_data};
use ganglion_play::TestSet;
use ganglion_types::extensions::Rules;
use ganglion_types::package::PackageId;
use ganglion_types::{GenesisParticipant, Hotkey, Manifest};

use super::common::settings::resolve;
use super::common::{local_nodes, terminal};
use super::steps::joining::args::JoinArgs;
use super::steps::joining::founding::NodeArgs;
use super::steps::joining::{founder_line, nodes};
use super::steps::project::lineup::{Project, set_test_size};
use super::steps::project::public;
use super::steps::project::publishing::require_no_test_data;
use super::steps::project::tested::{self, Tested};
use super::steps::subnet::heats;
use super::steps::subnet::model::Model;
use super::{Global, output};
use crate::models;

/// Launch a tested project as a public subnet.
#[derive(Debug, Args)]
#[command(after_help = "\
Run it in the project, with the line that `ganglion founder` printed for each other founder. It
creates your keys, runs the project locally as nodes will run it, shows a summary, and asks once. It
then prints the invitation, and runs your validator until Ctrl-C. The subnet starts when founders
with over 2/3 of the stake run theirs, however late that is.

The task, its time limits and the version of the rules come from testnet.toml. Stakes and periods,
such as the revision delay, come from launch.toml. The node is set up as `ganglion founder --help`
describes.

The manifest is kept as subnet.toml in the project. While that exists, this command continues that
launch, so it can be repeated after any interruption.

Examples:
  ganglion launch LINE LINE --address wine.example.org
  ganglion launch LINE LINE LINE --address 203.0.113.7:7801 --password-file secret --yes
  ganglion launch")]
pub(crate) struct LaunchArgs {
    /// The other founders' lines, which begin with ganglion-founder:
    #[arg(value_name = "LINE")]
    lines: Vec<String>,
    /// Name or address at which others reach this machine; open that TCP port [default port: 7800]
    #[arg(long, value_name = "HOST[:PORT]")]
    address: Option<String>,
    /// The project
    #[arg(long, value_name = "DIR", default_value = ".")]
    project: PathBuf,
    /// Name of the subnet [default: that of the project's directory]
    #[arg(long)]
    name: Option<String>,
    /// Time before which no epoch begins, such as 2027-01-31T12:00:00Z [default: now]
    #[arg(long, value_name = "TIME", value_parser = units::parse_time)]
    genesis_time: Option<u64>,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn run(global: &Global, args: LaunchArgs) -> Result<(), Failure> {
    let others = (1..).zip(&args.lines).map(|(number, text)| founder_line::read(number, text));
    let others: Vec<GenesisParticipant> = others.collect::<Result<_, _>>()?;
    let file = args.project.join(public::MANIFEST);
    let is_new = !file.exists();

    // Everything that needs no key is checked first.
    let project = is_new.then(|| load(global, &args)).transpose()?;
    let earlier = (!is_new).then(|| resume(&file, &args, &others)).transpose()?;
    let endpoint = endpoint(global, args.address.as_deref(), earlier.as_ref())?;
    let mut join = args.node.into_join();

    let manifest = match (&project, earlier) {
        (Some((project, tested)), _) => {
            let host = host_of(global, &join, project, &tested.manifest)?;
            let mut founders = vec![super::steps::joining::founding::own_keys(global, &mut join)?];
            founders.extend(others);
            require_distinct(&founders)?;
            let name = args.name.unwrap_or_else(|| default_name(&project.dir));
            let time = args.genesis_time.unwrap_or_else(units::now_ms);
            let mut manifest =
                public::manifest(global, (project, tested), (&name, time), founders)?;
            let sets = project.check(&host, (&mut manifest, tested::author()), true)?;
            fit_heats(&mut manifest, &sets)?;
            let about = project.packed.project.description.as_deref().unwrap_or_default();
            output::note(&format!(
                "Miners will read README.md, and this description from ganglion.toml: {about}"
            ));
            manifest
        }
        (None, earlier) => earlier.ok_or(FileError::Missing { path: file.clone() })?,
    };

    let own_package = match &project {
        Some((project, _)) => Some(project.packed.id()),
        None => unchanged_package(&args.project, &manifest),
    };
    join.own_package = own_package.map(|id| id.digest);

    let local = local_nodes::all(global);
    join.config.node = nodes::name(global, &join.config, &local, manifest.subnet_id());
    // After a relaunch, the project still has the parent's manifest.
    let node = super::steps::joining::setup::existing_node(global, &join)?;
    let node = node.filter(|node| node.has_joined(manifest.subnet_id()));
    let manifest = node.and_then(|node| node.manifest).unwrap_or(manifest);

    let own = super::steps::joining::founding::own_hotkey(global, &mut join, &manifest)?;
    let invitation = invite(&mut join, &endpoint, &manifest, &own)?;
    listen(global, &mut join, &invitation)?;
    let is_confirmed = super::steps::joining::founding::confirm(
        global,
        &mut join,
        (&invitation, &manifest),
        "Launch?",
    )?;

    if let Some((project, _)) = &project {
        // The package comes first, because the manifest's file marks the launch as decided.
        project.packed.save(global.home().path())?;
        project.share_downloads(global.home().path())?;
        files::write_atomic(&file, manifest::render(&manifest).as_bytes(), Access::Shared, false)?;
    }
    let has_data =
        Host::of(&super::steps::joining::setup::resolve(global, &join)?).test_data().is_some();
    announce(global, &invitation, &manifest, has_data)?;
    super::steps::joining::founding::start(global, join, (&invitation, manifest), is_confirmed)
}

/// Sets the counted sizes of the test sets, and warns if entries could wait for long.
fn fit_heats(manifest: &mut Manifest, sets: &[TestSet]) -> Result<(), Failure> {
    for set in sets.iter().filter(|set| set.size > 0 || set.is_unknown) {
        set.require_trusted()?;
        set_test_size(manifest, set);
        output::note(&format!(
            "Note: {}, so a winner's gain must be too large to be luck on it.",
            set.describe()
        ));
    }
    if let Some(advice) = heats::advice(manifest) {
        output::note(&format!("Warning: {advice}"));
    }
    Ok(())
}

/// Returns the settings of the node that is about to be made, and not those of another one here.
fn host_of(
    global: &Global,
    join: &JoinArgs,
    project: &Project,
    manifest: &Manifest,
) -> Result<Host, Failure> {
    let mut flags = join.config.clone();
    flags.node = nodes::name(global, &flags, &local_nodes::all(global), manifest.subnet_id());
    let host = Host::of(&resolve(global, &flags)?);
    if host.test_data().is_none() {
        check_data(&project.packed.project, None)?;
    }
    Ok(host)
}

fn conflict(message: impl Into<String>, hint: &str) -> Failure {
    Failure::input(Code::LAUNCH_CONFLICT, message).with_hint(hint)
}

fn load(global: &Global, args: &LaunchArgs) -> Result<(Project, Tested), Failure> {
    let project = Project::load(&args.project)?;
    require_no_test_data(global, &project.dir, &project.packed)?;
    let missing = || FileError::Missing { path: args.project.join(tested::FILE_NAME) };
    let tested = project.tested.clone().ok_or_else(missing)?;

    let rules = tested.manifest.hyperparameters.extensions.rules;
    if rules < Rules::V4 {
        let message =
            format!("testnet.toml has rules = {}, which resist fewer attacks", rules.number());
        return Err(conflict(message, "Remove that line to get the newest rules, and test again."));
    }
    let task = &tested.manifest.task;
    if models::pack_of(&task.task_type, Some(&task.scorer)).is_some()
        && !project.packed.project.validator.is_empty()
    {
        let message = format!(
            "the task {} has a built-in scorer, but the package has a validator",
            task.task_type
        );
        return Err(conflict(
            message,
            "Name your own task with `type` under [manifest.task] in testnet.toml.",
        ));
    }
    Ok((project, tested))
}

/// Loads the manifest of an earlier run, which must have the founders and values that are named now.
fn resume(
    file: &Path,
    args: &LaunchArgs,
    others: &[GenesisParticipant],
) -> Result<Manifest, Failure> {
    let manifest = manifest::load(file)?;
    let is_listed = |other: &GenesisParticipant| {
        manifest
            .participants
            .iter()
            .any(|it| it.hotkey == other.hotkey && it.coldkey == other.coldkey)
    };
    let is_complete = others.is_empty() || others.len() + 1 == manifest.participants.len();
    let has_others = !is_complete || !others.iter().all(is_listed);
    let differs = args.name.as_ref().is_some_and(|name| *name != manifest.name)
        || args.genesis_time.is_some_and(|time| time != manifest.genesis_time);
    if has_others || differs {
        let what = if has_others { "other founders" } else { "another name or genesis time" };
        return Err(conflict(
            format!("{} is a launch with {what}", file.display()),
            "Omit those arguments to continue it, or move that file away to launch a new subnet.",
        ));
    }

    output::note(&format!(
        "Continuing the launch of {}. Edits to testnet.toml and launch.toml no longer apply.",
        file.display()
    ));
    Ok(manifest)
}

/// Returns the launched package if the project in `dir` still has exactly its files.
fn unchanged_package(dir: &Path, manifest: &Manifest) -> Option<PackageId> {
    let launched = manifest.task.params.as_ref().and_then(PackageId::of);
    if Packed::of(dir).ok().map(|packed| packed.id()) == launched {
        return launched;
    }
    output::note(
        "Note: the project's files differ from those launched. `ganglion propose` upgrades them.",
    );
    None
}

fn require_distinct(founders: &[GenesisParticipant]) -> Result<(), Failure> {
    for (at, founder) in founders.iter().enumerate() {
        if let Some(first) = founders[..at].iter().position(|other| other.hotkey == founder.hotkey)
        {
            let whose =
                if first == 0 { "your own".into() } else { format!("that of founder {first}") };
            return Err(Failure::input(
                Code::FOUNDER_LINE,
                format!("the line of founder {at} is {whose}"),
            )
            .with_hint("Give each other founder's line once."));
        }
    }
    Ok(())
}

fn default_name(dir: &Path) -> String {
    dir.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

/// Returns where others dial this node: from the flag, an earlier run, or the terminal.
fn endpoint(
    global: &Global,
    given: Option<&str>,
    earlier: Option<&Manifest>,
) -> Result<String, Failure> {
    let nodes = local_nodes::all(global);
    let node = earlier.and_then(|it| nodes.iter().find(|node| node.has_joined(it.subnet_id())));
    let stored = node.and_then(|node| Some(node.config.external.first()?.to_string()));
    let text = match given.map(String::from).or(stored) {
        Some(text) => text,
        None if terminal::is_interactive(global) => terminal::ask_text(
            "The other nodes must reach this machine, by default on TCP port 7800.",
            "Its public name or address:",
        ),
        None => String::new(),
    };

    let port = nodes::LISTEN_PORTS.start;
    let text = match text.trim_matches(['[', ']']).parse::<IpAddr>() {
        Ok(ip) => SocketAddr::new(ip, port).to_string(),
        Err(_) if text.is_empty() => {
            return Err(Failure::input(
                Code::INVITATION_ADDRESS,
                "launch needs this machine's address",
            ));
        }
        Err(_) if text.contains([':', '/']) => text,
        Err(_) => format!("{text}:{port}"),
    };
    // Any key will do to check the form.
    address_of(&text, &ganglion_config::keys::KeyPair::from_seed(&[1; 32]).hotkey()).map(|_| text)
}

fn address_of(endpoint: &str, hotkey: &Hotkey) -> Result<PeerAddress, Failure> {
    PeerAddress::at(endpoint, &ganglion_p2p::peer_id(hotkey).unwrap_or_default())
        .map_err(|error| Failure::input(Code::INVITATION_ADDRESS, error.to_string()))
}

/// Returns the invitation, and makes the node announce its address.
fn invite(
    join: &mut JoinArgs,
    endpoint: &str,
    manifest: &Manifest,
    own: &Hotkey,
) -> Result<Invitation, Failure> {
    let address = address_of(endpoint, own)?;
    if join.config.external.is_empty() {
        join.config.external.extend(address.as_str().split("/p2p/").next().map(String::from));
    }
    Invitation::new(manifest.subnet_id(), vec![address], None)
        .map_err(|error| Failure::input(Code::INVITATION_ADDRESS, error.to_string()))
}

/// Makes the node listen on the invitation's port, unless the user has chosen addresses.
fn listen(global: &Global, join: &mut JoinArgs, invitation: &Invitation) -> Result<(), Failure> {
    let config = super::steps::joining::setup::resolve(global, join)?;
    let is_moved = join.config.external != Vec::from_iter(stored_external(global, join));
    if !join.config.listen.is_empty()
        || (nodes::source(&config, "listen") != Source::Default && !is_moved)
    {
        return Ok(());
    }

    let port = invitation.addresses[0].as_str().split('/').nth(4).unwrap_or_default();
    let hosts = match invitation.scope() {
        Scope::Loopback => nodes::LOOPBACK,
        _ if has_ipv6() => nodes::DUAL_STACK,
        _ => nodes::IPV4,
    };
    join.config.listen = hosts.iter().map(|host| format!("{host}/tcp/{port}")).collect();
    Ok(())
}

fn stored_external(global: &Global, join: &JoinArgs) -> Option<String> {
    let node = local_nodes::all(global).into_iter().find(|node| node.name == join.config.node)?;
    node.config.external.first().map(ToString::to_string)
}

fn announce(
    global: &Global,
    invitation: &Invitation,
    manifest: &Manifest,
    has_data: bool,
) -> Result<(), Failure> {
    match invitation.scope() {
        Scope::Loopback => output::note("Warning: this invitation works only on this machine."),
        Scope::Private => output::note("Warning: this invitation works only inside this network."),
        _ => {}
    }
    // The node's report has the invitation, so that standard output is one value.
    if global.json {
        return Ok(());
    }

    let role = if manifest.hyperparameters.extensions.competition.is_some() {
        "--submit FILE"
    } else if Model::all_of(manifest).is_empty() {
        "--mine"
    } else {
        "--worker-url URL"
    };
    let data = if has_data { " --test-data PATH" } else { "" };
    let founders = match manifest.participants.len() {
        1 => "To start your node without the project, run",
        _ => "The other founders run",
    };
    output::print(&format!(
        "\n{founders}:\n  ganglion founder {invitation}{data}\nMiners run:\n  ganglion join {invitation} {role}\n\n"
    ))
}
