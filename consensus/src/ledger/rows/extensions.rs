//! The rows of the leader, submissions, records, links, seats and eras. They share the chain table, under key
//! prefixes.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::extensions::{MILLION, RECORD_VALUE_BYTES, is_record_name};
use ganglion_types::history::EraRow;
use ganglion_types::{Coldkey, Digest, Epoch, Extensions, Hotkey, Uid, limits, proto};

use super::super::contest::outage::Outage;
use super::super::contest::{
    ExitReason, FORMER_LEADERS_MAX, HeatExit, Lead, RecentScore, Reign, Streak, Submission,
    SubmissionStatus, Tally, TrialScores, WinningEntry,
};
use super::super::eras::Eras;
use super::super::links::Link;
use super::super::records::Record;
use super::super::revocation::Revocations;
use super::super::seats::Seat;
use super::super::state::State;
use super::super::tracks::{TrackRows, TrackState};
use super::keys::Key;
use super::values::Value;
use super::{Cell, Rows, StateError, Table};

const LEAD: u8 = 3;
const SUBMISSION: u8 = 4;
const RECORD: u8 = 5;
const LINK: u8 = 6;
const SEAT: u8 = 7;
const OPEN_ERA: u8 = 8;
const ERA: u8 = 9;
const TRACKS: u8 = 10;
const PROPOSED_TRACKS: u8 = 11;
const PLACEMENT: u8 = 12;
const LATER_LEAD: u8 = 13;
const UPGRADE: u8 = 14;
const REVOCATION: u8 = 15;

/// The key of an optional row in the chain table.
pub(super) enum ExtensionKey {
    Lead,
    Submission(Uid),
    Record(Uid, String),
    Link(Hotkey),
    Seat(Uid),
    OpenEra,
    /// A closed era, by its first epoch.
    Era(u64),
    Tracks,
    /// The tracks of a pending revision, by its number.
    ProposedTracks(u64),
    Placement(Uid),
    /// The lead of a track after the first, by its id.
    LaterLead(u8),
    Upgrade,
    /// The votes to revoke a revision, by its number.
    Revocation(u64),
}

impl ExtensionKey {
    pub(super) fn parse(key: &[u8]) -> Option<Self> {
        match key.split_first()? {
            (&LEAD, []) => Some(Self::Lead),
            (&SUBMISSION, uid) => Uid::from_key(uid).map(Self::Submission),
            (&RECORD, rest) => {
                let (uid, name) = rest.split_first_chunk::<2>()?;
                let name = std::str::from_utf8(name).ok().filter(|name| is_record_name(name))?;
                Some(Self::Record(Uid::from_key(uid)?, name.to_owned()))
            }
            (&LINK, hotkey) => Hotkey::from_slice(hotkey).map(Self::Link),
            (&SEAT, uid) => Uid::from_key(uid).map(Self::Seat),
            (&OPEN_ERA, []) => Some(Self::OpenEra),
            (&ERA, first) => u64::from_key(first).map(Self::Era),
            (&TRACKS, []) => Some(Self::Tracks),
            (&PROPOSED_TRACKS, number) => u64::from_key(number).map(Self::ProposedTracks),
            (&PLACEMENT, uid) => Uid::from_key(uid).map(Self::Placement),
            (&LATER_LEAD, [track]) => Some(Self::LaterLead(*track)),
            (&UPGRADE, []) => Some(Self::Upgrade),
            (&REVOCATION, number) => u64::from_key(number).map(Self::Revocation),
            _ => None,
        }
    }

    fn to_bytes(&self) -> Vec<u8> {
        match self {
            Self::Lead => vec![LEAD],
            Self::Submission(uid) => [&[SUBMISSION][..], &uid.to_key()].concat(),
            Self::Record(uid, name) => [&[RECORD][..], &uid.to_key(), name.as_bytes()].concat(),
            Self::Link(hotkey) => [&[LINK][..], hotkey.as_bytes()].concat(),
            Self::Seat(uid) => [&[SEAT][..], &uid.to_key()].concat(),
            Self::OpenEra => vec![OPEN_ERA],
            Self::Era(first) => [&[ERA][..], &first.to_be_bytes()].concat(),
            Self::Tracks => vec![TRACKS],
            Self::ProposedTracks(number) => [&[PROPOSED_TRACKS][..], &number.to_key()].concat(),
            Self::Placement(uid) => [&[PLACEMENT][..], &uid.to_key()].concat(),
            Self::LaterLead(track) => vec![LATER_LEAD, *track],
            Self::Upgrade => vec![UPGRADE],
            Self::Revocation(number) => [&[REVOCATION][..], &number.to_key()].concat(),
        }
    }

