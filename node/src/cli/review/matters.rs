//! What `ganglion review` shows: revisions, and validators that ask to be admitted.

use std::fmt::Write as _;
use std::mem::take;

use ganglion_api::Client;
use ganglion_api::package::SubnetPackages;
use ganglion_api::seats::{SeatRow, Seats};
use ganglion_api::states::Confinement;
use ganglion_api::types::{RevisionRow, Revisions, Status};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::text::line;
use ganglion_types::package::PackageId;
use ganglion_types::{Digest, Hotkey, Manifest, TaskParams, Tracks};
use serde::Serialize;

use super::unknown;
use crate::cli::common::api::short;
use crate::cli::common::clock::EpochClock;
use crate::cli::output;
use crate::cli::steps::signing::lead_warning::revision_text;
use crate::cli::steps::subnet::tracks;
use crate::cli::steps::voting::admission::approved;
use crate::cli::steps::voting::diff::{self, Diff};
use crate::cli::steps::voting::revisions::{self, changes, support};
use crate::cli::steps::voting::task_params::{self, from_json};

/// A diff is printed in pieces of this size.
const PRINTED_BYTES: usize = 64 << 10;
/// The most lines of a diff in JSON, all of which are in memory at once.
const JSON_LINES: usize = 500_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Stage {
    Proposed,
    Decided,
    InForce,
}

enum Change {
    /// The task params before and after, which name the packages.
    Upgrade(TaskParams, TaskParams),
    /// Only the tracks change, under these task params.
    Tracks(TaskParams),
    /// Parameters, as text.
    Other(String),
}

/// One revision, as it concerns this node.
pub(super) struct Matter {
    pub(super) id: u64,
    pub(super) stage: Stage,
    /// Whether this node's validator has approved it or, once it is decided, voted to undo it.
    pub(super) has_voted: bool,
    pub(super) may_vote: bool,
    /// Whether this node may run its package.
    pub(super) is_allowed: bool,
    /// How its code would run on this node, once the node has read it.
    confinement: Option<Confinement>,
    /// Whether its code is unread, or loses the confinement of the code in force.
    pub(super) needs_care: bool,
    heading: String,
    change: Change,
    /// The tracks that it sets, and their difference as text.
    tracks: Option<(Tracks, String)>,
    /// The warning that it, or undoing it, would restart trials or end a lead.
    warning: Option<String>,
}

pub(super) struct Matters {
    pub(super) revisions: Vec<Matter>,
    pub(super) is_member: bool,
    seats: Seats,
}

impl Matters {
    pub(super) fn read(client: &Client, status: &Status) -> Result<Self, Failure> {
        let report = client.revisions()?;
        let clock = EpochClock::of(status);
        let current = client.parameters()?.task_params;
        let current = current.as_ref().map(from_json).transpose()?.unwrap_or_default();

        let table = tracks::in_force(client)?;
        let between = |from: &Tracks, to: Tracks| {
            let text = tracks::describe(from, &to);
            (to, text)
        };

        let mut all = Vec::new();
        if let Some(last) = &report.last_upgrade {
            let former = from_json(&last.former_task_params)?;
            let restored = Some(tracks::restored(&table, last)?).filter(|it| *it != table);
            let tracks = restored.map(|restored| match last.returns_at {
                Some(_) => between(&table, restored),
                None => between(&restored, table.clone()),
            });
            let change = match last.returns_at {
                _ if former == current => Change::Tracks(former),
                Some(_) => Change::Upgrade(current.clone(), former),
                None => Change::Upgrade(former, current.clone()),
            };
            let heading = revisions::last_upgrade(last, clock);
            all.push(Matter { tracks, ..Matter::new(last.id, Stage::InForce, heading, change) });
        }
        for row in &report.revisions {
            let tracks = tracks::proposed(&report, row.id)?.map(|to| between(&table, to));
            let change = match (&row.task_params, &tracks) {
                (Some(params), _) => Change::Upgrade(current.clone(), from_json(params)?),
                (None, Some(_)) => Change::Tracks(current.clone()),
                (None, None) => Change::Other(changes(client, row)?),
            };
            let stage = if row.decided_at.is_some() { Stage::Decided } else { Stage::Proposed };
            let heading = heading(row, &report, clock);
            all.push(Matter { tracks, ..Matter::new(row.id, stage, heading, change) });
        }

        let rows = client.metagraph()?.rows;
        let own = rows.iter().find(|row| row.hotkey == status.hotkey);
        let coldkey = own.filter(|row| row.permit && row.stake_rao.0 > 0).map(|row| &row.coldkey);
        // A subnet without a package has no such route.
        let packages = client.package().unwrap_or_default();
        for matter in &mut all {
            matter.add_votes(&report, coldkey);
            matter.add_package(&packages);
            matter.add_warning(client, &report);
        }
        Ok(Self { revisions: all, is_member: coldkey.is_some(), seats: client.seats()? })
    }

