//! Passes `ganglion keys history resume` on to a running node.

use std::time::Duration;

use ganglion_p2p::idle_pause;
use ganglion_subnet::Input;
use ganglion_subnet::close::LOCAL_RESTORED;
use ganglion_subnet::participant::resume_mark;

use crate::driver::{Driver, DriverMessage};
use crate::history::shared_reader::SharedReader;
use crate::status::view::View;

const POLL: Duration = Duration::from_millis(500);

/// While the node does not sign or vouch, watches the data directory for the command's mark on the
/// open epoch. Never returns.
pub(super) async fn watch(view: View, reader: SharedReader, driver: Driver) {
    let stored = |key| reader.reader().and_then(|reader| reader.local(key).ok().flatten());
    let mut resumed = None;
    loop {
        if view.read(|now| now.signing) {
            idle_pause().await;
            if stored(LOCAL_RESTORED).is_none_or(|doubt| doubt.is_empty()) {
                continue;
            }
        } else {
            tokio::time::sleep(POLL).await;
        }

        let epoch = view.state().next_epoch();
        if resumed == Some(epoch) {
            continue;
        }
        let (key, mark) = resume_mark(&view.read(|now| now.hotkey), epoch);
        let input = Input::Resume(epoch);
        if stored(key) == Some(mark) && driver.offer(DriverMessage::Input(input)) {
            resumed = Some(epoch);
        }
    }
}
