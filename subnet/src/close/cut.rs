//! Builds, validates and commits the cut of an epoch.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use ganglion_consensus::agreement::inclusion::{CutContext, List};
use ganglion_consensus::agreement::{Decision, inclusion};
use ganglion_consensus::ledger::{
    Executed, KindCounts, admissible, execute, propose_items, required,
};
use ganglion_types::sign::tagged_hash;
use ganglion_types::{Cut, Hotkey, Item, ItemId, Kind, Proposal, Round};

use super::{EXECUTIONS, proposes};
use crate::catch_up::divergence::differing_root;
use crate::effect::{Disagreement, Effect, Report};
use crate::exchange::fetch::Want;
use crate::participant::Participant;

impl Participant {
    /// If it is this node's turn to propose, re-proposes the cut that others may be locked on, or
    /// builds a new cut once all required items have arrived.
    pub(super) fn try_build(&mut self) {
        let Some(round) = self.close.build else { return };
        if let Some(cut) = self.supported_cut() {
            self.close.build = None;
            self.propose(round, cut);
            return;
        }
        let lists = self.close.complete();
        let members: Vec<Hotkey> = lists.iter().map(|list| list.header().signer).collect();
        // After a restart, the other members' lists may have to be received again.
        if !self.committee.is_quorum(self.committee.stake_of_all(&members)) {
            return;
        }
        let mut cited: Vec<ItemId> = lists.iter().map(List::id).collect();
        cited.sort_unstable();
        let named = self.listed_by_a_third();
        let Ok(demanded) = self.demanded(&named) else { return };
        let demanded: Vec<Item> = demanded.into_iter().cloned().collect();
        self.close.build = None;
        let held: Vec<Item> = self.pool.iter().cloned().collect();
        let ids = propose_items(&self.state, &demanded, &held);
        let time = inclusion::median_time(&self.committee, &lists, self.last_time);
        let Some(executed) = self.execute_ids(&ids, time) else { return };
        let cut = Cut {
            subnet: self.subnet,
            epoch: self.close.epoch,
            prev: self.state.head(),
            lists: cited,
            items: ids,
            time,
            registry: executed.state().registry_digest(),
            result_root: executed.roots.result_root,
            state_root: executed.roots.state_root,
            next_committee_root: executed.roots.next_committee_root,
        };
        self.propose(round, cut);
    }

    fn propose(&mut self, round: Round, cut: Cut) {
        self.keep_cut(&cut);
        if let Some(engine) = &mut self.close.engine {
            let outputs = engine.propose(round, cut);
            self.run_engine(outputs);
        }
    }

    /// Returns the cut with the newest known polka, if this node has that cut and it is valid.
    ///
    /// The engine itself re-proposes a cut only if it saw the polka during the polka's round. A
    /// polka that arrived later matters just as much (`docs/spec/agreement.md`, section 4, rule 1):
    /// members locked on that cut vote for no other, and the quorum may need their stake.
    fn supported_cut(&mut self) -> Option<Cut> {
        let (_, id) = self.close.messages_seen.newest_polka(&self.committee)?;
        let proposal =
            self.close.messages_seen.messages().find_map(|one| proposes(one, &id))?.clone();
        (self.judge(&proposal) == Some(true)).then_some(proposal.cut)
    }

    /// Returns copies of the items with these ids, or `None` if one is missing.
    fn items(&self, ids: &[ItemId]) -> Option<Vec<Item>> {
        ids.iter().map(|id| self.item(id).cloned()).collect()
    }

    /// Executes the items with these ids and caches the result. Returns `None` if an item is
    /// missing or execution fails; a failure is reported.
    pub(super) fn execute_ids(&mut self, ids: &[ItemId], time: u64) -> Option<Arc<Executed>> {
        if ids.iter().any(|id| self.item(id).is_none()) {
            return None;
        }
        let clock = time.to_be_bytes();
        let mut parts: Vec<&[u8]> = vec![&clock];
        parts.extend(ids.iter().map(|id| id.as_bytes().as_slice()));
        let key = tagged_hash("ganglion/item-set", &parts);
        if let Some(executed) = self.close.executed.get(&key) {
            return Some(Arc::clone(executed));
        }
        let items = self.items(ids)?;
        self.out.insert(0, Effect::Report(Report::Executed));
        match execute(&self.state, time, &items).map(Arc::new) {
            Ok(executed) => {
                if self.close.executed.len() >= EXECUTIONS {
                    self.close.executed.pop_first();
                }
                self.close.executed.insert(key, Arc::clone(&executed));
                Some(executed)
            }
            Err(error) => {
                let note = format!("epoch {} cannot be executed: {error}", self.close.epoch);
                self.report(Report::Odd(note));
                None
            }
        }
    }

    /// Validates every pending proposal whose lists, bodies and items have all arrived.
    pub(super) fn try_judge(&mut self) {
        let pending = std::mem::take(&mut self.close.judging);
        let epoch = self.close.epoch;
        for proposal in pending {
            if self.close.epoch != epoch {
                return;
            }
            // Byzantine members can sign proposals for future rounds, so a proposal's data is not
            // fetched before its round starts.
            let verdict = (proposal.round <= self.round()).then(|| self.judge(&proposal)).flatten();
            match verdict {
                None => self.close.judging.push(proposal),
                Some(valid) => {
                    if valid {
                        self.keep_cut(&proposal.cut);
                    }
                    if let Some(engine) = &mut self.close.engine {
                        let outputs = engine.judged(proposal.cut.id(), valid);
                        self.run_engine(outputs);
                    }
                }
            }
        }
    }