    pub(super) fn revision(&self, id: u64) -> Result<&Matter, Failure> {
        let found = self.revisions.iter().find(|matter| matter.id == id);
        found.ok_or_else(|| {
            unknown(format!("revision {id} is not pending, and cannot be undone")).with_hint(
                "`ganglion review` lists what is open. Correct an older upgrade with a new one: see \
                 docs/guides/repair-an-upgrade.md.",
            )
        })
    }

    fn waiting(&self) -> impl Iterator<Item = &SeatRow> {
        self.seats.seats.iter().filter(|row| !row.admitted)
    }

    /// Returns the uid and a description of each validator that asks to be admitted.
    pub(super) fn candidates(&self) -> Vec<(u16, String)> {
        let describe = |row: &SeatRow| {
            let hotkey = line(&row.hotkey);
            let support = approved(&self.seats, row);
            format!(
                "Uid {} asks to validate, with the hotkey {hotkey}. {support} of the stake approve.",
                row.uid
            )
        };
        self.waiting().map(|row| (row.uid, describe(row))).collect()
    }

    pub(super) fn candidate(&self, uid: u16) -> Result<Hotkey, Failure> {
        let hotkey =
            self.waiting().find(|row| row.uid == uid).and_then(|row| row.hotkey.parse().ok());
        hotkey.ok_or_else(|| {
            Failure::input(
                Code::RULE_NOT_VALIDATOR,
                format!("uid {uid} does not ask to be admitted"),
            )
            .with_hint("Run `ganglion review` to list what is open.")
        })
    }

    pub(super) fn json(&self, client: &Client) -> MattersJson<'_> {
        MattersJson {
            revisions: self.revisions.iter().map(|matter| matter.json(client)).collect(),
            candidates: self.waiting().collect(),
        }
    }
}

fn heading(row: &RevisionRow, report: &Revisions, clock: EpochClock) -> String {
    let id = row.id;
    if row.decided_at.is_some() {
        return format!(
            "Revision {id} is decided, and takes effect from {}.",
            clock.from(row.effective)
        );
    }
    format!(
        "Revision {id} is proposed by {}. It {}.",
        short(&row.proposer),
        support(row.support_rao, report)
    )
}

impl Matter {
    const fn new(id: u64, stage: Stage, heading: String, change: Change) -> Self {
        Self {
            id,
            stage,
            has_voted: false,
            may_vote: false,
            is_allowed: false,
            confinement: None,
            needs_care: false,
            heading,
            change,
            tracks: None,
            warning: None,
        }
    }

    fn add_package(&mut self, packages: &SubnetPackages) {
        let Some(digest) = self.digest().map(|digest| digest.to_hex()) else { return };
        let own = packages.all().find(|package| package.digest == digest);
        self.is_allowed = own.is_some_and(|package| package.allowed);
        self.confinement = own.and_then(|package| package.confinement.clone());

        let before = packages.current.as_ref().and_then(|package| package.confinement.as_ref());
        self.needs_care = match &self.confinement {
            Some(Confinement::Unconfined) => before != Some(&Confinement::Unconfined),
            known => known.is_none(),
        };
    }

