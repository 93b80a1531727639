//! Stops and pauses single nodes.

use futures::future::join_all;
use serde_json::json;

use super::{Fleet, failed, refused};
use crate::control::ControlError;
use crate::observe::Life;

fn not_running(name: &str) -> ControlError {
    let hint = format!("Start it with `ganglion testnet start {name}`.");
    refused(format!("{name} is not running"), hint)
}

impl Fleet {
    pub(crate) async fn stop(
        &self,
        name: &str,
        kill: bool,
    ) -> Result<serde_json::Value, ControlError> {
        let is_clean = self.stop_many(&[name.into()], kill).await?;
        Ok(json!({"name": name, "in_order": is_clean}))
    }

    /// Stops running nodes at the same moment. Returns whether all shut down cleanly.
    pub(crate) async fn stop_many(
        &self,
        names: &[String],
        kill: bool,
    ) -> Result<bool, ControlError> {
        let _change = self.changes.lock().await;
        join_all(names.iter().map(|name| self.save_rounds(name))).await;

        let stops = names.iter().map(|name| async move {
            if let Some(chain) = self.chain_named(name) {
                return chain.stop(kill).await.map(|()| true);
            }
            self.life(name)?;
            let process = self.processes().remove(name).ok_or_else(|| not_running(name))?;
            if let Some(node) = self.seen().node_mut(name) {
                node.end_life(Life::Stopped);
            }
            if kill {
                process.kill().await;
                return Ok(false);
            }
            Ok(process.stop().await)
        });

        let stopped: Vec<Result<_, ControlError>> = join_all(stops).await;
        self.save();
        stopped.into_iter().try_fold(true, |all, is_clean| Ok(is_clean? && all))
    }

    /// Freezes or resumes a node's process.
    pub(crate) fn pause(&self, name: &str, is_paused: bool) -> Result<(), ControlError> {
        let sent =
            self.processes().get_mut(name).ok_or_else(|| not_running(name))?.pause(is_paused);
        sent.map_err(|error| failed(format!("cannot signal {name}: {error}"), None))?;
        if let Some(node) = self.seen().node_mut(name) {
            node.is_paused = is_paused;
            node.was_away = true;
            node.status = None;
        }
        Ok(())
    }
}
