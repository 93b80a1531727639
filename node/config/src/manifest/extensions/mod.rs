//! The optional tables `[payout]`, `[records]`, `[competition]`, `[weights]`, `[links]`,
//! `[committee]`, `[rewards]` and `[serving]`.
//!
//! Their fields may be omitted. The defaults therefore affect subnet ids, and must never change.

pub mod fields;

use ganglion_base::document::{Field, Found, Notes, Section, take};
use ganglion_base::units::show_millionths;
use ganglion_types::extensions::Rules;
use ganglion_types::parameters::{DECLARATIONS, Declaration, default_parameters};
use ganglion_types::{Competition, Extensions, Parameters, PayoutRules};

use super::declared::{self, declared_in, table_values};

/// Default of `records.per_uid` if `[serving]` is enabled, because validators list their gateways
/// in a record.
const SERVING_RECORDS: u16 = 4;

/// Reads `rules` and the optional tables from the top level of a manifest, or of a file that embeds
/// them.
///
/// This records wrong types and unknown fields. To check ranges and prerequisites, pass each of the
/// finished manifest's `violations` to [`Notes::broken`], which finds the line by the field's name.
pub fn read(notes: &mut Notes, root: &mut Section<'_>) -> Extensions {
    let mut values = default_parameters();
    let mut given = Vec::new();
    for name in table_names() {
        let mut table = root.table(notes, name);
        if table.is_there() {
            let keys = read_table(notes, &mut table, name, &mut values);
            given.extend(keys.into_iter().map(|key| (name, key)));
        } else {
            // This reads nothing, but lets a hint name the table of a misplaced field.
            declared::read(notes, &mut table, name, &mut values);
        }
        table.finish(notes);
    }
    let mut extensions = values.hyperparameters.extensions;
    extensions.rules = read_rules(notes, root).unwrap_or_default();
    if extensions.least_stake > 0 && !given.contains(&("records", "per_uid")) {
        extensions.records_per_uid = SERVING_RECORDS;
    }
    let is_tuned = given.iter().any(|(table, key)| *table == "payout" && !key.starts_with("burn"));
    if (is_tuned || extensions.competition.is_some()) && !given.contains(&("payout", "leader")) {
        extensions.payout.get_or_insert(PayoutRules::OFF).leader = true;
    }
    extensions
}

fn read_rules(notes: &mut Notes, root: &mut Section<'_>) -> Option<Rules> {
    const RULES: &Declaration = Declaration::known("rules");
    let integer = |item: &Found<'_>| {
        take::number("", 0, u64::MAX)(item)
            .map_err(|_| format!("must be a whole number, {}", RULES.bounds.text))
    };
    let number = root.read(notes, &declared::field_of(RULES), integer)?;
    if let Some(violation) = RULES.violation(number) {
        notes.broken(RULES.name, violation.rule, super::parse::sentence(&violation.cure));
    }
    Rules::from_number(number)
}

/// Returns the optional tables other than `[marking]`, in the order of the file.
fn table_names() -> Vec<&'static str> {
    // A rendered manifest has these tables first, and in this order.
    let mut names = vec![
        "payout",
        "records",
        "competition",
        "weights",
        "links",
        "committee",
        "rewards",
        "serving",
    ];
    for parameter in DECLARATIONS.iter().filter(|parameter| parameter.is_in_optional_table()) {
        if parameter.table != "marking" && !names.contains(&parameter.table) {
            names.push(parameter.table);
        }
    }
    names
}

/// Reads one optional table into `values`, and returns the keys that were present.
fn read_table(
    notes: &mut Notes,
    table: &mut Section<'_>,
    name: &str,
    values: &mut Parameters,
) -> Vec<&'static str> {
    if name == "competition" {
        values.hyperparameters.extensions.competition = Some(Competition::DEFAULT);
    }
    let mut keys = declared::read(notes, table, name, values);

    let extensions = &mut values.hyperparameters.extensions;
    match name {
        "payout" => {
            let payout = extensions.payout.get_or_insert(PayoutRules::OFF);
            if let Some(shares) = table.read(notes, &fields::SHARES, take_shares) {
                payout.shares = shares;
                keys.push(fields::SHARES.key);
            }
        }
        "weights" => {
            let external = table.read(notes, &fields::EXTERNAL, take::boolean);
            extensions.external_weights = external.unwrap_or(false);
        }
        "serving"
            if !keys.contains(&"least_stake") && !notes.has_problem("serving.least_stake") =>
        {
            let rule = "has no least_stake, so miners would serve everybody".into();
            notes.broken("serving", rule, "Add least_stake = 0.02, or remove [serving].".into());
        }
        _ => {}
    }
    keys
}

