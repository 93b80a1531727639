//! `ganglion peers`: lists a node's known peers and their connection state.

use clap::Args;
use comfy_table::{Cell, Color};
use ganglion_api::types::Peer;
use ganglion_base::exit::Failure;

use crate::cli::common::api::{ApiArgs, short};
use crate::cli::common::tables::Rows;
use crate::cli::{Global, output};

/// List a node's known peers.
#[derive(Debug, Args)]
pub(crate) struct PeersArgs {
    #[command(flatten)]
    api: ApiArgs,
    /// Show full addresses and peer ids
    #[arg(long)]
    long: bool,
}

pub(crate) fn run(global: &Global, args: &PeersArgs) -> Result<(), Failure> {
    let client = args.api.client(global)?;
    let peers = client.peers()?;
    if global.json {
        return output::print_json(&peers);
    }
    let peers = output::escaped(peers)?;
    if peers.is_empty() {
        output::note("No peers are known yet.");
        output::note("  help: Check `bootnodes` in the node's configuration.");
        return Ok(());
    }
    output::print(&text(&peers, args.long))?;
    if !peers.iter().any(|peer| peer.connected) {
        output::note("  help: Run `ganglion status`, which reports a wrong manifest or peer id.");
    }
    Ok(())
}

fn text(peers: &[Peer], long: bool) -> String {
    let mut headers = vec![">UID", "ROLE", "HOTKEY"];
    if long {
        headers.push("PEER ID");
    }
    headers.extend(["STATE", ">RTT", ">SCORE", "AGENT", "ADDRESSES"]);

    let mut rows = Rows::new(&headers);
    for peer in peers {
        let hotkey = if long { peer.hotkey.clone() } else { short(&peer.hotkey) };
        let mut cells = vec![
            Cell::new(peer.uid.map_or_else(|| "-".into(), |uid| uid.to_string())),
            Cell::new(role(peer)),
            Cell::new(hotkey),
        ];
        if long {
            cells.push(Cell::new(&peer.peer_id));
        }
        let state = match (peer.connected, peer.relayed) {
            (true, false) => Cell::new("connected").fg(Color::Green),
            (true, true) => Cell::new("by relay").fg(Color::Green),
            (false, _) => Cell::new("known"),
        };
        let score = Cell::new(format!("{:.1}", peer.score));
        cells.extend([
            state,
            Cell::new(peer.rtt_ms.map_or_default(|ms| format!("{ms:.1} ms"))),
            if peer.score < 0.0 { score.fg(Color::Yellow) } else { score },
            Cell::new(shortened(peer.agent.as_deref().unwrap_or(""))),
            Cell::new(shortened(&peer.addresses.join(" "))),
        ]);
        rows.add(cells);
    }

    let connected = peers.iter().filter(|peer| peer.connected).count();
    format!("{connected} of {} known peers are connected\n\n{}", peers.len(), rows.render())
}

fn role(peer: &Peer) -> String {
    if peer.archive { format!("{}, archive", peer.role) } else { peer.role.to_string() }
}

/// Bounds the width of a column whose text the peer chooses.
fn shortened(text: &str) -> String {
    text.chars().take(200).collect()
}
