//! The request with which a miner's node asks validators for its own scores (`docs/spec/tasks.md`).
//!
//! It bypasses the driver. `ganglion_runtime::rounds::report` decides which scores are disclosed, and
//! stores the received ones.

use std::time::Duration;

use futures::{StreamExt as _, stream};
use ganglion_p2p::{Handle as Network, RequestError};
use ganglion_types::proto::request::Request;
use ganglion_types::proto::response::Response;
use ganglion_types::{Epoch, Hotkey, proto};
use tokio::time::{sleep, timeout};

use super::report::{VALIDATORS_MAX, first_wanted, receive_rows, rows_for, update_notice};
use crate::calls::task_client::refused;
use crate::driver::bridge::refusal;
use crate::leaderboard::Reports;
use crate::status::view::View;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::scores";
/// The word in a node's agent string that advertises support for this request.
const AGENT_FEATURE: &str = "+scores";
/// Maximum number of requests in flight.
const REQUESTS: usize = 16;
/// Maximum number of unconnected validators that are dialed per epoch.
const DIALS: usize = 4;
/// Timeout for connecting to a validator, and separately for its response.
const TIME: Duration = Duration::from_secs(3);
/// Maximum delay between the end of an epoch and the score requests.
const PAUSE_MAX: Duration = Duration::from_secs(10);
/// With more participants, the requests wait until the round's answers are scored.
const FEW_PARTICIPANTS: usize = 128;
/// Maximum delay in such a subnet.
const LATE_PAUSE_MAX: Duration = Duration::from_secs(120);

/// Answers a request for `peer`'s own scores. The connection has already authenticated its hotkey.
pub(crate) fn answer(view: &View, peer: &Hotkey, asked: &proto::ScoresRequest) -> Response {
    let Some(rows) = rows_for(view, peer, asked.from_epoch) else {
        return refusal(refused::BUSY, "scores were requested too often in this epoch");
    };
    let mut response = proto::ExtensionResponse::default();
    response.scores.get_or_insert_default().rows = rows;
    Response::Extension(response)
}

/// Requests this miner's scores from the validators once per epoch, for as long as the node runs.
pub(crate) async fn follow(view: View, network: Network, reports: Option<Reports>) {
    let mut certified = view.certified();
    while certified.changed().await.is_ok() {
        // Validators may certify a little later, and should not get all miners' requests at once.
        let epoch = Duration::from_millis(view.state().timing().epoch_ms);
        let pause = if view.state().participants().count() <= FEW_PARTICIPANTS {
            (epoch / 5).min(PAUSE_MAX).mul_f64(0.5 + fastrand::f64() / 2.0)
        } else {
            epoch.min(LATE_PAUSE_MAX).mul_f64(0.55 + fastrand::f64() * 0.3)
        };
        sleep(pause).await;
        fetch(&view, &network).await;
        if let Some(reports) = &reports {
            reports.keep_own_scores().await;
        }
    }
}

async fn fetch(view: &View, network: &Network) {
    let mut committee = view.state().committee();
    committee.sort_by_key(|member| std::cmp::Reverse(member.stake));
    let wanted = committee.iter().take(VALIDATORS_MAX);
    let wanted =
        wanted.filter_map(|member| Some((member.hotkey, first_wanted(view, &member.hotkey)?)));
    let peers = network.shared_peers();
    let (connected, mut others): (Vec<_>, Vec<_>) = wanted.partition(|(validator, _)| {
        peers.iter().any(|peer| peer.hotkey == *validator && peer.connected)
    });
    fastrand::shuffle(&mut others);
    others.truncate(DIALS);

    stream::iter([connected, others].concat())
        .for_each_concurrent(REQUESTS, |(validator, from)| async move {
            match ask(network, validator, from).await {
                Ok(rows) => receive_rows(view, &validator, &rows),
                Err(error) => {
                    tracing::debug!(target: LOG, %validator, %error, "no scores were sent")
                }
            }
        })
        .await;
    update_notice(view);
}

async fn ask(
    network: &Network,
    validator: Hotkey,
    from: Epoch,
) -> Result<Vec<proto::ScoreRow>, RequestError> {
    let mut asked = proto::ExtensionRequest::default();
    asked.scores.get_or_insert_default().from_epoch = from.get();
    let response = ask_if_supported(network, validator, AGENT_FEATURE, asked).await?;
    Ok(response.scores.ok_or(RequestError::Malformed)?.rows)
}

