//! The steps of `join --submit`: a test round before the registration, and the submission after it.

use ganglion_api::Client;
use ganglion_base::exit::Failure;
use ganglion_worker::provide_sdk;

use super::enroll::Enrollment;
use super::once::Flag;
use crate::cli::common::api::ApiArgs;
use crate::cli::output;
use crate::cli::steps::entering::preflight::Preflight;
use crate::cli::steps::entering::record;
use crate::cli::steps::entering::terms::terms;
use crate::cli::steps::entering::upload::Entry;

impl Enrollment {
    /// Runs a test round, unless [`Self::submit_entry`] will sign nothing.
    pub(super) fn test_entry(&self, client: &Client) -> Result<(), Failure> {
        let Some(path) = &self.args.submit else { return Ok(()) };
        if self.args.skip_self_test {
            return Ok(());
        }
        // Files that cannot be packed are not worth a registration.
        let entry = Entry::pack(path, terms(client)?.max_bytes, self.global.home().path())?;
        let is_applied =
            self.applied().get(Flag::Submit) == Some(entry.index.digest().to_hex().as_str());
        if is_applied || !record::is_new_entry(client, &self.hotkey, &entry.index)? {
            return Ok(());
        }

        let preflight = Preflight {
            global: &self.global,
            api: &ApiArgs::local(&self.args.config),
            client,
            entry: &entry,
            track: self.args.track.as_deref(),
            is_confirmed: self.args.yes,
        };
        let tested = preflight.run();
        // A process has one directory for the SDK, and the round has chosen its workspace's.
        provide_sdk(&self.config.data_dir);
        tested
    }

    pub(super) fn submit_entry(&self, client: &Client) -> Result<(), Failure> {
        let Some(path) = &self.args.submit else { return Ok(()) };
        let index = record::index_of(client, path)?;
        let step = || {
            if !record::was_tried(client, &self.hotkey, &index)? {
                return self.send_submission(client, path);
            }
            output::note("These files have had their trial. `ganglion submit` enters them again.");
            Ok(())
        };
        self.applied().if_changed(Flag::Submit, index.digest().to_hex(), step).map(drop)
    }
}
