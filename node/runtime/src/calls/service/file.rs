//! Persists the service factors in the data directory, so that a restart does not clear penalties.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU8;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use ganglion_base::files::{self, Access};
use ganglion_consensus::ledger::State;
use ganglion_gateway::audit::Evidence;
use ganglion_types::{Hotkey, TrackId, Uid};
use serde::{Deserialize, Serialize};

use super::{FACTOR_MIN, ProbeFailure, Record, Service, Source, tracks};

const LOG: &str = "ganglion::probes";
const FILE: &str = "service-factors.json";
const VERSION: u32 = 1;
/// Size limit of the file: twice the size of 4,096 full miner records.
const FILE_BYTES: u64 = 64 << 20;
/// Placeholder for the validator's own node in the list of gateway URLs.
const OWN: &str = "own";

#[derive(Serialize, Deserialize)]
struct Stored {
    version: u32,
    subnet: String,
    /// The gateways' URLs. The keys of each miner's `sources` are indices into this list.
    gateways: Vec<String>,
    miners: Vec<StoredMiner>,
}

#[derive(Serialize, Deserialize)]
struct StoredMiner {
    hotkey: String,
    /// Together with `registered_at`, identifies the miner after a hotkey rotation.
    uid: u16,
    registered_at: u64,
    /// The id of the record's track, unless it is the first. A miner has one entry per track.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    track: Option<NonZeroU8>,
    /// The factor and the grace of each gateway.
    sources: BTreeMap<usize, (f64, f64)>,
    failures: BTreeSet<ProbeFailure>,
    evidence: Evidence,
}

/// The service factor file, with the node's current list of gateways.
#[derive(Clone, Debug)]
pub(in crate::calls) struct FactorFile {
    path: PathBuf,
    gateways: Vec<String>,
}

impl FactorFile {
    pub(in crate::calls) fn new(data_dir: &Path, audit_gateways: &[String]) -> Self {
        let gateways = std::iter::once(OWN.to_owned()).chain(audit_gateways.iter().cloned());
        Self { path: data_dir.join(FILE), gateways: gateways.collect() }
    }

    fn read(&self) -> Result<Stored, String> {
        let bytes = files::read_bytes(&self.path, FILE_BYTES).map_err(|error| error.to_string())?;
        let stored: Stored = serde_json::from_slice(&bytes)
            .map_err(|error| format!("it is damaged at column {}", error.column()))?;
        match stored.version {
            VERSION => Ok(stored),
            other => Err(format!("it has the unknown version {other}")),
        }
    }

    /// Loads the stored records of the miners in `state` into `service`. An unreadable file is
    /// logged and ignored.
    pub(in crate::calls) fn restore(&self, service: &Service, state: &Arc<State>) {
        service.follow(state);
        if !self.path.exists() {
            return;
        }
        let stored = match self.read() {
            Ok(stored) if stored.subnet == state.subnet().to_hex() => stored,
            Ok(_) => return,
            Err(reason) => {
                return tracing::warn!(target: LOG, path = %self.path.display(), reason, "cannot read the service factors; all start at 1, and the file is replaced after the next round");
            }
        };

        let mut records = service.records();
        for miner in stored.miners {
            // A miner that has rotated its hotkey is recognised by its uid and registration epoch.
            let same = miner.hotkey.parse().ok().filter(|hotkey| state.uid_of(hotkey).is_some());
            let rotated = state.participant(Uid::new(miner.uid));
            let rotated = rotated
                .filter(|participant| participant.registered_at.get() == miner.registered_at);
            let Some(hotkey) = same.or(rotated.map(|participant| participant.hotkey)) else {
                continue;
            };

            // Sources are numbered by position, and the list of gateways may have changed.
            let sources = miner.sources.into_iter().filter_map(|(at, (factor, grace))| {
                let url = stored.gateways.get(at)?;
                let source = Source {
                    factor: factor.clamp(FACTOR_MIN, 1.0),
                    grace: grace.clamp(0.0, 1.0),
                    reason: "before this validator restarted".into(),
                };
                Some((self.gateways.iter().position(|gateway| gateway == url)?, source))
            });
            let record = Record {
                sources: sources.collect(),
                failures: miner.failures,
                evidence: miner.evidence,
                has_ever_answered: true,
                ..Record::default()
            };

            let track = TrackId(miner.track.map_or(0, NonZeroU8::get));
            let own = records.entry(hotkey).or_default();
            if track == tracks::of(state, &hotkey).id {
                *own = Record { former: std::mem::take(&mut own.former), ..record };
            } else {
                own.former.insert(track, record);
            }
        }
    }

    /// Replaces the file atomically with the current records. Blocks on disk I/O.
    pub(in crate::calls) fn save(&self, service: &Service) {
        // The lock keeps a switch from coming between the state and the records.
        let followed = service.state();
        let Some(state) = followed.clone() else { return };
        let mut miners = Vec::new();
        for (hotkey, record) in &*service.records() {
            miners.extend(stored_miner(&state, hotkey, tracks::of(&state, hotkey).id, record));
            for (track, former) in &record.former {
                miners.extend(stored_miner(&state, hotkey, *track, former));
            }
        }
        drop(followed);

        let subnet = state.subnet().to_hex();
        let stored = Stored { version: VERSION, subnet, gateways: self.gateways.clone(), miners };
        let bytes = serde_json::to_vec(&stored).expect("the factors are plain data");
        if let Err(error) = files::write_atomic(&self.path, &bytes, Access::Private, true) {
            tracing::warn!(target: LOG, %error, "cannot save the service factors; a restart would lose their latest changes");
        }
    }
}

/// Returns the stored form of `record`, unless the miner has never answered or has lost its uid.
fn stored_miner(
    state: &State,
    hotkey: &Hotkey,
    track: TrackId,
    record: &Record,
) -> Option<StoredMiner> {
    if !record.has_ever_answered {
        return None;
    }
    let uid = state.uid_of(hotkey)?;
    let sources = record.sources.iter().map(|(at, source)| (*at, (source.factor, source.grace)));
    Some(StoredMiner {
        hotkey: hotkey.to_string(),
        uid: uid.get(),
        registered_at: state.participant(uid)?.registered_at.get(),
        track: NonZeroU8::new(track.0),
        sources: sources.collect(),
        failures: record.failures.clone(),
        evidence: record.evidence.clone(),
    })
}
