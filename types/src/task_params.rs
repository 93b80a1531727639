//! Free-form parameters of a task type: the manifest's `[task.params]`.
//!
//! The node never interprets them; it passes them to its worker. There are no floats, so every value
//! has one encoding.

use std::collections::BTreeMap;

use crate::codec::{Canonical, DecodeError};
use crate::{limits, proto};

/// A table of parameters.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TaskParams(pub BTreeMap<String, ParamValue>);

/// The value of one parameter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ParamValue {
    /// A string.
    Text(String),
    /// An integer.
    Integer(i64),
    /// A boolean.
    Boolean(bool),
    /// An array of any values.
    Array(Vec<Self>),
    /// A nested table.
    Table(TaskParams),
}

impl TaskParams {
    /// The limit that these parameters exceed, as a rule such as "must be at most 16 KiB".
    #[must_use]
    pub fn violation(&self) -> Option<&'static str> {
        if self.depth() > limits::TASK_PARAMS_DEPTH {
            Some("must be nested at most 16 levels deep")
        } else if self.encoded_len() > limits::TASK_PARAMS_BYTES {
            Some("must be at most 16 KiB")
        } else {
            None
        }
    }

    fn depth(&self) -> usize {
        depth(self.0.values())
    }

    fn from_entries(proto: proto::TaskParams) -> Result<Self, DecodeError> {
        if !proto.entries.is_sorted_by(|a, b| a.key < b.key) {
            return Err(DecodeError::field("entries", "must be strictly ascending by key"));
        }
        let entries = proto.entries.into_iter().map(|entry| {
            let value = entry.value.ok_or(DecodeError::field("value", "is missing"))?;
            Ok((entry.key, ParamValue::from_proto(value)?))
        });
        entries.collect::<Result<_, _>>().map(Self)
    }
}

/// The nesting depth of a table or array with these values, including its own level.
fn depth<'a>(values: impl Iterator<Item = &'a ParamValue>) -> usize {
    let below = values.map(|value| match value {
        ParamValue::Array(values) => depth(values.iter()),
        ParamValue::Table(table) => table.depth(),
        ParamValue::Text(_) | ParamValue::Integer(_) | ParamValue::Boolean(_) => 0,
    });
    below.max().unwrap_or(0).saturating_add(1)
}

impl Canonical for TaskParams {
    type Proto = proto::TaskParams;

    fn to_proto(&self) -> proto::TaskParams {
        let entries = self.0.iter().map(|(key, value)| proto::TaskParam {
            key: key.clone(),
            value: Some(value.to_proto()),
        });
        proto::TaskParams { entries: entries.collect() }
    }

    fn from_proto(proto: proto::TaskParams) -> Result<Self, DecodeError> {
        let params = Self::from_entries(proto)?;
        params.violation().map_or(Ok(params), |rule| Err(DecodeError::field("params", rule)))
    }
}

impl ParamValue {
    fn to_proto(&self) -> proto::TaskParamValue {
        use proto::task_param_value::Value;
        let value = match self {
            Self::Text(text) => Value::Text(text.clone()),
            Self::Integer(integer) => Value::Integer(*integer),
            Self::Boolean(boolean) => Value::Boolean(*boolean),
            Self::Array(values) => Value::Array(proto::TaskParamArray {
                values: values.iter().map(Self::to_proto).collect(),
            }),
            Self::Table(table) => Value::Table(table.to_proto()),
        };
        proto::TaskParamValue { value: Some(value) }
    }

    /// Recursion is bounded by the protobuf decoder's own limit.
    fn from_proto(proto: proto::TaskParamValue) -> Result<Self, DecodeError> {
        use proto::task_param_value::Value;
        Ok(match proto.value.ok_or(DecodeError::field("value", "is missing"))? {
            Value::Text(text) => Self::Text(text),
            Value::Integer(integer) => Self::Integer(integer),
            Value::Boolean(boolean) => Self::Boolean(boolean),
            Value::Array(array) => {
                let values = array.values.into_iter().map(Self::from_proto);
                Self::Array(values.collect::<Result<_, _>>()?)
            }
            Value::Table(table) => Self::Table(TaskParams::from_entries(table)?),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn table<const N: usize>(entries: [(&str, ParamValue); N]) -> TaskParams {
        TaskParams(entries.map(|(key, value)| (key.to_owned(), value)).into())
    }

    #[test]
    fn zero_values_and_empty_containers_survive_a_round_trip() {
        let params = table([
            ("", ParamValue::Text(String::new())),
            ("b", ParamValue::Boolean(false)),
            ("i", ParamValue::Array(vec![ParamValue::Integer(0), ParamValue::Integer(i64::MIN)])),
            ("none", ParamValue::Array(Vec::new())),
            ("t", ParamValue::Table(TaskParams::default())),
        ]);
        assert_eq!(TaskParams::from_bytes(&params.to_bytes(), 1 << 20), Ok(params));
    }

    #[test]
    fn keys_out_of_order_are_refused() {
        let one = ParamValue::Integer(1);
        let mut proto = table([("a", one.clone()), ("b", one)]).to_proto();
        proto.entries.reverse();
        assert!(TaskParams::from_proto(proto).is_err());
    }

    #[test]
    fn size_and_depth_are_bounded() {
        let nested = |levels: usize| {
            let wrap = |inner, _| table([("k", ParamValue::Table(inner))]);
            (1..levels).fold(TaskParams::default(), wrap)
        };
        let deepest = nested(limits::TASK_PARAMS_DEPTH);
        assert_eq!(TaskParams::from_bytes(&deepest.to_bytes(), 1 << 20), Ok(deepest));
        assert!(TaskParams::from_bytes(&nested(17).to_bytes(), 1 << 20).is_err());
        let long = table([("k", ParamValue::Text("x".repeat(limits::TASK_PARAMS_BYTES)))]);
        assert_eq!(long.violation(), Some("must be at most 16 KiB"));
    }
}
