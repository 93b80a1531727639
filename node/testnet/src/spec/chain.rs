//! Parses `[chain]`, a development chain on which the validators anchor, and a `[prize]` on it.

use ganglion_base::document::{Field, Notes, Section, take};
use ganglion_chain::prize::parse_tokens;

use super::{Spec, field};
use crate::assertions::WorkMetric;
use crate::chain::NAME;

const BLOCK_TIME: Field =
    field!("block_time", "time", "100ms to 1m", "\"1s\"", "The time between blocks.");
const PORT: Field =
    field!("port", "port", "1 to 65535", "a free one", "The loopback port of the RPC node.");

const AMOUNT: Field = field!("amount", "tokens", "above 0", "\"1000\"", "The prize, as a string.");
const DECIMALS: Field = field!("decimals", "places", "0 to 18", "6", "The token's decimal places.");
const LENGTH: Field = field!("for", "time", "whole seconds", "\"1h\"", "The length of the period.");
const SLICE: Field =
    field!("slice", "time", "whole seconds", "\"30s\"", "The time between payments.");

/// The settings that select a chain or an account.
const OWN_SETTINGS: [&str; 7] = [
    "anchor",
    "anchor_rpc",
    "anchor_chain_id",
    "anchor_contract",
    "anchor_from_block",
    "anchor_key_file",
    "anchor_genesis",
];

#[derive(Clone, Copy, Debug)]
pub(crate) struct ChainSpec {
    pub(crate) block_ms: u64,
    pub(crate) port: Option<u16>,
}

#[derive(Clone, Debug)]
pub(crate) struct PrizeSpec {
    pub(crate) amount: String,
    pub(crate) decimals: u8,
    pub(crate) length_ms: u64,
    pub(crate) slice_ms: u64,
}

fn read_prize(notes: &mut Notes, root: &mut Section<'_>) -> Option<PrizeSpec> {
    let mut table = root.table(notes, "prize");
    let decimals = table.read(notes, &DECIMALS, take::number::<u8>("places", 0, 18)).unwrap_or(6);
    let amount = table.read(notes, &AMOUNT, |found| {
        let amount = take::text(found)?;
        let is_valid = parse_tokens(&amount, decimals).is_some_and(|units| units > 0);
        is_valid
            .then(|| amount.trim().into())
            .ok_or(format!("must be above 0, with at most {decimals} decimal places"))
    });
    let [length_ms, slice_ms] = [&LENGTH, &SLICE].map(|field| {
        table.read(notes, field, |found| match take::duration_ms(found)? {
            ms if ms > 0 && ms % 1_000 == 0 => Ok(ms),
            _ => Err(format!("must be {}", field.bounds)),
        })
    });
    let is_there = table.is_there();
    table.finish(notes);

    is_there.then(|| PrizeSpec {
        amount: amount.unwrap_or_else(|| "1000".into()),
        decimals,
        length_ms: length_ms.unwrap_or(3_600_000),
        slice_ms: slice_ms.unwrap_or(30_000),
    })
}

pub(super) fn read(notes: &mut Notes, root: &mut Section<'_>, spec: &mut Spec) {
    spec.chain = read_chain(notes, root);
    spec.prize = read_prize(notes, root);
}

fn read_chain(notes: &mut Notes, root: &mut Section<'_>) -> Option<ChainSpec> {
    let mut table = root.table(notes, NAME);
    let block_ms = table.read(notes, &BLOCK_TIME, |found| match take::duration_ms(found)? {
        ms @ 100..=60_000 => Ok(ms),
        _ => Err(format!("must be {}", BLOCK_TIME.bounds)),
    });
    let port = table.read(notes, &PORT, take::number::<u16>("port", 1, 65_535));
    let is_there = table.is_there();
    table.finish(notes);

    is_there.then_some(ChainSpec { block_ms: block_ms.unwrap_or(1_000), port })
}

/// Refuses what conflicts with `[chain]`, or needs it.
pub(super) fn check(notes: &mut Notes, spec: &Spec) {
    if spec.chain.is_none() {
        if spec.prize.is_some() {
            notes.broken(
                "prize",
                "needs a chain".into(),
                "Add a [chain] table; it may be empty.".into(),
            );
        }
        for (index, assertion) in spec.assertions.iter().enumerate() {
            if assertion.metric.of_work().is_some_and(WorkMetric::counts_anchors) {
                let rule = "counts anchors on the testnet's own chain".into();
                let hint = "Add a [chain] table; it may be empty.".into();
                notes.broken(&format!("assert[{index}].metric"), rule, hint);
            }
        }
        return;
    }

    for (key, _) in spec.settings.iter().filter(|(key, _)| OWN_SETTINGS.contains(key)) {
        let rule = "cannot be combined with [chain], which has its own chain and keys".into();
        let hint = "Remove it. For another chain, remove [chain] and fund the keys yourself.";
        notes.broken(&format!("settings.{key}"), rule, hint.into());
    }

    let services = spec.services.iter().map(|service| &service.name);
    if spec.nodes.iter().map(|node| &node.name).chain(services).any(|name| name == NAME) {
        let rule = format!("needs the name {NAME:?}, which a node or service has");
        notes.broken(NAME, rule, "Rename that one.".into());
    }
}
