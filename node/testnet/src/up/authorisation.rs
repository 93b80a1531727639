//! Makes the validator with the most stake authorise the observers as its gateways, as `[serving]`
//! requires.

use std::process::Stdio;
use std::sync::Arc;

use ganglion_base::units;
use tokio::task::JoinSet;

use crate::fleet::Fleet;
use crate::screen::Screen;
use crate::serving::audit_gateways;
use crate::spec::Role;
use crate::{problems, process};

#[derive(Debug, Default)]
pub(super) struct GatewayAuthorisation {
    has_started: bool,
    /// The running `gateway authorise` command, which yields a line to print.
    running: JoinSet<String>,
}

impl GatewayAuthorisation {
    pub(super) fn advance(&mut self, fleet: &Arc<Fleet>, screen: &mut Screen) {
        if let Some(Ok(line)) = self.running.try_join_next() {
            screen.note(&line);
        }

        let seen = fleet.seen();
        if self.has_started || units::now_ms() < seen.genesis_ms {
            return;
        }

        let gateways = audit_gateways(seen.nodes.iter().map(|node| &node.record));
        let (names, hotkeys): (Vec<&str>, Vec<&str>) =
            gateways.map(|node| (node.name.as_str(), node.hotkey.as_str())).unzip();
        // Reversed, because `max_by_key` returns the last of several equal stakes.
        let validators = seen.nodes.iter().rev().filter(|node| {
            node.record.role == Role::Validator
                && node.record.from_genesis
                && !node.record.behaviour.never_starts()
        });
        let Some(validator) = validators.max_by_key(|node| node.record.stake_rao.0) else { return };
        if validator.status.is_none() || names.is_empty() {
            return;
        }

        self.has_started = true;
        let name = validator.record.name.clone();
        let names = names.join(", ");
        let mut command = process::command(&fleet.ganglion, &fleet.layout);
        command.args(["gateway", "authorise", "--node", &name]).args(hotkeys);
        command.stdin(Stdio::null()).kill_on_drop(true);
        screen.note(&format!(
            "{name} authorises {names}; miners serve its calls from the next epoch"
        ));

        self.running.spawn(async move {
            let why = match command.output().await {
                Ok(output) if output.status.success() => {
                    return format!("miners now serve {names}");
                }
                Ok(output) => problems::sanitise(String::from_utf8_lossy(&output.stderr).trim()),
                Err(error) => error.to_string(),
            };
            format!("{name} could not authorise {names}: {why}")
        });
    }
}
