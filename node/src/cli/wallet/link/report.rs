//! Formats the output of `ganglion link`.

use ganglion_api::links::{LinkRow, Links};
use ganglion_api::types::{OpCheck, RegistryView};
use ganglion_base::exit::Failure;
use ganglion_base::text;
use ganglion_types::{Hotkey, Role};
use serde::Serialize;

use super::steps::Sent;
use crate::cli::common::clock::EpochClock;
use crate::cli::steps::signing::hints::refusal;
use crate::cli::steps::subnet::external::table;
use crate::cli::{Global, output};

/// The source of a subnet's participants, which determines a link's effect.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Registry {
    Own,
    /// An external registry whose first snapshot has not been adopted yet.
    Awaited,
    Adopted,
}

/// The requested link change and the operations that were sent for it.
pub(super) struct Report {
    hotkey: Hotkey,
    key: Hotkey,
    revoke: bool,
    /// The previously linked key, if this run replaces it.
    replaces: Option<String>,
    registry: Registry,
    pub(super) link: Option<Sent>,
    pub(super) serve: Option<Sent>,
}

impl Report {
    pub(super) fn new(
        (hotkey, key): (Hotkey, Hotkey),
        revoke: bool,
        replaces: Option<String>,
        registry: Option<&RegistryView>,
    ) -> Self {
        let registry = match registry {
            None => Registry::Own,
            Some(view) if view.taken.is_none() => Registry::Awaited,
            Some(_) => Registry::Adopted,
        };
        Self { hotkey, key, revoke, replaces, registry, link: None, serve: None }
    }

    /// Returns whether the link was sent without waiting for its cut.
    pub(super) fn is_pending(&self) -> bool {
        self.link.as_ref().is_some_and(|sent| sent.epoch.is_none())
    }

    /// Prints the result. `now` and `role` are the link and the key's role after the last cut, if
    /// known.
    pub(super) fn print(
        &self,
        global: &Global,
        now: Option<&LinkRow>,
        role: Option<&str>,
    ) -> Result<(), Failure> {
        if global.json {
            let report = LinkJson {
                hotkey: self.hotkey.to_string(),
                key: (!self.revoke).then(|| self.key.to_string()),
                replaces: self.replaces.as_deref(),
                uid: now.and_then(|link| link.uid),
                role,
                changes_from: now.map(|link| link.changes_from),
                link: self.link.as_ref(),
                serve: self.serve.as_ref(),
            };
            return output::print_json(&output::tagged("ganglion/link/1", report));
        }
        let mut sent = self.link.iter().chain(&self.serve);
        let lines = match sent.find(|sent| sent.epoch.is_none()) {
            Some(pending) => vec![pending.id.clone()],
            None => self.lines(now, role),
        };
        let lines: Vec<_> = lines.iter().map(|line| text::line(line)).collect();
        output::print(&format!("{}\n", lines.join("\n")))
    }

    fn lines(&self, now: Option<&LinkRow>, role: Option<&str>) -> Vec<String> {
        let hotkey = self.hotkey;
        let key = self.key;
        let from = self.link.as_ref().and_then(|sent| sent.epoch).map(|epoch| epoch + 1);
        let mut lines = vec![match (self.revoke, from) {
            (false, Some(from)) => format!("{hotkey} is linked to {key} from epoch {from} on."),
            (false, None) => format!("{hotkey} is already linked to {key}."),
            (true, Some(from)) => format!("The link of {hotkey} is revoked from epoch {from} on."),
            (true, None) => format!("The link of {hotkey} is already revoked."),
        }];
        lines.extend(self.replaces.iter().map(|old| format!("{old} no longer acts for it.")));
        if let (Some(uid), Some(role)) = (now.and_then(|link| link.uid), role) {
            lines.push(self.meaning(uid, role));
        }
        if from.is_none() && self.serve.is_none() {
            lines.push("Nothing was sent.".into());
        } else if let Some(link) = now {
            lines.push(format!("The link can change again from epoch {} on.", link.changes_from));
        }
        lines
    }

    fn meaning(&self, uid: u16, role: &str) -> String {
        match self.registry {
            Registry::Own => {
                format!("Bittensor code sees uid {uid}, a {role}, under the wallet's address.")
            }
            Registry::Awaited => "The key takes the hotkey's uid with the chain's first snapshot, \
                                  which is adopted once over 2/3 of the genesis stake keeps a permit in it."
                .into(),
            Registry::Adopted if role == Role::Validator.name() => {
                format!("The key validates as uid {uid}, with the chain's stake. A new validator gets \
                     the chain's permit one epoch later.")
            }
            Registry::Adopted => {
                format!("The key holds uid {uid} as a {role}. To validate, add --role validator.")
            }
        }
    }

    /// Prints the result of `--dry-run`. `check` is `None` if the link needs no change.
    pub(super) fn dry_run(
        &self,
        global: &Global,
        check: Option<&OpCheck>,
        serves: Option<Role>,
        clock: EpochClock,
    ) -> Result<(), Failure> {
        let hotkey = self.hotkey;
        let key = self.key;
        let operation = match check {
            None => None,
            Some(_) if self.revoke => Some(format!("revoke the link of {hotkey}")),
            Some(_) => Some(format!("link {hotkey} to the signer")),
        };

        if global.json {
            let report = DryRunJson {
                operation,
                signer: key.to_string(),
                replaces: self.replaces.as_deref(),
                serve: serves.map(Role::name),
                check,
            };
            output::print_json(&output::tagged("ganglion/dry-run/1", report))?;
        } else {
            let verdict = match check {
                None => "the link is already as asked".into(),
                Some(check) if check.succeeds => {
                    format!("it would succeed in epoch {}", check.epoch)
                }
                Some(_) => "it would fail".to_owned(),
            };
            let fields = [
                ("would sign", operation),
                ("would sign", serves.map(|role| format!("serve as a {}", role.name()))),
                ("as", Some(key.to_string())),
                ("unlinks", self.replaces.clone()),
                ("check", Some(verdict)),
            ];
            let lines: String = fields
                .into_iter()
                .filter_map(|(name, value)| Some(format!("{name:<13}{}\n", text::line(&value?))))
                .collect();
            output::print(&format!("{lines}Nothing was signed.\n"))?;
        }

        match check {
            Some(check) if !check.succeeds => Err(refusal(check, clock)),
            _ => Ok(()),
        }
    }
}

#[derive(Serialize)]
struct LinkJson<'a> {
    hotkey: String,
    key: Option<String>,
    replaces: Option<&'a str>,
    uid: Option<u16>,
    role: Option<&'a str>,
    changes_from: Option<u64>,
    link: Option<&'a Sent>,
    serve: Option<&'a Sent>,
}

#[derive(Serialize)]
struct DryRunJson<'a> {
    operation: Option<String>,
    signer: String,
    replaces: Option<&'a str>,
    serve: Option<&'static str>,
    check: Option<&'a OpCheck>,
}

pub(super) fn list(global: &Global, links: &Links) -> Result<(), Failure> {
    if global.json {
        return output::print_json(&output::tagged("ganglion/links/1", links));
    }
    let Links { enabled, links, .. } = links;
    output::print(&match (links.is_empty(), enabled) {
        (true, true) => "There are no links. Make one with `ganglion link --wallet NAME`.\n".into(),
        (true, false) => "There are no links: the subnet does not set links.enabled.\n".into(),
        (false, _) => table(links),
    })
}
