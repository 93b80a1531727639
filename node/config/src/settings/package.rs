//! The setting that makes a program of the subnet's package the node's worker.

use ganglion_types::Role;

use super::Worker;
use super::resolve::{Resolver, rank};
use super::serving::WORKER_URL;
use super::table::{Setting, WORKER, WORKER_COMMAND, setting};

pub(super) const PACKAGE_WORKER: Setting = setting!(
    "package_worker",
    "GANGLION_PACKAGE_WORKER",
    false,
    "word",
    "validator or miner",
    "",
    "Runs this program of the subnet's package as the worker, once `ganglion package allow` permits \
     it, and follows upgrades. A registered node runs the program of its role in the ledger."
);

/// The rule that a second worker breaks.
pub(super) const CONFLICT: &str = "cannot be combined with worker, worker_command or worker_url";

impl Resolver<'_> {
    /// Of the package's program and another worker, the stronger source wins.
    pub(super) fn package_worker(
        &mut self,
        worker: &mut Option<Worker>,
        url: &mut Option<String>,
    ) -> Option<Role> {
        let role = self.one(&PACKAGE_WORKER, |text| match text {
            "validator" => Ok(Role::Validator),
            "miner" => Ok(Role::Miner),
            _ => Err("must be validator or miner".into()),
        })?;
        let other = match (&worker, &url) {
            (Some(Worker::Builtin(_)), _) => self.source(&WORKER),
            (Some(Worker::Command(_)), _) => self.source(&WORKER_COMMAND),
            (_, Some(_)) => self.source(&WORKER_URL),
            _ => return Some(role),
        };
        let source = self.source(&PACKAGE_WORKER);
        if rank(&source) < rank(&other) {
            (*worker, *url) = (Some(Worker::Auto), None);
            return Some(role);
        }
        if rank(&source) == rank(&other) {
            self.problem(&PACKAGE_WORKER, &source, role.name(), CONFLICT);
        }
        None
    }
}
