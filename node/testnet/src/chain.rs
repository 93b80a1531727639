//! Runs anvil as the testnet's chain, with funded keys and the anchor contract.
//!
//! The keys are random and get their funds in that chain's genesis, so no other chain is touched.

use std::path::{Path, PathBuf};
use std::time::Duration;

use ganglion_base::diagnostics::Code;
use ganglion_base::files::{self, Access};
use ganglion_config::settings::{self, AnchorBackend, EvmConfig};
use serde::Deserialize;
use serde_json::json;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep};

use crate::control::ControlError;
use crate::fleet::{failed, refused};
use crate::layout::Layout;
use crate::ports::Ports;
use crate::process;
use crate::services::Service;
use crate::spec::chain::ChainSpec;
use crate::spec::{Role, ServiceSpec, Settings, Spec};
use crate::up::{UpError, coded_error};

/// The chain's name in events and commands.
pub(crate) const NAME: &str = "chain";
pub(crate) const PROGRAM: &str = "anvil";
pub(crate) const CHAIN_ID: u64 = 31_337;
const STARTUP_MS: u64 = 60_000;
const ACCOUNTS_BYTES_MAX: u64 = 1 << 20;
/// A block is final two blocks later. Nodes read the state of final blocks, so recent states must
/// survive a restart. Without pruning, anvil writes older ones to the user's home.
const FLAGS: &str = "--host {host} --port {port} --quiet --slots-in-an-epoch 1 \
                     --prune-history 128 --preserve-historical-states";

/// The output of anvil's `--config-out`.
#[derive(Deserialize)]
struct Accounts {
    available_accounts: Vec<String>,
    private_keys: Vec<String>,
}

/// The output of `ganglion anchor deploy --json`.
#[derive(Debug, Default, Deserialize)]
struct Deployed {
    contract: String,
    from_block: u64,
}

#[derive(Debug)]
pub(crate) struct Chain {
    layout: Layout,
    service: ServiceSpec,
    process: Mutex<Option<Service>>,
    deployed: Deployed,
    pub(crate) block_time: Duration,
    /// The name and address of each validator.
    pub(crate) payers: Vec<(String, String)>,
}

pub(crate) fn start_error(reason: impl ToString) -> UpError {
    coded_error("start the testnet's chain".into(), Code::TESTNET_CHAIN, reason.to_string())
}

/// Returns the settings of a reader without a key.
pub(crate) const fn backend(rpc: String, contract: [u8; 20]) -> AnchorBackend {
    AnchorBackend::Evm(EvmConfig {
        rpc,
        chain_id: CHAIN_ID,
        contract,
        key_file: None,
        from_block: 0,
        fee_cap_gwei: 0,
        final_after: None,
    })
}

impl Chain {
    /// Starts a new chain, writes the validators' keys and deploys the contract.
    pub(crate) async fn create(
        own: ChainSpec,
        spec: &Spec,
        layout: &Layout,
        ganglion: &Path,
    ) -> Result<Self, UpError> {
        let block_time = Duration::from_millis(own.block_ms);
        let seconds = block_time.as_secs_f64();
        let line = format!("{PROGRAM} {FLAGS} --chain-id {CHAIN_ID} --block-time {seconds}");
        let mut command: Vec<String> = line.split(' ').map(Into::into).collect();
        command.extend(["--state".into(), layout.chain_state().display().to_string()]);
        let service = ServiceSpec {
            image: None,
            entrypoint: None,
            name: NAME.into(),
            command,
            port: Some(own.port.map_or_else(|| Ports::default().take(), Ok)?),
            ready: Some("tcp".into()),
            startup_ms: STARTUP_MS,
        };
        let mut chain = Self {
            layout: layout.clone(),
            service,
            process: Mutex::default(),
            deployed: Deployed::default(),
            block_time,
            payers: Vec::new(),
        };

        chain.start_with_accounts(spec).await?;
        chain.deployed = chain.deploy(ganglion).await?;
        Ok(chain)
    }

    fn key_file(&self, name: &str) -> PathBuf {
        self.layout.anchor_key(name)
    }

    async fn spawn(&self, flags: &[&str]) -> Result<Service, String> {
        let mut words = self.service.command.clone();
        words.extend(flags.iter().map(|flag| (*flag).into()));
        let mut service = Service::spawn(&self.service, &words, &self.layout)?;
        let ready = service.wait_until_ready(Instant::now(), None).await;
        ready.map_err(|reason| reason + &service.tail())?;
        Ok(service)
    }

