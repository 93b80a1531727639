//! Restarts a node from its files after a fault and checks that the required data survived.
//!
//! The restart uses [`ganglion::node::resume`], the node's own startup code without the network.

use std::collections::BTreeMap;
use std::fs;
use std::panic::{self, AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Once};

use anyhow::Context as _;
use ganglion::config::MANIFEST_NAME;
use ganglion::keys::{KeyKind, KeyPair, Password};
use ganglion::node::{NodeError, Resumed, resume};
use ganglion_storage::signing::watermark::RoundCut;
use ganglion_storage::{Entry, Position, SigningStatus, StoreError, Watermark};
use ganglion_testnet::layout::Layout;
use ganglion_types::Manifest;

use crate::cluster::Cluster;

/// Large files that a node recreates and that hold no required data, so copies skip them.
const NOT_COPIED: [&str; 4] = ["ballast", "probe.new", "log", "worker"];

/// The manifest and hotkey that are needed to open a node's data directory.
#[derive(Debug)]
pub(crate) struct Identity {
    pub(crate) manifest: Arc<Manifest>,
    hotkey: KeyPair,
}

impl Identity {
    pub(crate) fn of(cluster: &Cluster, at: usize) -> anyhow::Result<Self> {
        Self::in_home(&cluster.layout, &cluster.nodes[at].record.name)
    }

    /// Loads the identity of the node `name`, whose hotkey has the same name.
    pub(crate) fn in_home(layout: &Layout, name: &str) -> anyhow::Result<Self> {
        let (path, file) = layout.home().read_key(KeyKind::Hotkey, name)?;
        Self::with_key(&layout.node(name), file.open(&path, &Password::none())?)
    }

    /// Creates an identity with an unregistered key, for opening a generated history.
    pub(crate) fn observer(dir: &Path) -> anyhow::Result<Self> {
        Self::with_key(dir, KeyPair::from_seed(&[7; 32]))
    }

    fn with_key(dir: &Path, hotkey: KeyPair) -> anyhow::Result<Self> {
        let manifest = Arc::new(ganglion::manifest::load(&dir.join(MANIFEST_NAME))?);
        Ok(Self { manifest, hotkey })
    }

    /// Opens `dir`, treating a startup error or a panic on any thread as a failure.
    pub(crate) fn start(&self, dir: &Path) -> Result<Resumed, String> {
        let before = panics();
        let resumed = self.resume(dir).map_err(|panic| format!("it panicked: {panic}"))?;
        let resumed = resumed.map_err(|error| format!("the node does not start: {error}"))?;
        if panics() > before { Err("a thread panicked".into()) } else { Ok(resumed) }
    }

    /// Opens `dir` with the node's startup code. The outer error is the message of an uncaught
    /// panic.
    pub(crate) fn resume(&self, dir: &Path) -> Result<Result<Resumed, NodeError>, String> {
        let start = AssertUnwindSafe(|| resume(dir, &self.manifest, &self.hotkey));
        catch_unwind(start).map_err(|panic| {
            let text = panic.downcast_ref::<String>().cloned();
            text.or_else(|| panic.downcast_ref::<&str>().map(|text| (*text).to_owned()))
                .unwrap_or_else(|| "a panic without text".into())
        })
    }
}

/// The contents of a data directory that must survive a fault.
#[derive(Clone, Debug, Default)]
pub(crate) struct Expected {
    /// Every certified epoch, as encoded in the certificate log.
    pub(crate) bundles: BTreeMap<u64, Vec<u8>>,
    /// The signing watermark.
    pub(crate) signed: Option<Watermark>,
    /// The agreement log records that the watermark covers.
    pub(crate) records: Vec<Entry>,
}

impl Expected {
    pub(crate) fn of(resumed: &Resumed) -> anyhow::Result<Self> {
        let mut expected = Self::signed_by(resumed);
        let reader = resumed.store.reader();
        for epoch in 1..=resumed.epoch {
            let bundle =
                reader.bundle(epoch)?.with_context(|| format!("epoch {epoch} is missing"))?;
            expected.bundles.insert(epoch, bundle);
        }
        Ok(expected)
    }

    /// Records only the watermark and agreement log, without the epochs.
    pub(crate) fn signed_by(resumed: &Resumed) -> Self {
        let mut expected = Self { signed: resumed.found.watermark, ..Self::default() };
        let last = expected.signed.map_or(0, |mark| mark.last_record);
        if let SigningStatus::Whole { entries } = &resumed.found.standing {
            expected.records =
                entries.iter().filter(|entry| entry.sequence <= last).cloned().collect();
        }
        expected
    }

