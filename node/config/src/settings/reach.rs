//! The settings `nat`, `relay` and `dial_private`.

use super::resolve::{Resolver, boolean};
use super::table::{Setting, setting};
use super::{Config, Nat, Relay};

pub(super) const DIAL_PRIVATE: Setting = setting!(
    "dial_private",
    "GANGLION_DIAL_PRIVATE",
    false,
    "word",
    "true or false",
    "\"false\"",
    "Whether to dial every private address that peers advertise. Otherwise the node dials those on \
     its own networks, and the others only if a bootnode has a private address. Hosting providers \
     treat such dials as scans."
);

impl Config {
    /// Returns the setting `dial_private`.
    #[must_use]
    pub const fn dials_private(&self) -> bool {
        self.dial_private
    }
}

impl Resolver<'_> {
    pub(super) fn dial_private(&mut self) -> bool {
        self.single(&DIAL_PRIVATE, boolean).unwrap_or_default()
    }
}

pub(super) fn nat(text: &str) -> Result<Nat, String> {
    match text {
        "auto" => Ok(Nat::Auto),
        "behind" => Ok(Nat::Behind),
        "none" => Ok(Nat::None),
        _ => Err("must be auto, behind or none".into()),
    }
}

pub(super) fn relay(text: &str) -> Result<Relay, String> {
    match text {
        "auto" => Ok(Relay::Auto),
        "on" => Ok(Relay::On),
        "off" => Ok(Relay::Off),
        _ => Err("must be auto, on or off".into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::settings::SETTINGS;

    /// The documented values are all accepted, and include the default.
    #[test]
    fn the_reference_lists_every_accepted_value() {
        for (key, takes) in [
            ("nat", (|text| nat(text).is_ok()) as fn(&str) -> bool),
            ("relay", |text| relay(text).is_ok()),
        ] {
            let setting = SETTINGS.iter().find(|setting| setting.field.key == key).unwrap();
            let words = setting.field.bounds.replace(" or ", ", ");
            assert_eq!(words.split(", ").filter(|word| takes(word)).count(), 3, "{words}");
            assert!(takes(setting.field.default.trim_matches('"')));
            assert!(!takes("yes") && !takes(""));
        }
    }
}
