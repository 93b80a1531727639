//! Keeps each coldkey's newest payout note, also after the record that carried it has ended.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use ganglion_base::files;
use ganglion_chain::prize::Note;
use ganglion_consensus::ledger::State;
use ganglion_types::{Coldkey, Uid};

/// The most coldkeys whose notes are kept, and the most chains of each.
const COLDKEYS_MAX: usize = 16_384;
const CHAINS_MAX: usize = 4;
const FILE_BYTES_MAX: u64 = 64 << 20;

/// The payout notes that a node has seen.
#[derive(Debug, Default)]
pub struct Notes {
    /// Each uid's record, and the note in it.
    records: BTreeMap<Uid, (Vec<u8>, Option<Note>)>,
    /// The notes of participants, and of those who were. Anyone can invent other coldkeys.
    kept: BTreeMap<Coldkey, Vec<Note>>,
    /// The coldkeys that a prize owes or has paid. Their notes are never dropped.
    earners: BTreeSet<Coldkey>,
    is_changed: bool,
}

impl Notes {
    /// The file that stores the text from [`Self::take_changes`].
    pub const FILE: &str = "notes.txt";

    /// Reads a node's stored notes. Each line is signed, so damage loses only that line.
    #[must_use]
    pub fn load(data_dir: &Path) -> Self {
        let bytes =
            files::read_bytes(&super::setup::prize_file(data_dir, Self::FILE), FILE_BYTES_MAX);
        Self::read(&String::from_utf8_lossy(&bytes.unwrap_or_default()))
    }

    fn read(text: &str) -> Self {
        let mut all = Self::default();
        text.lines().filter_map(|line| line.parse().ok()).for_each(|note| all.keep(note));
        Self { is_changed: false, ..all }
    }

    /// Takes the notes from the records of a state.
    pub fn follow(&mut self, state: &State) {
        let mut before = std::mem::take(&mut self.records);
        for (uid, _) in state.participants() {
            let Some((_, record)) = state.records(uid).find(|(name, _)| *name == Note::RECORD)
            else {
                continue;
            };
            let known = before.remove(&uid).filter(|(value, _)| *value == record.value);
            let parse = || str::from_utf8(&record.value).ok()?.parse().ok();
            self.records.insert(uid, known.unwrap_or_else(|| (record.value.clone(), parse())));
        }
        if self.records.is_empty() {
            return;
        }

        let members: BTreeSet<_> = state.participants().map(|(_, it)| it.coldkey).collect();
        for note in self.carried().collect::<Vec<_>>() {
            let is_known =
                self.kept.contains_key(&note.coldkey) || self.earners.contains(&note.coldkey);
            if is_known || members.contains(&note.coldkey) {
                self.keep(note);
            }
        }

        if self.kept.len() > COLDKEYS_MAX {
            let is_spare = |key: &Coldkey| !members.contains(key) && !self.earners.contains(key);
            let spare = self.kept.iter().filter(|(key, _)| is_spare(key));
            let mut spare: Vec<_> = spare.map(|(key, notes)| (notes[0].serial, *key)).collect();
            spare.sort_unstable();
            for (_, key) in spare.iter().take(self.kept.len() - COLDKEYS_MAX) {
                self.kept.remove(key);
            }
        }
    }

    /// A note from the future would outrank every correction until then.
    fn is_timely(note: &Note) -> bool {
        note.serial <= ganglion_base::units::now_ms().saturating_add(Note::CLOCK_SLACK_MS)
    }

    fn carried(&self) -> impl Iterator<Item = Note> {
        self.records.values().filter_map(|(_, note)| *note).filter(Self::is_timely)
    }

    fn keep(&mut self, note: Note) {
        let own = self.kept.entry(note.coldkey).or_default();
        if own.iter().all(|old| old.chain_id != note.chain_id || note.is_newer_than(old)) {
            own.retain(|old| old.chain_id != note.chain_id);
            own.push(note);
            own.sort_by_key(|note| std::cmp::Reverse(note.serial));
            own.truncate(CHAINS_MAX);
            self.is_changed |= own.contains(&note);
        }
    }