    pub(crate) fn last(&self) -> u64 {
        self.bundles.last_key_value().map_or(0, |(epoch, _)| *epoch)
    }

    /// Compares the first `certified` epochs after a restart. Returns how many fail with a read
    /// error.
    ///
    /// # Errors
    /// An epoch is silently missing or changed.
    pub(crate) fn check_epochs(&self, resumed: &Resumed, certified: u64) -> Result<usize, String> {
        if resumed.epoch < certified {
            return Err(format!(
                "epoch {certified} was certified, but the node resumes at {}",
                resumed.epoch
            ));
        }
        let mut unreadable = 0;
        for (epoch, bundle) in self.bundles.range(..=certified) {
            match resumed.store.reader().bundle(*epoch) {
                Ok(Some(found)) if found == *bundle => {}
                Ok(Some(_)) => return Err(format!("epoch {epoch} has changed")),
                Ok(None) => return Err(format!("epoch {epoch} was lost silently")),
                Err(_) => unreadable += 1,
            }
        }
        Ok(unreadable)
    }

    /// Checks that a restarted node cannot contradict its earlier signatures.
    ///
    /// The store itself is asked whether it permits signing, since it must refuse at and below an
    /// undecided epoch whose log is incomplete. Certified epochs, and those in which nothing was
    /// signed, are safe.
    ///
    /// # Errors
    /// The node could sign at an earlier position, sign without all its locks and records for the
    /// epoch, or reuse item sequence numbers.
    pub(crate) fn check_signing(&self, resumed: &mut Resumed) -> Result<(), String> {
        self.check_state(&SigningState::of(resumed))
    }

    fn check_state(&self, state: &SigningState) -> Result<(), String> {
        let Some(signed) = self.signed else { return Ok(()) };
        let now = state.item_seq_reserved;
        let then = signed.item_seq_reserved;
        if now < then {
            return Err(format!(
                "item numbers below {then} were reserved, but the node resumes at {now}"
            ));
        }
        let Some((mark, records)) = &state.signs else { return Ok(()) };
        if mark.position() < signed.position() {
            let now = mark.position();
            let then = signed.position();
            return Err(format!("signed at {then:?}, but resumes at {now:?}"));
        }
        let same = mark.epoch == signed.epoch;
        let locks = [(signed.locked, mark.locked), (signed.valid, mark.valid)];
        if same && locks.iter().any(|(then, now)| is_lost(*then, *now)) {
            return Err(format!("forgot a lock of epoch {}: {locks:?}", signed.epoch));
        }
        if let Some(lost) = self.records.iter().find(|entry| same && !records.contains(entry)) {
            return Err(format!("forgot record {} of epoch {}", lost.sequence, signed.epoch));
        }
        Ok(())
    }
}

/// Returns whether a locked or valid value was lost. Within an epoch, only one from a later round
/// may replace it.
fn is_lost(then: Option<RoundCut>, now: Option<RoundCut>) -> bool {
    let Some(then) = then else { return false };
    now.is_none_or(|now| now.round < then.round || (now.round == then.round && now.cut != then.cut))
}

/// The signing state that a node recovered at startup.
#[derive(Debug)]
struct SigningState {
    /// The watermark at which signing resumes, with that epoch's records. `None` if the store
    /// forbids signing.
    signs: Option<(Watermark, Vec<Entry>)>,
    item_seq_reserved: u64,
}

impl SigningState {
    fn of(resumed: &mut Resumed) -> Self {
        let found = &resumed.found;
        let known = match &found.standing {
            SigningStatus::Whole { entries } => entries.clone(),
            SigningStatus::MuteThrough { .. } | SigningStatus::MuteUnknown => Vec::new(),
        };
        let of = found.watermark.map(|mark| mark.epoch);
        let item_seq_reserved = found.item_seq_reserved;
        let store = &mut resumed.store;
        // Probe the store with the lowest position. Only `Mute` means that it forbids signing; it
        // also refuses a position that it has passed.
        let mute = matches!(store.persist(Position::default()), Err(StoreError::Mute { .. }));
        let watermark = if mute { None } else { store.watermark().copied() };
        let signs = watermark.map(|mark| {
            let records = if of == Some(mark.epoch) { known } else { Vec::new() };
            (mark, records)
        });
        Self { signs, item_seq_reserved }
    }
}

