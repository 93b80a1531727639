//! `ganglion package allow` and `withdraw`: change the record of consent in a node's data directory.

use std::path::{Path, PathBuf};

use clap::Args;
use ganglion_api::package::SubnetPackages;
use ganglion_api::{Client, reachable};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::package::{self, Consent, Consents};
use ganglion_types::Digest;

use crate::cli::{Global, output};

/// Let a node install and run a package.
#[derive(Debug, Args)]
#[command(after_help = "\
Unless `ganglion package show` says that it is confined, a package's code can read every key of the
node's user. Read it first: `ganglion package download DIGEST`. With --all, whoever can revise the
subnet's task params can run code on this machine, but cannot drop a package's confinement.

A running node acts on this within a second, and retries an installation that failed. If a validator
has its own worker_command, allow each upgrade by its digest, not with --all, to confirm that your
worker suits it.

Examples:
  ganglion package allow --all
  ganglion package allow --node v1 \\
    3f9a1c07b2d45e68a90b1c2d3e4f5a6b7c8d9e0f1a2b3c4d5e6f708192a3b4c5")]
pub(crate) struct AllowArgs {
    /// Allow the package in force and every upgrade
    #[arg(long, conflicts_with = "digest", required_unless_present = "digest")]
    all: bool,
    #[command(flatten)]
    target: Target,
}

/// Withdraw the consent to a package, and stop its code.
#[derive(Debug, Args)]
#[command(after_help = "\
`ganglion package allow --all` does not cover a package that you have withdrawn. To run it again,
allow it by its digest.

Examples:
  ganglion package withdraw --all")]
pub(crate) struct WithdrawArgs {
    /// Withdraw every consent, including that to the package in force
    #[arg(long, conflicts_with = "digest", required_unless_present = "digest")]
    all: bool,
    #[command(flatten)]
    target: Target,
}

#[derive(Debug, Args)]
struct Target {
    /// The package's whole digest; see `ganglion package show`
    #[arg(value_name = "DIGEST", value_parser = digest)]
    digest: Option<Digest>,
    /// Name of the node
    #[arg(long, value_name = "NAME", default_value = "default", env = "GANGLION_NODE")]
    node: String,
    /// Data directory of the node, instead of HOME/nodes/NAME
    #[arg(long, value_name = "DIR", env = "GANGLION_DATA_DIR")]
    data_dir: Option<PathBuf>,
}

/// Parses a full digest. Prefixes are rejected, because an attacker could craft a package with the
/// same prefix.
fn digest(text: &str) -> Result<Digest, &'static str> {
    Digest::from_hex(&text.trim().to_ascii_lowercase()).ok_or("must be all 64 hexadecimal digits")
}

impl Target {
    fn consent(&self) -> Consent {
        self.digest.map_or(Consent::All, Consent::Package)
    }

    fn data_dir(&self, global: &Global) -> Result<PathBuf, Failure> {
        let dir = self.data_dir.clone().map_or_else(|| global.home().node(&self.node), Ok)?;
        if dir.is_dir() {
            return Ok(dir);
        }
        let message = format!("there is no node in {}", dir.display());
        Err(Failure::input(Code::FILE_MISSING, message).with_hint(
            "Create it with `ganglion init`, or name another with --node or --data-dir.",
        ))
    }
}

pub(super) fn allow(global: &Global, args: &AllowArgs) -> Result<(), Failure> {
    let dir = args.target.data_dir(global)?;
    package::allow(&dir, args.target.consent())?;
    let Some(digest) = args.target.digest.map(|digest| digest.to_hex()) else {
        report(
            global,
            &dir,
            "This node may run the subnet's package and every upgrade, if they run confined.",
        )?;
        output::note(
            "Note: a validator with its own worker still stops scoring at each upgrade, until you \
             run `ganglion package allow DIGEST`. A package that runs unconfined needs that too.",
        );
        return Ok(());
    };
    if running_packages(&dir)
        .is_some_and(|known| known.all().all(|package| package.digest != digest))
    {
        output::note("Note: the subnet has no current or proposed package with this digest.");
    }
    report(global, &dir, &format!("This node may run package {digest}."))
}

pub(super) fn withdraw(global: &Global, args: &WithdrawArgs) -> Result<(), Failure> {
    let dir = args.target.data_dir(global)?;
    package::withdraw(&dir, args.target.consent())?;
    let text = match args.target.digest {
        Some(digest) => format!("This node may not run package {}.", digest.to_hex()),
        None => "This node may not run any package.".into(),
    };
    report(global, &dir, &text)
}

/// Queries the packages of the node in `dir`. Returns `None` if it is not running.
fn running_packages(dir: &Path) -> Option<SubnetPackages> {
    let address = reachable(ganglion_api::announced(dir)?);
    Client::new(&address.to_string()).ok()?.package().ok()
}

fn report(global: &Global, dir: &Path, text: &str) -> Result<(), Failure> {
    if !global.json {
        return output::print(&format!("{text}\n"));
    }
    output::print_json(&output::tagged("ganglion/package-consent/1", Consents::read(dir)?))
}
