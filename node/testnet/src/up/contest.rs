//! Sends the submissions of a testnet under the leader rule, polls the leaderboard and checks the
//! outcome.

use std::collections::BTreeSet;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use ganglion_api::competition::{Leaderboard, show_percent};
use ganglion_api::states::EntryStatus;
use ganglion_api::types::EpochDetail;
use ganglion_api::{Client, show_progress, show_true_lead};
use ganglion_base::units;
use ganglion_types::extensions::Rules;
use tokio::task::JoinSet;

use crate::fleet::Fleet;
use crate::observe::{Life, Observation};
use crate::process;
use crate::screen::Screen;
use crate::spec::{Entry, Role};
use crate::table::{self, name_of};

/// The timeout for validators to fetch one submission is this many epochs plus [`SUBMIT_TIME`].
const SUBMIT_EPOCHS: u32 = 10;
const SUBMIT_TIME: Duration = Duration::from_secs(600);

/// The leaderboard of one track, or of a subnet without tracks.
struct Board {
    /// ` of track NAME`, or empty.
    of: String,
    is_active: bool,
    board: Leaderboard,
}

fn fetch_boards(api: &str) -> Option<Vec<Board>> {
    let client = Client::new(api).ok()?;
    let tracks = crate::tracks::ask(api)?;
    if tracks.is_empty() {
        let board = client.competition(None).ok()?;
        return Some(vec![Board { of: String::new(), is_active: true, board }]);
    }

    let boards = tracks.iter().map(|track| {
        let name = &track.rule.name;
        let board = client.competition(Some(name)).ok()?;
        Some(Board { of: format!(" of track {name}"), is_active: track.rule.share_ppm > 0, board })
    });
    boards.collect()
}

pub(super) struct Contest {
    entries: Vec<Entry>,
    /// Number of entries whose submission has started.
    started: usize,
    /// The running `submit` commands, each of which yields a line to print.
    submitting: JoinSet<String>,
    polling: JoinSet<Option<Vec<Board>>>,
    boards: Vec<Board>,
    /// Hotkey and epoch of each lost trial and change of leader that was already printed.
    printed: BTreeSet<(String, u64)>,
}

impl Contest {
    pub(super) fn new(entries: Vec<Entry>) -> Self {
        Self {
            entries,
            started: 0,
            submitting: JoinSet::new(),
            polling: JoinSet::new(),
            boards: Vec::new(),
            printed: BTreeSet::new(),
        }
    }

    pub(super) fn advance(&mut self, fleet: &Arc<Fleet>, screen: &mut Screen) {
        if let Some(Ok(line)) = self.submitting.try_join_next() {
            screen.note(&line);
        }

        let seen = fleet.seen();
        if let Some(Ok(Some(boards))) = self.polling.try_join_next() {
            for board in &boards {
                self.print_changes(board, &seen, screen);
            }
            self.boards = boards;
        }

        let is_due = |entry: &&Entry| {
            let node = seen.node(&entry.node);
            let status = node.and_then(|node| node.status.as_ref());
            units::now_ms() >= seen.genesis_ms
                && seen.newest() + 1 >= entry.submit_at
                && (status.is_some() || node.is_none_or(|node| node.life != Life::Running))
        };
        let has_joined = |entry: &Entry| {
            seen.node(&entry.node).is_none_or(|node| {
                node.record.from_genesis || node.status.iter().any(|status| status.uid.is_some())
            }) && !fleet.history().unplaced.contains(&entry.node)
        };
        // A miner that joins late does not hold back those below it.
        self.entries[self.started..].sort_by_key(|entry| !has_joined(entry));
        let next = self.entries.get(self.started).filter(|entry| has_joined(entry)).filter(is_due);
        if let Some(entry) = next.filter(|next| self.may_submit(next, &seen)) {
            screen.note(&format!("{} submits {}", entry.node, entry.path.display()));
            self.submitting.spawn(submit(Arc::clone(fleet), entry.clone(), self.has_heats()));
            self.started += 1;
        }

        let newest = seen.newest();
        if !self.polling.is_empty() || self.has_seen(newest) {
            return;
        }
        let mut running = seen.nodes.iter().filter(|node| node.life == Life::Running);
        if let Some(node) = running.find(|node| node.held.contains_key(&newest)) {
            let api = node.record.api();
            self.polling.spawn_blocking(move || fetch_boards(&api));
        }
    }

    fn has_heats(&self) -> bool {
        self.boards.iter().any(|own| own.board.rules >= Rules::V6.number())
    }

    /// Returns whether `next` may follow the last entry, so that they are recorded in file order.
    /// It joins an entry that waits for a heat only if the file gives both the same epoch, or
    /// expects that one to lose. Otherwise it could take a lead that the other is meant to have.
    fn may_submit(&self, next: &Entry, seen: &Observation) -> bool {
        let can_be_joined = |last: &Entry| {
            let hotkey = seen.node(&last.node).map(|node| &node.record.hotkey);
            let mut waiting = self.boards.iter().flat_map(|own| &own.board.queue);
            let is_simultaneous = last.submit_at > 1 && last.submit_at == next.submit_at;
            (is_simultaneous || last.expect.as_deref() == Some("lost"))
                && waiting.any(|row| Some(&row.hotkey) == hotkey)
        };
        self.submitting.is_empty()
            || (self.has_heats() && self.entries[..self.started].last().is_some_and(can_be_joined))
    }

    /// Returns whether the leaderboard was fetched at or after `epoch`.
    pub(super) fn has_seen(&self, epoch: u64) -> bool {
        self.boards.first().is_some_and(|first| first.board.epoch >= epoch)
    }