/// Sends a request only if the validator's agent string has the word `feature`, because a node
/// penalises peers for requests that it does not know.
pub(crate) async fn ask_if_supported(
    network: &Network,
    validator: Hotkey,
    feature: &str,
    asked: proto::ExtensionRequest,
) -> Result<proto::ExtensionResponse, RequestError> {
    let agent =
        timeout(TIME, agent(network, validator)).await.map_err(|_| RequestError::TimedOut)??;
    if !agent.split(' ').any(|word| word == feature) {
        return Err(RequestError::Unsupported);
    }

    let request = proto::Request { request: Some(Request::Extension(asked)) };
    match network.ask(validator, request, TIME).await?.response {
        Some(Response::Extension(response)) => Ok(response),
        _ => Err(RequestError::Malformed),
    }
}

/// Returns the agent string of `validator`. If necessary, connects to it first by sending a status
/// request, which every release supports.
async fn agent(network: &Network, validator: Hotkey) -> Result<String, RequestError> {
    if let Some(agent) = known_agent(network, validator) {
        return Ok(agent);
    }
    let request = Some(Request::Status(proto::StatusRequest::default()));
    network.ask(validator, proto::Request { request }, TIME).await?;
    // The agent string arrives on a separate stream, possibly after the response.
    loop {
        if let Some(agent) = known_agent(network, validator) {
            return Ok(agent);
        }
        sleep(TIME / 30).await;
    }
}

fn known_agent(network: &Network, validator: Hotkey) -> Option<String> {
    network.shared_peers().iter().find(|peer| peer.hotkey == validator)?.agent.clone()
}

#[cfg(test)]
mod tests {
    use crate::fixture::{close, genesis, hotkey, key};
    use crate::rounds::report::{Round, events};
    use ganglion_p2p::{self as p2p, Event};
    use ganglion_subnet::MinerScore;
    use ganglion_types::Role;
    use ganglion_watchdog::WATCHDOG;

    use super::*;

    /// Starts a node that has run the round of epoch 1 and certified epoch 2. Only miner 3 has a
    /// score.
    async fn node(number: u8, role: Role, bootnodes: Vec<String>) -> (View, Network) {
        let state = genesis(true);
        let view = View::new(hotkey(number), state.clone());
        let mut round = Round::new(&state, Some(role));
        round.made(2);
        view.rounds().open(round);
        let scored = MinerScore { hotkey: hotkey(3), tasks: 2, score: 250_000, average: 0 };
        events::on_scores(&view, &[scored]);
        view.update(|now| now.state = close(&close(&state, Vec::new()).state, Vec::new()).state);
        let config = p2p::Config { bootnodes, ..p2p::Config::new(key(number), *state.subnet()) };
        let (network, mut events) = p2p::start(config).await.unwrap();
        let served = view.clone();
        let handle = network.clone();
        tokio::spawn(async move {
            while let Some(event) = events.recv().await {
                let Event::Request { from, request, token } = event else { continue };
                let response = match request.request {
                    Some(Request::Extension(asked)) => {
                        answer(&served, &from, &asked.scores.unwrap())
                    }
                    _ => Response::Status(proto::Status::default()),
                };
                handle.respond(token, proto::Response { response: Some(response) });
            }
        });
        (view, network)
    }

    #[tokio::test]
    async fn a_miner_gets_its_row_and_another_peer_gets_none() {
        let (_, validator) = node(1, Role::Validator, Vec::new()).await;
        let address =
            format!("{}/p2p/{}", validator.listen_addresses()[0], validator.local_peer_id());
        // The miner, another validator, and a peer without a uid.
        for (number, expected) in [(3, vec![250_000]), (2, vec![]), (9, vec![])] {
            let (view, network) = node(number, Role::Miner, vec![address.clone()]).await;
            let is_known = |peer: &p2p::PeerInfo| peer.hotkey == hotkey(1) && peer.agent.is_some();
            let connected = async {
                while !network.peers().iter().any(is_known) {
                    assert!(network.peers_changed().await);
                }
            };
            timeout(WATCHDOG, connected).await.unwrap();
            let rows = ask(&network, hotkey(1), Epoch::new(0)).await.unwrap();
            assert_eq!(rows.iter().map(|row| row.mean).collect::<Vec<_>>(), expected);
            if number == 3 {
                fetch(&view, &network).await;
                assert_eq!(view.rounds().latest_scores().unwrap().median, Some(0.25));
            }
        }
    }
}
