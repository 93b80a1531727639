//! Metrics for the role that this node is meant to have, and for when its work last counted.
//!
//! Most exist only in one role, so they bypass the recorder, which cannot remove a series.

use ganglion_api::IntendedRole;

use super::float64;
use super::text::Text;
use crate::status::outcomes::own_outcomes;
use crate::status::view::View;

pub(super) fn write(text: &mut Text, view: &View) {
    text.sample("ganglion_store_blocked_seconds", "", view.lag.blocked().as_secs_f64());

    let Some(own) = own_outcomes(view) else { return };
    for role in IntendedRole::ALL {
        let labels = format!("role=\"{}\"", role.name());
        text.sample("ganglion_role_intended", &labels, (role == own.intended_role).into());
    }
    text.sample("ganglion_own_registered", "", own.registered.into());
    text.sample("ganglion_scoring_limit_epochs", "", float64(own.scoring_limit_epochs));

    for (name, time_ms) in [
        ("ganglion_own_list_certified_timestamp_seconds", own.list_certified_ms),
        ("ganglion_own_weights_certified_timestamp_seconds", own.weights_certified_ms),
        ("ganglion_own_scored_timestamp_seconds", own.scored_ms),
        ("ganglion_upgrade_applies_timestamp_seconds", own.upgrade_applies_ms),
    ] {
        if let Some(time_ms) = time_ms {
            text.sample(name, "", float64(time_ms) / 1_000.0);
        }
    }
}
