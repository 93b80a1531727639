//! Lists a subnet's prizes for `status` and `join`.

use ganglion_api::Client;
use ganglion_api::states::NodeRole;
use ganglion_types::Coldkey;

use super::pay;
use super::payee::reminder_of_node;

/// Returns a line for each prize that a node knows of, for `join` and `status`.
pub(crate) fn lines(client: &Client) -> Vec<(&'static str, String)> {
    pay::list(client).prizes.iter().flat_map(pay::rows).collect()
}

pub(crate) fn columns(rows: &[(&str, String)]) -> String {
    rows.iter().map(|(name, value)| format!("{name:10} {value}")).collect::<Vec<_>>().join("\n")
}

/// Returns a line for a miner's node that a prize cannot reach.
pub(crate) fn missing_payee(client: &Client) -> Option<(&'static str, String)> {
    Some(("warning", reminder_of_node(client)?.into()))
}

pub(crate) fn own_coldkey(client: &Client) -> Option<Coldkey> {
    let hotkey = client.status().ok()?.hotkey;
    let rows = client.metagraph().ok()?.rows;
    rows.into_iter()
        .find(|row| row.hotkey == hotkey && row.role == NodeRole::Miner)?
        .coldkey
        .parse()
        .ok()
}
