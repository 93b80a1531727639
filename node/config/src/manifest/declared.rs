//! Reads and writes the parameters of a manifest file according to their declarations.

use ganglion_base::document::{Field, Found, Notes, Section, take};
use ganglion_types::internal::{DECLARATIONS, Declaration, Unit};
use ganglion_types::{ConsensusMode, Parameters, Rao};

use crate::parameters::{NO_UID, SHARE_PREFIX, show_value};

/// Converts a parameter's declaration to the description of a manifest field.
#[must_use]
pub const fn field_of(one: &Declaration) -> Field {
    let Declaration { key, about, origin, default_toml: default, .. } = *one;
    Field { key, unit: one.unit.name(), bounds: one.bounds.text, default, about, origin }
}

/// Returns the field of a named parameter, for use in constants.
pub(super) const fn named(name: &str) -> Field {
    field_of(Declaration::known(name))
}

/// Returns the fields of the first `N` parameters of a table, for use in constants.
pub(super) const fn first<const N: usize>(table: &str) -> [Field; N] {
    let mut fields = [field_of(&DECLARATIONS[0]); N];
    let (mut next, mut found) = (0, 0);
    while found < N {
        if DECLARATIONS[next].table.eq_ignore_ascii_case(table) {
            fields[found] = field_of(&DECLARATIONS[next]);
            found += 1;
        }
        next += 1;
    }
    fields
}

/// Returns the parameters that have a key in `table`. The four shares of `[payout]` are excluded,
/// because the file has them as one list.
pub fn declared_in(table: &str) -> impl Iterator<Item = &'static Declaration> {
    DECLARATIONS.iter().filter(move |one| one.table == table && !one.name.starts_with(SHARE_PREFIX))
}

/// Reads the parameters of the table `name` into `values`, and returns the keys that were present.
/// Ranges are checked later, when the manifest is validated.
pub(super) fn read(
    notes: &mut Notes,
    section: &mut Section<'_>,
    name: &str,
    values: &mut Parameters,
) -> Vec<&'static str> {
    let mut given = Vec::new();
    for one in declared_in(name) {
        let take = |item: &Found<'_>| take_into(one, item, values);
        let found = if one.is_in_optional_table() || one.unit == Unit::Mode {
            section.read(notes, &field_of(one), take)
        } else {
            section.require(notes, &field_of(one), take)
        };
        given.extend(found.map(|()| one.key));
    }
    given
}

fn take_into(one: &Declaration, item: &Found<'_>, values: &mut Parameters) -> Result<(), String> {
    let rule = || match one.range {
        (min, max) if max < u64::MAX && !one.is_in_optional_table() => {
            format!("must be a whole number from {min} to {max} ({})", one.unit.name())
        }
        _ => format!("must be a whole number, {}", one.bounds.text),
    };
    let whole = |max: u64| take::number::<u64>("", 0, max)(item).map_err(|_| rule());
    let value = match one.unit {
        Unit::Flag => take::boolean(item)?.into(),
        Unit::Amount => take::amount(item).map(Rao::get)?,
        Unit::Duration => take::duration_ms(item)?,
        Unit::Decimal => take::millionths(item)?.into(),
        Unit::Size => take::size(item)?,
        Unit::Uid if item.as_str() == Some("none") => NO_UID,
        Unit::Uid => whole(NO_UID - 1)?,
        Unit::Thousandths => whole(1_000)?,
        Unit::Epochs | Unit::Number(_) => whole(u64::MAX)?,
        // Assign directly: `set` cannot add the mode, which only a manifest may introduce.
        Unit::Mode => {
            let mode: ConsensusMode = take::parsed(item)?;
            values.hyperparameters.liquid_alpha_consensus_mode = Some(mode);
            return Ok(());
        }
    };
    one.set(values, value).then_some(()).ok_or_else(rule)
}

/// Returns the fields to write in `table`, with their values as TOML.
#[must_use]
pub fn table_values(values: &Parameters, table: &str) -> Vec<(Field, String)> {
    let written = |one: &Declaration| {
        let value = one.get(values)?;
        let is_omitted = match one.unit {
            Unit::Mode => values.hyperparameters.liquid_alpha_consensus_mode.is_none(),
            _ => one.omits_default && value == one.default_value,
        };
        let text = show_value(one.unit, value);
        let text = if one.unit.is_quoted() { format!("\"{text}\"") } else { text };
        (!is_omitted).then_some((field_of(one), text))
    };
    declared_in(table).filter_map(written).collect()
}

/// Returns a parameter's nominal duration, if its value is a positive number of epochs.
#[must_use]
pub fn duration_ms(one: &Declaration, values: &Parameters) -> Option<u64> {
    let counts_evaluations =
        one.name == "payout.hold" && values.hyperparameters.extensions.external_weights;
    let epochs = one.get(values).filter(|_| one.unit == Unit::Epochs && !counts_evaluations)?;
    epochs.checked_mul(values.timing.epoch_ms).filter(|ms| *ms > 0)
}
