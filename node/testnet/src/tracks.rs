//! Observes and shows the tracks of a running testnet, and puts added miners on them.

use ganglion_api::history::Payouts;
use ganglion_api::{Client, TrackRow, TrackRule};
use ganglion_base::units::show_millionths;

use crate::control::ControlError;
use crate::fleet::{Fleet, failed, refused};
use crate::observe::Observation;
use crate::{process, table};

pub(crate) const COLUMNS: [&str; 5] = ["track", "share", "paid last", "leader", "miners"];

/// Returns a track's share of the miners' emission in one epoch, to four decimals.
pub(crate) fn share_of(pay: &Payouts, name: &str) -> f64 {
    let own = pay.tracks.iter().find(|track| track.name == name);
    let paid = own.map_or(0, |track| track.paid_rao.0);
    let all = pay.miners_rao.0 + pay.payout.burned_pay_rao.map_or(0, |burned| burned.0);
    (paid as f64 / all.max(1) as f64 * 1e4).round() / 1e4
}

/// Describes the tracks' pay for an epoch's summary line.
pub(crate) fn clause(pay: &Payouts) -> String {
    let names = pay.tracks.iter().map(|track| &track.name);
    let shares = names.map(|name| format!("{name} {:.1} %", share_of(pay, name) * 100.0));
    format!("of the miners' part, the tracks earned: {}", Vec::from_iter(shares).join(", "))
}

/// Asks the node at `api` for the tracks, blocking.
pub(crate) fn ask(api: &str) -> Option<Vec<TrackRow>> {
    Some(Client::new(api).ok()?.tracks().ok()?.tracks)
}

pub(crate) fn rows(seen: &Observation, tracks: &[TrackRow]) -> Vec<Vec<String>> {
    let names = |uids: &[u16]| {
        let rows = seen.metagraph.iter().flat_map(|all| &all.rows);
        let own = rows.filter(|row| uids.contains(&row.uid));
        let names: Vec<_> = own.map(|row| table::name_of(seen, &row.hotkey)).collect();
        table::elide(&names.join(", "), 60)
    };
    let rows = tracks.iter().map(|track| {
        vec![
            track.rule.name.clone(),
            show_millionths(track.rule.share_ppm.into()),
            track.paid_rao.map_or_default(|paid| table::units(paid.0)),
            names(track.leader_uid.as_slice()),
            names(&track.uids),
        ]
    });
    rows.collect()
}

pub(crate) fn render(rows: Vec<Vec<String>>) -> String {
    if rows.is_empty() { String::new() } else { table::plain(&COLUMNS, rows.into_iter()) + "\n" }
}

/// Renders the tracks that the node at `api` reports, if any.
#[must_use]
pub fn tracks_table(seen: &Observation, api: &str) -> String {
    render(rows(seen, &ask(api).unwrap_or_default()))
}

impl Fleet {
    /// Returns the active track with this name, or without one the default track, if any.
    pub(crate) async fn find_track(
        &self,
        name: Option<&str>,
    ) -> Result<Option<TrackRule>, ControlError> {
        let mut nodes = self.state().nodes;
        nodes.retain(|node| node.pid.is_some());
        let asked =
            tokio::task::spawn_blocking(move || nodes.iter().find_map(|node| ask(&node.api())));
        let rows = asked.await.ok().flatten().unwrap_or_default();
        let mut active = rows.iter().map(|row| &row.rule).filter(|rule| rule.share_ppm > 0);

        let Some(name) = name else { return Ok(active.next().cloned()) };
        active.find(|rule| rule.name == name).cloned().map(Some).ok_or_else(|| {
            let hint = "`ganglion testnet status` lists the tracks.";
            refused(format!("the running nodes have no active track {name:?}"), hint)
        })
    }

    pub(crate) async fn set_track(&self, miner: &str, track: &str) -> Result<(), ControlError> {
        let mut command = process::command(&self.ganglion, &self.layout);
        command.args(["set-track", "--node", miner, "--hotkey", miner, "--", track]);
        let why = match command.kill_on_drop(true).output().await {
            Ok(output) if output.status.success() => return Ok(()),
            Ok(output) => process::error_text(&output.stderr),
            Err(error) => error.to_string(),
        };
        Err(failed(format!("{miner} is registered, but not on the track {track}: {why}"), None))
    }
}
