//! Says which settings have values that are parsed or redacted in their own way.

use super::{Setting, anchor, competition, package, serving, table};

/// What a setting's value is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ValueKind {
    /// The path of a file or directory.
    Path,
    /// A command, given as one line or as a list of words. Its arguments may be secrets.
    Command,
    /// Each value is one URL, which may have credentials.
    Url,
    /// Anything else. It may contain URLs.
    Text,
}

/// The kinds of the settings. They are listed here because the released [`Setting`] cannot gain a
/// field. A setting that is not listed is [`ValueKind::Text`].
const KINDS: &[(Setting, ValueKind)] = &[
    (table::MANIFEST, ValueKind::Path),
    (table::PASSWORD_FILE, ValueKind::Path),
    (anchor::ANCHOR_KEY_FILE, ValueKind::Path),
    (package::TEST_DATA, ValueKind::Path),
    (serving::WORKER_API_KEY_FILE, ValueKind::Path),
    (serving::AUDIT_TOKEN_FILE, ValueKind::Path),
    (table::WORKER_COMMAND, ValueKind::Command),
    (competition::RUNNER_COMMAND, ValueKind::Command),
    (competition::SANDBOX_COMMAND, ValueKind::Command),
    (table::REGISTRY_RPC, ValueKind::Url),
    (anchor::ANCHOR_RPC, ValueKind::Url),
    (serving::WORKER_URL, ValueKind::Url),
    (serving::AUDIT_GATEWAYS, ValueKind::Url),
    // Each value is `TRACK=URL`, and so not a URL as a whole.
    (serving::WORKER_REFERENCES, ValueKind::Text),
];

impl ValueKind {
    fn listed(setting: &Setting) -> Option<Self> {
        let found = KINDS.iter().find(|(listed, _)| listed.field.key == setting.field.key);
        found.map(|(_, kind)| *kind)
    }

    /// Returns the kind of a setting that another program has built. Such a program can state the
    /// kind only through the unit, and its secrets must stay redacted.
    fn of_unit(unit: &str) -> Self {
        match unit {
            "path" => Self::Path,
            "command line" => Self::Command,
            "URL" | "URLs" => Self::Url,
            _ => Self::Text,
        }
    }
}

impl Setting {
    pub(super) fn kind(&self) -> ValueKind {
        ValueKind::listed(self).unwrap_or_else(|| ValueKind::of_unit(self.field.unit))
    }

    /// Returns whether the setting's value is always a path.
    #[must_use]
    pub fn is_path(&self) -> bool {
        self.kind() == ValueKind::Path
    }

    /// Returns whether the setting's value is a command, given as one line or as a list of words.
    pub(super) fn is_command(&self) -> bool {
        self.kind() == ValueKind::Command
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rewording_a_unit_changes_the_kind_of_none_of_our_settings() {
        for setting in table::all_settings() {
            let mut reworded = *setting;
            reworded.field.unit = "other words";
            assert_eq!(reworded.kind(), setting.kind(), "add {} to KINDS", setting.field.key);
        }
    }

    #[test]
    fn a_command_of_another_program_is_still_redacted() {
        let mut foreign = table::WORKER_COMMAND;
        foreign.field.key = "another_command";
        assert_eq!(foreign.redact(&["m --api-key secret".into()]), ["m --api-key ***"]);
    }
}
