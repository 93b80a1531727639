//! The flags with which `dev` and `worker check` name an entry to compare with.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use ganglion_api::Client;
use ganglion_api::competition::{LeaderRow, Leaderboard};
use ganglion_base::exit::Failure;
use ganglion_base::units::parse_ms;
use ganglion_package::scratch;
use ganglion_play::{Comparison, Rival, RivalFiles, Target, require_entry};
use tempfile::TempDir;

use crate::cli::output;
use crate::cli::steps::entering::download::download;

/// How long the download of the leader may stall.
const DOWNLOAD_STALL_TIMEOUT: Duration = Duration::from_secs(60);
const WITHOUT_LEADER: &str = "Use --against PATH to compare with an entry that you have, such as \
    the subnet's baseline, or omit --leader to check your submission alone.";

/// Flags that compare the user's submission with another.
#[derive(Debug, Default, Args)]
#[group(skip)]
pub(crate) struct RivalArgs {
    /// Compare with the current leader on the same tasks; needs a running node
    #[arg(long, group = "rival", requires = "submission")]
    pub(crate) leader: bool,
    /// Compare with this file, directory or downloaded .tar on the same tasks
    #[arg(long, value_name = "PATH", group = "rival", requires = "submission")]
    pub(crate) against: Option<PathBuf>,
    /// How long to compare at most; the first round always finishes
    #[arg(long, value_name = "DURATION", default_value = "15s", value_parser = parse_ms)]
    #[arg(requires = "rival")]
    compare_time: u64,
}

/// The downloaded leader of each track, which `dev` keeps from one edit to the next.
#[derive(Default)]
pub(crate) struct Leaders(RefCell<BTreeMap<Option<String>, Downloaded>>);

struct Downloaded {
    commitment: Option<String>,
    dir: TempDir,
}

impl RivalArgs {
    /// Returns what follows the score of a submission that was run alone.
    pub(crate) fn closing_text(&self) -> String {
        let advice = if self.leader {
            "It was not compared with the leader. --against PATH compares it with any entry that you have."
        } else {
            "To find out whether it is better than another entry, add --leader or --against PATH."
        };
        format!("\n{advice}\n{}", Comparison::CAVEAT)
    }

    /// Fails if the user's entry or the one of `--against` is missing. Call it before anything is
    /// installed, so that a typo costs no time.
    pub(crate) fn require_files(&self, own: &Path) -> Result<(), Failure> {
        require_entry(own)?;
        self.against.as_deref().map_or(Ok(()), require_entry)
    }

    /// Returns the entry that the flags name, if there is one. `--leader` needs a `client`.
    pub(crate) fn find(
        &self,
        client: Option<&Client>,
        track: Option<&str>,
        leaders: &Leaders,
    ) -> Result<Option<Rival>, Failure> {
        let rival = |files, leader: Option<LeaderRow>| Rival {
            files,
            lead_epochs: leader.map_or(0, |leader| leader.epochs),
            time: Duration::from_millis(self.compare_time),
        };

        if let Some(path) = &self.against {
            // Without the leader's age, the comparison uses the margin of a new lead.
            let leader = client.and_then(|client| board_of(client, track).ok()?.leader);
            return Ok(Some(rival(RivalFiles::Given(path.clone()), leader)));
        }
        if !self.leader {
            return Ok(None);
        }
        let Some(client) = client else { return Ok(None) };
        let Some(leader) = board_of(client, track)?.leader else {
            output::note("There is no leader, so your submission is checked alone.");
            return Ok(None);
        };
        let dir = leaders.download(client, track, &leader);
        let dir = dir.map_err(|failure| failure.with_hint(WITHOUT_LEADER))?;
        Ok(Some(rival(RivalFiles::Leader(dir), Some(leader))))
    }

    /// Returns the score that beats the track's leader, if that is known.
    pub(crate) fn target(&self, client: &Client, track: Option<&str>) -> Option<Target> {
        let board = board_of(client, track).ok().filter(|board| board.leader.is_some())?;
        let time = Duration::from_millis(if self.leader { self.compare_time } else { 0 });
        Some(Target { score_ppm: board.score_to_beat?.score_ppm, time })
    }
}

fn board_of(client: &Client, track: Option<&str>) -> Result<Leaderboard, Failure> {
    Ok(client.competition(track)?)
}

impl Leaders {
    /// Returns the directory with the leader's files, which are downloaded unless they are there.
    fn download(
        &self,
        client: &Client,
        track: Option<&str>,
        leader: &LeaderRow,
    ) -> Result<PathBuf, Failure> {
        let mut all = self.0.borrow_mut();
        let key = track.map(str::to_owned);
        if let Some(known) = all.get(&key).filter(|it| it.commitment == leader.commitment) {
            return Ok(known.dir.path().join("leader"));
        }

        let name = track.map_or("leader".into(), |name| format!("leader:{name}"));
        let dir = scratch()?;
        let files = dir.path().join("leader");
        download(client, &name, &files, DOWNLOAD_STALL_TIMEOUT)?;
        all.insert(key, Downloaded { commitment: leader.commitment.clone(), dir });
        Ok(files)
    }
}
