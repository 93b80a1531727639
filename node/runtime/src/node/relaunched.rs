//! Notifies the operator that a relaunched subnet is waiting for validators to move to it.

use ganglion_types::Epoch;

use crate::status::notices::Level;
use crate::status::view::View;

/// Shows the notice `relaunched` until a successor has certified its first epoch.
pub(super) async fn announce(view: View) {
    let mut certified = view.certified();
    let state = view.state();
    if state.epoch() != Epoch::GENESIS {
        return;
    }
    let Some(succession) = state.manifest().succession() else { return };
    let text = format!(
        "This subnet continues epoch {} of the halted subnet {}. It starts once validators with over \
         2/3 of its stake have moved to it, with `ganglion subnet switch` or `ganglion join`.",
        succession.epoch, succession.subnet
    );
    view.notices().set("relaunched", Level::Info, text);
    if certified.wait_for(|epoch| *epoch > Epoch::GENESIS).await.is_ok() {
        view.notices().clear("relaunched");
    }
}
