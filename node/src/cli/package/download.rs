//! `ganglion package download`: gets a package from a node, verifies it and unpacks it for reading.

use std::path::{Path, PathBuf};

use clap::Args;
use ganglion_api::package::{PackageState, PackageStatus, SubnetPackages};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::text::line;
use ganglion_types::package::BYTES_MAX;
use ganglion_types::submission::SubmissionIndex;
use serde_json::json;

use crate::api::Client;
use crate::cli::common::api::ApiArgs;
use crate::cli::common::archive::{Parts, exists, save};
use crate::cli::subnet::tested;
use crate::cli::{Global, output};

/// Download a package to read it. Nothing in it is run.
#[derive(Debug, Args)]
#[command(after_help = "\
The node holds the package in force and every proposed one. This command checks the bytes against
the digest, and never overwrites anything.

Examples:
  ganglion package download --output current
  ganglion package download 3f9a1c07b2d4 --output proposed")]
pub(crate) struct DownloadArgs {
    /// The package's digest, or its first digits [default: the package in force]
    #[arg(value_name = "DIGEST")]
    digest: Option<String>,
    /// Directory to create [default: package-DIGEST, shortened]
    #[arg(long, short, visible_alias = "out", value_name = "DIR")]
    output: Option<PathBuf>,
    #[command(flatten)]
    api: ApiArgs,
}

pub(super) fn run(global: &Global, args: &DownloadArgs) -> Result<(), Failure> {
    let client = args.api.client(global)?;
    let packages = super::packages(&client)?;
    let package = choose(&packages, args.digest.as_deref())?;
    let digest = &package.digest;
    let output = args.output.clone().unwrap_or_else(|| format!("package-{digest:.12}").into());
    fetch(&client, package, &output)?;
    tested::mark_downloaded(&output)?;

    let path = output.display().to_string();
    if global.json {
        let schema = "ganglion/package-download/1";
        return output::print_json(&json!({"schema": schema, "path": path, "digest": digest}));
    }
    output::print(&format!("Saved package {digest} as {}.\n", line(&path)))
}

/// Downloads a package from the node, verifies it, and unpacks it into the new directory `output`.
pub(crate) fn fetch(
    client: &Client,
    package: &PackageStatus,
    output: &Path,
) -> Result<(), Failure> {
    let index = index_of(client, package)?;
    if output.symlink_metadata().is_ok() {
        return Err(exists(output));
    }
    let fetch = |part| client.package_part(&package.digest, part);
    save(Parts::new(&fetch, &index, mismatch), output, |error| {
        let message = error.about("the package");
        if error.is_machine_fault() {
            return Failure::environment(Code::FILE_UNUSABLE, message);
        }
        Failure::check(Code::PACKAGE_CONTENT, message)
            .with_hint("Do not approve or allow this package.")
    })
}

fn choose<'a>(all: &'a SubnetPackages, start: Option<&str>) -> Result<&'a PackageStatus, Failure> {
    let unknown = |message: String| Failure::input(Code::PACKAGE_UNKNOWN, message);
    let Some(start) = start.map(str::to_ascii_lowercase) else {
        return all.current.as_ref().ok_or_else(|| unknown("no package is in force yet".into()));
    };
    let mut found = all.all().filter(|package| package.digest.starts_with(&start));
    let first =
        found.next().ok_or_else(|| unknown(format!("no package's digest begins with {start}")))?;
    if found.any(|other| other.digest != first.digest) {
        return Err(unknown(format!("several packages have a digest that begins with {start}")));
    }
    Ok(first)
}

/// Downloads the archive's index and verifies it against the package's digest.
fn index_of(client: &Client, package: &PackageStatus) -> Result<SubmissionIndex, Failure> {
    if package.state == PackageState::Fetching {
        let why = package.problem.as_ref().map_or_default(|why| format!(": {why}"));
        let message = format!("the node is still fetching the package{why}");
        return Err(Failure::check(Code::PACKAGE_TRANSFER, message));
    }
    let index = client.package_index(&package.digest)?;
    let is_right = |index: &SubmissionIndex| {
        index.digest().to_hex() == package.digest && index.size() <= BYTES_MAX
    };
    SubmissionIndex::from_bytes(&index).ok().filter(is_right).ok_or_else(mismatch)
}

fn mismatch() -> Failure {
    Failure::check(Code::PACKAGE_TRANSFER, "the node sent bytes that do not match the digest")
}
