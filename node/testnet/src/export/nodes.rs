//! Describes the container of each node, and writes its secrets.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use ganglion_base::exit::Failure;
use ganglion_base::files::{self, shell_word};
use ganglion_config::home::Home;
use ganglion_config::invitation::{Invitation, PeerAddress};
use ganglion_config::keys::{KeyKind, peer_id};
use ganglion_config::settings::SETTINGS;
use ganglion_sandbox::archive;
use ganglion_types::{GenesisParticipant, Manifest};

use super::container::{API_PORT, Container, METRICS_PORT, Profile, host_name};
use super::output::Output;
use super::project::{PROJECT_DIR, Project};
use super::settings::refusals;
use super::{Export, Target, network_name, unsupported};
use crate::deployment::{PORT, dns_address};
use crate::serving::{AUDIT_GATEWAYS_MAX, audit_token};
use crate::setup::{self, NodeKeys};
use crate::spec::competition::RUNNER_SETTING;
use crate::spec::{Model, NodeSpec, Role, Spec};

const SECRET_BYTES_MAX: u64 = 64 << 10;

type Settings = BTreeMap<&'static str, String>;

#[derive(Debug)]
struct Node<'a> {
    spec: &'a NodeSpec,
    host: String,
    keys: NodeKeys,
}

#[derive(Debug)]
pub(super) struct Nodes<'a> {
    export: &'a Export,
    out: &'a Output,
    all: Vec<Node<'a>>,
    audit_token: Option<String>,
}

fn is_file_setting(key: &str) -> bool {
    SETTINGS.iter().any(|setting| setting.field.key == key && setting.is_path())
}

/// Returns whether a command assigns a non-numeric value to a variable. Any such value may be a
/// secret, whatever the variable's name.
fn assigns_text(command: &str) -> bool {
    let words = command.split(' ').filter(|word| !word.starts_with('-'));
    words.filter_map(|word| word.split_once('=')).any(|(_, value)| value.parse::<f64>().is_err())
}

/// Returns the settings of the testnet file that apply to a node.
fn settings_of(spec: &Spec, node: &NodeSpec) -> Settings {
    let all = spec
        .node_settings()
        .into_iter()
        .filter(|(key, _)| node.role == Role::Validator || !key.starts_with("anchor"));
    all.map(|(key, text)| (key, text.replace("{name}", &node.name))).collect()
}

/// Returns the canonical paths of the key and token files named in `[settings]`.
pub(super) fn secret_files(spec: &Spec) -> Vec<PathBuf> {
    let all = spec
        .nodes
        .iter()
        .flat_map(|node| settings_of(spec, node))
        .filter(|(key, _)| is_file_setting(key));
    all.filter_map(|(_, path)| Path::new(&path).canonicalize().ok()).collect()
}

impl<'a> Nodes<'a> {
    pub(super) fn with_new_keys(export: &'a Export, out: &'a Output) -> Result<Self, Failure> {
        let home = Home::new(Some(out.path().into()));
        let mut all = Vec::new();
        for spec in &export.spec.nodes {
            all.push(Node {
                spec,
                host: host_name(&spec.name),
                keys: setup::make_keys(&home, spec)?,
            });
        }
        let has_probes = export.spec.pack().is_some_and(ganglion_packs::Pack::has_probes);
        Ok(Self { export, out, all, audit_token: has_probes.then(audit_token).transpose()? })
    }

    pub(super) fn participants(&self) -> Vec<GenesisParticipant> {
        self.all.iter().filter_map(|node| node.keys.participant.clone()).collect()
    }