    fn add_warning(&mut self, client: &Client, report: &Revisions) {
        let subject = if self.stage == Stage::InForce { "undoing it" } else { "this revision" };
        let found = report.lead_risks.iter().find(|risky| risky.id == self.id);
        self.warning = found.map(|risky| revision_text(client, subject, &risky.risks));
    }

    /// Notes who has voted. `coldkey` is that of this node's validator, if it has a seat.
    fn add_votes(&mut self, report: &Revisions, coldkey: Option<&String>) {
        let row = report.revisions.iter().find(|row| row.id == self.id);
        let mut approvals = row.iter().flat_map(|row| &row.approvals);
        let revocable = report.revocable.iter().find(|row| row.id == self.id);
        self.has_voted = match self.stage {
            Stage::Proposed => approvals.any(|voter| Some(&voter.coldkey) == coldkey),
            _ => revocable.zip(coldkey).is_some_and(|(row, key)| row.voters.contains(key)),
        };

        let is_open = self.stage == Stage::Proposed || revocable.is_some();
        self.may_vote = is_open && coldkey.is_some() && !self.has_voted;
        if let Some(row) = revocable.filter(|row| row.support_rao.0 > 0) {
            let _ = write!(self.heading, " Undoing it {}.", support(row.support_rao, report));
        }
        if self.has_voted {
            self.heading += " You have voted.";
        }
    }

    /// Returns the task params that the revision sets.
    pub(super) const fn params(&self) -> Option<&TaskParams> {
        match &self.change {
            Change::Upgrade(_, to) => Some(to),
            Change::Tracks(..) | Change::Other(_) => None,
        }
    }

    /// Returns the params, and any new tracks, with which the revision can be run.
    pub(super) fn to_play(&self) -> Option<(&TaskParams, Option<&Tracks>)> {
        match &self.change {
            Change::Upgrade(_, params) | Change::Tracks(params) => {
                Some((params, self.tracks.as_ref().map(|(tracks, _)| tracks)))
            }
            Change::Other(_) => None,
        }
    }

    /// Returns the subnet with this revision's task params and tracks.
    pub(super) fn applied_to(&self, in_force: &Manifest) -> Manifest {
        let mut manifest = in_force.clone();
        let (params, tracks) = self.to_play().unzip();
        manifest.task.params = params.cloned();
        if let Some(tracks) = tracks.flatten() {
            manifest.extensions.tracks.tracks = tracks.clone();
        }
        manifest
    }

    pub(super) fn digest(&self) -> Option<Digest> {
        Some(PackageId::of(self.params()?)?.digest)
    }

    fn tracks_text(&self) -> String {
        self.tracks.as_ref().map_or_default(|(_, text)| format!("tracks\n{text}"))
    }

    fn diff(&self, client: &Client) -> Result<Diff, Failure> {
        let Change::Upgrade(from, to) = &self.change else { return Ok(Diff::default()) };
        let [old, new] = [from, to].map(PackageId::of);
        if old == new {
            return Ok(Diff::default());
        }
        Ok(Diff::of(diff::download(client, old)?, diff::download(client, new)?))
    }

