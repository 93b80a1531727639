//! Finds and checks the placeholders `{OWNER.FIELD}` in the commands and environment of neurons.

use std::collections::BTreeSet;

use ganglion_base::document::Notes;

use super::processes::Env;
use super::{Spec, did_you_mean, service};

pub(crate) const TESTNET: &str = "testnet";
/// The `OWNER` in a placeholder that refers to the process's own node.
const OWN: &str = "node";
pub(crate) const TESTNET_FIELDS: [&str; 3] = ["netuid", "tempo", "project"];
/// Placeholder fields available for every node and reserved name that has a uid.
pub(crate) const UID_FIELDS: [&str; 4] = ["name", "uid", "hotkey", "coldkey"];
pub(crate) const NEURON_FIELDS: [&str; 7] =
    ["wallet", "wallet_hotkey", "wallet_path", "home", "endpoint", "endpoint_port", "axon_port"];
pub(crate) const SERVICE_PORT: &str = "port";
const FREE_PORT: &str = "port.LABEL";
const ALL_FIELDS: [&[&str]; 4] =
    [&TESTNET_FIELDS, &UID_FIELDS, &NEURON_FIELDS, &[SERVICE_PORT, FREE_PORT]];

pub(super) fn is_name_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || "._-".contains(c)
}

/// Splits the text between braces into its owner and field.
fn split(inner: &str) -> (&str, &str) {
    match inner.split_once(".port.") {
        Some((owner, _)) => (owner, FREE_PORT),
        None => inner.rsplit_once('.').unwrap_or(("", inner)),
    }
}

impl Spec {
    fn fields(&self, owner: &str) -> Vec<&'static str> {
        let has_neuron = owner == OWN || self.neurons.nodes.contains_key(owner);
        let groups: [(bool, &[&'static str]); 5] = [
            (owner == TESTNET, &TESTNET_FIELDS),
            (has_neuron || self.uids.by_name.contains_key(owner), &UID_FIELDS),
            (has_neuron, &NEURON_FIELDS),
            (has_neuron, &[FREE_PORT]),
            (self.services.iter().any(|service| service.name == owner), &[SERVICE_PORT]),
        ];
        groups.iter().filter(|(has, _)| *has).flat_map(|(_, fields)| *fields).copied().collect()
    }

    /// Returns whether the text between braces should be treated as a placeholder, possibly a
    /// misspelled one.
    fn is_placeholder(&self, inner: &str, is_strict: bool) -> bool {
        let (owner, field) = split(inner);
        let fields = self.fields(owner);
        let is_near = !fields.is_empty() || ALL_FIELDS.iter().any(|all| all.contains(&field));
        fields.contains(&field) || [OWN, TESTNET].contains(&owner) || (is_strict && is_near)
    }

    /// Replaces each placeholder with `value("OWNER.FIELD")`. `node` is the name of the process's
    /// own node.
    ///
    /// `is_strict` also treats near misses as placeholders. It is off for the `neuron` field of
    /// `[[node]]`, where older files may pass literal arguments such as `{name}`.
    pub(crate) fn expand<E>(
        &self,
        text: &str,
        (node, is_strict): (&str, bool),
        mut value: impl FnMut(&str) -> Result<String, E>,
    ) -> Result<String, E> {
        let text = service::expand(text, &self.services);
        let mut pieces = text.split('{');
        let mut done = pieces.next().unwrap_or_default().to_owned();
        for piece in pieces {
            let found = piece.split_once('}').filter(|(inner, _)| {
                inner.chars().all(is_name_char)
                    && !done.ends_with('$')
                    && self.is_placeholder(inner, is_strict)
            });
            match found {
                None => done.extend(["{", piece]),
                Some((inner, rest)) if done.ends_with('{') && rest.starts_with('}') => {
                    done.extend([inner, rest]);
                }
                Some((inner, rest)) => {
                    let (owner, field) = split(inner);
                    let is_own = owner == OWN && field != SERVICE_PORT;
                    let key = if is_own { inner.replacen(OWN, node, 1) } else { inner.into() };
                    done.extend([&value(&key)?, rest]);
                }
            }
        }
        Ok(done)
    }

    /// Reports undefined placeholders.
    pub(super) fn check_placeholders(&self, notes: &mut Notes) {
        let mut tables = BTreeSet::new();
        self.check_env(notes, "env", &self.neurons.env);
        for plan in self.neurons.nodes.values().filter(|plan| tables.insert(&plan.at)) {
            self.check_env(notes, &format!("{}.env", plan.at), &plan.env);
            for process in &plan.processes {
                let at = process.at.as_ref().unwrap_or(&plan.at);
                let key = if process.is_program { "command" } else { "neuron" };
                for word in &process.words {
                    self.check_text(notes, &format!("{at}.{key}"), word, process.at.is_some());
                }
                self.check_text(notes, &format!("{at}.dir"), &process.dir, true);
                self.check_env(notes, &format!("{at}.env"), &process.env);
            }
        }
    }

    fn check_env(&self, notes: &mut Notes, at: &str, env: &Env) {
        for (name, value) in env {
            self.check_text(notes, &format!("{at}.{name}"), value, true);
        }
    }

    /// Returns the first undefined placeholder in `text`.
    pub(crate) fn unknown(&self, text: &str, is_strict: bool) -> Option<String> {
        let known = |key: &str| {
            let (owner, field) = split(key);
            self.fields(owner).contains(&field).then(String::new).ok_or_else(|| key.to_owned())
        };
        self.expand(text, (OWN, is_strict), known).err()
    }

    fn check_text(&self, notes: &mut Notes, at: &str, text: &str, is_strict: bool) {
        let Some(key) = self.unknown(text, is_strict) else { return };
        let (owner, field) = split(&key);
        let fields = self.fields(owner);
        let suggestion = match owner {
            "" if TESTNET_FIELDS.contains(&field) => format!("Did you mean {{testnet.{field}}}?"),
            "" if field == SERVICE_PORT => "Did you mean {node.axon_port}?".into(),
            "" => format!("Did you mean {{node.{field}}}?"),
            _ if fields.is_empty() => {
                let services = self.services.iter().map(|service| &service.name);
                let names = services.chain(self.uids.by_name.keys()).map(String::as_str);
                did_you_mean(owner, [OWN, TESTNET].into_iter().chain(names).take(64))
            }
            _ => did_you_mean(field, fields.into_iter()),
        };
        let hint = format!("{suggestion} To pass the text itself, double its braces.");
        notes.broken(at, format!("has the unknown placeholder {{{key}}}"), hint);
    }
}
