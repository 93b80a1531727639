//! Recomputes the eras from the cuts and results (`docs/spec/history.md`, section 1).

use std::collections::BTreeMap;

use ganglion_types::history::{EpochRow, EraRow, OpenEraRow};
use ganglion_types::proto;
use prost::Message;

use super::wire;
use crate::host::Committed;

type Rows = BTreeMap<(u8, Vec<u8>), Vec<u8>>;

#[derive(Debug, Default)]
pub(crate) struct Eras {
    epoch: u64,
    /// The rules after the last checked epoch.
    rules: proto::Extensions,
    pub(crate) closed: Vec<Vec<u8>>,
    open: OpenEraRow,
    epochs: Vec<Vec<u8>>,
    /// What each coldkey's uids were paid in the open era, and their delegators' part.
    paid: BTreeMap<Vec<u8>, [u64; 2]>,
}

fn decode<T: Message + Default>(bytes: &[u8]) -> T {
    T::decode(bytes).unwrap_or_default()
}

fn rules_of(rows: &Rows) -> proto::Extensions {
    let row = rows.get(&(12, Vec::new())).map(|row| decode::<proto::ParametersRow>(row));
    row.and_then(|row| row.hyperparameters?.extensions).unwrap_or_default()
}

fn root(root: Option<proto::Root>) -> Vec<u8> {
    let words = root.into_iter().flat_map(|root| [root.a, root.b, root.c, root.d]);
    words.flatten().flat_map(u64::to_le_bytes).collect()
}

impl Eras {
    pub(super) fn new(genesis: &Rows) -> Self {
        Self { rules: rules_of(genesis), ..Self::default() }
    }

    /// Checks the next epoch, after which the state has `rows`.
    pub(super) fn committed(&mut self, committed: &Committed, rows: &Rows) -> Option<String> {
        if committed.epoch != self.epoch + 1 {
            return None;
        }
        self.epoch += 1;
        let rules = std::mem::replace(&mut self.rules, rules_of(rows));
        let checked = if rules.rules >= 3 {
            self.check(committed, rows, rules.rewards.map_or(0, |rewards| rewards.era_epochs))
        } else if rows.contains_key(&(1, vec![8])) {
            Err("an era is open before rules 3")
        } else {
            Ok(())
        };
        checked.err().map(|facts| format!("epoch {}: {facts}", self.epoch))
    }

    fn check(
        &mut self,
        committed: &Committed,
        rows: &Rows,
        length: u32,
    ) -> Result<(), &'static str> {
        let cut: proto::Cut = decode(&committed.cut);
        let length = if length == 0 { 4_096 } else { length.into() };
        if let Some(era) = self.open.era.take().filter(|era| era.last.is_multiple_of(length)) {
            let pay: Vec<_> = self.open.pay.iter().map(Message::encode_to_vec).collect();
            let epochs_root = wire::merkle(&std::mem::take(&mut self.epochs)).to_vec();
            let pay_root = wire::merkle(&pay).to_vec();
            self.closed.push(
                EraRow { last_cut: cut.prev.clone(), epochs_root, pay_root, ..era }.encode_to_vec(),
            );
            self.paid.clear();
        }
        if !rows.range((1, vec![9])..(1, vec![10])).map(|(_, row)| row).eq(&self.closed) {
            return Err("the closed eras differ from their epochs");
        }
        let roots = decode::<proto::ResultHeader>(&committed.header).extensions.unwrap_or_default();
        if root(roots.eras_root) != wire::merkle(&self.closed)
            || root(roots.epochs_root) != wire::merkle(&self.epochs)
        {
            return Err("the header does not commit to the earlier epochs");
        }
        let proto::Cut { epoch, time, prev, result_root, .. } = cut;
        self.epochs.push(EpochRow { epoch, time, prev, result_root }.encode_to_vec());
        for row in committed
            .results
            .iter()
            .map(|row| decode::<proto::ResultRow>(row))
            .filter(|row| row.paid > 0)
        {
            let [paid, delegated] = self.paid.entry(row.coldkey).or_default();
            *paid += row.paid;
            *delegated += row.delegated;
        }
        self.open = decode(rows.get(&(1, vec![8])).ok_or("no era is open")?);
        self.check_totals()
    }

    fn check_totals(&self) -> Result<(), &'static str> {
        let pay = self.open.pay.iter();
        let totals = pay.clone().map(|row| {
            (row.coldkey.clone(), [row.mining + row.validating + row.delegators, row.delegators])
        });
        let era = self.open.era.clone().unwrap_or_default();
        let paid: u64 = self.paid.values().map(|[paid, _]| paid).sum();
        if !totals.eq(self.paid.clone()) || paid + era.owner_part + era.burned_pay != era.emitted {
            return Err("the open era's totals are not the sums of its payments");
        }
        let shares = pay.map(|row| row.share).sum::<u64>() + era.burned_share;
        let whole = (self.epochs.len() as u64 - era.unearned_epochs) << 50;
        if shares > whole || whole - shares > 1 << 20 {
            return Err("the shares do not add up to one for each epoch");
        }
        Ok(())
    }
}
