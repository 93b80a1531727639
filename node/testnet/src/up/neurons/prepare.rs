//! Creates the neurons' wallets and home directories, allocates their ports, and expands the
//! placeholders in their commands.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use ganglion_base::files::{self, Access};
use ganglion_config::wallet;
use ganglion_types::GenesisParticipant;

use super::UpError;
use super::home::{self, Home};
use super::node::{Job, NodeNeurons, Running};
use crate::layout::Layout;
use crate::ports::Ports;
use crate::process;
use crate::setup::NodeRecord;
use crate::spec::placeholder::{NEURON_FIELDS, SERVICE_PORT, TESTNET, TESTNET_FIELDS, UID_FIELDS};
use crate::spec::processes::{Env, NodePlan, ProcessSpec};
use crate::spec::{DEFAULT_TEMPO, Spec};

const KEY_FILE_BYTES_MAX: u64 = 4_096;
const ALIASES_BYTES_MAX: u64 = 2 << 20;
/// Default environment variables of every process. The testnet file can override them.
const VARIABLES: [(&str, &str); 7] = [
    ("HOME", "{node.home}"),
    ("BT_WALLET_NAME", "{node.wallet}"),
    ("BT_WALLET_HOTKEY", "{node.wallet_hotkey}"),
    ("BT_WALLET_PATH", "{node.wallet_path}"),
    ("BT_AXON_PORT", "{node.axon_port}"),
    ("GANGLION_SUBTENSOR_URL", "{node.endpoint}"),
    ("GANGLION_TEMPO", "{testnet.tempo}"),
];
/// Bittensor SDK options that are appended to a neuron's command, in addition to its log directory.
const OPTIONS: [(&str, &str); 5] = [
    ("--netuid", "{testnet.netuid}"),
    ("--wallet.name", "{node.wallet}"),
    ("--wallet.hotkey", "{node.wallet_hotkey}"),
    ("--wallet.path", "{node.wallet_path}"),
    ("--axon.port", "{node.axon_port}"),
];

pub(super) struct Preparation<'a> {
    pub(super) spec: &'a Spec,
    pub(super) layout: &'a Layout,
    pub(super) ports: &'a mut Ports,
    /// The directory of the testnet file.
    pub(super) project: &'a Path,
    pub(super) user_home: Option<PathBuf>,
    /// The placeholders' values, by `OWNER.FIELD`.
    pub(super) values: BTreeMap<String, String>,
}

fn text(path: &Path) -> String {
    path.display().to_string()
}

fn creation_error(what: &str, node: &str) -> impl Fn(io::Error) -> UpError {
    move |source| UpError::System { what: format!("create the {what} of {node}"), source }
}

