//! `ganglion package pack`, and the packing behind `subnet new --package` and `subnet revise --package`.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use clap::Args;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::text::line;
use ganglion_config::package::FILE_NAME;
use ganglion_config::settings::HostArgs;
use ganglion_package::{Host, Packed};
use ganglion_types::TaskSpec;
use ganglion_types::package::PARAM;
use serde_json::json;

use crate::api::Client;
use crate::cli::common::archive::{LISTED_MAX, listing};
use crate::cli::common::local_nodes;
use crate::cli::{Global, output};

/// Show what a project's package contains, and its digest.
#[derive(Debug, Args)]
#[command(after_help = "\
DIR must contain a ganglion.toml, whose fields docs/spec/packages.md lists. The digest is the
package's hash, and the same files give the same digest on every machine. `subnet new --package`
and `subnet revise --package` pack in the same way.

Examples:
  ganglion package pack demo
  ganglion package pack demo --save")]
pub(crate) struct PackArgs {
    /// The project
    #[arg(value_name = "DIR", default_value = ".")]
    dir: PathBuf,
    /// Store the archive in HOME/packages, where this machine's nodes find it
    #[arg(long)]
    save: bool,
}

pub(super) fn run(global: &Global, args: &PackArgs) -> Result<(), Failure> {
    let packed = checked(global, &args.dir)?;
    let saved = args.save.then(|| packed.save(global.home().path())).transpose()?;
    let saved = saved.map(|path| path.display().to_string());
    if global.json {
        return output::print_json(&json!({
            "schema": "ganglion/packed/1",
            "digest": packed.id().digest.to_hex(),
            "size": packed.id().size,
            "files": packed.selection.files,
            "left_out": packed.selection.left_out,
            "saved": saved,
        }));
    }
    let saved = saved.map_or_default(|path| format!("Saved as {}.\n", line(&path)));
    output::print(&format!("{}{saved}", summary(&packed, usize::MAX)))
}

fn checked(global: &Global, dir: &Path) -> Result<Packed, Failure> {
    let packed = Packed::of(dir)?;
    require_no_test_data(global, dir, &packed)?;

    if dir.join(FILE_NAME).metadata().is_ok_and(|file| file.mode() & 0o100 != 0) {
        output::note(&format!(
            "Note: {FILE_NAME} is executable, as all files are on a drive without permissions. The \
             same project has another digest on other drives."
        ));
    }
    Ok(packed)
}

/// Refuses to publish a package that has a part of any test set on this machine.
pub(crate) fn require_no_test_data(
    global: &Global,
    dir: &Path,
    packed: &Packed,
) -> Result<(), Failure> {
    for host in hosts_with_data(global) {
        host.check_published(dir, &packed.selection.files)?;
    }
    Ok(())
}

/// Finds the test sets that must not be published: those of `GANGLION_TEST_DATA` and of local nodes.
pub(crate) fn hosts_with_data(global: &Global) -> Vec<Host> {
    let mut hosts = Vec::from_iter(Host::resolve(&HostArgs::default(), global.home().path(), None));
    hosts.extend(local_nodes::all(global).iter().map(|node| Host::of(&node.config)));
    hosts.retain(|host| host.test_data().is_some_and(Path::exists));
    hosts
}

fn summary(packed: &Packed, listed_max: usize) -> String {
    let files = &packed.selection.files;
    let left_out = &packed.selection.left_out;
    let listed = listing(files, left_out, listed_max, "ganglion package pack", false);
    format!("Package\n{}{listed}", super::show::contents(&packed.status()))
}

/// Packs a project and prints its contents to standard error.
pub(crate) fn shown(global: &Global, dir: &Path) -> Result<Packed, Failure> {
    let packed = checked(global, dir)?;
    output::note(summary(&packed, LISTED_MAX).trim_end());
    if packed.project.public_data.is_some() && packed.project.test_data_id.is_none() {
        output::note(
            "Note: without test_data_id, no validator of a subnet with [marking] runs it.",
        );
    }
    Ok(packed)
}

/// Packs a project, adds its id to a new manifest's task params, and saves the archive where local
/// nodes find it.
pub(crate) fn into_task(global: &Global, dir: &Path, task: &mut TaskSpec) -> Result<(), Failure> {
    let packed = shown(global, dir)?;
    let params = task.params.get_or_insert_default();
    if params.0.contains_key(PARAM) {
        return Err(Failure::input(Code::USAGE, format!("--package and --param both set {PARAM}")));
    }
    packed.id().put_into(params);
    let path = packed.save(global.home().path())?;
    output::note(&format!(
        "Saved the package as {}. A node with this home directory passes it on to the others. If \
         none will run, use `ganglion package pack DIR --save` on a validator's machine.",
        line(&path.display().to_string())
    ));
    Ok(())
}

/// Uploads a package, and returns once the node has all of it and can serve it to peers.
pub(crate) fn upload(client: &Client, packed: &Packed) -> Result<(), Failure> {
    let id = packed.id();
    let mut held = client.begin_package_upload(&packed.index.to_bytes())?.held_bytes;
    for (number, part) in packed.parts() {
        if packed.index.part(number).is_some_and(|range| range.end > held) {
            held = client.upload_package_part(&id.digest.to_hex(), number, part)?.held_bytes;
        }
    }
    if held == id.size {
        return Ok(());
    }
    let message = "the node did not store the whole package; nothing was signed";
    Err(Failure::environment(Code::PACKAGE_TRANSFER, message))
}
