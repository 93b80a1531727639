//! Fetches a manifest from the peers of an invitation, before the node has keys or a store.

use std::collections::BTreeMap;
use std::time::Duration;

use ed25519_dalek::SigningKey;
use ganglion_base::diagnostics::{Code, Diagnose, Fault};
use ganglion_config::invitation::Invitation;
use ganglion_p2p::{self as p2p, MismatchKind, RequestError};
use ganglion_persist::snapshots::serve::PRUNED;
use ganglion_types::proto::{self, request::Request, response::Response};
use ganglion_types::sign::tagged_hash;
use ganglion_types::{Canonical as _, Hotkey, Manifest, SubnetId, submission};
use tokio::time::{Instant, sleep};

use super::BYTES_MAX;

/// Timeout for one request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum number of attempts per request to a busy or reconnecting peer. The delay between them
/// grows by `PAUSE` each time.
const ATTEMPTS: u32 = 4;
const PAUSE: Duration = Duration::from_millis(250);

/// A fetched manifest whose hash matches the subnet id.
#[derive(Debug)]
pub struct Fetched {
    /// The manifest.
    pub manifest: Manifest,
    /// Whether the peer has pruned the first epochs, so that a new node needs a snapshot.
    pub is_pruned: bool,
}

/// An error from fetching a manifest.
#[derive(Debug, thiserror::Error)]
pub enum FetchError {
    /// The network did not start.
    #[error("{0}")]
    Network(#[from] p2p::StartError),
    /// No peer sent the manifest. The text gives the reason for each peer.
    #[error("cannot fetch the subnet's manifest: {0}")]
    Unreachable(String),
    /// No peer sent the right manifest, and at least one sent a different one.
    #[error("cannot fetch the subnet's manifest: {0}")]
    Mismatch(String),
    /// The bytes match the subnet id, but this version cannot decode them.
    #[error("cannot read the subnet's manifest: {0}")]
    Unreadable(String),
}

impl Diagnose for FetchError {
    fn code(&self) -> Code {
        match self {
            Self::Network(_) => Code::NETWORK_START,
            Self::Unreachable(_) => Code::INVITERS_UNREACHABLE,
            Self::Mismatch(_) => Code::MANIFEST_MISMATCH,
            Self::Unreadable(_) => Code::MANIFEST,
        }
    }

    fn fault(&self) -> Fault {
        match self {
            Self::Network(_) | Self::Unreachable(_) => Fault::Environment,
            Self::Mismatch(_) | Self::Unreadable(_) => Fault::Check,
        }
    }

