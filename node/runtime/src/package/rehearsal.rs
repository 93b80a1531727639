//! Installs a packed archive as a new node would, for `ganglion package check`.

use std::path::Path;

use ganglion_sandbox::{Sandbox, Settings};
use ganglion_types::Role;
use ganglion_worker::internal::Enforcement;

use super::allow_list::AllowList;
use super::{Packed, install};

/// The programs of a package in a clean installation. A command that it lacks is empty.
#[derive(Debug)]
pub struct Rehearsal {
    /// The command of its validator.
    pub validator: Vec<String>,
    /// The command of its miner.
    pub miner: Vec<String>,
    /// The sandbox with its runner.
    pub sandbox: Option<Sandbox>,
    /// How these run.
    pub enforcement: Enforcement,
}

/// Installs `packed` in the empty directory `scratch`. `home` has this machine's keys.
///
/// # Errors
/// Why a node could not use the package.
pub async fn rehearse(packed: &Packed, home: &Path, scratch: &Path) -> Result<Rehearsal, String> {
    let (dir, allowed) = (scratch.join("package"), AllowList::without_node(home, scratch));
    let project = install::unpack(&packed.bytes[..], packed.index.size(), &dir)?;
    let mut settings = Settings::default();
    settings.private = vec![home.into()];
    let installed = install::prepare(&project, &dir, (&allowed, &settings), true).await?;
    let command = |role| {
        let Some(program) = installed.worker(role) else { return Vec::new() };
        let Some(dir) = &program.dir else { return program.command.clone() };
        let enter = ["/bin/sh", "-c", r#"cd "$0" && exec env "$@""#, &dir.to_string_lossy()]
            .map(String::from);
        let variables = program.env.iter().map(|(name, value)| format!("{name}={value}"));
        enter.into_iter().chain(variables).chain(program.command.clone()).collect()
    };
    Ok(Rehearsal {
        validator: command(Role::Validator),
        miner: command(Role::Miner),
        enforcement: allowed.enforcement(project.confined),
        sandbox: installed.sandbox,
    })
}