    fn of_role(&self, role: Role) -> impl DoubleEndedIterator<Item = &Node<'a>> {
        self.all.iter().filter(move |node| node.spec.role == role)
    }

    fn gateways(&self) -> impl Iterator<Item = &Node<'a>> {
        self.of_role(Role::Observer).take(AUDIT_GATEWAYS_MAX)
    }

    /// Returns the host name at which a joining node finds `node`, also from another namespace.
    fn full_host(&self, node: &Node<'_>, manifest: &Manifest) -> String {
        match self.export.target {
            Target::Compose => node.host.clone(),
            Target::Kubernetes => format!("{}.{}.svc", node.host, network_name(manifest)),
        }
    }

    pub(super) fn invitation(&self, manifest: &Manifest) -> Result<String, Failure> {
        let at = |node: &Node<'_>| {
            PeerAddress::at(
                &format!("{}:{PORT}", self.full_host(node, manifest)),
                &peer_id(&node.keys.hotkey).to_string(),
            )
        };
        let addresses = self.all.iter().take(2).map(at).collect::<Result<_, _>>();
        let invitation = addresses.and_then(|all| Invitation::new(manifest.subnet_id(), all, None));
        invitation
            .map(|invitation| invitation.to_string())
            .map_err(|error| unsupported("an invitation", &error.to_string()))
    }

    pub(super) fn containers(
        &self,
        manifest: &Manifest,
        image: &str,
        project: &mut Project,
    ) -> Result<Vec<Container>, Failure> {
        let explorer = self.gateways().chain(&self.all).next().map(|node| &node.host);
        let competition = manifest.hyperparameters.extensions.competition;
        let needs_gpu = competition.is_some_and(|rules| rules.gpu_memory_bytes > 0);
        let mut cards = 0;
        let mut containers = Vec::new();
        for node in &self.all {
            let mut settings = self.given_settings(node, project)?;
            self.add_network_settings(node, manifest, &mut settings)?;
            project.warnings.extend(refusals(&settings, self.out.path()));

            let mut container = Container {
                host: node.host.clone(),
                image: image.into(),
                // All nodes share one image, which only the first builds.
                dockerfile: containers.is_empty().then(|| "Dockerfile".into()),
                args: vec!["sh".into(), "/opt/testnet/start.sh".into()],
                env: self.environment(node, &settings)?,
                ports: vec![("p2p", PORT), ("api", API_PORT), ("metrics", METRICS_PORT)],
                published: (explorer == Some(&node.host)).then_some(("GANGLION_PORT", API_PORT)),
                ready: Some("/readyz".into()),
                configs: vec![("subnet", "/etc/ganglion")],
                data: Some("/var/lib/ganglion"),
                profile: if settings.contains_key(RUNNER_SETTING) {
                    Profile::SandboxHost
                } else {
                    Profile::Node
                },
                ..Container::default()
            };
            // Nodes in different containers cannot take turns on one card.
            if needs_gpu && self.runs_submissions(node) {
                container.gpu = Some(cards);
                cards += 1;
            }
            self.add_submission(node, manifest, project, &mut container)?;
            self.add_authorisation(node, manifest, &mut container);
            containers.push(container);
        }
        if cards > 0 {
            project.warnings.insert(format!(
                "each validator and host needs an NVIDIA card of its own, {cards} in all; prepare \
                 the machine as \"Use a GPU\" in docs/deploying/containers.md says"
            ));
        }
        Ok(containers)
    }

    fn runs_submissions(&self, node: &Node<'_>) -> bool {
        node.spec.role == Role::Validator || self.export.spec.hosts.contains(&node.spec.name)
    }

    /// Returns the node's worker settings and `[settings]`, with paths and URLs rewritten for its
    /// container.
    fn given_settings(&self, node: &Node<'_>, project: &mut Project) -> Result<Settings, Failure> {
        let name = &node.spec.name;
        let hosts_leader = self.export.spec.hosts.contains(name);
        let mut settings = settings_of(&self.export.spec, node.spec);
        let has_url = matches!(node.spec.model, Some(Model::Url { .. }));
        settings
            .retain(|key, _| *key != RUNNER_SETTING && (has_url || *key != "worker_api_key_file"));
        for (key, text) in &mut settings {
            if is_file_setting(key) {
                *text = self.out.secret(
                    &node.host,
                    key,
                    &files::read_bytes(text.as_ref(), SECRET_BYTES_MAX)?,
                )?;
            } else if *key == "worker_references" {
                // `text` has the services' local URLs, so start again from the file's value.
                let given = self.export.spec.settings.iter().find(|(name, _)| name == key);
                *text = project.expand(given.map_or("", |(_, text)| text), key)?;
            } else if *key == "anchor_rpc" {
                *text = project.expand(text, key)?;
            }
        }
        let runner = self.export.spec.settings.iter().find(|(key, _)| *key == RUNNER_SETTING);
        if self.runs_submissions(node)
            && let Some((key, line)) = runner
        {
            let words = project.worker_command(
                &ganglion_base::words::split_stored(line).unwrap_or_default(),
                "the runner",
            )?;
            settings.insert(key, Model::Command(words).verbatim());
        }
        if node.spec.role == Role::Validator
            && let Some(data) = crate::project::stand_in_of(&self.export.spec)
        {
            let path = project.relative(&data.path, "public_data")?;
            settings.insert("test_data", format!("{}/{path}", super::project::PROJECT_DIR));
            let warning = "the validators get the public stand-in, which a test_data_id refuses. \
                           Mount a private set in their containers, and set GANGLION_TEST_DATA";
            project.warnings.insert(warning.into());
        }
        if hosts_leader {
            settings.insert("host_leader", "true".into());
        }
        if self.export.spec.offering.contains(name) {
            settings.insert("offer_leader", "true".into());
        }
        settings.extend(match &node.spec.model {
            Some(Model::Builtin(worker)) => Some(("worker", worker.clone())),
            Some(Model::Command(words)) => {
                let words =
                    project.worker_command(words, &format!("the command of node {name}"))?;
                Some(("worker_command", Model::Command(words).verbatim()))
            }
            Some(Model::Url { url, .. }) => {
                Some(("worker_url", project.expand(url, &format!("the url of node {name}"))?))
            }
            None => None,
        });
        Ok(settings)
    }

    fn add_network_settings(
        &self,
        node: &Node<'_>,
        manifest: &Manifest,
        settings: &mut Settings,
    ) -> Result<(), Failure> {
        let host = &node.host;
        let role = node.spec.role;
        let key =
            Home::new(Some(self.out.path().into())).key_file(KeyKind::Hotkey, &node.spec.name)?;
        let bootnodes = self.of_role(Role::Bootnode).filter(|bootnode| bootnode.host != *host);
        let bootnodes: Vec<_> =
            bootnodes.map(|bootnode| dns_address(&bootnode.host, &bootnode.keys.hotkey)).collect();
        // The short name still resolves if the operator renames the namespace.
        let hosts = [&self.full_host(node, manifest), host];
        let mut external = hosts.map(|host| format!("/dns4/{host}/tcp/{PORT}")).to_vec();
        external.dedup();
        let names = settings.remove("api_hosts").filter(|names| !names.is_empty());
        settings.extend([
            ("manifest", "/etc/ganglion/subnet.toml".into()),
            (
                "hotkey",
                self.out.secret(
                    host,
                    "hotkey.json",
                    &files::read_bytes(&key, SECRET_BYTES_MAX)?,
                )?,
            ),
            ("testnet", "true".into()),
            ("external", external.join(",")),
            ("bootnodes", bootnodes.join(",")),
            ("api", format!("0.0.0.0:{API_PORT}")),
            ("api_hosts", names.map_or_else(|| host.clone(), |names| format!("{names},{host}"))),
        ]);
        if !matches!(role, Role::Validator | Role::Observer) {
            return Ok(());
        }
        let Some(token) = &self.audit_token else { return Ok(()) };
        settings
            .insert("audit_token_file", self.out.secret(host, "audit.token", token.as_bytes())?);
        if role == Role::Validator {
            let urls = self.gateways().map(|gateway| format!("http://{}:{API_PORT}", gateway.host));
            settings.insert("audit_gateways", urls.collect::<Vec<_>>().join(","));
        }
        Ok(())
    }

    /// Converts settings to environment variables. Settings that may contain credentials are
    /// written to a secret file instead.
    fn environment(
        &self,
        node: &Node<'_>,
        settings: &Settings,
    ) -> Result<BTreeMap<String, String>, Failure> {
        let mut public = BTreeMap::new();
        let mut private = String::new();
        for setting in SETTINGS {
            let Some(value) = settings.get(setting.field.key).filter(|value| !value.is_empty())
            else {
                continue;
            };
            let values = std::slice::from_ref(value);
            if setting.redact(values) == values
                && !(setting.field.key.ends_with("_command") && assigns_text(value))
            {
                public.insert(setting.env.into(), value.clone());
            } else {
                private += &format!("export {}={}\n", setting.env, shell_word(value));
            }
        }
        if !private.is_empty() {
            self.out.secret(&node.host, "settings.env", private.as_bytes())?;
        }
        Ok(public)
    }

    /// Makes a miner's container send its submission. Each miner waits for the previous one, so
    /// that submissions queue in file order.
    fn add_submission(
        &self,
        node: &Node<'_>,
        manifest: &Manifest,
        project: &Project,
        container: &mut Container,
    ) -> Result<(), Failure> {
        let entries = &self.export.spec.entries;
        let Some(position) = entries.iter().position(|entry| entry.node == node.spec.name) else {
            return Ok(());
        };
        let entry = &entries[position];
        let what = format!("the submission of node {}", node.spec.name);
        let path = format!("{PROJECT_DIR}/{}", project.relative(&entry.path, &what)?);
        let max_bytes =
            manifest.hyperparameters.extensions.competition.map_or(0, |rules| rules.max_bytes);
        archive::pack(&entry.path, std::io::sink(), max_bytes)
            .map_err(|error| unsupported(&what, &error.to_string()))?;
        container.args.extend(["submit".into(), "--no-wait".into(), path]);
        container
            .env
            .insert("TESTNET_AFTER_EPOCH".into(), (entry.submit_at.max(2) - 1).to_string());
        let before = entries[..position]
            .last()
            .and_then(|entry| self.all.iter().find(|miner| miner.spec.name == entry.node));
        container.env.extend(
            before.map(|miner| ("TESTNET_AFTER_MINER".into(), miner.keys.hotkey.to_string())),
        );
        Ok(())
    }

    /// Makes the validator with the most stake authorise the observers as its gateways, if
    /// `[serving]` requires that.
    fn add_authorisation(&self, node: &Node<'_>, manifest: &Manifest, container: &mut Container) {
        let largest =
            self.of_role(Role::Validator).rev().max_by_key(|validator| validator.spec.stake);
        let is_needed =
            manifest.hyperparameters.extensions.least_stake > 0 && self.gateways().next().is_some();
        if is_needed && largest.is_some_and(|validator| validator.host == node.host) {
            container.args.extend(["gateway".into(), "authorise".into()]);
            container.args.extend(self.gateways().map(|gateway| gateway.keys.hotkey.to_string()));
        }
    }
}
