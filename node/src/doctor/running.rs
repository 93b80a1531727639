//! Checks of a running node, based on the status and readiness that its API reports.

use ganglion_api::condition::{Notice, NoticeLevel, StatusReport};

use super::{Patient, Report};
use crate::api::types::Ready;
use crate::api::{ApiError, Client, reachable};
use crate::diagnostics::Code;
use crate::http;

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Checks the running node's status and readiness. Returns whether the expected node responded.
pub(super) fn node(patient: &Patient, report: &mut Report) -> bool {
    let config = &patient.config;
    let address = match config.api.port() {
        0 => http::announced(&config.data_dir),
        _ => Some(config.api),
    };
    let client = address.and_then(|address| Client::new(&reachable(address).to_string()).ok());
    let asked = client.map(|client| ask(&client));
    match (asked, patient.held) {
        (Some(Ok((status, ready))), held) => return judge(patient, &status, &ready, held, report),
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

fn ask(client: &Client) -> Result<(StatusReport, Ready), ApiError> {
    Ok((client.get("/v1/status")?, client.readiness()?))
}

fn judge(
    patient: &Patient,
    now: &StatusReport,
    ready: &Ready,
    held: Option<Option<u32>>,
    report: &mut Report,
) -> bool {
    let status = &now.status;
    let own = patient.hotkey().is_none_or(|hotkey| hotkey.to_string() == status.hotkey);
    let subnet = status.subnet == patient.manifest.subnet_id().to_hex();
    if !(own && subnet && held.is_some()) {
        report.error(
            Code::OTHER_NODE,
            format!(
                "another node answers at {}: hotkey {}, subnet {}",
                patient.config.api, status.hotkey, status.name
            ),
        );
        return false;
    }
    let (epoch, phase) = (status.epoch, &status.phase);
    if now.current {
        report.good("running", format!("{epoch} certified, closing {}; {phase}", status.closing));
    } else {
        report
            .note("running", format!("{epoch} certified, but the subnet may be further; {phase}"));
    }
    if status.version != VERSION {
        report.warning(
            Code::VERSION,
            format!(
                "the node runs version {}, but this program is version {}",
                status.version, VERSION
            ),
        );
    }
    if status.is_hidden() {
        report.warning(Code::HIDDEN, "peers cannot connect to this node, and it has no relay");
    }
    now.notices.iter().for_each(|one| notice(one, report));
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
    let (sentence, hint) = notice.text.rsplit_once(". ").unwrap_or((&notice.text, code.hint()));
    match notice.level {
        NoticeLevel::Info => report.note("notice", notice.text.as_str()),
        NoticeLevel::Warning => report.warning_with_hint(code, sentence, hint),
        NoticeLevel::Problem => report.error_with_hint(code, sentence, hint),
    }
}
