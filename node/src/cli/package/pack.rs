//! `ganglion package pack`, and the packing behind `subnet new --package` and `subnet revise --package`.

use std::path::PathBuf;

use clap::Args;
use ganglion_base::exit::Failure;
use ganglion_base::text::line;
use serde::Serialize;

use crate::cli::steps::project::publishing::{checked, summary};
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

#[derive(Serialize)]
struct Report<'a> {
    digest: String,
    size: u64,
    files: &'a [String],
    left_out: &'a [String],
    saved: Option<String>,
}

pub(super) fn run(global: &Global, args: &PackArgs) -> Result<(), Failure> {
    let packed = checked(global, &args.dir)?;
    let saved = args.save.then(|| packed.save(global.home().path())).transpose()?;
    let saved = saved.map(|path| path.display().to_string());
    if global.json {
        let report = Report {
            digest: packed.id().digest.to_hex(),
            size: packed.id().size,
            files: &packed.selection.files,
            left_out: &packed.selection.left_out,
            saved,
        };
        return output::print_json(&output::tagged("ganglion/packed/1", report));
    }
    let saved = saved.map_or_default(|path| format!("Saved as {}.\n", line(&path)));
    output::print(&format!("{}{saved}", summary(&packed, usize::MAX)))
}
