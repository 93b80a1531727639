//! Builds, validates and executes the candidate cuts of an epoch.
//!
//! A proposer repeats the cut with the newest polka that it knows, even if it learned of that polka
//! late. One informed honest proposer then lets locked members proceed, whereas plain Tendermint
//! can wait minutes for a locked member's turn. Shorter timeouts would fail on slow networks, and
//! passing late polkas to Malachite's core would mean forking it. The cost is that lists which
//! arrived after that cut was built wait for the next epoch.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use ganglion_consensus::agreement::inclusion::{self, CutContext, List};
use ganglion_consensus::ledger::{
    Executed, KindCounts, admissible, execute, propose_items, required,
};
use ganglion_types::sign::tagged_hash;
use ganglion_types::{Cut, Hotkey, Item, ItemId, Kind, Proposal, Round};

use super::voting::SlashingProtection;
use super::{Close, EXECUTIONS, EngineResult, proposes};
use crate::catch_up::divergence::differing_root;
use crate::context::Context;
use crate::effect::{Disagreement, Effect, Report};
use crate::exchange::fetch::Want;
use crate::exchange::pool::Pool;

impl Close {
    /// Records that the engine needs a cut to propose in `round`.
    pub(crate) const fn request_cut(&mut self, round: Round) {
        self.build = Some(round);
    }

    /// Takes the proposals that await validation.
    pub(crate) fn take_pending(&mut self) -> Vec<Proposal> {
        std::mem::take(&mut self.judging)
    }

    pub(crate) fn clear_executions(&mut self) {
        self.executed.clear();
    }

    /// If it is this node's turn to propose, returns the cut that others may be locked on, or
    /// builds a new cut once all required items have arrived.
    pub(crate) fn build_cut(&mut self, ctx: &mut Context, pool: &Pool) -> Option<(Round, Cut)> {
        let round = self.build?;
        if let Some(cut) = self.earlier.proposals.get(&round).cloned() {
            // This node must be able to execute the cut, or it could not decide the epoch.
            if self.items(pool, &cut.items).is_some() {
                self.build = None;
                return Some((round, cut));
            }
        }

        if let Some(cut) = self.supported_cut(ctx, pool) {
            self.build = None;
            return Some((round, cut));
        }

        let lists = self.complete();
        let members: Vec<Hotkey> = lists.iter().map(|list| list.header().signer).collect();
        // After a restart, the other members' lists may have to be received again.
        if !ctx.committee().is_quorum(ctx.committee().stake_of_all(&members)) {
            return None;
        }
        let mut cited: Vec<ItemId> = lists.iter().map(List::id).collect();
        cited.sort_unstable();

        let listed = self.listed_by_a_third(ctx);
        // A missing item may be mandatory, so the request for a cut stays open until it arrives.
        let demanded = self.demanded(ctx, pool, &listed).ok()?;
        let demanded: Vec<Item> = demanded.into_iter().cloned().collect();
        self.build = None;

        let held: Vec<Item> = pool.iter().cloned().collect();
        let ids = propose_items(ctx.state(), &demanded, &held);
        let time = inclusion::median_time(ctx.committee(), &lists, ctx.last_time());
        let executed = self.execute_ids(ctx, pool, &ids, time)?;

        let cut = Cut {
            subnet: ctx.subnet(),
            epoch: self.epoch,
            prev: ctx.state().head(),
            lists: cited,
            items: ids,
            time,
            registry: executed.state().registry_digest(),
            result_root: executed.roots.result_root,
            state_root: executed.roots.state_root,
            next_committee_root: executed.roots.next_committee_root,
        };
        Some((round, cut))
    }

    /// Logs the data of a cut and passes the cut to the engine.
    pub(crate) fn propose(
        &mut self,
        ctx: &mut Context,
        pool: &Pool,
        signing: &SlashingProtection,
        round: Round,
        cut: Cut,
    ) -> Option<EngineResult> {
        self.keep_cut(ctx, pool, signing, &cut);
        Some(self.engine.as_mut()?.propose(round, cut))
    }

