//! `ganglion db`: inspects, verifies, compacts, exports and imports a node's stored data.

mod archive;
mod compact;
pub(crate) mod info;
mod verify;

use clap::Subcommand;
use ganglion_base::exit::Failure;

use crate::cli::Global;

/// Inspect, verify and back up a node's data.
#[derive(Debug, Subcommand)]
pub(crate) enum DbCommand {
    /// Summarize a data directory: epochs, sizes, the last signed epoch and quarantined files
    #[command(after_help = "\
Changes nothing, and works while the node is running.

Examples:
  ganglion db info --node v1
  ganglion db info --data-dir /var/lib/ganglion --json")]
    Info(info::InfoArgs),
    /// Cross-check all files of a stopped node and report any damage
    #[command(after_help = "\
Reads every file, and checks that the blocks form a chain, that their signatures are valid, and that
the stored payments and state match them. It also checks the snapshots, the summaries of old epochs
and the slashing-protection data. Exits with code 1 and a hint if a check fails.

Example:
  ganglion db verify --node v1")]
    Verify(verify::VerifyArgs),
    /// Migrate the data of an older release, and shrink the state database of a stopped node
    #[command(after_help = "\
A node does both by itself: it migrates at start-up, and rewrites its database when that has grown.
Use this command to watch a long migration. It can be interrupted and repeated. Older releases
cannot open the directory afterwards.

Example:
  ganglion db compact --node v1")]
    Compact(compact::CompactArgs),
    /// Write the certified epochs of a stopped node to one file
    #[command(after_help = "\
The file is checksummed. It contains no keys or slashing-protection data, because restoring an old
copy of those is dangerous; see `ganglion keys history`.

Examples:
  ganglion db export --node v1 --out v1.archive
  ganglion db export --node v1 --out - | zstd > v1.archive.zst")]
    Export(archive::ExportArgs),
    /// Import certified epochs from an archive, verifying and executing each
    #[command(after_help = "\
Reads a file that `ganglion db export` wrote. Import it into a new data directory (`ganglion init`),
or into one that has the earlier epochs of the same history. If an import is interrupted, repeat the
command to continue it.

A validator that has already signed in a later epoch than the file's last is refused, because it
could then contradict its own votes. Start that node instead, and it fetches the missing epochs from
its peers.

Examples:
  ganglion db import --node v2 v1.archive
  zstdcat v1.archive.zst | ganglion db import --node v2 -
  ganglion db import --node v2 v1.archive --checkpoint 1280:9f0c...   if it begins with a snapshot")]
    Import(archive::ImportArgs),
}

pub(crate) fn run(global: &Global, command: &DbCommand) -> Result<(), Failure> {
    match command {
        DbCommand::Info(args) => info::run(global, args),
        DbCommand::Verify(args) => verify::run(global, args),
        DbCommand::Compact(args) => compact::run(global, args),
        DbCommand::Export(args) => archive::export(global, args),
        DbCommand::Import(args) => archive::import(global, args),
    }
}
