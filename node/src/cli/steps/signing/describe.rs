//! Human-readable descriptions of operations.

use ganglion_config::parameters;
use ganglion_consensus::ledger::{GATEWAYS_RECORD, gateways_in};
use ganglion_types::{Canonical as _, Change, Epoch, Operation, Parameter};

/// Describes an operation as an imperative phrase without a full stop.
pub(crate) fn operation_text(operation: &Operation) -> String {
    match operation {
        Operation::Stake { hotkey, amount } => format!("stake {amount} units on {hotkey}"),
        Operation::Unstake { hotkey, amount } => format!("unstake {amount} units from {hotkey}"),
        Operation::Transfer { to, amount } => format!("transfer {amount} units to {to}"),
        Operation::Register { role, .. } => format!("register a {} by work", role.name()),
        Operation::BurnRegister { hotkey, role, max_price, .. } => {
            format!("register {hotkey} as a {} for at most {max_price} units", role.name())
        }
        Operation::Deregister => "give the uid back".into(),
        Operation::Serve { role, .. } => format!("serve as a {}", role.name()),
        Operation::Delegate { hotkey, amount } => format!("delegate {amount} units to {hotkey}"),
        Operation::Undelegate { hotkey, amount } => {
            format!("take {amount} delegated units back from {hotkey}")
        }
        Operation::SetTake { hotkey, take } => {
            format!("set the take of {hotkey} to {}", percent(*take))
        }
        Operation::RotateHotkey { from, to, .. } => format!("replace hotkey {from} by {to}"),
        Operation::Revise { effective, changes } => revision(*effective, changes),
        Operation::ReviseTaskParams { effective, params } => {
            format!(
                "propose new task params ({} bytes) from epoch {effective} on",
                params.encoded_len()
            )
        }
        Operation::SetRecord { name, value } if name == GATEWAYS_RECORD => {
            let gateways: Vec<_> = gateways_in(value).iter().map(ToString::to_string).collect();
            if gateways.is_empty() {
                return "authorise no gateway".into();
            }
            format!("authorise the gateways {}", gateways.join(", "))
        }
        Operation::SetRecord { name, value } if value.is_empty() => {
            format!("delete the record {name}")
        }
        Operation::SetRecord { name, value } => {
            format!("set the record {name} ({} bytes)", value.len())
        }
        Operation::Submit { commitment, size, .. } => {
            format!("submit {commitment} ({size} bytes)")
        }
        Operation::Link(link) if link.revoke => format!("revoke the link of {}", link.hotkey),
        Operation::Link(link) => format!("link {} to the signer", link.hotkey),
        Operation::Withdraw { revision } => format!("withdraw revision {revision}"),
        Operation::Revoke { revision } => format!("vote to undo revision {revision}"),
        Operation::Admit { hotkey } => format!("approve the admission of {hotkey}"),
        Operation::Restake { hotkey, on } => {
            format!("{} restaking the pay of {hotkey}", if *on { "start" } else { "stop" })
        }
        Operation::SetTrack { track } => format!("mine on track {track}"),
        Operation::ReviseTracks { effective, .. } => {
            format!("propose a change of tracks from epoch {effective} on")
        }
        Operation::ReviseTask { effective, .. } => {
            format!("propose task params and tracks from epoch {effective} on")
        }
        Operation::Heartbeat => "heartbeat".into(),
        Operation::ByHotkey(inner) => operation_text(inner),
        Operation::Approve { revision } => format!("approve revision {revision}"),
        Operation::ObserveRegistry { point } => {
            format!("observe the registry of block {} of another chain", point.height)
        }
        Operation::ProvideRegistry { registry } => {
            format!("show the registry of block {} of another chain", registry.height())
        }
    }
}

fn revision(effective: Epoch, changes: &[Change]) -> String {
    let change = |change: &Change| match Parameter::of(change.parameter) {
        Some(parameter) => {
            format!("{} = {}", parameter.name, parameters::show(parameter, change.value))
        }
        None => format!("parameter {} = {}", change.parameter, change.value),
    };
    let changes: Vec<String> = changes.iter().map(change).collect();
    format!("propose {} from epoch {effective} on", changes.join(", "))
}

/// Formats a fraction of 65,535 as a percentage, such as `18 %` or `12.34 %`.
pub(crate) fn percent(share: u16) -> String {
    let hundredths = (u32::from(share) * 10_000 + 32_767) / 65_535;
    let whole = hundredths / 100;
    let rest = hundredths % 100;
    match rest {
        0 => format!("{whole} %"),
        _ => format!("{whole}.{} %", format!("{rest:02}").trim_end_matches('0')),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_shares_as_percentages() {
        for (share, text) in
            [(0, "0 %"), (11_796, "18 %"), (u16::MAX, "100 %"), (3_277, "5 %"), (8_191, "12.5 %")]
        {
            assert_eq!(percent(share), text);
        }
    }
}