    /// Returns the cut with the newest known polka, if this node has that cut and it is valid.
    ///
    /// The engine itself re-proposes a cut only if it saw the polka during the polka's round. A
    /// polka that arrived later matters just as much (`docs/spec/agreement.md`, section 4, rule 1):
    /// members locked on that cut vote for no other, and the quorum may need their stake.
    fn supported_cut(&mut self, ctx: &mut Context, pool: &Pool) -> Option<Cut> {
        let (_, id) = self.messages_seen.newest_polka(ctx.committee())?;
        let proposal =
            self.messages_seen.messages().find_map(|message| proposes(message, &id))?.clone();
        (self.judge(ctx, pool, &proposal) == Some(true)).then_some(proposal.cut)
    }

    /// Returns copies of the items with these ids, or `None` if one is missing.
    pub(crate) fn items(&self, pool: &Pool, ids: &[ItemId]) -> Option<Vec<Item>> {
        ids.iter().map(|id| self.item(pool, id).cloned()).collect()
    }

    /// Executes the items with these ids and caches the result. Returns `None` if an item is
    /// missing or execution fails; a failure is reported.
    pub(crate) fn execute_ids(
        &mut self,
        ctx: &mut Context,
        pool: &Pool,
        ids: &[ItemId],
        time: u64,
    ) -> Option<Arc<Executed>> {
        if ids.iter().any(|id| self.item(pool, id).is_none()) {
            return None;
        }

        let clock = time.to_be_bytes();
        let mut parts: Vec<&[u8]> = vec![&clock];
        parts.extend(ids.iter().map(|id| id.as_bytes().as_slice()));
        let key = tagged_hash("ganglion/item-set", &parts);
        if let Some(executed) = self.executed.get(&key) {
            return Some(Arc::clone(executed));
        }

        let items = self.items(pool, ids)?;
        ctx.send_first(Effect::Report(Report::Executed));
        match execute(ctx.state(), time, &items).map(Arc::new) {
            Ok(executed) => {
                if self.executed.len() >= EXECUTIONS {
                    self.executed.pop_first();
                }
                self.executed.insert(key, Arc::clone(&executed));
                Some(executed)
            }
            Err(error) => {
                let note = format!("epoch {} cannot be executed: {error}", self.epoch);
                ctx.report(Report::Odd(note));
                None
            }
        }
    }

    /// Validates a proposal from [`Self::take_pending`] and passes the verdict to the engine.
    /// Queues the proposal again if it cannot be validated yet.
    pub(crate) fn judge_pending(
        &mut self,
        ctx: &mut Context,
        pool: &Pool,
        signing: &SlashingProtection,
        proposal: Proposal,
    ) -> Option<EngineResult> {
        // Byzantine members can sign proposals for future rounds, so a proposal's data is not
        // fetched before its round starts.
        let verdict =
            if proposal.round <= self.round() { self.judge(ctx, pool, &proposal) } else { None };
        let Some(valid) = verdict else {
            self.judging.push(proposal);
            return None;
        };

        if valid {
            // The engine may vote for the cut at once, so its data is logged first.
            self.keep_cut(ctx, pool, signing, &proposal.cut);
        }
        Some(self.engine.as_mut()?.judged(proposal.cut.id(), valid))
    }