    /// Marks coldkeys as having earned a prize, and takes the `offered` notes that are theirs.
    pub fn add_earners(&mut self, coldkeys: &[Coldkey], offered: impl Iterator<Item = Note>) {
        self.earners.extend(coldkeys);
        let all = offered.filter(Self::is_timely).chain(self.carried());
        for note in all.filter(|note| self.earners.contains(&note.coldkey)).collect::<Vec<_>>() {
            self.keep(note);
        }
    }

    /// Returns the newest kept note of a coldkey for a chain.
    #[must_use]
    pub fn newest(&self, coldkey: &Coldkey, chain_id: u64) -> Option<Note> {
        self.kept.get(coldkey)?.iter().find(|note| note.chain_id == chain_id).copied()
    }

    /// Returns the newest note of every coldkey and chain, including those that are only carried.
    #[must_use]
    pub fn all(&self) -> BTreeMap<Coldkey, Vec<Note>> {
        let mut all = Self { kept: self.kept.clone(), ..Self::default() };
        self.carried().for_each(|note| all.keep(note));
        all.kept
    }

    /// Returns the kept notes, one in each line, if they have changed since the last call.
    pub fn take_changes(&mut self) -> Option<String> {
        let lines = || self.kept.values().flatten().map(|note| format!("{note}\n")).collect();
        std::mem::take(&mut self.is_changed).then(lines)
    }
}

#[cfg(test)]
mod tests {
    use ganglion_chain::prize::Account;
    use ganglion_types::{Body, Item, Manifest, Operation, RegistryOp};

    use super::*;
    use crate::fixture::{self, hotkey, key};

    fn genesis() -> State {
        let mut manifest = Manifest::clone(fixture::genesis(true).manifest());
        manifest.hyperparameters.extensions.records_per_uid = 4;
        State::genesis(manifest.into()).unwrap()
    }

    /// Returns a note of the miner's coldkey, or with another `signer`, of a stranger's.
    fn note(signer: u8, account: u8, serial: u64) -> Note {
        Note::sign(&key(signer), 1, Account([account; 20]), serial)
    }

    fn publish(state: &mut State, notes: &mut Notes, carrier: u8, value: &str) {
        let uid = state.uid_of(&hotkey(carrier)).unwrap();
        let record = Operation::SetRecord { name: Note::RECORD.into(), value: value.into() };
        let op = RegistryOp {
            signer: *hotkey(carrier).as_bytes(),
            nonce: state.participant(uid).unwrap().nonce,
            valid_until: state.next_epoch(),
            operation: record,
        };
        let item = Item::sign(*state.subnet(), Body::RegistryOp(op), &key(carrier));
        *state = State::clone(&fixture::close(state, vec![item]).state);
        notes.follow(state);
    }

    #[test]
    fn no_old_forged_or_future_note_replaces_the_newest_even_after_a_restart() {
        let (mut state, mut notes) = (genesis(), Notes::default());
        let newest = note(103, 2, 20);
        publish(&mut state, &mut notes, 3, &newest.to_string());
        publish(&mut state, &mut notes, 3, "");
        let mut notes = Notes::read(&notes.take_changes().unwrap());

        let forged = newest.to_string().replace(":20:", ":30:");
        for text in [note(103, 1, 10).to_string(), forged, note(103, 3, u64::MAX).to_string()] {
            publish(&mut state, &mut notes, 1, &text);
            assert_eq!(notes.all()[&newest.coldkey], [newest]);
        }
        assert_eq!(notes.take_changes(), None);
    }

    #[test]
    fn a_strangers_note_is_kept_only_once_it_has_earned() {
        let (mut state, mut notes) = (genesis(), Notes::default());
        let [old, new, other] = [note(50, 1, 10), note(50, 2, 20), note(51, 3, 30)];
        publish(&mut state, &mut notes, 1, &old.to_string());
        assert_eq!((notes.newest(&old.coldkey, 1), notes.all().len()), (None, 1));

        notes.add_earners(&[old.coldkey], [new, other].into_iter());
        assert_eq!([old, other].map(|it| notes.newest(&it.coldkey, 1)), [Some(new), None]);
    }
}
