//! Power loss in a process that rewrites its database between single and group commits.
//!
//! A real node rewrites only databases of at least 32 MiB, so a child process of this program does
//! the writing instead.

use std::io::{self, Write as _};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;

use anyhow::{Context as _, ensure};
use ganglion_persist::{epoch_commit, restart};
use ganglion_storage::Store;

use super::{Trial, recording};
use crate::generate::{Generate, Subnet};
use crate::reopen::Identity;
use crate::specimen::Specimen;

/// The first argument of the recorded process; the second is its directory.
pub(crate) const COMMAND: &str = "rewriter";
/// The sizes, in epochs, of the commits between two rewrites.
const COMMITS: [usize; 4] = [1, 1, 9, 1];
/// The number of rewrites, enough to start a second results file and certificate log segment.
const REWRITES: usize = 6;

pub(super) fn run(trial: &mut Trial, points: usize) -> anyhow::Result<()> {
    let dir = trial.scratch.join("rewritten");
    Generate::small(0, false).write(&dir, &mut |_| Ok(()))?;
    let recording = trial.recorder.record(&dir, || {
        let mut command = Command::new(std::env::current_exe()?);
        trial.recorder.attach(&mut command, &dir);
        let output = command.arg(COMMAND).arg(&dir).stderr(Stdio::inherit()).output()?;
        ensure!(output.status.success(), "the writer failed: {}", output.status);
        let report = |line: &str| {
            let (when, epoch) = line.split_once(' ').context("invalid report of the writer")?;
            Ok((when.parse()?, epoch.parse()?))
        };
        String::from_utf8(output.stdout)?.lines().map(report).collect()
    })?;
    let complete = Specimen::of("rewritten", &dir, Identity::observer(&dir)?)?;
    let epochs = REWRITES * COMMITS.iter().sum::<usize>();
    ensure!(complete.served.epochs() == epochs, "the rewrites lost results");
    trial.check_growing_store("rewriting the database", &recording, &complete, u64::MAX, points)
}

/// Runs the recorded process, which prints the time and the last epoch after each commit.
pub(crate) fn write(dir: &Path) -> anyhow::Result<()> {
    let mut subnet = Subnet::new(4, 5);
    let manifest = Arc::new(subnet.manifest());
    let (mut store, found) = Store::open(dir, *manifest.subnet_id().as_bytes())?;
    let mut state = Arc::new(restart::recover(&mut store, &found, &manifest)?);
    for _ in 0..REWRITES {
        store.rewrite_database()?;
        for epochs in COMMITS {
            let mut group = Vec::new();
            for _ in 0..epochs {
                let commit = subnet.close(&state)?;
                group.push(epoch_commit(&commit));
                state = commit.state;
            }
            if epochs == 1 {
                store.commit_epoch(group.remove(0))?;
            } else {
                store.commit_epochs(group)?;
            }
            writeln!(io::stdout(), "{} {}", recording::now()?, state.epoch().get())?;
        }
    }
    Ok(())
}
