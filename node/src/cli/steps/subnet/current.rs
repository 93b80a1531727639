//! The values that `subnet show` takes from a running node, if there is one.

use ganglion_api::Client;
use ganglion_api::states::NodeRole;
use ganglion_base::exit::Failure;
use ganglion_types::{Change, Manifest, Parameters};

use crate::cli::common::api::ApiArgs;
use crate::cli::steps::voting::task_params;
use crate::cli::{Global, output};
use crate::safety::marking::Members;

/// A subnet's parameters and participants at one time.
pub(crate) struct Current {
    /// The epoch that these values apply to; `None` at genesis.
    pub(super) epoch: Option<u64>,
    /// The manifest, updated with that epoch's hyperparameters, timing, task params and tracks.
    pub(crate) manifest: Manifest,
    pub(super) members: Members,
}

impl Current {
    /// Queries a running node of this subnet, falling back to the manifest's genesis values.
    pub(crate) fn of(global: &Global, api: &ApiArgs, manifest: &Manifest) -> Result<Self, Failure> {
        let client = match api.known_client(global) {
            Some(Err(failure))
                if api.is_given()
                    && !failure.has_code(ganglion_base::diagnostics::Code::NODE_NOT_STARTED) =>
            {
                return Err(failure);
            }
            client => client,
        };
        let in_force = client.map(|client| Self::in_force(&client?, manifest));
        match in_force {
            Some(Ok(Some(view))) => return Ok(view),
            Some(Ok(None)) if api.is_given() => {
                output::note("Note: the node belongs to another subnet; showing genesis values.");
            }
            Some(Err(_)) if api.is_given() => {
                output::note("Note: cannot query the node; showing genesis values.");
            }
            _ => {}
        }
        Ok(Self::at_genesis(manifest))
    }

    pub(super) fn at_genesis(manifest: &Manifest) -> Self {
        Self { epoch: None, manifest: manifest.clone(), members: Members::at_genesis(manifest) }
    }

    /// Fetches the current values. Returns `None` if the node belongs to another subnet.
    pub(crate) fn in_force(client: &Client, manifest: &Manifest) -> Result<Option<Self>, Failure> {
        if client.status()?.subnet != manifest.subnet_id().to_hex() {
            return Ok(None);
        }
        let now = client.parameters()?;
        let mut values = Parameters::of(manifest);
        for row in &now.parameters {
            // Setting an unchanged value could add a table that the subnet does not have.
            if values.get(row.number) != Some(row.value.0) {
                // Ignore unknown parameters, because the node may run a later release.
                let _ = values.set(&Change { parameter: row.number, value: row.value.0 });
            }
        }
        let rows = client.metagraph()?.rows;
        let validators = rows.iter().filter(|row| row.permit && row.active);
        let members = Members {
            validators: validators.map(|row| (row.uid.into(), row.stake_rao.0)).collect(),
            miners: Some(rows.iter().filter(|row| row.role == NodeRole::Miner).count()),
        };
        let mut task = manifest.task.clone();
        task.params = now.task_params.as_ref().map(task_params::from_json).transpose()?;
        let mut manifest = Manifest {
            task,
            hyperparameters: values.hyperparameters,
            epoch_ms: values.timing.epoch_ms,
            phases: values.timing.phases,
            ..manifest.clone()
        };
        manifest.extensions.tracks.tracks = super::tracks::in_force(client)?;
        Ok(Some(Self { epoch: Some(now.epoch), manifest, members }))
    }

    /// Returns `at genesis` or, for example, `in epoch 12`.
    pub(crate) fn when(&self) -> String {
        self.epoch.map_or("at genesis".into(), |epoch| format!("in epoch {epoch}"))
    }
}