/// Copies a data directory recursively, except for [`NOT_COPIED`].
pub(crate) fn copy(from: &Path, to: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let name = entry.file_name();
        let target = to.join(entry.file_name());
        if NOT_COPIED.iter().any(|skipped| name == *skipped) {
            continue;
        }
        if entry.file_type()?.is_dir() {
            copy(&entry.path(), &target)?;
        } else {
            fs::copy(entry.path(), target)?;
        }
    }
    Ok(())
}

/// Removes a directory if it exists.
pub(crate) fn remove(dir: &Path) -> std::io::Result<()> {
    match fs::remove_dir_all(dir) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

static PANICS: AtomicUsize = AtomicUsize::new(0);

/// Starts counting panics on all threads, except the database panics that storage catches.
pub(crate) fn count_panics() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let others = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            PANICS.fetch_add(1, Ordering::SeqCst);
            others(info);
        }));
    });
}

/// Returns the number of panics since [`count_panics`].
pub(crate) fn panics() -> usize {
    PANICS.load(Ordering::SeqCst)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(sequence: u64) -> Entry {
        Entry { sequence, kind: 1, bytes: vec![7; 3] }
    }

    /// Returns the state of a node that is locked in round 1 of epoch 8, with two records and ten
    /// reserved sequence numbers.
    fn locked_node() -> Expected {
        let signed = Watermark {
            epoch: 8,
            round: 1,
            step: 2,
            locked: Some(RoundCut { round: 1, cut: [5; 32] }),
            last_record: 2,
            item_seq_reserved: 10,
            ..Watermark::default()
        };
        Expected { signed: Some(signed), records: vec![entry(1), entry(2)], ..Expected::default() }
    }

    fn signing(mark: Watermark, records: Vec<Entry>) -> SigningState {
        SigningState { signs: Some((mark, records)), item_seq_reserved: 10 }
    }

    #[test]
    fn accepts_restart_with_all_records_or_without_signing() {
        let expected = locked_node();
        let mark = expected.signed.unwrap();
        let complete = signing(mark, expected.records.clone());
        assert_eq!(expected.check_state(&complete), Ok(()));
        assert_eq!(expected.check_state(&SigningState { signs: None, ..complete }), Ok(()));
        let later = Watermark { epoch: 9, ..Watermark::default() };
        assert_eq!(expected.check_state(&signing(later, vec![])), Ok(()));
        assert_eq!(Expected::default().check_state(&signing(later, vec![])), Ok(()));
    }

    #[test]
    fn detects_restart_that_could_equivocate() {
        let expected = locked_node();
        let mark = expected.signed.unwrap();
        let begun = Watermark { epoch: 8, ..Watermark::default() };
        let other = Some(RoundCut { round: 1, cut: [6; 32] });
        for (state, problem) in [
            // The node restarts epoch 8 from its beginning, with no records.
            (signing(begun, vec![]), "signed at (8, 1, 2)"),
            (signing(Watermark { epoch: 7, round: 9, ..mark }, vec![]), "signed at (8, 1, 2)"),
            (
                signing(Watermark { locked: None, ..mark }, expected.records.clone()),
                "forgot a lock",
            ),
            (
                signing(Watermark { locked: other, ..mark }, expected.records.clone()),
                "forgot a lock",
            ),
            (signing(Watermark { round: 2, ..mark }, vec![entry(1)]), "forgot record 2"),
            (SigningState { signs: None, item_seq_reserved: 9 }, "item numbers below 10"),
        ] {
            let found = expected.check_state(&state).unwrap_err();
            assert!(found.starts_with(problem), "{found}");
        }
    }

    #[test]
    fn allows_signing_in_an_untouched_epoch_but_not_an_earlier_one() {
        let begun = |epoch| Watermark { epoch, item_seq_reserved: 10, ..Watermark::default() };
        let expected = Expected { signed: Some(begun(8)), ..Expected::default() };
        assert_eq!(expected.check_state(&signing(begun(8), vec![])), Ok(()));
        assert!(expected.check_state(&signing(begun(7), vec![])).is_err());
        // An advanced step counts as signed even without a record.
        let stepped = Watermark { step: 1, ..begun(8) };
        let expected = Expected { signed: Some(stepped), ..Expected::default() };
        assert!(expected.check_state(&signing(begun(8), vec![])).is_err());
    }
}
