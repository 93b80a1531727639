//! The steps of `join --submit`: a test round before the registration, and the submission after it.

use std::path::Path;

use ganglion_worker::provide_sdk;

use super::commands::{arguments, flag};
use super::enroll::Enrollment;
use super::once::Flag;
use crate::api::Client;
use crate::cli::exit::Failure;
use crate::cli::output;
use crate::cli::submit::preflight::Preflight;
use crate::cli::submit::record;

impl Enrollment {
    /// Runs a test round, unless [`Self::submit_entry`] will sign nothing.
    pub(super) fn test_entry(&self, client: &Client) -> Result<(), Failure> {
        let Some(path) = &self.args.submit else { return Ok(()) };
        // Files that cannot be packed are not worth a registration.
        if !self.needs_test(client, path)? {
            return Ok(());
        }

        let node = match &self.args.config.data_dir {
            Some(dir) => flag("data-dir", dir),
            None => flag("node", &self.args.config.node),
        };
        let preflight = Preflight {
            global: &self.global,
            api: &arguments(vec![node])?,
            client,
            path,
            track: self.args.track.as_deref(),
            is_confirmed: self.args.yes,
        };
        let tested = preflight.run();
        // A process has one directory for the SDK, and the round has chosen its workspace's.
        provide_sdk(&self.config.data_dir);
        tested
    }

    fn needs_test(&self, client: &Client, path: &Path) -> Result<bool, Failure> {
        if self.args.skip_self_test {
            return Ok(false);
        }
        if let Some(digest) = self.applied().get(Flag::Submit)
            && digest == record::digest_of(client, path)?
        {
            return Ok(false);
        }
        record::is_new_entry(client, &self.hotkey, path)
    }

    pub(super) fn submit_entry(&self, client: &Client) -> Result<(), Failure> {
        let Some(path) = &self.args.submit else { return Ok(()) };
        let step = || {
            if !record::was_tried(client, &self.hotkey, path)? {
                return self.send_submission(client, path);
            }
            output::note("These files have had their trial. `ganglion submit` enters them again.");
            Ok(())
        };
        self.applied().if_changed(Flag::Submit, record::digest_of(client, path)?, step).map(drop)
    }
}
