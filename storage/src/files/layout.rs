//! The one table of a node's files: what a backup, a move, a relaunch and a check do with each
//! (`docs/spec/storage.md`). A file that it does not list is never copied or moved.

use std::path::{Path, PathBuf};

/// Whether and how a backup copies a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Backup {
    /// It is secret, must not continue from a copy, or can be made again.
    Never,
    /// Together with the other files of the history, as of one moment.
    History,
    /// Together with the worker's other files, as of one moment.
    Worker,
    /// On its own.
    Alone,
}

/// How a file reaches a node's new machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Move {
    /// In the backup, if that has it.
    Backup,
    /// In the exported slashing-protection data, which disables the old machine.
    Signing,
}

/// Where a relaunch leaves a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Relaunch {
    /// In the parent's directory.
    Parent,
    /// With the node.
    Node,
    /// With the node only if it has verified the successor, which could be anybody's otherwise.
    IfVerified,
}

/// How `db verify` and a backup check a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Check {
    /// It has no known format.
    Nothing,
    /// By the store's checksums.
    Store,
    /// Archives against their index, and the syntax of JSON.
    Content,
}

/// A kind of file or directory in a data directory.
#[derive(Clone, Copy, Debug)]
pub struct Part {
    /// Paths, separated by spaces. `#` stands for a number, and `*` for any text within a name.
    names: &'static str,
    /// Its group in `db info`; empty for a stray file.
    pub(crate) kind: &'static str,
    /// What a backup does with it.
    pub backup: Backup,
    /// What a move does with it.
    pub moves: Move,
    /// What a relaunch does with it.
    pub relaunch: Relaunch,
    /// How it is checked.
    pub check: Check,
}

type Columns = (Backup, Move, Relaunch, Check);

const fn part(kind: &'static str, columns: Columns, names: &'static str) -> Part {
    let (backup, moves, relaunch, check) = columns;
    Part { names, kind, backup, moves, relaunch, check }
}

/// The first row that matches counts.
#[rustfmt::skip]
const PARTS: &[Part] = {
    use Backup::{Alone, History, Never, Worker};
    use Check::{Content, Nothing, Store};
    use Move::{Backup as Copied, Signing};
    use Relaunch::{IfVerified, Node, Parent};
    &[
        part("certificate log", (History, Copied, Parent, Store),
            "certificates.log certificates-#.log milestones backfill"),
        part("tables", (History, Copied, Parent, Store), "results eras"),
        part("tables", (Never, Copied, Parent, Store), "state state.journal"),
        part("snapshots", (History, Copied, Parent, Store), "snapshots"),
        part("forks", (History, Copied, Parent, Store), "fork-#"),
        // Backups of earlier releases may have these.
        part("", (History, Copied, Node, Nothing), "certificates*.log fork-*"),
        part("unfinished", (Never, Copied, Parent, Nothing), "certificates.mended"),

        part("watermark", (Never, Signing, Parent, Store), "watermark retired signer"),
        part("agreement log", (Never, Signing, Parent, Store), "agreement-#.log"),
        part("local", (Never, Signing, Parent, Store), "local-sealed local-voted local-resumed"),
        part("local", (Alone, Signing, Parent, Store), "local-scores local-weights"),
        part("local", (Alone, Copied, Parent, Store), "local-retention"),
        part("local", (Never, Copied, Parent, Store), "local-* jump.json"),
        part("local", (Alone, Copied, Parent, Content),
            "service-factors.json scorer-records.json scorer-records reports"),
        part("anchors", (Never, Copied, Parent, Nothing), "anchors"),

        part("worker", (Never, Copied, Node, Nothing), "submissions/unpacked"),
        part("worker", (Alone, Copied, IfVerified, Content), "submissions packages/memory.json"),
        part("worker", (Alone, Copied, Node, Content), "packages/archives"),
        part("worker", (Worker, Copied, Node, Nothing), "worker"),
        part("worker", (Never, Copied, Node, Nothing), "packages home answers"),

        part("prizes", (Never, Copied, Node, Nothing), "prizes/referee.key"),
        part("prizes", (Alone, Copied, Node, Content), "prizes"),

        part("settings", (Alone, Copied, IfVerified, Content), "package-consent.json"),
        part("settings", (Alone, Copied, Node, Content),
            "node.toml last-run.json role track python working-directory coldkey joined.json \
             proposed.json relaunched.json relaunched-as api-keys.json api-key-usage.json \
             audit.token"),
        // A backup has the manifest that the settings name, wherever that is.
        part("settings", (Never, Copied, Node, Nothing),
            "subnet.toml api.addr api.token api-keys.lock settings.lock ssh successor.toml \
             successor.json successor.rejected testnet-node testnet-conduct.json \
             network-faults.json network-faults.applied"),
        part("lock", (Never, Copied, Node, Nothing), "lock"),
        part("ballast", (Never, Copied, Node, Nothing), "ballast"),
        part("log", (Never, Copied, Node, Nothing), "log last-error"),
    ]
};

impl Part {
    /// Finds the part that a path within a data directory belongs to.
    #[must_use]
    pub fn of(path: &Path) -> Option<&'static Self> {
        let has_path = |pattern: &str| {
            let mut names = path.iter().map(|name| name.to_string_lossy());
            pattern.split('/').all(|part| names.next().is_some_and(|name| matches(part, &name)))
        };
        PARTS.iter().find(|part| part.names.split(' ').any(has_path))
    }

    /// Lists the groups of all parts, with repetitions.
    pub(crate) fn kinds() -> impl Iterator<Item = &'static str> {
        PARTS.iter().map(|part| part.kind).filter(|kind| !kind.is_empty())
    }

    /// Lists the paths that only a verified successor inherits.
    pub fn entrusted() -> impl Iterator<Item = &'static str> {
        let parts = PARTS.iter().filter(|part| part.relaunch == Relaunch::IfVerified);
        parts.flat_map(|part| part.names.split(' '))
    }
}

fn matches(pattern: &str, name: &str) -> bool {
    let Some((prefix, suffix)) = pattern.split_once(['#', '*']) else { return pattern == name };
    let middle = name.strip_circumfix(prefix, suffix);
    let is_number = |text: &str| !text.is_empty() && text.bytes().all(|it| it.is_ascii_digit());
    middle.is_some_and(|middle| pattern.contains('*') || is_number(middle))
}

/// Returns the directory in which a relaunch leaves the data of the subnet with this id.
#[must_use]
pub fn parent_dir(data_dir: &Path, subnet: &[u8; 32]) -> PathBuf {
    data_dir.join(format!("parent-{}", ganglion_types::hex(&subnet[..6])))
}

/// Whether this is the directory in which a relaunch has left a parent subnet's data.
#[must_use]
pub fn is_parent_dir(name: &str) -> bool {
    let id = name.strip_prefix("parent-");
    id.is_some_and(|id| id.len() == 12 && id.bytes().all(|byte| byte.is_ascii_hexdigit()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_row_is_hidden_by_an_earlier_one() {
        for part in PARTS {
            for name in part.names.split(' ') {
                let name = name.replace('#', "1").replace('*', "x");
                let found = Part::of(name.as_ref()).unwrap();
                assert_eq!(found.names, part.names, "{name}");
            }
        }
        assert!(Part::of("notes.txt".as_ref()).is_none());
        assert!(Part::of("agreement-x.log".as_ref()).is_none());
    }
}