    fn hint(&self) -> String {
        match self {
            Self::Unreadable(_) => "Install the release that the subnet's nodes run.".into(),
            _ => self.code().hint().into(),
        }
    }
}

#[derive(Debug, thiserror::Error)]
enum PeerError {
    #[error("sent a manifest that does not match the subnet id")]
    Mismatch,
    #[error("did not send it ({0})")]
    Request(#[from] RequestError),
}

/// Requests the manifest from the peers of `invitation`, one at a time, waiting up to `time_limit`
/// for them to connect. `key` is the identity for these connections. `warn` is called for each peer
/// that fails.
///
/// # Errors
/// Fails if the network does not start, if no peer sends a manifest whose hash is the subnet id, or
/// if that manifest cannot be decoded.
pub async fn fetch(
    invitation: &Invitation,
    key: SigningKey,
    time_limit: Duration,
    mut warn: impl FnMut(&str),
) -> Result<Fetched, FetchError> {
    let bootnodes = invitation.bootnodes();
    let (network, mut events) = p2p::start(p2p::Config {
        bootnodes: bootnodes.clone(),
        discover: false,
        nat: p2p::Nat::None,
        relay: p2p::Relay::Off,
        is_listed: false,
        ..p2p::Config::new(key, invitation.subnet)
    })
    .await?;

    let responder = network.clone();
    tokio::spawn(async move {
        while let Some(event) = events.recv().await {
            if let p2p::Event::Request { token, .. } = event {
                let refusal = crate::driver::bridge::refusal(p2p::refused::BUSY, "not a node yet");
                responder.respond(token, proto::Response { response: Some(refusal) });
            }
        }
    });

    let mut failed = BTreeMap::<&str, PeerError>::new();
    let deadline = Instant::now() + time_limit;
    let found = loop {
        let peers = network.peers();
        let next = bootnodes.iter().map(String::as_str).find_map(|address| {
            let id = split(address).1;
            let peer = peers.iter().find(|peer| peer.connected && peer.peer_id == id)?;
            (!failed.contains_key(id)).then_some((address, peer.hotkey))
        });
        let has_untried_peer =
            bootnodes.iter().any(|address| !failed.contains_key(split(address).1));
        match next {
            Some((address, peer)) => match download(&network, peer, invitation.subnet).await {
                Ok(bytes) => break Some((bytes, is_pruned(&network, peer).await)),
                Err(error) => {
                    warn(&format!("{} {error}", split(address).0));
                    failed.insert(split(address).1, error);
                }
            },
            None if has_untried_peer && Instant::now() < deadline => sleep(PAUSE).await,
            None => break None,
        }
    };

    network.shutdown();
    let (bytes, is_pruned) = found.ok_or_else(|| explain(&network, &bootnodes, &failed))?;
    let manifest = Manifest::from_bytes(&bytes, bytes.len())
        .map_err(|error| FetchError::Unreadable(error.to_string()))?;
    Ok(Fetched { manifest, is_pruned })
}

/// Splits a multiaddr into its transport address and its peer id.
fn split(address: &str) -> (&str, &str) {
    address.rsplit_once("/p2p/").unwrap_or((address, ""))
}

fn explain(
    network: &p2p::Handle,
    bootnodes: &[String],
    failed: &BTreeMap<&str, PeerError>,
) -> FetchError {
    let dials = network.bootnode_failures();
    let mismatches = network.mismatches();

    let mut reasons = Vec::new();
    for address in bootnodes {
        let (transport, id) = split(address);
        let mismatch = mismatches
            .iter()
            .find(|mismatch| mismatch.peer_id == id)
            .map(|mismatch| &mismatch.kind);
        let dial = dials.iter().find(|dial| dial.address == transport);
        reasons.push(match (mismatch, failed.get(id), dial) {
            (Some(MismatchKind::Subnet(other)), ..) => {
                format!("{transport} now runs the subnet {other}")
            }
            (Some(MismatchKind::PeerId(other)), ..) => {
                format!("{transport} is now another node, {other}")
            }
            (_, Some(error), _) => format!("{transport} {error}"),
            (.., Some(dial)) => format!("{transport} is unreachable: {}", dial.cause),
            _ => format!("{transport} is unreachable, or not a node of this subnet"),
        });
    }

    let reasons = reasons.join("; ");
    let has_mismatch = failed.values().any(|error| matches!(error, PeerError::Mismatch));
    if has_mismatch { FetchError::Mismatch(reasons) } else { FetchError::Unreachable(reasons) }
}

/// Downloads the manifest's bytes from `peer`, and verifies their hash before anything decodes
/// them.
async fn download(
    network: &p2p::Handle,
    peer: Hotkey,
    subnet: SubnetId,
) -> Result<Vec<u8>, PeerError> {
    let first = part(network, peer, 0).await?;
    let size = first.size;
    let mut bytes = first.part;
    for number in 1.. {
        let received = submission::part(size, number - 1).map(|range| range.end);
        if size > BYTES_MAX || received != Some(bytes.len() as u64) {
            return Err(PeerError::Mismatch);
        }
        if received == Some(size) {
            break;
        }
        bytes.extend(part(network, peer, number).await?.part);
    }
    let matches = tagged_hash("ganglion/subnet", &[&bytes]).as_bytes() == subnet.as_bytes();
    if matches { Ok(bytes) } else { Err(PeerError::Mismatch) }
}

async fn part(
    network: &p2p::Handle,
    peer: Hotkey,
    number: u32,
) -> Result<proto::ManifestResponse, RequestError> {
    let mut asked = proto::ManifestRequest::default();
    let mut extension = proto::ExtensionRequest::default();
    asked.part = number;
    extension.manifest = Some(asked);
    match ask(network, peer, Request::Extension(extension)).await?.response {
        Some(Response::Extension(proto::ExtensionResponse { manifest: Some(part), .. })) => {
            Ok(part)
        }
        _ => Err(RequestError::Malformed),
    }
}

async fn is_pruned(network: &p2p::Handle, peer: Hotkey) -> bool {
    let first = Request::Epochs(proto::EpochsRequest { from: 1, max: 1 });
    matches!(ask(network, peer, first).await, Err(RequestError::Refused { code: PRUNED, .. }))
}

async fn ask(
    network: &p2p::Handle,
    peer: Hotkey,
    request: Request,
) -> Result<proto::Response, RequestError> {
    let request = proto::Request { request: Some(request) };
    let mut attempt = 1;
    loop {
        match network.ask(peer, request.clone(), REQUEST_TIMEOUT).await {
            Err(error) if error.is_transient() && attempt < ATTEMPTS => {
                sleep(PAUSE * attempt).await
            }
            result => return result,
        }
        attempt += 1;
    }
}
