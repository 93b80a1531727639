//! Marks figures that come from a node which is not up to date.

use ganglion_api::Client;
use ganglion_api::states::Phase;
use ganglion_api::types::Status;
use ganglion_base::exit::Failure;
use serde::Serialize;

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
        client.status().map_or_default(|status| Self::from_status(&status))
    }

    pub(crate) fn from_status(status: &Status) -> Self {
        Self { cause: cause(status), epoch: status.epoch }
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
    pub(crate) fn print_json(&self, report: &impl Serialize) -> Result<(), Failure> {
        self.warn();
        let mut value = output::to_value(report)?;
        if let (Some(fields), Some(_)) = (value.as_object_mut(), &self.cause) {
            fields.insert("current".into(), false.into());
        }
        output::print_json(&value)
    }
}

fn cause(status: &Status) -> Option<String> {
    let is_joining = status.phase == Phase::Joining || status.joining.is_some();
    Some(match status.behind {
        _ if status.current => return None,
        _ if is_joining => "is still joining from a snapshot".into(),
        Some(best) => format!("is still syncing, up to epoch {best}"),
        None if status.phase == Phase::CatchingUp => "is still syncing".into(),
        None => "is out of contact with its subnet".into(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn warns_unless_node_is_synced() {
        let warning = |status: &Status| Freshness::from_status(status).warning();
        let status = |phase, behind| Status { epoch: 7, phase, behind, ..Status::default() };
        assert_eq!(warning(&Status { current: true, ..status(Phase::Window, Some(8)) }), None);
        for (status, cause) in [
            (status(Phase::Window, Some(90)), "up to epoch 90"),
            (status(Phase::CatchingUp, None), "syncing"),
            (status(Phase::Joining, Some(90)), "snapshot"),
            (status(Phase::Window, None), "out of contact"),
        ] {
            let text = warning(&status).unwrap();
            assert!(text.contains(cause) && text.contains("as of epoch 7"), "{text}");
        }
    }
}
