//! Cross-marking in `subnet new`, `subnet show` and `subnet revise`.

use std::fmt::Write as _;

use ganglion_types::{Change, Manifest, Marking, Parameter, Parameters, Role};
use serde_json::{Value, json};

use super::marking_warnings::{Members, warnings};
use crate::api::Client;
use crate::api::types::{InForce, Metagraph, Status};
use crate::cli::common::api::ApiArgs;
use crate::cli::exit::Failure;
use crate::cli::{Global, output};
use crate::diagnostics::Code;
use crate::{manifest, models, parameters};

/// Adds `[marking]` to a new manifest, and lowers the limits that a sheet does not fit.
pub(super) fn switch_on(manifest: &mut Manifest) -> Result<(), Failure> {
    let task = &manifest.task;
    let pack = models::pack_of(&task.task_type, Some(&task.scorer));
    if pack.is_some_and(models::Pack::needs_reference) {
        let message = format!(
            "--marking cannot be used with {}, which verifies a random sample of the answers, so \
             its scores cannot be repeated",
            task.scorer
        );
        return Err(Failure::input(Code::USAGE, message)
            .with_hint("Omit --marking, or use a scorer that scores every answer."));
    }
    let service_factors = pack.is_some_and(models::Pack::has_probes);
    let marking = Marking { service_factors, ..Marking::for_batch(task.batch_size) };
    if marking.marks == 0 {
        return Err(Failure::input(Code::USAGE, "--marking needs at least 4 tasks in a batch")
            .with_hint("Raise --batch-size, or omit --marking."));
    }
    let most = u16::try_from(marking.uids_max(task.batch_size)).unwrap_or(u16::MAX);
    let rules = &mut manifest.hyperparameters;
    rules.marking = Some(marking);
    for (name, limit) in [
        ("max_allowed_uids", &mut rules.max_allowed_uids),
        ("max_validators", &mut rules.max_validators),
    ] {
        if *limit > most {
            *limit = most;
            output::note(&format!(
                "Note: {name} is {most}, so that a validator's scores fit into its reveal. A \
                 smaller --batch-size allows more."
            ));
        }
    }
    Ok(())
}

/// A subnet's marking parameters and participants at one time.
pub(super) struct MarkingView {
    /// The epoch in which they are in force; `None` at genesis.
    epoch: Option<u64>,
    /// With that time's hyperparameters.
    manifest: Manifest,
    members: Members,
}

impl MarkingView {
    /// As a running node of this subnet has them, or else as the manifest does.
    pub(super) fn of(global: &Global, api: &ApiArgs, manifest: &Manifest) -> Self {
        let in_force = api.known_client(global).map(|client| Self::in_force(&client?, manifest));
        match in_force {
            Some(Ok(Some(view))) => return view,
            Some(Ok(None)) if api.is_given() => {
                output::note("Note: the node belongs to another subnet; showing genesis values.");
            }
            Some(Err(_)) if api.is_given() => {
                output::note("Note: cannot query the node; showing genesis values.");
            }
            _ => {}
        }
        Self { epoch: None, manifest: manifest.clone(), members: Members::at_genesis(manifest) }
    }

    /// `None` if the node belongs to another subnet.
    fn in_force(client: &Client, manifest: &Manifest) -> Result<Option<Self>, Failure> {
        if client.get::<Status>("/v1/status")?.subnet != manifest.subnet_id().to_hex() {
            return Ok(None);
        }
        let now: InForce = client.get("/v1/parameters")?;
        let mut values = Parameters::of(manifest);
        for row in &now.parameters {
            // Setting an unchanged value could add a table that the subnet does not have.
            if values.get(row.number) != Some(row.value.0) {
                // A later release may know more parameters.
                let _ = values.set(&Change { parameter: row.number, value: row.value.0 });
            }
        }
        let rows = client.get::<Metagraph>("/v1/metagraph")?.rows;
        let validators = rows.iter().filter(|row| row.permit && row.active);
        let members = Members {
            validators: validators.map(|row| (row.uid.into(), row.stake_rao.0)).collect(),
            miners: rows.iter().filter(|row| row.role == Role::Miner.name()).count(),
        };
        let manifest = Manifest { hyperparameters: values.hyperparameters, ..manifest.clone() };
        Ok(Some(Self { epoch: Some(now.epoch), manifest, members }))
    }

    pub(super) fn warnings(&self) -> Vec<String> {
        warnings(&self.manifest, &self.members)
    }

    /// Adds the parameters and the warnings, if the subnet has the table.
    pub(super) fn show(&self, text: &mut String) {
        let Some(marking) = self.manifest.hyperparameters.marking else { return };
        let when = self.epoch.map_or("at genesis".into(), |epoch| format!("in epoch {epoch}"));
        let state = match (marking.marks, marking.enforce) {
            (0, _) => "off",
            (_, false) => "factors are published, but not applied",
            (_, true) => "factors are applied to dividends",
        };
        let _ = writeln!(text, "\nCross-marking {when} ({state}):");
        for (field, value) in manifest::marking::values(&marking) {
            let _ = writeln!(text, "  {:30} {value:>20}  {}", field.key, field.unit);
        }
        for warning in self.warnings() {
            let _ = writeln!(text, "WARNING: {warning}");
        }
    }

    /// The `marking` object of `subnet show --json`; null without the table.
    pub(super) fn json(&self) -> Value {
        self.manifest.hyperparameters.marking.map_or(Value::Null, |marking| {
            json!({
                "epoch": self.epoch,
                "marks": marking.marks,
                "tolerance_millionths": marking.tolerance,
                "slack_millionths": marking.slack,
                "least_agreement_millionths": marking.least_agreement,
                "warm_up": marking.warm_up,
                "enforce": marking.enforce,
                "service_factors": marking.service_factors,
            })
        })
    }
}

fn is_marking(number: u32) -> bool {
    Parameter::of(number).is_some_and(|one| one.name.starts_with(parameters::MARKING_PREFIX))
}

/// Warns about changes that add `[marking]` to a subnet, or that leave marking off.
pub(super) fn warn_of_revision(client: &Client, changes: &[Change]) -> Result<(), Failure> {
    if !changes.iter().any(|change| is_marking(change.parameter)) {
        return Ok(());
    }
    let now: InForce = client.get("/v1/parameters")?;
    let current = |key: &str| {
        let name = format!("{}{key}", parameters::MARKING_PREFIX);
        now.parameters.iter().find(|row| row.name == name)
    };
    // The API shows a subnet without the table as one that has these values.
    let lacks_table = manifest::marking::values(&Marking::OFF).iter().all(|(field, off)| {
        current(field.key).is_none_or(|row| row.text == *off && row.genesis == *off)
    });
    if lacks_table {
        output::note(
            "Warning: this adds [marking] to the subnet. Every node must be upgraded before it is \
             proposed: a release without cross-marking stops at the cut that contains the proposal.",
        );
    }
    let is_set = |number| changes.iter().any(|change| change.parameter == number);
    if current("marks").is_some_and(|marks| marks.value.0 == 0 && !is_set(marks.number)) {
        output::note("Note: cross-marking stays off until marking.marks is above 0.");
    }
    Ok(())
}