impl Preparation<'_> {
    /// Prepares every node that has neurons. `participants` are the manifest's genesis
    /// participants.
    pub(super) fn run(
        &mut self,
        participants: &[GenesisParticipant],
    ) -> Result<Vec<NodeNeurons>, UpError> {
        let spec = self.spec;
        let netuid = spec.neurons.netuid;
        let tempo = spec.neurons.tempo.unwrap_or(DEFAULT_TEMPO);
        let values = [netuid.unwrap_or(1).to_string(), tempo.to_string(), text(self.project)];
        self.define(TESTNET, TESTNET_FIELDS, values);
        for service in &spec.services {
            self.define(&service.name, [SERVICE_PORT], [service.port.unwrap_or(0).to_string()]);
        }

        files::create_private_dir(&self.layout.wallets())?;
        let mut aliases = BTreeMap::new();
        let mut homes = Vec::new();
        let keys = |uid: usize| {
            [participants[uid].hotkey.to_string(), participants[uid].coldkey.to_string()]
        };
        for (node, uid) in spec.participants().zip(spec.uids.of_nodes(spec)) {
            let name = &node.name;
            let [mut hotkey, mut coldkey] = keys(uid);
            if let Some(plan) = spec.neurons.of(spec, node) {
                [hotkey, coldkey] =
                    self.wallet(name, &plan).map_err(creation_error("wallet", name))?;
                aliases.insert(participants[uid].coldkey.to_string(), coldkey.clone());
                homes.push((name, self.home(name, &plan)?, plan));
            }
            self.define(name, UID_FIELDS, [name.clone(), uid.to_string(), hotkey, coldkey]);
        }

        for (entry, uid) in spec.uids.reserved.iter().filter_map(|entry| Some((entry, entry.uid?)))
        {
            let given =
                [entry.hotkey.map(|key| key.to_string()), entry.coldkey.map(|key| key.to_string())];
            for (key, alias) in keys(uid).into_iter().zip(given) {
                if let Some(alias) = alias {
                    aliases.insert(key, alias);
                }
            }
            let [hotkey, coldkey] = keys(uid).map(|key| aliases.get(&key).cloned().unwrap_or(key));
            let values = [entry.name.clone(), uid.to_string(), hotkey, coldkey];
            self.define(&entry.name, UID_FIELDS, values);
        }

        files::create_private_dir(&self.layout.aliases().with_file_name(""))?;
        self.write_aliases(&aliases)?;
        homes.into_iter().map(|(name, home, plan)| self.node(name, home, &plan)).collect()
    }

    /// Prepares a miner that has registered while the testnet runs.
    pub(super) fn add(
        &mut self,
        record: &NodeRecord,
        uid: u16,
        plan: &NodePlan,
    ) -> Result<NodeNeurons, UpError> {
        let name = &record.name;
        let [hotkey, coldkey] = self.wallet(name, plan).map_err(creation_error("wallet", name))?;
        let aliases = files::read_text(&self.layout.aliases(), ALIASES_BYTES_MAX)?;
        let aliases = serde_json::from_str(&aliases).map_err(io::Error::from);
        let mut aliases: BTreeMap<_, _> = aliases.map_err(creation_error("alias", name))?;
        aliases.insert(record.coldkey.clone(), coldkey.clone());
        self.write_aliases(&aliases)?;
        self.define(name, UID_FIELDS, [name.clone(), uid.to_string(), hotkey, coldkey]);
        let home = self.home(name, plan)?;
        self.node(name, home, plan)
    }

    fn write_aliases(&self, aliases: &BTreeMap<String, String>) -> Result<(), UpError> {
        let text = serde_json::json!(aliases).to_string();
        Ok(files::write_atomic(&self.layout.aliases(), text.as_bytes(), Access::Shared, true)?)
    }

    fn node(&mut self, name: &str, home: Home, plan: &NodePlan) -> Result<NodeNeurons, UpError> {
        let chain = &self.spec.neurons;
        let tempo = chain.tempo.unwrap_or(DEFAULT_TEMPO);
        let listen = self.expand("--listen=127.0.0.1:{node.endpoint_port}", name, true)?;
        let mut endpoint_options = vec![listen, format!("--tempo={tempo}")];
        // Without a netuid in the file, a neuron may choose its own.
        endpoint_options.extend(chain.netuid.map(|netuid| format!("--netuid={netuid}")));
        if chain.is_strict {
            endpoint_options.push("--strict".into());
        }
        let jobs = plan.processes.iter().map(|spec| self.job(name, plan, spec));
        Ok(NodeNeurons {
            name: name.into(),
            wallet_hotkey: plan.wallet_hotkey().into(),
            endpoint_options,
            jobs: jobs.collect::<Result<_, _>>()?,
            running: Running::default(),
            failure: None,
            _home: home,
        })
    }

    fn define<const N: usize>(&mut self, owner: &str, fields: [&str; N], values: [String; N]) {
        self.values.extend(fields.iter().map(|field| format!("{owner}.{field}")).zip(values));
    }

    /// Creates a wallet, and returns the addresses of its hotkey and coldkey.
    fn wallet(&self, node: &str, plan: &NodePlan) -> io::Result<[String; 2]> {
        let wallets = self.layout.wallets();
        let hotkey =
            wallet::create(&wallets, node, plan.wallet_hotkey()).map_err(io::Error::other)?;
        let public =
            files::read_text(&wallets.join(node).join("coldkeypub.txt"), KEY_FILE_BYTES_MAX);
        let mut public: serde_json::Value =
            serde_json::from_str(&public.map_err(io::Error::other)?)?;
        Ok([hotkey.hotkey().to_string(), serde_json::from_value(public["ss58Address"].take())?])
    }

    /// Creates a node's home directory, allocates its ports and defines its placeholders.
    fn home(&mut self, node: &str, plan: &NodePlan) -> Result<Home, UpError> {
        let layout = self.layout;
        let wallet = plan.wallet.as_deref().unwrap_or(node);
        files::create_private_dir(&layout.node(node))?;
        let dir = layout.node(node).join(".home");
        let stored = layout.wallets().join(node);
        let home = Home::create(dir, self.user_home.as_deref(), (wallet, &stored));
        let home = home.map_err(creation_error("home directory", node))?;
        let wallets = if wallet == node { layout.wallets() } else { home.dir.join(home::WALLETS) };
        let port = self.ports.take()?;
        let axon_port = self.ports.take()?;
        let url = format!("ws://127.0.0.1:{port}");
        files::write_atomic(&layout.endpoint_url(node), url.as_bytes(), Access::Shared, true)?;
        let values = [
            wallet.into(),
            plan.wallet_hotkey().into(),
            text(&wallets),
            text(&home.dir),
            url,
            port.to_string(),
            axon_port.to_string(),
        ];
        self.define(node, NEURON_FIELDS, values);
        Ok(home)
    }

    fn expand(&mut self, template: &str, node: &str, is_strict: bool) -> Result<String, UpError> {
        self.spec.expand(template, (node, is_strict), |key| {
            // Placeholders were validated, so an undefined key must be a `port.LABEL` that needs a
            // new port.
            if !self.values.contains_key(key) {
                self.values.insert(key.into(), self.ports.take()?.to_string());
            }
            Ok(self.values[key].clone())
        })
    }

    fn job(&mut self, node: &str, plan: &NodePlan, spec: &ProcessSpec) -> Result<Job, UpError> {
        let mut arguments = Vec::from_iter(spec.is_program.then(|| "--exec".to_owned()));
        for word in &spec.words {
            arguments.push(self.expand(word, node, spec.at.is_some())?);
        }
        let lacks = |option: &str| {
            spec.has_options
                && !spec.words.iter().any(|word| word.split('=').next() == Some(option))
        };
        for (option, value) in OPTIONS.into_iter().filter(|(option, _)| lacks(option)) {
            arguments.extend([option.into(), self.expand(value, node, true)?]);
        }
        if let Some(option) = Some("--logging.logging_dir").filter(|option| lacks(option)) {
            arguments.extend([option.into(), text(&self.layout.node(node).join("neuron"))]);
        }
        // Create the log now, because `testnet logs` discovers processes by their log files.
        process::append_to(&self.layout.process_log(node, &spec.name))
            .map_err(creation_error("log", node))?;
        let dir = self.project.join(self.expand(&spec.dir, node, true)?).components().collect();
        let env = self.env(node, [&self.spec.neurons.env, &plan.env, &spec.env])?;
        Ok(Job { name: spec.name.clone(), kind: spec.kind, arguments, dir, env })
    }

    /// Returns the default environment variables followed by the `given` ones. Later entries take
    /// precedence.
    fn env(&mut self, node: &str, given: [&Env; 3]) -> Result<Env, UpError> {
        let given = given.into_iter().flatten().map(|(name, value)| (&**name, &**value));
        let pm2 = format!("{}/{}", self.expand("{node.home}", node, true)?, home::PM2);
        let mut env = vec![("PM2_HOME".to_owned(), pm2)];
        // Use the user's cache directory even if it does not exist yet, so that downloads outlive
        // the testnet.
        if let Some(home) = &self.user_home
            && std::env::var_os("XDG_CACHE_HOME").is_none()
        {
            env.push(("XDG_CACHE_HOME".into(), text(&home.join(".cache"))));
        }
        if given.clone().any(|(name, _)| name == "HOME") {
            // Keep Bittensor's SDK from creating `.bittensor` in the overridden home.
            env.push(("READ_ONLY".into(), "1".into()));
        }
        if self.spec.neurons.is_strict {
            env.push(("GANGLION_STRICT".into(), "1".into()));
        }
        for (name, value) in VARIABLES.into_iter().chain(given) {
            env.push((name.into(), self.expand(value, node, true)?));
        }
        Ok(env)
    }
}