    fn print_changes(
        &mut self,
        Board { of, board, .. }: &Board,
        seen: &Observation,
        screen: &mut Screen,
    ) {
        if let Some(leader) = &board.leader
            && self.printed.insert((leader.hotkey.clone(), leader.since))
        {
            let lead = show_true_lead(leader.scores.as_ref(), leader.lead_ppm, board.margin_ppm);
            let by = format!(", ahead by {lead}");
            let by = if leader.lead_ppm > 0 { by.as_str() } else { "" };
            let name = name_of(seen, &leader.hotkey);
            screen.note(&format!("{name} took the lead{of} in epoch {}{by}", leader.since));
        }
        for lost in board.decided.iter().filter(|submission| submission.status == EntryStatus::Lost)
        {
            if self.printed.insert((lost.hotkey.clone(), lost.decided_at)) {
                let lead = show_true_lead(lost.scores.as_ref(), lost.lead_ppm, board.margin_ppm);
                let name = name_of(seen, &lost.hotkey);
                let epoch = lost.decided_at;
                screen.note(&format!(
                    "{name} lost its trial in epoch {epoch}, with a lead of {lead}"
                ));
            }
        }
    }

    /// Renders the leader and challengers, for display below the live table.
    pub(super) fn standings(&self, seen: &Observation) -> String {
        let active = self.boards.iter().filter(|board| board.is_active);
        active.map(|board| Self::standings_of(board, seen)).collect()
    }

    fn standings_of(Board { of, board, .. }: &Board, seen: &Observation) -> String {
        let mut text = match &board.leader {
            Some(leader) => format!(
                "leader{of}: {} since epoch {}; margin {}\n",
                name_of(seen, &leader.hotkey),
                leader.since,
                show_percent(board.margin_ppm)
            ),
            None => format!("leader{of}: none yet, so the miners' pay is burned\n"),
        };
        for challenger in board.challengers.iter().take(3) {
            let lead =
                show_true_lead(challenger.scores.as_ref(), challenger.lead_ppm, board.margin_ppm);
            let lead = format!(", lead {lead}");
            let lead =
                if challenger.epochs > 0 && board.leader.is_some() { lead.as_str() } else { "" };
            let name = name_of(seen, &challenger.hotkey);
            let progress = show_progress(board, challenger);
            let verdict = challenger
                .estimate
                .as_ref()
                .map(|estimate| format!("; verdict estimated in {}", estimate.likely));
            text += &format!(
                "challenger: {name}, epochs counted: {progress}{lead}{}\n",
                verdict.unwrap_or_default()
            );
        }
        let more = board.challengers.len().saturating_sub(3);
        if board.competition.is_some() && (more > 0 || !board.queue.is_empty()) {
            text += &format!("other entries: {more} on trial, {} waiting\n", board.queue.len());
        }
        text
    }

    /// Returns a message for each `expect` field that the run did not meet.
    pub(super) fn failures(&self, seen: &Observation) -> Vec<String> {
        let failure = |entry: &Entry| {
            let name = &entry.node;
            let expected = entry.expect.as_ref()?;
            let hotkey = &seen.node(name)?.record.hotkey;
            let mut decided = self.boards.iter().flat_map(|own| &own.board.decided);
            let verdict = decided.find(|submission| submission.hotkey == *hotkey);
            let status = verdict.map_or("undecided", |submission| submission.status.name());
            let paid = seen.paid(hotkey, u64::MAX);
            if status != expected {
                let why = verdict.map_or(": its trial needs more --epochs", |_| "");
                Some(format!("the submission of {name} is {status}, but should be {expected}{why}"))
            } else {
                (status == "lost" && paid > 0)
                    .then(|| format!("{name} lost, but was paid {} units", table::units(paid)))
            }
        };
        self.entries.iter().filter_map(failure).collect()
    }
}

/// Describes the miners' pay for an epoch's summary line.
pub(super) fn describe_pay(seen: &Observation, detail: &EpochDetail) -> String {
    let is_miner = |hotkey: &str| {
        seen.by_hotkey(hotkey).is_none_or(|node| node.record.role != Role::Validator)
    };
    let paid = detail.rows.iter().filter(|row| row.paid_rao.0 > 0 && is_miner(&row.hotkey));
    paid.max_by_key(|row| row.paid_rao).map_or_else(
        || "no miner was paid, and the miners' part was burned".to_owned(),
        |row| {
            let name = name_of(seen, &row.hotkey);
            let paid = table::units(row.paid_rao.0);
            format!("{name} earned {paid} units under the leader rule")
        },
    )
}

async fn submit(fleet: Arc<Fleet>, entry: Entry, has_heats: bool) -> String {
    let name = &entry.node;
    let mut command = process::command(&fleet.ganglion, &fleet.layout);
    // A test round would only delay the entry, which is submitted whatever its result.
    command.args(["submit", "--skip-test", "--node", name]).arg(&entry.path);
    command.stdin(Stdio::null()).kill_on_drop(true);
    let limit = SUBMIT_TIME + Duration::from_millis(fleet.seen().epoch_ms) * SUBMIT_EPOCHS;
    // An entry is sealed for as long as the heat before it runs.
    let limit = if has_heats { Duration::MAX } else { limit };
    let why = match tokio::time::timeout(limit, command.output()).await {
        Ok(Ok(output)) if output.status.success() => {
            let has_stopped = entry.stop_when_fetched && fleet.stop(name, false).await.is_ok();
            let stopped = if has_stopped { "; its node is stopped" } else { "" };
            return format!("the validators have the submission of {name}{stopped}");
        }
        Ok(Ok(output)) => process::error_text(&output.stderr),
        Ok(Err(error)) => error.to_string(),
        Err(_) => format!("it was not fetched within {} s", limit.as_secs()),
    };
    format!("the submission of {name} failed: {why}")
}
