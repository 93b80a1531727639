//! The steps of `join --submit`: a test round before the registration, and the submission after it.

use std::path::Path;

use ganglion_worker::internal::provide_sdk;

use super::commands::{arguments, flag};
use super::enroll::Enrollment;
use super::{once, terminal};
use crate::api::Client;
use crate::cli::exit::Failure;
use crate::cli::submit::preflight::Preflight;
use crate::cli::{output, submit};

/// The name under which `--once` records the submitted files.
const STEP: &str = "submit";

impl Enrollment {
    /// Runs a test round, unless [`Self::submit_entry`] will sign nothing.
    pub(super) fn test_entry(&self, client: &Client) -> Result<(), Failure> {
        let Some(path) = &self.args.submit else { return Ok(()) };
        let may_ask = terminal::is_interactive(&self.global) && !self.args.yes;
        match self.needs_test(client, path) {
            Ok(true) => {}
            // Files that cannot be packed are not worth a registration.
            Err(failure) if may_ask => return Err(failure),
            // A script meets that error at the step of the submission, as it always has.
            Ok(false) | Err(_) => return Ok(()),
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
            may_ask,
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
        if self.args.once
            && let Some(digest) = once::applied(&self.config.data_dir).get(STEP)
            && *digest == submit::digest_of(client, path)?
        {
            return Ok(false);
        }
        submit::is_new_entry(client, &self.hotkey, path)
    }

    pub(super) fn submit_entry(&self, client: &Client) -> Result<(), Failure> {
        let Some(path) = &self.args.submit else { return Ok(()) };
        let step = || {
            if !submit::was_tried(client, &self.hotkey, path)? {
                return self.send_submission(client, path);
            }
            output::note("These files have had their trial. `ganglion submit` enters them again.");
            Ok(())
        };
        if !self.args.once {
            return step();
        }
        once::if_changed(&self.config.data_dir, (STEP, submit::digest_of(client, path)?), step)
    }
}
