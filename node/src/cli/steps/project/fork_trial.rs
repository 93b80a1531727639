//! Tries a validator's scorer in a fork before its operator votes for rules 6, which would run it in one.

use std::time::Duration;

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::settings::Worker;
use ganglion_package::Host;
use ganglion_play::Standings;
use ganglion_types::Role;
use ganglion_types::extensions::Rules;

use super::joined::Joined;
use super::lineup::play;
use crate::cli::common::api::ApiArgs;
use crate::cli::{Global, output};

/// Fails if a subnet's change to `rules` would make the node's scorer fork, and it fails in a fork.
pub(crate) fn require_forks(global: &Global, api: &ApiArgs, rules: u64) -> Result<(), Failure> {
    let Some(rules) = Rules::from_number(rules).filter(|rules| *rules >= Rules::V6) else {
        return Ok(());
    };
    let Some(node) = Joined::find(global, api) else { return Ok(()) };
    let in_force = node.manifest.hyperparameters.extensions;
    let runs_package = node.config.package_worker() == Some(Role::Validator);
    let has_scorer = runs_package || matches!(node.config.worker, Worker::Command(_));
    if in_force.rules >= Rules::V6 || in_force.competition.is_some() || !has_scorer {
        return Ok(());
    }

    let trial = async {
        let host = Host::of(&node.config);
        let is_allowed = runs_package && node.is_allowed()?;
        let installed = if is_allowed { node.install(global, &host).await? } else { None };
        let Some(installed) = installed else { return Ok(Vec::new()) };

        let mut manifest = node.manifest.clone();
        manifest.hyperparameters.extensions.rules = rules;
        let mut lineup = node.lineup(manifest, &installed)?;
        lineup.time = Duration::ZERO;
        play(&lineup).await
    };
    let tables = crate::cli::common::runtime::runtime()?.block_on(Box::pin(trial));

    // A machine may lack the memory for a second scorer, and still validate well.
    let why = match tables.and_then(|all| all.iter().try_for_each(Standings::check).map(|()| all)) {
        Err(failure) if failure.has_code(Code::WORKER_FORK) => return Err(failure),
        Err(failure) => output::cause_of(&failure),
        Ok(tables) if tables.is_empty() => "the node runs no package with a miner".into(),
        Ok(_) => {
            output::note("The scorer passed a local round under rules 6.");
            return Ok(());
        }
    };
    output::note(&format!(
        "Warning: under rules 6 a Python scorer runs in a fork, which could not be tried: {why}. \
         Try it with `ganglion dev`, in a project that has rules = 6."
    ));
    Ok(())
}