    pub(super) fn show(&self) -> String {
        match self {
            Self::Lead => "the leader".into(),
            Self::Submission(uid) => format!("the submission of uid {uid}"),
            Self::Record(uid, name) => format!("record {name} of uid {uid}"),
            Self::Link(hotkey) => format!("the link of {hotkey}"),
            Self::Seat(uid) => format!("the seat of uid {uid}"),
            Self::OpenEra => "the open era".into(),
            Self::Era(first) => format!("the era from epoch {first}"),
            Self::Tracks => "the tracks".into(),
            Self::ProposedTracks(number) => format!("the tracks of revision {number}"),
            Self::Placement(uid) => format!("the track of uid {uid}"),
            Self::LaterLead(track) => format!("the leader of track {track}"),
            Self::Upgrade => "the last upgrade".into(),
            Self::Revocation(number) => format!("the votes to revoke revision {number}"),
        }
    }

    pub(super) fn error(&self, rule: &'static str) -> StateError {
        StateError::Row { table: Table::Chain, key: self.to_bytes(), rule }
    }
}

/// Collects the decoded extension rows while a state is being loaded.
#[derive(Default)]
pub(super) struct ExtensionRows {
    pub(super) lead: Lead,
    pub(super) submissions: BTreeMap<Uid, Submission>,
    pub(super) records: BTreeMap<(Uid, String), Record>,
    pub(super) links: BTreeMap<Hotkey, Link>,
    pub(super) seats: BTreeMap<Uid, Seat>,
    pub(super) eras: Eras,
    pub(super) tracks: TrackRows,
    pub(super) revocations: Revocations,
}

impl ExtensionRows {
    pub(super) fn put(&mut self, key: ExtensionKey, bytes: &[u8]) -> Result<(), &'static str> {
        match key {
            ExtensionKey::Lead
            | ExtensionKey::LaterLead(_)
            | ExtensionKey::Placement(_)
            | ExtensionKey::Revocation(_)
            | ExtensionKey::Seat(_)
                if bytes.is_empty() =>
            {
                return Err("is empty");
            }
            ExtensionKey::Lead => self.lead = Value::from_bytes(bytes)?,
            ExtensionKey::Submission(uid) => {
                self.submissions.insert(uid, Value::from_bytes(bytes)?);
            }
            ExtensionKey::Record(uid, name) => {
                self.records.insert((uid, name), Value::from_bytes(bytes)?);
            }
            ExtensionKey::Link(hotkey) => {
                self.links.insert(hotkey, Value::from_bytes(bytes)?);
            }
            ExtensionKey::Seat(uid) => {
                self.seats.insert(uid, Value::from_bytes(bytes)?);
            }
            ExtensionKey::OpenEra => self.eras.open = Some(Value::from_bytes(bytes)?),
            ExtensionKey::Era(first) => {
                let era = EraRow::from_bytes(bytes)?;
                if era.first != first {
                    return Err("starts with another epoch");
                }
                self.eras.push_closed(era);
            }
            ExtensionKey::Tracks => self.tracks.set_table(Value::from_bytes(bytes)?),
            ExtensionKey::ProposedTracks(number) => {
                self.tracks.proposed.insert(number, Value::from_bytes(bytes)?);
            }
            ExtensionKey::Placement(uid) => {
                self.tracks.placements.insert(uid, Value::from_bytes(bytes)?);
            }
            // Rows arrive in order of key, so the tracks are known by now.
            ExtensionKey::LaterLead(track) => {
                let at = usize::from(track).checked_sub(1);
                let lead = at.and_then(|at| self.tracks.later_leads.get_mut(at));
                *lead.ok_or("belongs to no track")? = Value::from_bytes(bytes)?;
            }
            ExtensionKey::Upgrade => self.revocations.upgrade = Some(Value::from_bytes(bytes)?),
            ExtensionKey::Revocation(number) => {
                self.revocations.votes.insert(number, Value::from_bytes(bytes)?);
            }
        }
        Ok(())
    }
}