    /// Returns whether the proposed cut is valid, or `None` while data that it refers to is
    /// missing.
    fn judge(&mut self, ctx: &mut Context, pool: &Pool, proposal: &Proposal) -> Option<bool> {
        let cut = &proposal.cut;
        // The engine asks for validation only if the subnet, epoch and previous cut are correct.
        if !self.ensure_available(ctx, pool, proposal) {
            return None;
        }

        let lists = cut.lists.iter().filter_map(|id| self.joined(id));
        let lists: Vec<List> = lists.cloned().collect();
        let excused = self.excused(ctx, pool, &lists)?;
        let items: Vec<&Item> = cut.items.iter().filter_map(|id| self.item(pool, id)).collect();
        let mut kinds: BTreeMap<Kind, usize> = BTreeMap::new();
        for item in &items {
            let count = kinds.entry(item.kind()).or_insert(0);
            *count = count.saturating_add(1);
        }

        let context = CutContext {
            subnet: ctx.subnet(),
            epoch: self.epoch,
            previous: ctx.state().head(),
            previous_time: ctx.last_time(),
            committee: ctx.committee(),
            excused: &excused,
        };
        let broken = inclusion::check_cut(cut, &context, &lists, &kinds)
            .map_err(|error| error.to_string())
            .and_then(|()| check_items(ctx, &items));
        if let Err(rule) = broken {
            let round = proposal.round;
            let note = format!("round {round} of epoch {}: invalid cut: {rule}", cut.epoch);
            ctx.report(Report::Odd(note));
            return Some(false);
        }

        let Some(executed) = self.execute_ids(ctx, pool, &cut.items, cut.time) else {
            return Some(false);
        };

        let registry = executed.state().registry_digest();
        if cut.registry != registry {
            let note =
                format!("voting nil: the proposed registry is {}, own {registry}", cut.registry);
            ctx.report(Report::Odd(note));
            return Some(false);
        }

        let differs = differing_root(cut, &executed.roots);
        if let Some((what, theirs, own)) = &differs {
            let note = format!("voting nil: the proposed {what} is {theirs}, own {own}");
            ctx.report(Report::Disagreed(Disagreement::Proposed));
            ctx.report(Report::Odd(note));
        }
        Some(differs.is_none())
    }

    /// Returns the admissible items among `listed`, the ids listed by more than 1/3 of stake.
    ///
    /// # Errors
    /// The ids of the items that are missing locally, whose admissibility is therefore unknown.
    fn demanded<'a>(
        &'a self,
        ctx: &Context,
        pool: &'a Pool,
        listed: &BTreeSet<ItemId>,
    ) -> Result<Vec<&'a Item>, Vec<ItemId>> {
        let mut demanded = Vec::new();
        let mut missing = Vec::new();
        for id in listed {
            match self.item(pool, id) {
                None => missing.push(*id),
                Some(item) if admissible(ctx.state(), item).is_ok() => demanded.push(item),
                Some(_) => {}
            }
        }
        if missing.is_empty() { Ok(demanded) } else { Err(missing) }
    }

    /// Returns the ids that more than 1/3 of stake lists but that the cut may omit, because the
    /// items are inadmissible or do not fit. If any listed item is missing, requests it and returns
    /// `None`.
    fn excused(
        &mut self,
        ctx: &mut Context,
        pool: &Pool,
        lists: &[List],
    ) -> Option<BTreeSet<ItemId>> {
        let mut listed = inclusion::mandatory(ctx.committee(), lists);
        let missing = match self.demanded(ctx, pool, &listed) {
            Ok(demanded) => {
                let required = required(demanded);
                listed.retain(|id| !required.contains(id));
                return Some(listed);
            }
            Err(missing) => missing,
        };

        for id in missing {
            let holders = lists.iter().filter(|list| list.items().binary_search(&id).is_ok());
            for holder in holders {
                self.fetch.want(Want::Item(id), holder.header().signer);
            }
        }
        self.fetch.start_fetching(ctx);
        None
    }

    /// Returns whether all lists, bodies and items of a proposal are available, and requests any
    /// missing ones from the proposer.
    fn ensure_available(&mut self, ctx: &mut Context, pool: &Pool, proposal: &Proposal) -> bool {
        let mut missing = Vec::new();
        for id in &proposal.cut.lists {
            match self.lists.get(id) {
                None => missing.push(Want::Item(*id)),
                Some((list, _)) if !self.bodies.contains_key(&list.body) => {
                    missing.push(Want::Body(list.body));
                }
                Some(_) => {}
            }
        }
        let items = proposal.cut.items.iter().filter(|id| self.item(pool, id).is_none());
        missing.extend(items.map(|id| Want::Item(*id)));

        for want in &missing {
            self.fetch.want(*want, proposal.signer);
        }
        if !missing.is_empty() {
            self.fetch.start_fetching(ctx);
        }
        missing.is_empty()
    }
}

/// Checks the limits on a cut's items, and that each is admissible.
fn check_items(ctx: &Context, items: &[&Item]) -> Result<(), String> {
    KindCounts::of(items.iter().copied()).check().map_err(|error| error.to_string())?;
    for item in items {
        admissible(ctx.state(), item).map_err(|error| error.to_string())?;
    }
    Ok(())
}