    /// Prints the revision, with at most `limit` lines of its diff.
    pub(super) fn print(&self, client: &Client, limit: usize) -> Result<(), Failure> {
        let mut text = format!("{}\n", line(&self.heading));
        if let Some(warning) = &self.warning {
            let _ = writeln!(text, "  warning  {}", warning.replace("\n  ", "\n           "));
        }
        if self.tracks.is_some() {
            let _ = write!(text, "  changes  {}", self.tracks_text());
        }
        let (from, to) = match &self.change {
            Change::Upgrade(from, to) => (from, to),
            Change::Tracks(_) => return output::print(&text),
            Change::Other(changes) => return output::print(&format!("{text}  changes  {changes}")),
        };

        let _ = writeln!(text, "  params   {}", task_params::params_change(from, to, 11));
        let Ok(diff) = self.diff(client) else {
            text += "  code     CANNOT BE READ: this node lacks the package, or it is invalid. Do not \
                     approve it yet;\n           `ganglion package show` says why.\n";
            return output::print(&text);
        };
        let _ = writeln!(text, "  code     {}", diff.summary(11));
        if let unread @ [_, ..] = &diff.unread()[..] {
            let names = unread.join(", ");
            let _ = writeln!(text, "  UNREAD   {names}: binary or large, and could be code");
        }
        text += match &self.confinement {
            Some(Confinement::Unconfined) if self.needs_care => {
                "  runs     UNCONFINED, which is new: it could read this node's keys\n"
            }
            Some(Confinement::Unconfined) => {
                "  runs     unconfined: it can read this node's keys\n"
            }
            Some(Confinement::Partly) => "  runs     partly confined\n",
            Some(Confinement::Confined) => "  runs     confined\n",
            Some(Confinement::Newer(_)) => "  runs     in a way that this release does not know\n",
            None => "",
        };

        diff.show(limit, |shown| {
            let _ = writeln!(text, "    {shown}");
            if text.len() < PRINTED_BYTES { Ok(()) } else { output::print(&take(&mut text)) }
        })?;
        output::print(&text)
    }

    /// Warns of what no diff could show, for a voter who has asked for none.
    pub(super) fn warn_of_unread(&self, client: &Client) {
        if let unread @ [_, ..] = &self.diff(client).unwrap_or_default().unread()[..] {
            let names = unread.join(", ");
            output::note(&format!("Warning: `review` cannot show {names}, which could be code."));
        }
    }

    pub(super) fn json(&self, client: &Client) -> MatterJson<'_> {
        let changes = match &self.change {
            Change::Upgrade(from, to) => task_params::params_change(from, to, 0) + "\n",
            Change::Tracks(_) => String::new(),
            Change::Other(changes) => changes.clone(),
        } + &self.tracks_text();
        let diff = self.diff(client).ok();
        let lines = diff.as_ref().map(|diff| {
            let mut lines = Vec::new();
            let Ok(()) = diff.show(JSON_LINES, |shown| {
                lines.push(shown.to_owned());
                Ok::<_, !>(())
            });
            lines
        });
        MatterJson {
            id: self.id,
            stage: self.stage,
            has_voted: self.has_voted,
            may_vote: self.may_vote,
            package: self.digest().map(|digest| digest.to_hex()),
            allowed: self.is_allowed,
            confinement: self.confinement.as_ref(),
            changes: changes.trim_end().into(),
            lead_warning: self.warning.as_deref(),
            diff: lines,
            unread: diff.map(|diff| diff.unread()),
        }
    }
}

#[derive(Serialize)]
pub(super) struct MattersJson<'a> {
    revisions: Vec<MatterJson<'a>>,
    candidates: Vec<&'a SeatRow>,
}

#[derive(Serialize)]
pub(super) struct MatterJson<'a> {
    id: u64,
    stage: Stage,
    has_voted: bool,
    may_vote: bool,
    package: Option<String>,
    allowed: bool,
    confinement: Option<&'a Confinement>,
    changes: String,
    lead_warning: Option<&'a str>,
    diff: Option<Vec<String>>,
    unread: Option<Vec<String>>,
}

/// Returns whether a revision that was pending has left the ledger before its first epoch, or
/// without its params being in force.
pub(super) fn is_cancelled(
    client: &Client,
    before: &Revisions,
    after: &Revisions,
    id: u64,
) -> Result<bool, Failure> {
    let Some(row) = before.revisions.iter().find(|row| row.id == id) else {
        return Ok(false);
    };
    let now = client.parameters()?;
    let has_missed = row.task_params.is_some() && row.task_params != now.task_params;
    let is_gone = after.revisions.iter().all(|row| row.id != id);
    Ok(is_gone && (after.epoch < row.effective || has_missed))
}