impl State {
    /// The optional rows, in ascending order of key.
    pub(super) fn extension_rows(&self) -> Rows<'_> {
        let lead = Some(&self.lead).filter(|lead| **lead != Lead::default());
        let lead = lead.map(|lead| (ExtensionKey::Lead, Cell::Lead(lead)));
        let submissions = self.submissions.iter();
        let submissions = submissions.map(|(uid, submission)| {
            (ExtensionKey::Submission(*uid), Cell::Submission(submission))
        });
        let records = self.records.iter().map(|((uid, name), record)| {
            (ExtensionKey::Record(*uid, name.clone()), Cell::Record(record))
        });
        let links = self.links.iter().map(|(of, link)| (ExtensionKey::Link(*of), Cell::Link(link)));
        let seats =
            self.seats.iter().map(|(uid, seat)| (ExtensionKey::Seat(*uid), Cell::Seat(seat)));
        let rows = lead.into_iter().chain(submissions).chain(records).chain(links).chain(seats);
        let open = self.eras.open.iter().map(|era| (ExtensionKey::OpenEra, Cell::OpenEra(era)));
        let closed =
            self.eras.closed.iter().map(|era| (ExtensionKey::Era(era.first), Cell::Era(era)));
        let rows =
            rows.chain(open).chain(closed).chain(self.track_rows()).chain(self.revocation_rows());
        Box::new(rows.map(|(key, value)| (key.to_bytes(), value)))
    }

    pub(super) fn check_extensions(&self) -> Result<(), StateError> {
        let is_vacant = |uid: &Uid| self.participant(*uid).is_none();
        for track in TrackState::all(self) {
            let lead = self.lead(track.id);
            let reigns = lead.leader.iter().chain(&lead.former).filter_map(|reign| reign.uid);
            if !reigns.chain(lead.streaks.keys().copied()).all(|uid| track.contains(uid))
                || lead.incentives.keys().chain(&lead.evaluated).any(is_vacant)
                || lead.pauses.keys().any(is_vacant)
                || lead.outages.keys().chain(lead.recent.keys()).any(is_vacant)
            {
                return Err(ExtensionKey::Lead.error("names a uid that is vacant or not a miner"));
            }
        }

        let is_competition = self.hyperparameters().extensions.competition.is_some();
        for (uid, submission) in &self.submissions {
            let is_leading = submission.status == SubmissionStatus::Leading;
            let rule = if !is_competition {
                "is in a subnet without a competition"
            } else if !self.is_miner(*uid) || submission.tallies.keys().any(is_vacant) {
                "names a uid that is vacant or not a miner"
            } else if is_leading != self.is_leader(*uid) {
                "contradicts the row of the leader"
            } else {
                continue;
            };
            return Err(ExtensionKey::Submission(*uid).error(rule));
        }

        let mut keys = BTreeSet::new();
        for (hotkey, link) in &self.links {
            if link.key.is_some_and(|key| !keys.insert(key)) {
                return Err(ExtensionKey::Link(*hotkey).error("has the key of another link"));
            }
        }

        if let Some(uid) = self.seats.keys().find(|uid| is_vacant(uid)) {
            return Err(ExtensionKey::Seat(*uid).error("belongs to a vacant uid"));
        }
        if !self.eras.are_consecutive(self.epoch()) {
            return Err(ExtensionKey::OpenEra.error("does not continue consecutive eras"));
        }

        for (uid, name) in self.records.keys() {
            if is_vacant(uid) || self.records(*uid).count() > usize::from(Extensions::RECORDS_MAX) {
                let rule = "belongs to a vacant uid, or to one with too many records";
                return Err(ExtensionKey::Record(*uid, name.clone()).error(rule));
            }
        }
        Ok(())
    }
}

