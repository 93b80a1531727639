//! Adds a miner with a neuron to a running testnet.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Mutex, MutexGuard};

use ganglion_base::diagnostics::Diagnose as _;

use super::node::NodeNeurons;
use super::prepare::Preparation;
use super::{UpError, link_wallet, missing_path};
use crate::control::{ControlError, Line, Orderer};
use crate::fleet::{AddedMiner, Fleet, failed, refused};
use crate::ports::Ports;
use crate::spec::processes::NodePlan;
use crate::spec::{Model, Spec};

/// The parts of the testnet's [`Preparation`] that later miners need too.
#[derive(Debug)]
pub(in crate::up) struct Joins {
    pub(super) spec: Spec,
    pub(super) project: PathBuf,
    pub(super) user_home: Option<PathBuf>,
    pub(super) values: BTreeMap<String, String>,
    /// The miners whose wallets are linked, until the supervisor takes them.
    pub(super) linked: Mutex<Vec<NodeNeurons>>,
}

impl Joins {
    pub(super) fn linked(&self) -> MutexGuard<'_, Vec<NodeNeurons>> {
        self.linked.lock().expect("the lock is not poisoned")
    }

    /// Starts and registers a node, links a new wallet to it, and queues its neuron.
    pub(in crate::up) async fn add(
        &self,
        fleet: &Fleet,
        client: &mut Orderer,
        command: Vec<String>,
        name: Option<String>,
    ) -> Result<serde_json::Value, ControlError> {
        let plan = self.plan(&command)?;
        let miner = fleet.join(client, name, Model::Command(command), None, None).await?;
        client.send_line(&Line::Note("linking its wallet".into())).await;
        let failure = |error: UpError| failed(error.to_string(), Some(error.hint()));
        let node = self.prepare(fleet, &miner, &plan).map_err(failure)?;
        // Through its own node, which thus has the link before the neuron starts.
        link_wallet(fleet, &node, miner.record.api()).await.map_err(failure)?;
        self.linked().push(node);
        Ok(miner.to_json())
    }

    /// Checks the command before anything is created.
    fn plan(&self, command: &[String]) -> Result<NodePlan, ControlError> {
        let invalid = |reason: String| {
            let hint = "Write it like `neuron` in the testnet file, with paths from its directory.";
            refused(format!("invalid neuron command: {reason}"), hint)
        };
        let plan = self.spec.neurons.of_added(&self.spec, command).map_err(invalid)?;
        for process in &plan.processes {
            let unknown = |word: &String| self.spec.unknown(word, process.at.is_some());
            if let Some(key) = process.words.iter().find_map(unknown) {
                return Err(invalid(format!("unknown placeholder {{{key}}}")));
            }
        }
        if let Some(reason) = missing_path(&plan, &self.project) {
            return Err(invalid(reason));
        }
        Ok(plan)
    }

    fn prepare(
        &self,
        fleet: &Fleet,
        miner: &AddedMiner,
        plan: &NodePlan,
    ) -> Result<NodeNeurons, UpError> {
        // Miners that join at the same time must not overwrite each other's aliases.
        let _guard = self.linked();
        let mut preparation = Preparation {
            spec: &self.spec,
            layout: &fleet.layout,
            ports: &mut Ports::default(),
            project: &self.project,
            user_home: self.user_home.clone(),
            values: self.values.clone(),
        };
        preparation.add(&miner.record, miner.uid, plan)
    }
}
