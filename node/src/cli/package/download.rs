//! `ganglion package download`: gets a package from a node, verifies it and unpacks it for reading.

use std::path::PathBuf;

use clap::Args;
use ganglion_api::package::{PackageStatus, SubnetPackages};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::text::line;
use serde::Serialize;

use crate::cli::common::api::ApiArgs;
use crate::cli::steps::project::download::fetch;
use crate::cli::steps::project::tested;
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

#[derive(Serialize)]
struct Report<'a> {
    path: String,
    digest: &'a str,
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
        let report = Report { path, digest };
        return output::print_json(&output::tagged("ganglion/package-download/1", report));
    }
    output::print(&format!("Saved package {digest} as {}.\n", line(&path)))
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