fn uid(number: u32) -> Option<Uid> {
    number.try_into().ok().map(Uid::new)
}

/// Decodes an optional epoch, for which 0 means `None`.
fn epoch(number: u64) -> Option<Epoch> {
    (number > 0).then_some(Epoch::new(number))
}

// The decoders below need not reject entries that are repeated, out of order or dropped as invalid.
// Such a value re-encodes to different bytes, so `Value::from_bytes` refuses it.

impl Value for TrialScores {
    type Proto = proto::TrialScores;

    fn to_proto(&self) -> proto::TrialScores {
        proto::TrialScores { own: self.own, leader: self.leader, lead: self.lead }
    }

    fn from_proto(proto: proto::TrialScores) -> Option<Self> {
        Some(Self {
            own: proto.own.min(MILLION),
            leader: proto.leader.min(MILLION),
            lead: proto.lead,
        })
    }
}

impl Value for WinningEntry {
    type Proto = proto::WinningEntry;

    fn to_proto(&self) -> proto::WinningEntry {
        proto::WinningEntry {
            uid: self.uid.get().into(),
            author: self.author.as_bytes().to_vec(),
            size: self.size,
            submitted_at: self.submitted_at.get(),
        }
    }

    fn from_proto(proto: proto::WinningEntry) -> Option<Self> {
        Some(Self {
            uid: uid(proto.uid)?,
            author: Hotkey::from_slice(&proto.author)?,
            size: proto.size.max(1),
            submitted_at: Epoch::new(proto.submitted_at),
        })
    }
}

impl Value for Reign {
    type Proto = proto::Reign;

    fn to_proto(&self) -> proto::Reign {
        proto::Reign {
            uid: self.uid.map(|uid| uid.get().into()),
            hotkey: self.hotkey.as_bytes().to_vec(),
            since: self.since.get(),
            until: self.until.map_or(0, Epoch::get),
            lead: self.lead,
            submission: self.submission.map_or_default(|digest| digest.as_bytes().to_vec()),
            scores: self.scores.as_ref().map(Value::to_proto),
            entry: self.entry.as_ref().map(Value::to_proto),
        }
    }

    fn from_proto(proto: proto::Reign) -> Option<Self> {
        Some(Self {
            uid: proto.uid.and_then(uid),
            hotkey: Hotkey::from_slice(&proto.hotkey)?,
            since: Epoch::new(proto.since),
            until: epoch(proto.until),
            lead: proto.lead,
            submission: Digest::from_slice(&proto.submission),
            scores: proto.scores.and_then(Value::from_proto),
            entry: proto.entry.and_then(Value::from_proto),
        })
    }
}

fn encode_outage((validator, outage): (&Uid, &Outage)) -> proto::Outage {
    proto::Outage {
        validator: validator.get().into(),
        average: outage.average,
        missed: outage.missed,
        owed: outage.owed,
        excused: outage.excused,
    }
}

fn decode_outage(proto: &proto::Outage) -> Option<(Uid, Outage)> {
    let proto::Outage { validator, average, missed, owed, excused, .. } = *proto;
    let is_valid = average <= ganglion_types::average::ONE && (missed > 0 || owed > 0);
    is_valid.then_some((uid(validator)?, Outage { average, missed, owed, excused }))
}

fn encode_recent((validator, recent): (&Uid, &RecentScore)) -> proto::RecentScore {
    proto::RecentScore {
        validator: validator.get().into(),
        average: recent.average,
        zeros: recent.zeros.into(),
    }
}

fn decode_recent(proto: &proto::RecentScore) -> Option<(Uid, RecentScore)> {
    let average = proto.average.min(MILLION);
    Some((uid(proto.validator)?, RecentScore { average, zeros: proto.zeros.try_into().ok()? }))
}

impl Value for Lead {
    type Proto = proto::LeadRow;

