//! Checks JSON from others without building a tree, which takes up to 16 times the text's size.

use std::fmt;

use serde::de::{Deserialize, Deserializer, Error, MapAccess, SeqAccess, Visitor};

/// As a key, this makes `serde_json` parse the value a second time.
const RESERVED: &str = "$serde_json::private::RawValue";

/// Returns whether `text` is exactly one value that a client can read: under 128 levels deep, with
/// finite numbers and valid Unicode.
#[must_use]
pub fn is_json(text: &str) -> bool {
    serde_json::from_str::<Checked>(text).is_ok()
}

/// Unlike `IgnoredAny`, this gets the parser's checks of depth, numbers and escapes.
struct Checked {
    is_reserved: bool,
}

impl<'de> Deserialize<'de> for Checked {
    fn deserialize<D: Deserializer<'de>>(parser: D) -> Result<Self, D::Error> {
        parser.deserialize_any(Self { is_reserved: false })
    }
}

impl<'de> Visitor<'de> for Checked {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("any value")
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
        Ok(Self { is_reserved: text == RESERVED })
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Self, A::Error> {
        while items.next_element::<Self>()?.is_some() {}
        Ok(self)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<Self, A::Error> {
        if entries.next_entry::<Self, Self>()?.is_some_and(|(key, _)| key.is_reserved) {
            return Err(Error::custom("a reserved key"));
        }
        while entries.next_entry::<Self, Self>()?.is_some() {}
        Ok(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepts_exactly_one_value_that_a_tree_could_hold() {
        let nested = |depth| "[".repeat(depth) + &"]".repeat(depth);
        for text in ["{}", r#" {"a":[1,-2,0.5,null,true,"\u00e9"],"a":{}} "#, &nested(127)] {
            assert!(is_json(text), "{text}");
        }
        for text in ["", "1 2", r#"1,"uid":7"#, "[1", "1e999", r#""\ud800""#, &nested(128)] {
            assert!(!is_json(text), "{text}");
            assert!(text.parse::<serde_json::Value>().is_err(), "{text}");
        }
        assert!(!is_json(&format!(r#"{{"{RESERVED}":"["}}"#)));
    }
}
