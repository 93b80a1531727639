//! JSON schemas in requests. They are forwarded verbatim, because key order affects generation.

use ganglion_base::json::members;
use serde::de::{Error as _, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::value::RawValue;

/// A JSON schema with only local references. A server might fetch a remote one.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Schema(Box<RawValue>);

impl Schema {
    /// Returns whether it describes any property, itself or through other schemas.
    pub(super) fn has_properties(&self) -> bool {
        let text = self.0.get().as_bytes();
        members(text).any(|(key, place)| match key.as_str() {
            "properties" | "additionalProperties" | "patternProperties" => {
                &text[place.clone()] == b"true" || members(&text[place]).next().is_some()
            }
            other => ["$ref", "allOf", "anyOf", "oneOf"].contains(&other),
        })
    }
}

impl<'de> Deserialize<'de> for Schema {
    fn deserialize<D: Deserializer<'de>>(input: D) -> Result<Self, D::Error> {
        let raw = Box::<RawValue>::deserialize(input)?;
        if !raw.get().starts_with('{') {
            return Err(D::Error::custom("expected a JSON schema object"));
        }
        match serde_json::from_str(raw.get()).map_err(D::Error::custom)? {
            Scan::Remote => Err(D::Error::custom("a `$ref` must start with `#`")),
            Scan::Link | Scan::Other => Ok(Self(raw)),
        }
    }
}

/// The result of scanning a JSON value for remote references. Unlike parsing into a `Value`, the
/// scan also sees duplicate keys.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Scan {
    /// A string that would be a remote reference if it were the value of `$ref`.
    Link,
    /// An object or array that contains a remote reference.
    Remote,
    Other,
}

impl<'de> Deserialize<'de> for Scan {
    fn deserialize<D: Deserializer<'de>>(input: D) -> Result<Self, D::Error> {
        input.deserialize_any(Self::Other)
    }
}

impl<'de> Visitor<'de> for Scan {
    type Value = Self;

    fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        IgnoredAny.expecting(f)
    }

    fn visit_unit<E>(self) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_bool<E>(self, _: bool) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_i64<E>(self, _: i64) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_u64<E>(self, _: u64) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_f64<E>(self, _: f64) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_str<E>(self, text: &str) -> Result<Self, E> {
        Ok(if text.starts_with('#') { self } else { Self::Link })
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut items: A) -> Result<Self, A::Error> {
        while let Some(item) = items.next_element::<Self>()? {
            self = if item == Self::Remote { item } else { self };
        }
        Ok(self)
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut members: A) -> Result<Self, A::Error> {
        while let Some((key, value)) = members.next_entry::<String, Self>()? {
            let is_reference = matches!(key.as_str(), "$ref" | "$dynamicRef");
            if value == Self::Remote || (is_reference && value == Self::Link) {
                self = Self::Remote;
            }
        }
        Ok(self)
    }
}