    fn to_proto(&self) -> proto::LeadRow {
        let streaks = self.streaks.iter().map(|(uid, streak)| proto::Streak {
            uid: uid.get().into(),
            epochs: streak.epochs.into(),
            lead: streak.lead,
        });
        let sparse = (!self.incentives.is_empty()).then(|| proto::SparseRow {
            uids: self.incentives.keys().map(|uid| uid.get().into()).collect(),
            values: self.incentives.values().copied().map(u32::from).collect(),
        });
        let pauses = self.pauses.iter();
        let pauses = pauses.map(|(uid, until)| proto::SubmissionPause {
            uid: uid.get().into(),
            until: until.get(),
        });
        proto::LeadRow {
            leader: self.leader.as_ref().map(Reign::to_proto),
            former: self.former.iter().map(Reign::to_proto).collect(),
            score: self.score,
            streaks: streaks.collect(),
            outages: self.outages.iter().map(encode_outage).collect(),
            recent: self.recent.iter().map(encode_recent).collect(),
            incentives: sparse,
            evaluated: self.evaluated.iter().map(|uid| uid.get().into()).collect(),
            pauses: pauses.collect(),
            back_pay_through: self.back_pay_through.map_or(0, Epoch::get),
        }
    }

    fn from_proto(proto: proto::LeadRow) -> Option<Self> {
        let streaks = proto.streaks.into_iter().filter(|streak| streak.epochs > 0).map(|streak| {
            Some((
                uid(streak.uid)?,
                Streak { epochs: streak.epochs.try_into().ok()?, lead: streak.lead },
            ))
        });
        let proto::SparseRow { uids, values } = proto.incentives.unwrap_or_default();
        let incentives = uids.into_iter().zip(values).filter(|(_, value)| *value > 0);
        let incentives = incentives.map(|(of, value)| Some((uid(of)?, value.try_into().ok()?)));
        let pauses = proto.pauses.iter().map(|pause| uid(pause.uid).zip(epoch(pause.until)));
        let former = proto.former.into_iter().take(FORMER_LEADERS_MAX).map(Reign::from_proto);
        Some(Self {
            leader: proto.leader.and_then(Reign::from_proto).filter(|reign| reign.uid.is_some()),
            former: former.collect::<Option<_>>()?,
            score: proto.score.filter(|score| *score <= MILLION),
            streaks: streaks.collect::<Option<_>>()?,
            outages: proto.outages.iter().map(decode_outage).collect::<Option<_>>()?,
            recent: proto.recent.iter().map(decode_recent).collect::<Option<_>>()?,
            incentives: incentives.collect::<Option<_>>()?,
            evaluated: proto.evaluated.into_iter().map(uid).collect::<Option<_>>()?,
            pauses: pauses.collect::<Option<_>>()?,
            back_pay_through: epoch(proto.back_pay_through),
        })
    }
}

fn exit_reasons() -> impl Iterator<Item = (u32, ExitReason)> {
    (1..=u32::MAX).zip(ExitReason::ALL.iter().copied())
}

impl Value for HeatExit {
    type Proto = proto::HeatExit;

    fn to_proto(&self) -> proto::HeatExit {
        proto::HeatExit {
            reason: exit_reasons().find(|entry| entry.1 == self.reason).map_or(0, |entry| entry.0),
            place: self.place.into(),
            entries: self.entries.into(),
        }
    }

    fn from_proto(proto: proto::HeatExit) -> Option<Self> {
        Some(Self {
            reason: exit_reasons().find(|entry| entry.0 == proto.reason)?.1,
            place: proto.place.try_into().ok()?,
            entries: proto.entries.try_into().ok()?,
        })
    }
}

fn statuses() -> impl Iterator<Item = (u32, SubmissionStatus)> {
    (1..=u32::MAX).zip(SubmissionStatus::ALL.iter().copied())
}

impl Value for Submission {
    type Proto = proto::SubmissionRow;

