//! Marks figures that come from a node which is not up to date.

use serde_json::Value;

use crate::api::Client;
use crate::cli::exit::Failure;
use crate::cli::output;

/// Whether a node's ledger is up to date. Query this before the figures, because the node may
/// finish syncing between the two requests.
#[derive(Debug, Default)]
pub(crate) struct Freshness {
    /// Why the ledger is stale, phrased to follow "this node". `None` if it is current.
    cause: Option<String>,
    epoch: u64,
}

impl Freshness {
    /// Queries the node's status. Errors are ignored, because the request for the figures will
    /// report them.
    pub(crate) fn of(client: &Client) -> Self {
        client.get_value("/v1/status").map_or_default(|status| Self::from_status(&status))
    }

    pub(crate) fn from_status(status: &Value) -> Self {
        Self { cause: cause(status), epoch: status["epoch"].as_u64().unwrap_or_default() }
    }

    /// Sets the epoch that the figures belong to, which may be later than the status's epoch.
    pub(crate) fn at(self, epoch: u64) -> Self {
        Self { epoch, ..self }
    }

    fn warning(&self) -> Option<String> {
        let cause = self.cause.as_ref()?;
        let epoch = self.epoch;
        Some(format!(
            "Not current: this node {cause}.\nIts figures are as of epoch {epoch}; see `ganglion status`."
        ))
    }

    pub(crate) const fn is_current(&self) -> bool {
        self.cause.is_none()
    }

    /// Writes the warning, if there is one, to standard error.
    pub(crate) fn warn(&self) {
        if let Some(warning) = self.warning() {
            output::note(&warning);
        }
    }

    /// Prints figures, after the warning.
    pub(crate) fn print(&self, text: &str) -> Result<(), Failure> {
        match self.warning() {
            Some(warning) => output::print(&format!("{warning}\n\n{text}")),
            None => output::print(text),
        }
    }

    /// Prints figures as JSON. An object gains `"current": false` if there is a warning.
    pub(crate) fn print_json(&self, mut value: Value) -> Result<(), Failure> {
        self.warn();
        if let (Some(fields), Some(_)) = (value.as_object_mut(), &self.cause) {
            fields.insert("current".into(), false.into());
        }
        output::print_json(&value)
    }
}

fn cause(status: &Value) -> Option<String> {
    if status["current"] == true {
        return None;
    }
    let is_joining = status["phase"] == "joining" || status["joining"].is_object();
    Some(match status["behind"].as_u64() {
        _ if is_joining => "is still joining from a snapshot".into(),
        Some(best) => format!("is still syncing, up to epoch {best}"),
        None if status["phase"] == "catching_up" => "is still syncing".into(),
        None if status["current"] == false => "is out of contact with its subnet".to_owned(),
        None => return None,
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn warns_unless_node_is_synced() {
        let warning = |status: &Value| Freshness::from_status(status).warning();
        assert_eq!(warning(&json!({"epoch": 7, "phase": "window", "behind": null})), None);
        assert_eq!(warning(&json!({"epoch": 7, "current": true, "behind": 8})), None);
        for (status, cause) in [
            (json!({"epoch": 7, "behind": 90}), "up to epoch 90"),
            (json!({"epoch": 7, "phase": "catching_up"}), "syncing"),
            (json!({"epoch": 7, "phase": "joining", "behind": 90}), "snapshot"),
            (json!({"epoch": 7, "current": false}), "out of contact"),
        ] {
            let text = warning(&status).unwrap();
            assert!(text.contains(cause) && text.contains("as of epoch 7"), "{text}");
        }
    }
}
