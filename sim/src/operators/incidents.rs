//! A validator that the quorum needs moves to another machine, or loses what it has signed.

use std::error::Error;
use std::sync::Arc;

use ganglion_persist::moved_values;
use ganglion_storage::files::disk::Disk as _;
use ganglion_storage::files::faulty::{Crash, FaultyDisk};
use ganglion_storage::{AdoptError, LOCAL_LOG, SigningHistory, open_history_on};
use ganglion_subnet::Input;
use ganglion_subnet::participant::resume_mark;
use ganglion_types::proto::request::Request;
use ganglion_types::proto::response::Response;
use ganglion_types::{Epoch, Hotkey};

use super::RESUME_WITHIN;
use crate::checkers::is_quorum;
use crate::host::home;
use crate::plan::EPOCH_MS;
use crate::random::Random;
use crate::simulation::Simulation;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Incident {
    /// The key moves to an empty machine, or to one with a backup of the history.
    Move {
        has_backup: bool,
    },
    /// The key moves with a file of release 0.3.0, which lacks the agreement log.
    OldMove,
    /// The history is exported, and the move cancelled.
    Reinstate,
    LostDisk,
    /// The whole directory is restored from a copy.
    Rollback,
    /// The agreement log is lost with the tables, which are rebuilt.
    LostLog,
    LostWatermark,
    /// The node starts from a backup, which has no slashing-protection data.
    Restore,
    /// The disk is lost, and the node has the setting `wait_if_empty`.
    EmptyStart,
}

impl Incident {
    /// The incidents with which a run may begin. Known seeds depend on their order.
    pub(super) const FIRST: &[(Self, &str)] = &[
        (Self::Move { has_backup: false }, "keys moved"),
        (Self::Move { has_backup: true }, "keys moved"),
        (Self::OldMove, "keys moved without their log"),
        (Self::Reinstate, "moves cancelled"),
        (Self::LostDisk, "disks lost"),
        (Self::Rollback, "disks restored from a copy"),
        (Self::LostLog, "disks repaired"),
        (Self::LostWatermark, "watermarks lost"),
    ];

    /// The incidents after which a validator waits for a peer to vouch for its history.
    pub(super) const WAITING: &[(Self, &str)] =
        &[(Self::Restore, "backups restored"), (Self::EmptyStart, "empty starts that wait")];

    const fn keeps_record(self) -> bool {
        matches!(self, Self::Move { .. } | Self::Reinstate | Self::LostWatermark)
    }
}