    fn to_proto(&self) -> proto::SubmissionRow {
        let tallies = self.tallies.iter().map(|(uid, tally)| proto::Tally {
            validator: uid.get().into(),
            epochs: tally.epochs.into(),
            sum: tally.sum,
            own: tally.own,
            leader: tally.leader,
            squares: tally.squares,
            rounds_won: tally.rounds_won.into(),
            rounds_lost: tally.rounds_lost.into(),
        });
        proto::SubmissionRow {
            author: self.author.as_bytes().to_vec(),
            commitment: self.commitment.as_bytes().to_vec(),
            size: self.size,
            submitted_at: self.submitted_at.get(),
            status: statuses().find(|entry| entry.1 == self.status).map_or(0, |entry| entry.0),
            starts: self.starts.map_or(0, Epoch::get),
            epochs: self.epochs.into(),
            lead: self.lead,
            decided_at: self.decided_at.map_or(0, Epoch::get),
            tallies: tallies.collect(),
            scores: self.scores.as_ref().map(Value::to_proto),
            leader_failures: self.leader_failures.into(),
            second_trial: self.is_second_trial,
            unproven_score: self.unproven_score,
            previous_score: self.previous_score,
            kept_as_winner: self.is_kept_as_winner,
            exit: self.exit.as_ref().map(Value::to_proto),
        }
    }

    fn from_proto(proto: proto::SubmissionRow) -> Option<Self> {
        let tallies = proto.tallies.into_iter().filter(|tally| tally.epochs > 0).map(|tally| {
            let proto::Tally { sum, own, leader, squares, .. } = tally;
            let epochs = tally.epochs.try_into().ok()?;
            let rounds_won = tally.rounds_won.try_into().ok()?;
            let rounds_lost = tally.rounds_lost.try_into().ok()?;
            let read = Tally { epochs, sum, own, leader, squares, rounds_won, rounds_lost };
            Some((uid(tally.validator)?, read))
        });
        Some(Self {
            author: Hotkey::from_slice(&proto.author)?,
            commitment: Digest::from_slice(&proto.commitment)?,
            size: Some(proto.size).filter(|size| *size > 0)?,
            submitted_at: Epoch::new(proto.submitted_at),
            status: statuses().find(|entry| entry.0 == proto.status)?.1,
            starts: epoch(proto.starts),
            epochs: proto.epochs.try_into().ok()?,
            lead: proto.lead,
            decided_at: epoch(proto.decided_at),
            tallies: tallies.collect::<Option<_>>()?,
            scores: proto.scores.and_then(Value::from_proto),
            leader_failures: proto.leader_failures.try_into().ok()?,
            is_second_trial: proto.second_trial,
            unproven_score: proto.unproven_score,
            previous_score: proto.previous_score,
            is_kept_as_winner: proto.kept_as_winner,
            exit: proto.exit.and_then(Value::from_proto),
        })
    }
}

impl Value for Record {
    type Proto = proto::RecordRow;

    fn to_proto(&self) -> proto::RecordRow {
        proto::RecordRow { value: self.value.clone(), epoch: self.epoch.get() }
    }

    fn from_proto(proto: proto::RecordRow) -> Option<Self> {
        let is_valid = (1..=RECORD_VALUE_BYTES).contains(&proto.value.len());
        is_valid.then_some(Self { value: proto.value, epoch: Epoch::new(proto.epoch) })
    }
}

impl Value for Link {
    type Proto = proto::LinkRow;

    fn to_proto(&self) -> proto::LinkRow {
        let bytes = self.key.map_or_default(|key| key.as_bytes().to_vec());
        proto::LinkRow { key: bytes, epoch: self.epoch.get() }
    }

    fn from_proto(proto: proto::LinkRow) -> Option<Self> {
        Some(Self { key: Hotkey::from_slice(&proto.key), epoch: epoch(proto.epoch)? })
    }
}

impl Value for Seat {
    type Proto = proto::SeatRow;

    fn to_proto(&self) -> proto::SeatRow {
        proto::SeatRow {
            heard: self.heard.map_or(0, Epoch::get),
            admitted: self.admitted,
            approvals: self.approvals.iter().map(|coldkey| coldkey.as_bytes().to_vec()).collect(),
            restakes: self.restakes,
        }
    }

    fn from_proto(proto: proto::SeatRow) -> Option<Self> {
        let approvals = proto.approvals.iter().take(limits::COMMITTEE);
        Some(Self {
            heard: epoch(proto.heard),
            admitted: proto.admitted,
            approvals: approvals.map(|bytes| Coldkey::from_slice(bytes)).collect::<Option<_>>()?,
            restakes: proto.restakes,
        })
    }
}
