//! `ganglion backup` (`docs/spec/storage.md`, "Backups").

use std::io::IsTerminal as _;
use std::path::PathBuf;

use clap::Args;
use ganglion_admin::backup::{self, Created};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::Access;
use ganglion_base::text;
use ganglion_base::units::show_bytes;

use crate::cli::common::meter::Meter;
use crate::cli::common::stopped_node::NodeArgs;
use crate::cli::{Global, output};

/// Back up a running or stopped node to one file
#[derive(Debug, Args)]
#[command(after_help = "\
The file has the manifest, settings, history, known peers, package, submissions and the worker's
saved state, and after a relaunch the parent's history. It has no keys and no slashing-protection
data. Keep it private: settings can contain credentials.

The node's data is checked as it is copied. If it is damaged, this still writes the backup, but
exits with 1; --force then keeps the last undamaged one as FILE.undamaged. It warns of a worker's
file that never stops changing.

Examples:
  ganglion backup --node v1 --out v1.backup
  docker compose exec -T node ganglion backup --out - > node.backup")]
pub(crate) struct BackupArgs {
    /// The file to write; - for standard output, which moves the report to standard error
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
    /// Replace the file if it exists
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn run(global: &Global, args: &BackupArgs) -> Result<(), Failure> {
    let (config, manifest) = args.node.resolve(global)?;
    let out = output::file_or_stdout(&args.out, Access::Private, args.force)?;
    if out.file().is_terminal() {
        return Err(Failure::input(Code::USAGE, "a terminal would damage the backup").with_hint(
            "Redirect the output. Give `docker compose exec` -T, and `kubectl exec` no -t.",
        ));
    }

    let created = backup::create(&config, manifest.subnet_id(), out, &args.out, &mut Meter::new())?;
    report(global, &created)?;
    require_undamaged(&created, &args.node)
}

/// Fails after damage, so that a script does not replace a good backup with this one.
fn require_undamaged(created: &Created, node: &NodeArgs) -> Result<(), Failure> {
    if created.damage.is_empty() {
        return Ok(());
    }
    let failure = Failure::check(Code::DAMAGED, "the backup was written, but it is damaged");
    Err(failure.with_hint(format!(
        "Keep your earlier backups. Stop the node, run `ganglion recover {}`, start it, let it \
         fetch what it lost, and back up again.",
        node.flag()
    )))
}

fn report(global: &Global, created: &Created) -> Result<(), Failure> {
    if !created.unsettled.is_empty() {
        let names = created.unsettled.join(", ");
        warn(&format!("these files never stopped changing, and may be inconsistent: {names}"));
        output::note("  help: If the worker needs them, back up the stopped node.");
    }

    if !created.damage.is_empty() {
        warn_of_damage("the node's data is damaged, and so is this backup", &created.damage);
        if let Some(kept) = &created.kept {
            output::note(&format!("An earlier backup is kept as {kept}."));
        }
    }

    if global.json {
        return output::print_json_line(&output::tagged(backup::SCHEMA, created));
    }
    let last =
        if created.damage.is_empty() { "The last epoch is" } else { "It was checked up to epoch" };
    output::print(&format!(
        "Backed up {} files, {}. {last} {}. Keep a copy of your keys as well.\n",
        created.files,
        show_bytes(created.bytes),
        created.epoch
    ))
}

pub(super) fn warn(message: &str) {
    output::note(&format!("Warning: {}.", text::line(message)));
}

pub(super) fn warn_of_damage(heading: &str, findings: &[String]) {
    output::note(&format!("Warning: {heading}:"));
    for finding in findings.iter().take(backup::LISTED_MAX + 1) {
        output::note(&format!("  {}", text::line(&format!("{finding:.300}"))));
    }
}