fn take_shares(item: &Found<'_>) -> Result<[u32; 4], String> {
    let shares = take::millionths_list(item).ok().and_then(|list| pad_shares(&list));
    shares.ok_or_else(|| "must be a list of 1 to 4 decimals from 0 to 1, such as [0.8, 0.2]".into())
}

/// Pads a list of one to four shares with zeros. Returns `None` for any other length.
pub(crate) fn pad_shares(list: &[u32]) -> Option<[u32; 4]> {
    let mut shares = [0; 4];
    shares.get_mut(..list.len())?.copy_from_slice(list);
    (!list.is_empty()).then_some(shares)
}

/// Returns the name of each table that is present, and its fields with their values as TOML.
#[must_use]
pub fn values(extensions: &Extensions) -> Vec<(&'static str, Vec<(Field, String)>)> {
    let mut values = default_parameters();
    values.hyperparameters.extensions = *extensions;
    let table = |name| {
        let undeclared = match name {
            "payout" => extensions.payout.map(|rules| (fields::SHARES, show_shares(rules.shares))),
            "weights" => extensions.external_weights.then(|| (fields::EXTERNAL, "true".into())),
            _ => None,
        };
        let is_present = undeclared.is_some()
            || declared_in(name).any(|parameter| parameter.get(&values) != parameter.off());
        let fields = table_values(&values, name).into_iter().chain(undeclared);
        is_present.then(|| (name, fields.collect()))
    };
    table_names().into_iter().filter_map(table).collect()
}

fn show_shares(shares: [u32; 4]) -> String {
    let last = shares.iter().rposition(|share| *share > 0).unwrap_or(0);
    let shares = shares.into_iter().take(last + 1).map(|share| show_millionths(share.into()));
    format!("[{}]", shares.collect::<Vec<_>>().join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<Extensions, String> {
        let (document, mut notes) = Notes::parse("m.toml", text).unwrap();
        let extensions = read(&mut notes, &mut Section::root(&document));
        if notes.is_clean() {
            Ok(extensions)
        } else {
            Err(notes.into_problems("m.toml").to_string())
        }
    }

    #[test]
    fn the_defaults_are_frozen_because_subnet_ids_depend_on_them() {
        assert_eq!(parse("[records]"), Ok(Extensions::default()));
        for text in ["[payout]", "[competition]"] {
            let (_, table) = values(&parse(text).unwrap()).pop().unwrap();
            for (field, value) in table {
                assert_eq!(field.default, value, "{}", field.key);
            }
        }
    }

    #[test]
    fn the_leader_rule_is_implied_by_its_fields_and_by_a_competition() {
        for (text, leader) in [
            ("[payout]\nburn = 0.5", false),
            ("[payout]\nhold = 5\nleader = false", false),
            ("[payout]\nmargin = 0.02", true),
            ("[payout]\nhold = 5", true),
            ("[payout]\nmargin_floor = 0.02", true),
            ("[payout]\nmargin_decay = 0", true),
            ("[payout]\nshares = [1]", true),
            ("[payout]\nburn = 0.5\n[competition]", true),
            ("[competition]", true),
        ] {
            assert_eq!(parse(text).unwrap().payout.unwrap().leader, leader, "{text}");
        }
    }

    #[test]
    fn serving_implies_records_and_requires_least_stake() {
        let rules = parse("[serving]\nleast_stake = 0.02").unwrap();
        assert_eq!((rules.least_stake, rules.records_per_uid), (20_000, 4));
        assert_eq!(parse("[serving]\nleast_stake = 0"), Ok(Extensions::default()));
        assert!(parse("[serving]").unwrap_err().contains("has no least_stake"));
    }

    #[test]
    fn shares_are_read_exactly_from_their_digits() {
        let shares = |list: &str| parse(&format!("# é\n[payout]\nshares = {list}"));
        let read = shares("[ 0.57, # first\n \"0.29\", 0.000_001, ]").unwrap();
        assert_eq!(read.payout.unwrap().shares, [570_000, 290_000, 1, 0]);
        for list in ["[]", "1", "[80, 20]", "[0.2, 0.2, 0.2, 0.2, 0.2]", "[[1]]", "[1e-1]"] {
            let error = shares(list).unwrap_err();
            assert!(error.starts_with("m.toml:3: payout.shares"), "{error}");
        }
    }
}
