//! What commands say about a subnet whose participants another chain registers.

use comfy_table::Cell;
use ganglion_api::Client;
use ganglion_api::links::{LinkRow, Links};
use ganglion_api::types::RegistryView;
use ganglion_base::exit::Failure;

use crate::cli::common::tables::Rows;

/// Fetches all links of the node's subnet.
pub(crate) fn fetch(client: &Client) -> Result<Links, Failure> {
    Ok(client.links()?)
}

/// Returns the external registry that the subnet follows, or `None` if it has none.
pub(crate) fn followed(client: &Client) -> Result<Option<RegistryView>, Failure> {
    match client.registry() {
        Err(error) if error.status() == Some(404) => Ok(None),
        view => Ok(Some(view?)),
    }
}

/// Returns a note that units are only a record if the subnet follows an external registry, and
/// otherwise an empty string.
pub(crate) fn units_note(client: &Client) -> &'static str {
    match followed(client) {
        Ok(Some(_)) => {
            "\nThis subnet follows another chain, which holds the stake and pays the rewards. Units credited\n\
             here are only a record: an sr25519 coldkey, the default in Bittensor, cannot spend them.\n"
        }
        _ => "",
    }
}

/// Renders the links in uid order, with ended links last.
pub(crate) fn table(links: &[LinkRow]) -> String {
    let mut links: Vec<&LinkRow> = links.iter().collect();
    links.sort_by_key(|link| (link.uid.is_none(), link.uid));
    let mut rows = Rows::new(&[">UID", "WALLET HOTKEY", "NODE KEY", ">SINCE", ">CHANGES FROM"]);
    for link in links {
        rows.add([
            Cell::new(link.uid.map_or_default(|uid| uid.to_string())),
            Cell::new(&link.hotkey),
            Cell::new(link.key.as_deref().unwrap_or("ended")),
            Cell::new(link.since),
            Cell::new(link.changes_from),
        ]);
    }
    rows.render()
}
