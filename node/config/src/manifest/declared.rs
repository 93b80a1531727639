//! Reads and writes the parameters of a manifest file according to their declarations.

use ganglion_base::document::{Field, Found, Notes, Section, take};
use ganglion_types::parameters::{DECLARATIONS, Declaration, Unit};
use ganglion_types::{ConsensusMode, Parameters, Rao};

use crate::parameters::{NO_UID, SHARE_PREFIX, show_value};

/// Converts a parameter's declaration to the description of a manifest field.
#[must_use]
pub const fn field_of(parameter: &Declaration) -> Field {
    let Declaration { key, about, origin, default_toml: default, .. } = *parameter;
    Field {
        key,
        unit: parameter.unit.name(),
        bounds: parameter.bounds.text,
        default,
        about,
        origin,
    }
}

/// Returns the field of a named parameter, for use in constants.
pub(super) const fn named(name: &str) -> Field {
    field_of(Declaration::known(name))
}

/// Returns the parameters that have a key in `table`. The four shares of `[payout]` are excluded,
/// because the file has them as one list.
pub fn declared_in(table: &str) -> impl Iterator<Item = &'static Declaration> {
    DECLARATIONS.iter().filter(move |parameter| {
        parameter.table == table && !parameter.name.starts_with(SHARE_PREFIX)
    })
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
    for parameter in declared_in(name) {
        let take = |item: &Found<'_>| take_into(parameter, item, values);
        let found = if parameter.is_in_optional_table() || parameter.unit == Unit::Mode {
            section.read(notes, &field_of(parameter), take)
        } else {
            section.require(notes, &field_of(parameter), take)
        };
        given.extend(found.map(|()| parameter.key));
    }
    given
}

fn take_into(
    parameter: &Declaration,
    item: &Found<'_>,
    values: &mut Parameters,
) -> Result<(), String> {
    let rule = || match parameter.range {
        (min, max) if max < u64::MAX && !parameter.is_in_optional_table() => {
            format!("must be a whole number from {min} to {max} ({})", parameter.unit.name())
        }
        _ => format!("must be a whole number, {}", parameter.bounds.text),
    };
    let integer = |max: u64| take::number::<u64>("", 0, max)(item).map_err(|_| rule());
    let value = match parameter.unit {
        Unit::Flag => take::boolean(item)?.into(),
        Unit::Amount => take::amount(item).map(Rao::get)?,
        Unit::Duration => take::duration_ms(item)?,
        Unit::Decimal => take::millionths(item)?.into(),
        Unit::Size => take::size(item)?,
        Unit::Uid if item.as_str() == Some("none") => NO_UID,
        Unit::Uid => integer(NO_UID - 1)?,
        Unit::Thousandths => integer(1_000)?,
        Unit::Epochs | Unit::Number(_) => integer(u64::MAX)?,
        // Assign directly: `set` cannot add the mode, which only a manifest may introduce.
        Unit::Mode => {
            let mode: ConsensusMode = take::parsed(item)?;
            values.hyperparameters.liquid_alpha_consensus_mode = Some(mode);
            return Ok(());
        }
    };
    parameter.set(values, value).then_some(()).ok_or_else(rule)
}

/// Returns the fields to write in `table`, with their values as TOML.
#[must_use]
pub fn table_values(values: &Parameters, table: &str) -> Vec<(Field, String)> {
    let written = |parameter: &Declaration| {
        let value = parameter.get(values)?;
        let is_omitted = match parameter.unit {
            Unit::Mode => values.hyperparameters.liquid_alpha_consensus_mode.is_none(),
            _ => parameter.omits_default && value == parameter.default_value,
        };
        let text = show_value(parameter.unit, value);
        let text = if parameter.unit.is_quoted() { format!("\"{text}\"") } else { text };
        (!is_omitted).then_some((field_of(parameter), text))
    };
    declared_in(table).filter_map(written).collect()
}

/// Returns a parameter's nominal duration, if its value is a positive number of epochs.
#[must_use]
pub fn duration_ms(parameter: &Declaration, values: &Parameters) -> Option<u64> {
    let counts_evaluations =
        parameter.name == "payout.hold" && values.hyperparameters.extensions.external_weights;
    if parameter.unit != Unit::Epochs || counts_evaluations {
        return None;
    }
    let epochs = parameter.get(values)?;
    epochs.checked_mul(values.timing.epoch_ms).filter(|ms| *ms > 0)
}
