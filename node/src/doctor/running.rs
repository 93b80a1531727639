//! Checks of a running node, based on the status and readiness that its API reports.

use ganglion_api::condition::{Notice, NoticeLevel};
use ganglion_api::states::{NodeRole, Reach};
use ganglion_api::types::{Ready, Status};
use ganglion_api::{ApiError, Client, reachable};
use ganglion_base::diagnostics::Code;
use ganglion_p2p::Nat;
use ganglion_runtime::status::connectivity::{reached_text, unreachable_text};

use super::{Report, Target};

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Checks the running node's status and readiness. Returns whether the expected node responded.
pub(super) fn node(target: &Target, report: &mut Report) -> bool {
    let config = &target.config;
    let address = match config.api.port() {
        0 => ganglion_api::announced(&config.data_dir),
        _ => Some(config.api),
    };
    let client = address.and_then(|address| Client::new(&reachable(address).to_string()).ok());
    let response = client.as_ref().map(fetch_status);

    match (response, target.lock_holder) {
        (Some(Ok((status, ready))), lock_holder) => {
            let is_running = check_status(target, &status, &ready, lock_holder, report);
            if is_running && let Some(client) = &client {
                super::anchor::check_running(target, client, report);
            }
            return is_running;
        }
        (Some(Err(error)), Some(pid)) => {
            let process = pid.map_or_else(|| "a process".into(), |pid| format!("process {pid}"));
            report.error_with_hint(
                Code::HELD,
                format!("{process} has locked the data directory but does not respond at {}: {error}", config.api),
                "If it is this node, stop it with SIGTERM, or with SIGKILL after ten seconds; nothing that \
                 it signed is lost. If it is another program, stop that program.",
            );
        }
        (None, Some(_)) => report.error_with_hint(
            Code::HELD,
            "a process has locked the data directory, and its API address is unknown",
            "Stop the process with SIGTERM and start the node again.",
        ),
        (_, None) => report.note("stopped", "the node is not running"),
    }
    false
}

fn fetch_status(client: &Client) -> Result<(Status, Ready), ApiError> {
    Ok((client.status()?, client.readiness()?))
}

fn check_status(
    target: &Target,
    now: &Status,
    ready: &Ready,
    lock_holder: Option<Option<u32>>,
    report: &mut Report,
) -> bool {
    let own = target.hotkey().is_none_or(|hotkey| hotkey.to_string() == now.hotkey);
    let subnet = now.subnet == target.manifest.subnet_id().to_hex();
    let api = target.config.api;
    let is_announced = ganglion_api::announced(&target.config.data_dir)
        .is_some_and(|address| api.port() == 0 || reachable(address) == reachable(api));
    if !((own || is_announced) && subnet && lock_holder.is_some()) {
        let message =
            format!("another node answers at {api}: hotkey {}, subnet {}", now.hotkey, now.name);
        report.error(Code::OTHER_NODE, message);
        return false;
    }
    if !own {
        report.warning_with_hint(
            Code::NOT_WELL,
            format!("the node runs with hotkey {}, but its settings name another", now.hotkey),
            "Restart the node or its service.",
        );
    }

    let epoch = now.epoch;
    let phase = &now.phase;
    if now.current {
        report.good("running", format!("{epoch} certified, closing {}; {phase}", now.closing));
    } else {
        report
            .note("running", format!("{epoch} certified, but the subnet may be further; {phase}"));
    }
    if now.version != VERSION {
        let version = &now.version;
        let message =
            format!("the node runs version {version}, but this program is version {VERSION}");
        report.warning(Code::VERSION, message);
    }

    if now.is_hidden() {
        report.warning(Code::HIDDEN, "peers cannot connect to this node, and it has no relay");
    } else if let Some(reached) = reached_text(now) {
        report.note("reached", format!("how peers reach this node: {reached}"));
    }
    if now.reach == Reach::BehindNat
        && target.config.nat == Nat::Auto
        && let Some(address) = target.config.external.first()
    {
        report.warning(Code::NAT, format!("peers cannot dial `external`, which is {address}"));
    }
    if let Some(peers) = unreachable_text(now) {
        let message = format!(
            "this node cannot connect to {peers}, so only tasks and answers that fit in gossip arrive"
        );
        // Some miners are always offline, which costs a validator nothing.
        if now.role == NodeRole::Miner {
            report.warning(Code::PEERS_UNREACHABLE, message);
        } else {
            report.note("peers-unreachable", message);
        }
    }

    for active in &now.notices {
        notice(active, report);
    }
    let is_new = |text: &&String| now.notices.iter().all(|notice| notice.text != **text);
    for reason in ready.reasons.iter().filter(is_new) {
        report.error(Code::NOT_READY, reason.as_str());
    }
    for warning in ready.warnings.iter().filter(is_new) {
        report.warning(Code::NOT_WELL, warning.as_str());
    }
    true
}

fn notice(notice: &Notice, report: &mut Report) {
    let code = match notice.code.as_str() {
        "halted" => Code::SUBNET_HALTED,
        "other_subnet" => Code::BOOTNODE_OTHER_SUBNET,
        "wrong_peer_id" => Code::BOOTNODE_STRANGER,
        "bootnode_unreachable" => Code::BOOTNODE_UNREACHABLE,
        _ => Code::NOTICE,
    };
    // The last sentence of a notice is its remedy.
    let (message, hint) = notice.text.rsplit_once(". ").unwrap_or((&notice.text, code.hint()));
    match notice.level {
        NoticeLevel::Info => report.note("notice", notice.text.as_str()),
        NoticeLevel::Warning => report.warning_with_hint(code, message, hint),
        NoticeLevel::Problem => report.error_with_hint(code, message, hint),
    }
}
