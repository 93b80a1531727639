//! Packs a project for a subnet, and uploads it.

use std::fmt::Write as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use ganglion_api::Client;
use ganglion_api::package::PackageStatus;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::text::line;
use ganglion_base::units::show_bytes;
use ganglion_config::package::FILE_NAME;
use ganglion_config::settings::HostArgs;
use ganglion_package::{Host, Packed};
use ganglion_types::TaskSpec;
use ganglion_types::package::PARAM;

use crate::cli::common::archive::{LISTED_MAX, listing};
use crate::cli::common::local_nodes;
use crate::cli::{Global, output};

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

/// Finds the test sets that must not be published: those of `GANGLION_TEST_DATA` and of local nodes.
pub(crate) fn hosts_with_data(global: &Global) -> Vec<Host> {
    let mut hosts = Vec::from_iter(Host::resolve(&HostArgs::default(), global.home().path(), None));
    hosts.extend(local_nodes::all(global).iter().map(|node| Host::of(&node.config)));
    hosts.retain(|host| host.test_data().is_some_and(Path::exists));
    hosts
}

pub(crate) fn checked(global: &Global, dir: &Path) -> Result<Packed, Failure> {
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

pub(crate) fn summary(packed: &Packed, listed_max: usize) -> String {
    let files = &packed.selection.files;
    let left_out = &packed.selection.left_out;
    let listed = listing(files, left_out, listed_max, "ganglion package pack", false);
    format!("Package\n{}{listed}", contents(&packed.status()))
}

/// Formats a package's metadata as indented lines.
pub(crate) fn contents(package: &PackageStatus) -> String {
    let mut text = String::new();
    row(&mut text, "digest", &package.digest);
    row(&mut text, "size", &show_bytes(package.size));
    for (name, value) in [
        ("description", &package.description),
        ("validator", &package.validator),
        ("miner", &package.miner),
        ("runner", &package.runner),
        ("requirements", &package.requirements),
        ("python", &package.python),
        ("confinement", &package.confinement.as_ref().map(ToString::to_string)),
    ] {
        rows(&mut text, name, value.as_deref());
    }
    for link in &package.links {
        row(&mut text, "link", &format!("{}: {}", link.name, link.url));
    }
    text
}

pub(crate) fn row(text: &mut String, name: &str, value: &str) {
    let _ = writeln!(text, "  {name:13}{}", line(value));
}

/// Appends one row per line of `value`, labelling only the first.
pub(crate) fn rows(text: &mut String, name: &str, value: Option<&str>) {
    for (at, part) in value.unwrap_or_default().lines().enumerate() {
        row(text, if at == 0 { name } else { "" }, part);
    }
}
