//! Records: small named values that participants publish (`docs/spec/competitions.md`, section 4).

use ganglion_types::{Epoch, Uid, inject};

use super::receipt::Refusal;
use super::state::State;

/// A published value. It comes from its participant, so treat it as untrusted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record {
    /// The value, 1 to 512 bytes long.
    pub value: Vec<u8>,
    /// The epoch of the cut that set it.
    pub epoch: Epoch,
}

impl State {
    /// A participant's records, ascending by name.
    pub fn records(&self, uid: Uid) -> impl Iterator<Item = (&str, &Record)> {
        let records = self.records.range((uid, String::new())..);
        records
            .take_while(move |((of, _), _)| *of == uid)
            .map(|(key, record)| (key.1.as_str(), record))
    }

    /// Executes `set_record`.
    pub(super) fn set_record(&mut self, uid: Uid, name: &str, value: &[u8]) -> Result<(), Refusal> {
        let key = (uid, name.to_owned());
        let epoch = self.next_epoch();
        let max = self.hyperparameters().extensions.records_per_uid;
        inject!(Bug::RecordsUnlimited, max = u16::MAX);

        let stored = self.records.get(&key);
        let is_too_soon = stored.is_some_and(|record| record.epoch == epoch);
        inject!(Bug::RecordRewritten, is_too_soon = false);
        if is_too_soon {
            return Err(Refusal::RecordRate);
        }
        if stored.is_none() && !value.is_empty() && self.records(uid).count() >= usize::from(max) {
            return Err(Refusal::RecordLimit { max });
        }

        if value.is_empty() {
            self.records.remove(&key);
        } else {
            self.records.insert(key, Record { value: value.to_vec(), epoch });
        }
        Ok(())
    }
}