impl Simulation {
    /// Runs one of `kinds`, and returns whether the subnet is fit for another incident.
    pub(super) fn run_incident(
        &mut self,
        kinds: &[(Incident, &'static str)],
        random: &mut Random,
    ) -> bool {
        let (incident, event) = kinds[random.index(kinds.len())];
        let members = self.honest_members();
        let Some(&(at, _)) = random.pick(&members) else { return false };
        self.checkers.expect_outage();
        self.make_needed(at, &members);
        let backup = self.nodes[at].disk.copy();
        if incident == Incident::Restore {
            self.run_for(random.below(6), |_| false);
        }
        self.choose_moment(at, incident, random);
        if !self.violations().is_empty() || !self.is_running(at) {
            return false;
        }
        let epoch = self.nodes[at].epoch().unwrap_or(0) + 1;
        let had_voted = self.checkers.has_voted(self.hotkey(at).as_bytes(), epoch);
        self.line(at, || format!("INCIDENT {incident:?} in epoch {epoch}, voted: {had_voted}"));
        self.users.events.count(event, 1);
        self.switch_off(at);
        if !incident.keeps_record() {
            self.lose_record(at, epoch);
        }
        if incident == Incident::LostWatermark {
            // It still relays the items whose numbers the lost file had reserved.
            self.checkers.unrecorded.insert(at);
        }
        self.nodes[at].is_guided = true;
        self.nodes[at].byzantine_claim = 0;
        if let Err(error) = self.apply(at, incident, backup, random) {
            self.checkers.report("resume", format!("{incident:?} fails: {error}"));
            return false;
        }
        self.net.heal();
        self.restore_quorum(at, epoch);
        self.run_until(self.now + random.below(2 * EPOCH_MS), |_| false);
        self.switch_on(at);
        self.await_resumption(at, incident, epoch, had_voted);
        // A validator that contradicted a lost vote is slashed, and may never sign again.
        !self.checkers.equivocators(epoch).contains(self.hotkey(at).as_bytes())
    }

    /// Switches other honest members off for as long as the rest keep a quorum, but no archive.
    fn make_needed(&mut self, at: usize, members: &[(usize, u64)]) {
        let Some((dishonest, total)) = self.checkers.dishonest_stake(self.closing().get()) else {
            return;
        };
        let mut running = total - dishonest;
        for (other, stake) in members.iter().copied() {
            if other != at && !self.nodes[other].archive && is_quorum(running - stake, total) {
                running -= stake;
                self.switch_off(other);
            }
        }
    }

    /// Switches the other members on again if `epoch` needs them, because stake has moved since
    /// [`Self::make_needed`].
    fn restore_quorum(&mut self, at: usize, epoch: u64) {
        let Some((_, total)) = self.checkers.dishonest_stake(epoch) else { return };
        let (running, stopped): (Vec<_>, Vec<_>) = self
            .honest()
            .map(|(node, _)| node)
            .partition(|node| *node == at || self.is_running(*node));
        let stake = |node| self.checkers.member_stake(epoch, self.hotkey(node).as_bytes());
        if !is_quorum(running.into_iter().map(stake).sum(), total) {
            stopped.into_iter().for_each(|node| self.switch_on(node));
        }
    }

    /// Runs until a random time, or into a halt that begins with the validator's list or a vote.
    fn choose_moment(&mut self, at: usize, incident: Incident, random: &mut Random) {
        let hotkey = self.hotkey(at);
        self.run_until(self.now + random.below(2 * EPOCH_MS), |_| false);
        let Some(step) = random.below(4).checked_sub(1) else { return };
        // Cut off, it would not halt but certify epochs that only its own disk has. No procedure
        // can leave that disk behind (`docs/spec/epoch.md`, "What can still fork").
        if self.is_quorum_alone(at) {
            return;
        }
        if incident == Incident::LostLog && self.plan.seed.is_multiple_of(2) {
            // Only its watermark will show its votes.
            self.net.block(1 << at, u64::MAX, self.now + 100 * EPOCH_MS);
        }
        self.run_for(3, |sim| {
            let runner = sim.nodes[at].runner.as_ref();
            runner.is_some_and(|runner| {
                runner.participant().closing_progress().steps.get(&hotkey) >= Some(&step)
            })
        });
        // Its own messages may or may not get out, but it hears nothing more.
        let until = self.now + 100 * EPOCH_MS;
        self.net.block(u64::MAX, 1 << at, until);
        if random.permille(300) {
            self.net.block(1 << at, u64::MAX, until);
        }
        self.users.events.count("incidents in a halt", 1);
        self.run_until(self.now + random.below(2 * EPOCH_MS), |_| false);
    }

    fn is_quorum_alone(&self, at: usize) -> bool {
        let epoch = self.closing().get();
        let own = self.checkers.member_stake(epoch, self.hotkey(at).as_bytes());
        self.checkers.dishonest_stake(epoch).is_some_and(|(_, total)| is_quorum(own, total))
    }

    fn history(&self, at: usize, disk: &FaultyDisk) -> Result<SigningHistory, AdoptError> {
        let disk = Arc::new(disk.clone());
        Ok(open_history_on(disk, &home(), *self.subnet.as_bytes(), self.hotkey(at).as_bytes())?)
    }

    fn apply(
        &mut self,
        at: usize,
        incident: Incident,
        backup: FaultyDisk,
        random: &mut Random,
    ) -> Result<(), Box<dyn Error>> {
        let old = self.nodes[at].disk.clone();
        match incident {
            Incident::Move { has_backup } => {
                self.move_key(at, has_backup.then_some(backup), true, random)?
            }
            Incident::OldMove => self.move_key(at, None, false, random)?,
            Incident::Reinstate => {
                self.history(at, &old)?.retire()?;
                self.history(at, &old)?.reinstate()?;
            }
            Incident::LostDisk => self.replace_disk(at, None)?,
            Incident::Rollback => self.replace_disk(at, Some(backup))?,
            Incident::Restore => self.restore(at, Some(backup))?,
            Incident::EmptyStart => self.restore(at, None)?,
            Incident::LostLog => {
                remove(&old, |name| name.starts_with("agreement-"));
                self.nodes[at].lose_tables();
            }
            Incident::LostWatermark => remove(&old, |name| name == "watermark"),
        }
        Ok(())
    }

    pub(super) fn replace_disk(
        &mut self,
        at: usize,
        disk: Option<FaultyDisk>,
    ) -> Result<(), AdoptError> {
        self.checkers.forget_store(at);
        let node = &mut self.nodes[at];
        node.joins_from = None;
        match disk {
            Some(disk) => node.disk = disk,
            None => {
                node.disk = FaultyDisk::new();
                node.init(&self.subnet)?;
            }
        }
        Ok(())
    }

    /// Exports and imports the history, after power cuts at random points of both.
    fn move_key(
        &mut self,
        at: usize,
        backup: Option<FaultyDisk>,
        has_log: bool,
        random: &mut Random,
    ) -> Result<(), AdoptError> {
        let old = self.nodes[at].disk.clone();
        old.cut_power_at(old.operations() + random.below(12));
        let _interrupted = self.history(at, &old).map(|mut history| history.retire());
        old.crash(Crash::Seeded(random.next()));
        let mut source = self.history(at, &old)?;
        let watermark = source.to_give_away().ok_or(AdoptError::Unknown)?;
        let mut values = moved_values(&source)?;
        values.retain(|name, _| has_log || *name != LOCAL_LOG);
        source.retire()?;
        self.replace_disk(at, backup)?;
        let new = self.nodes[at].disk.clone();
        new.cut_power_at(new.operations() + random.below(40));
        let _interrupted =
            self.history(at, &new).map(|mut history| history.adopt(&watermark, &values));
        new.crash(Crash::Seeded(random.next()));
        match self.history(at, &new)?.adopt(&watermark, &values) {
            Err(AdoptError::NotLater { .. }) => Ok(()),
            other => other,
        }
    }

    /// Records the epoch in a Byzantine peer's status.
    pub(crate) fn note_claim(&mut self, at: usize, input: &Input) {
        if let Some((from, epoch)) = claim_in(input)
            && self.node_of(from).is_some_and(|peer| !peer.is_honest())
            && let Some(node) = self.nodes.get_mut(at)
        {
            node.byzantine_claim = node.byzantine_claim.max(epoch);
        }
    }

    /// Whether a running honest peer has a vote of a node in `epoch`.
    fn is_vote_shown(&self, at: usize, epoch: u64) -> bool {
        let peers =
            self.honest().filter(|(other, node)| *other != at && node.epoch() == Some(epoch - 1));
        let mut runners = peers.filter_map(|(_, node)| node.runner.as_ref());
        runners.any(|runner| {
            runner.participant().closing_progress().steps.get(&self.hotkey(at)) >= Some(&1)
        })
    }

    fn await_resumption(&mut self, at: usize, incident: Incident, epoch: u64, had_voted: bool) {
        let end = self.now + RESUME_WITHIN * EPOCH_MS;
        let is_shown = self.is_vote_shown(at, epoch);
        let is_open =
            |sim: &Self| sim.checkers.last() < epoch && sim.nodes[at].epoch() == Some(epoch - 1);
        let is_stuck = |sim: &Self| {
            let runner = sim.nodes[at].runner.as_ref();
            is_open(sim) && runner.is_some_and(|runner| runner.participant().is_mute())
        };
        // Only the operator can know that a claim is false (`docs/spec/epoch.md`, "Vouching").
        let waits = matches!(incident, Incident::Restore | Incident::EmptyStart);
        let is_misled = |sim: &Self| {
            let node = &sim.nodes[at];
            waits && is_open(sim) && !node.signing && node.byzantine_claim >= epoch
        };
        let signs = |sim: &Self| is_open(sim) && sim.nodes[at].signing;
        self.run_until(end, |sim| {
            sim.checkers.last() >= epoch || is_stuck(sim) || is_misled(sim) || signs(sim)
        });

        // A rolled-back log may have all the votes, and proves nothing if it has not.
        let has_no_record =
            matches!(incident, Incident::LostDisk | Incident::Restore | Incident::EmptyStart);
        let must_wait = had_voted && (incident == Incident::LostLog || (is_shown && has_no_record));
        let mut is_faulty = had_voted && !incident.keeps_record();
        let is_rash = |sim: &Self| must_wait && signs(sim);
        if !is_rash(self) {
            self.exceed_bound_if_faulty(at, epoch, is_faulty);
            self.run_for(4, |sim| sim.checkers.last() >= epoch || is_rash(sim));
        }
        if is_rash(self) {
            return self
                .checkers
                .report("resume", format!("node {at} resumes by itself after a vote"));
        }

        if is_stuck(self) {
            if !is_faulty && incident != Incident::OldMove {
                return self
                    .report_stall("resume", &format!("node {at} stopped signing without cause"));
            }
            is_faulty = true;
            self.command_resume(at, epoch);
        } else if is_misled(self) {
            self.users.events.count("waits prolonged by a false claim", 1);
            self.command_resume(at, epoch);
        }

        if !self.run_until(end, |sim| sim.checkers.last() >= epoch) {
            let is_withheld = self.nodes.iter().any(|node| node.epoch() >= Some(epoch));
            if is_withheld && is_faulty && self.makes_a_third(at, epoch) {
                return self.overrule_proof(at, epoch);
            }
            return self.report_stall(
                "resume",
                &format!("epoch {epoch} is not closed after {incident:?}"),
            );
        }
        let has_equivocated =
            self.checkers.equivocators(epoch).contains(self.hotkey(at).as_bytes());
        if has_equivocated && !is_faulty {
            return self.checkers.report("resume", format!("node {at} contradicts its vote"));
        }
        self.users.events.count("validators that contradicted a lost vote", has_equivocated.into());
        // A validator that is slashed leaves a quorum that the others must restore.
        (0..self.nodes.len()).for_each(|other| self.switch_on(other));
        let is_back = |sim: &Self| sim.nodes[at].signing && sim.nodes[at].epoch() > Some(epoch + 1);
        if has_equivocated || self.run_for(RESUME_WITHIN, is_back) {
            return;
        }
        if !(waits && self.overrule_claim(at) && self.run_for(RESUME_WITHIN, is_back)) {
            self.report_stall(
                "resume",
                &format!("node {at} does not sign again after {incident:?}"),
            );
        }
    }

    /// Resumes a validator that a false claim keeps waiting in a later epoch than that of its
    /// incident. Returns whether that is the case.
    fn overrule_claim(&mut self, at: usize) -> bool {
        let last = self.checkers.last();
        let node = &self.nodes[at];
        let is_misled = !node.signing && node.epoch() == Some(last) && node.byzantine_claim > last;
        if is_misled {
            self.users.events.count("waits prolonged by a false claim", 1);
            self.command_resume(at, last + 1);
        }
        is_misled
    }

    /// Follows the remedy for an epoch that only a Byzantine node has, and proves without serving it.
    fn overrule_proof(&mut self, at: usize, epoch: u64) {
        self.switch_off(at);
        for other in 0..self.nodes.len() {
            if self.nodes[other].is_honest() {
                self.switch_on(other);
            } else {
                self.switch_off(other);
            }
        }

        self.run_for(2, |_| false);
        self.command_resume(at, epoch);
        if !self.run_for(RESUME_WITHIN, |sim| sim.checkers.last() >= epoch) {
            self.report_stall("resume", &format!("the withheld epoch {epoch} is not closed"));
        }
        // A third of the stake was at fault, so the withheld cut may be another one.
        self.is_over_bound = true;
    }

    /// Counts a validator as faulty in an epoch. If that makes a third, a fork proves nothing.
    fn exceed_bound_if_faulty(&mut self, at: usize, epoch: u64, is_faulty: bool) {
        if is_faulty && self.makes_a_third(at, epoch) {
            self.checkers.only = Some(vec!["resume", "start"]);
        }
    }

    /// Whether there are Byzantine members, and they have a third of the stake with this validator.
    fn makes_a_third(&self, at: usize, epoch: u64) -> bool {
        let Some((dishonest, total)) = self.checkers.dishonest_stake(epoch) else { return false };
        let own = self.checkers.member_stake(epoch, self.hotkey(at).as_bytes());
        dishonest > 0 && (dishonest + own) * 3 >= total
    }

    /// Does what `ganglion keys history resume` does to a running node.
    pub(super) fn command_resume(&mut self, at: usize, epoch: u64) {
        self.line(at, || format!("RESUMED in epoch {epoch}"));
        self.users.events.count("validators resumed by command", 1);
        let (key, mark) = resume_mark(&self.hotkey(at), Epoch::new(epoch));
        if let Some(runner) = &mut self.nodes[at].runner
            && runner.host_mut().writer.save_local(key, &mark).is_ok()
        {
            self.feed(at, Input::Resume(Epoch::new(epoch)));
        }
    }
}

fn claim_in(input: &Input) -> Option<(&Hotkey, u64)> {
    match input {
        Input::Request { from, request, .. } => match &request.request {
            Some(Request::Status(status)) => Some((from, status.mine.as_ref()?.epoch)),
            _ => None,
        },
        Input::Response { from, response: Some(response), .. } => match &response.response {
            Some(Response::Status(status)) => Some((from, status.epoch)),
            _ => None,
        },
        _ => None,
    }
}

pub(super) fn remove(disk: &FaultyDisk, is_lost: impl Fn(&str) -> bool) {
    let files = disk.list(&home()).unwrap_or_default();
    for path in files
        .iter()
        .filter(|path| path.file_name().and_then(|name| name.to_str()).is_some_and(&is_lost))
    {
        // The simulated disk has no faults in this phase.
        let _ = disk.remove(path);
    }
    let _ = disk.sync_dir(&home());
}