    /// Returns whether the proposed cut is valid, or `None` while data that it refers to is
    /// missing.
    pub(super) fn judge(&mut self, proposal: &Proposal) -> Option<bool> {
        let cut = &proposal.cut;
        // The engine asks for validation only if the subnet, epoch and previous cut are correct.
        if !self.hold_everything(proposal) {
            return None;
        }
        let lists = cut.lists.iter().filter_map(|id| self.close.whole(id));
        let lists: Vec<List> = lists.cloned().collect();
        let excused = self.excused(&lists)?;
        let items: Vec<&Item> = cut.items.iter().filter_map(|id| self.item(id)).collect();
        let mut kinds: BTreeMap<Kind, usize> = BTreeMap::new();
        for item in &items {
            let count = kinds.entry(item.kind()).or_insert(0);
            *count = count.saturating_add(1);
        }
        let context = CutContext {
            subnet: self.subnet,
            epoch: self.close.epoch,
            previous: self.state.head(),
            previous_time: self.last_time,
            committee: &self.committee,
            excused: &excused,
        };
        let broken = inclusion::check_cut(cut, &context, &lists, &kinds)
            .map_err(|error| error.to_string())
            .and_then(|()| {
                let counts = KindCounts::of(items.iter().copied());
                counts.check().map_err(|error| error.to_string())
            })
            .and_then(|()| {
                let mut checked = items.iter().map(|item| admissible(&self.state, item));
                checked.find_map(Result::err).map_or(Ok(()), |error| Err(error.to_string()))
            });
        if let Err(rule) = broken {
            let round = proposal.round;
            let note = format!("round {round} of epoch {}: invalid cut: {rule}", cut.epoch);
            self.report(Report::Odd(note));
            return Some(false);
        }
        let Some(executed) = self.execute_ids(&cut.items, cut.time) else { return Some(false) };
        let registry = executed.state().registry_digest();
        if cut.registry != registry {
            let note =
                format!("voting nil: the proposed registry is {}, own {registry}", cut.registry);
            self.report(Report::Odd(note));
            return Some(false);
        }
        let differs = differing_root(cut, &executed.roots);
        if let Some((what, theirs, own)) = &differs {
            let note = format!("voting nil: the proposed {what} is {theirs}, own {own}");
            self.report(Report::Disagreed(Disagreement::Proposed));
            self.report(Report::Odd(note));
        }
        Some(differs.is_none())
    }

    /// Returns the admissible items among `named`, the ids listed by more than 1/3 of stake.
    ///
    /// # Errors
    /// The ids of the items that are missing locally, whose admissibility is therefore unknown.
    fn demanded(&self, named: &BTreeSet<ItemId>) -> Result<Vec<&Item>, Vec<ItemId>> {
        let (mut demanded, mut missing) = (Vec::new(), Vec::new());
        for id in named {
            match self.item(id) {
                None => missing.push(*id),
                Some(item) if admissible(&self.state, item).is_ok() => demanded.push(item),
                Some(_) => {}
            }
        }
        if missing.is_empty() { Ok(demanded) } else { Err(missing) }
    }

    /// Returns the ids that more than 1/3 of stake lists but that the cut may omit, because the
    /// items are inadmissible or do not fit. If any listed item is missing, requests it and returns
    /// `None`.
    pub(super) fn excused(&mut self, lists: &[List]) -> Option<BTreeSet<ItemId>> {
        let mut named = inclusion::mandatory(&self.committee, lists);
        let missing = match self.demanded(&named) {
            Ok(demanded) => {
                let required = required(demanded);
                named.retain(|id| !required.contains(id));
                return Some(named);
            }
            Err(missing) => missing,
        };
        for id in missing {
            let holders = lists.iter().filter(|list| list.items().binary_search(&id).is_ok());
            for holder in holders {
                self.fetch.want(Want::Item(id), holder.header().signer);
            }
        }
        self.start_fetching();
        None
    }

    /// Returns whether all lists, bodies and items of a proposal are available, and requests any
    /// missing ones from the proposer.
    pub(super) fn hold_everything(&mut self, proposal: &Proposal) -> bool {
        let mut missing = Vec::new();
        for id in &proposal.cut.lists {
            match self.close.lists.get(id) {
                None => missing.push(Want::Item(*id)),
                Some((list, _)) if !self.close.bodies.contains_key(&list.body) => {
                    missing.push(Want::Body(list.body));
                }
                Some(_) => {}
            }
        }
        let items = proposal.cut.items.iter().filter(|id| self.item(id).is_none());
        missing.extend(items.map(|id| Want::Item(*id)));
        for want in &missing {
            self.fetch.want(*want, proposal.signer);
        }
        if !missing.is_empty() {
            self.start_fetching();
        }
        missing.is_empty()
    }

    /// Handles the engine's decision by executing and storing the epoch.
    pub(super) fn decided(&mut self, decision: Decision) {
        let Decision { cut, certificate } = decision;
        // A node that never validated the cut (it voted nil, or is an observer) may lack items. It
        // then fetches the certified epoch from a peer, as if it had been offline.
        let executed = self.execute_ids(&cut.items, cut.time);
        let Some((items, executed)) = self.items(&cut.items).zip(executed) else {
            let peers: Vec<Hotkey> = self.connected.iter().copied().collect();
            for peer in peers {
                self.ask_status(peer);
            }
            return;
        };
        if differing_root(&cut, &executed.roots).is_some() {
            return self.diverged(&cut, &executed);
        }
        // Drop the cache's reference, so that the state below is moved instead of cloned.
        self.close.executed.clear();
        self.commit_epoch(cut, certificate, items, Arc::unwrap_or_clone(executed), false);
    }
}
