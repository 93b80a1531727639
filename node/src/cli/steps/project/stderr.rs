//! Keeps what workers write to standard error, to show it when a local run fails. A node would log
//! it.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt::Debug;
use std::sync::Mutex;

use ganglion_base::lock;
use tracing::field::Field;
use tracing::span::{Attributes, Id, Record};
use tracing::{Event, Metadata, Subscriber};

use crate::cli::output;

const TARGET: &str = "ganglion::worker::noise";
/// As many as the log lets through at once.
const LINES_MAX: usize = 20;

/// The last lines of each worker, by its name.
#[derive(Debug, Default)]
pub(super) struct Tails(Mutex<BTreeMap<String, VecDeque<String>>>);

impl Tails {
    /// Prints the lines. Several miners often run one program, so equal ones appear once.
    pub(super) fn show(&self) {
        let all = lock(&self.0);
        for tail in BTreeSet::from_iter(all.values()) {
            output::note("A worker's last output:");
            tail.iter().for_each(|line| output::note(&format!("  {line}")));
        }
    }
}

impl Subscriber for Tails {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        metadata.target() == TARGET
    }

    fn event(&self, event: &Event<'_>) {
        let mut fields = BTreeMap::new();
        event.record(&mut |field: &Field, value: &dyn Debug| {
            fields.insert(field.name(), format!("{value:?}"));
        });

        let mut all = lock(&self.0);
        let tail = all.entry(fields.remove("worker").unwrap_or_default()).or_default();
        tail.extend(fields.remove("message"));
        if tail.len() > LINES_MAX {
            tail.pop_front();
        }
    }

    // The target has no spans.
    fn new_span(&self, _: &Attributes<'_>) -> Id {
        Id::from_u64(1)
    }
    fn record(&self, _: &Id, _: &Record<'_>) {}
    fn record_follows_from(&self, _: &Id, _: &Id) {}
    fn enter(&self, _: &Id) {}
    fn exit(&self, _: &Id) {}
}
