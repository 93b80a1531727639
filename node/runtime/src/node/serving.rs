//! Gives the HTTP server access to the driver, the network and external tasks.

use std::time::Duration;

use futures::future::BoxFuture;
use ganglion_api::types::TaskAnswers;
use ganglion_api::{AskMiners, LeaderAnswer, NoAnswer, NoAnswerCause};
use ganglion_subnet::Input;
use ganglion_subnet::supplied::Supplied;
use ganglion_types::{Fork, ItemId, proto};

use crate::calls::task_client::{INPUT_BYTES, TaskClient};
use crate::competition::hosting::HostedLeader;
use crate::driver::submit::{Submit, SubmitError};
use crate::driver::{self, Driver, DriverMessage};
use crate::rounds::bundles::Bundles;

impl Submit for Driver {
    fn submit(&self, item: Vec<u8>) -> BoxFuture<'_, Result<ItemId, SubmitError>> {
        Box::pin(async move {
            Self::submit(self, item).await.map_err(|error| match error {
                driver::SubmitError::Refused(reason) => SubmitError::Refused(reason),
                driver::SubmitError::Busy => SubmitError::Busy,
            })
        })
    }

    fn forked(&self, fork: Fork) -> bool {
        self.send(DriverMessage::Input(Input::Forked(Box::new(fork))))
    }

    fn supply(&self, vector: Supplied) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            self.input(Input::Supply(vector));
            self.flush().await;
        })
    }
}

/// Handles the API's external tasks. Samples come from this node's own tasks if it has any, and
/// otherwise from a peer.
pub(super) struct Tasks {
    pub(super) client: TaskClient,
    pub(super) dispatcher: ganglion_gateway::Dispatcher,
    pub(super) own: Bundles,
    pub(super) leader: Option<HostedLeader>,
}

impl AskMiners for Tasks {
    fn ask(
        &self,
        track: Option<String>,
        input: Vec<u8>,
        miners: u16,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<TaskAnswers, NoAnswer>> {
        Box::pin(async move {
            let mut all = self.dispatcher.by_track().into_iter();
            let found = all.find(|found| track.is_none() || found.track_name() == track.as_deref());
            let dispatcher = found.ok_or_else(|| {
                NoAnswer::new(NoAnswerCause::Unavailable, "the track was retired")
            })?;
            crate::calls::tasks::ask(&self.client, &dispatcher, input, miners, timeout).await
        })
    }

    fn ask_leader(
        &self,
        input: Vec<u8>,
        timeout: Duration,
    ) -> Option<BoxFuture<'_, Result<LeaderAnswer, NoAnswer>>> {
        Some(Box::pin(self.leader.as_ref()?.ask(input, timeout)))
    }

    fn sample(&self, number: u32) -> BoxFuture<'_, Result<proto::Sample, String>> {
        Box::pin(async move {
            match self.own.sample(number, INPUT_BYTES).await {
                Ok(sample) => Ok(sample),
                Err(_) => self.client.sample(number).await,
            }
        })
    }
}