    /// Gives each validator an account. One more, under the chain's name, deploys the contract.
    async fn start_with_accounts(&mut self, spec: &Spec) -> Result<(), UpError> {
        let validators = spec.nodes.iter().filter(|node| node.role == Role::Validator);
        let names: Vec<&str> = validators.map(|node| node.name.as_str()).chain([NAME]).collect();
        files::create_private_dir(&self.layout.anchor_keys())?;
        let list = self.layout.anchor_accounts();
        let (count, path) = (names.len().to_string(), list.display().to_string());
        let flags = ["--mnemonic-random", "--accounts", &count, "--config-out", &path];
        self.process = Mutex::new(Some(self.spawn(&flags).await.map_err(start_error)?));

        // Anvil writes the list only after it has opened its port.
        let deadline = Instant::now() + Duration::from_millis(STARTUP_MS);
        let accounts: Accounts = loop {
            let text = files::read_text(&list, ACCOUNTS_BYTES_MAX).unwrap_or_default();
            match serde_json::from_str(&text) {
                Ok(accounts) => break accounts,
                Err(_) if Instant::now() < deadline => sleep(Duration::from_millis(50)).await,
                Err(error) => return Err(start_error(format!("cannot read {path}: {error}"))),
            }
        };
        std::fs::remove_file(&list).map_err(start_error)?;

        for (name, key) in names.iter().zip(&accounts.private_keys) {
            let file = self.layout.claim_anchor_key(name)?;
            files::write_atomic(&file, key.as_bytes(), Access::Private, false)?;
        }
        let payers = names.iter().filter(|name| **name != NAME).zip(accounts.available_accounts);
        self.payers =
            payers.map(|(name, address)| ((*name).into(), address.to_lowercase())).collect();
        Ok(())
    }

    async fn deploy(&self, ganglion: &Path) -> Result<Deployed, UpError> {
        let mut command = process::command(ganglion, &self.layout);
        command.args(["anchor", "deploy", "--json", "--rpc", &self.url()]);
        command.args(["--chain-id", &CHAIN_ID.to_string(), "--key-file"]).arg(self.key_file(NAME));
        let output = command.kill_on_drop(true).output().await.map_err(start_error)?;

        serde_json::from_slice(&output.stdout).map_err(|_| {
            let cause = String::from_utf8_lossy(&output.stderr);
            start_error(format!("cannot deploy the anchor contract: {}", cause.trim()))
        })
    }

    pub(crate) fn url(&self) -> String {
        self.service.url()
    }

    pub(crate) fn contract(&self) -> &str {
        &self.deployed.contract
    }

    pub(crate) fn backend(&self) -> Result<AnchorBackend, UpError> {
        Ok(backend(self.url(), settings::contract(self.contract()).map_err(start_error)?))
    }

    /// Returns the settings with which a validator anchors here.
    pub(crate) fn settings(&self) -> Settings {
        vec![
            ("anchor", "evm".into()),
            ("anchor_rpc", self.url()),
            ("anchor_chain_id", CHAIN_ID.to_string()),
            ("anchor_contract", self.contract().into()),
            ("anchor_from_block", self.deployed.from_block.to_string()),
            ("anchor_key_file", self.key_file("{name}").display().to_string()),
        ]
    }

    pub(crate) fn is_running(&self) -> bool {
        self.process.try_lock().is_ok_and(|process| process.is_some())
    }

    /// Returns a message, once, if the chain has exited by itself.
    pub(crate) fn reap(&self) -> Option<String> {
        let mut process = self.process.try_lock().ok()?;
        let message = process.as_mut()?.exit_message()?;
        *process = None;
        Some(message)
    }

    /// Continues the stopped chain from its saved state.
    pub(crate) async fn start(&self) -> Result<serde_json::Value, ControlError> {
        let mut process = self.process.lock().await;
        if process.is_some() {
            let hint = "Stop it with `ganglion testnet stop chain`.";
            return Err(refused("the chain is already running", hint));
        }

        let service = self.spawn(&["--accounts", "0"]).await;
        let service =
            service.map_err(|why| failed(format!("cannot start the chain: {why}"), None))?;
        Ok(json!({"name": NAME, "pid": process.insert(service).pid()}))
    }

    /// Stops the chain, which then saves its state.
    pub(crate) async fn stop(&self, kill: bool) -> Result<(), ControlError> {
        if kill {
            return Err(refused("a killed chain would lose final blocks", "Omit --kill."));
        }

        let mut process = self.process.lock().await;
        let service = process.take().ok_or_else(|| {
            refused("the chain is not running", "Start it with `ganglion testnet start chain`.")
        })?;

        let saved_at =
            || self.layout.chain_state().metadata().and_then(|file| file.modified()).ok();
        let before = saved_at();
        service.stop().await;
        if saved_at() == before {
            return Err(failed("the chain stopped without saving its state", None));
        }
        Ok(())
    }
}
