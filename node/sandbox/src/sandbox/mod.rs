//! Starts runners, evaluates submissions, and decides who is to blame for a failure.

mod resident;

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::time::Instant;

pub use self::resident::Resident;
use crate::bubblewrap::Bubblewrap;
use crate::error::{Error, Failure, MachineFault};
use crate::instance::{Answer, Instance};
use crate::process::{Process, Submission};
use crate::spec::{Limits, Settings, Subnet, Usage};

/// The tasks of an evaluation. Time spent in these methods does not count against the submission.
pub trait Batch: Send {
    /// The next task's input as JSON, or `None` after the last.
    fn next_input(&mut self) -> impl Future<Output = io::Result<Option<Vec<u8>>>> + Send;

    /// Takes the answer to the latest input.
    fn answered(&mut self, answer: Answer) -> impl Future<Output = io::Result<()>> + Send;

    /// The index of the latest input in its episode, if it is an observation.
    #[doc(hidden)]
    fn episode_step(&self) -> Option<u32> {
        None
    }
}

/// What became of a submission.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Evaluation {
    /// If present, the submission scores 0 and the answers that it gave do not count.
    pub failure: Option<Failure>,
    /// Tasks that got an output.
    pub answered: u32,
    /// Tasks that got an error or an oversized answer instead.
    pub unanswered: u32,
    /// The reason for the first of those; short and printable.
    pub first_error: Option<String>,
    /// Time until the runner had loaded, or failed to; zero if it was still loaded.
    pub load_time: Duration,
    /// Time counted against the limit, including the loading unless that has its own limit.
    pub time: Duration,
    /// Peak use; `None` in the operator's own sandbox.
    pub usage: Option<Usage>,
    /// The last lines of standard error at the failure, or else at the first error; printable.
    #[doc(hidden)]
    pub log: Vec<String>,
}

/// Runs submissions. Clones are cheap, and every run has its own limits.
#[derive(Clone, Debug)]
pub struct Sandbox {
    settings: Arc<Settings>,
    bubblewrap: Arc<Bubblewrap>,
}

impl Sandbox {
    /// Checks nothing; see [`Self::check`].
    pub fn new(settings: Settings) -> Self {
        Self { settings: Arc::new(settings), bubblewrap: Arc::default() }
    }

    /// Starts the runner without a submission, and waits for its reply to `hello`.
    ///
    /// # Errors
    /// If the sandbox or the runner does not work here, or not within these limits.
    pub async fn check(&self, limits: &Limits, subnet: &Subnet) -> Result<(), MachineFault> {
        let mut instance = self.spawn(None, limits, subnet).await?;
        let greeted = instance.hello().await;
        instance.stop().await;
        greeted.map_err(|failure| {
            self.bubblewrap.forget_runner();
            MachineFault::Runner(format!("even without a submission, {failure}"))
        })
    }

    /// Loads the submission that was unpacked into `dir`, and keeps it running.
    ///
    /// # Errors
    /// If it does not load, for its own fault or this machine's.
    pub async fn start(
        &self,
        dir: &Path,
        limits: &Limits,
        subnet: &Subnet,
    ) -> Result<Instance, Error> {
        let mut instance = self.spawn(Some(&Submission::open(dir)?), limits, subnet).await?;
        let Err(failure) = instance.hello().await else { return Ok(instance) };
        instance.stop().await;
        self.check(limits, subnet).await?;
        Err(failure.into())
    }

    /// Loads the submission in `dir` into a fresh sandbox and gives it all tasks in order, under one
    /// time limit. After a failure to load, [`Self::check`] runs too, so this can take twice the limit.
    /// No process is left when the future completes or is dropped.
    ///
    /// # Errors
    /// Only if this machine is at fault. The submission's fault is [`Evaluation::failure`].
    pub async fn evaluate(
        &self,
        dir: &Path,
        limits: &Limits,
        subnet: &Subnet,
        batch: &mut impl Batch,
    ) -> Result<Evaluation, MachineFault> {
        Resident::default().evaluate(self, dir, limits, subnet, batch).await
    }

    /// Fails only before the runner has started.
    async fn spawn(
        &self,
        submission: Option<&Submission>,
        limits: &Limits,
        subnet: &Subnet,
    ) -> Result<Instance, MachineFault> {
        let settings = &self.settings;
        if settings.runner.is_empty() {
            return Err(MachineFault::Runner("runner_command is not set".into()));
        }
        let process = match settings.sandbox_command.is_empty() {
            true => Box::pin(self.bubblewrap.spawn(settings, submission, limits, subnet)).await?,
            false => Process::spawn_custom(settings, submission, limits, subnet.cores)?,
        };
        Ok(Instance::new(process, limits, subnet))
    }
}

/// Whether it is the built-in sandbox, which alone can pause a submission.
pub fn can_pause(sandbox: &Sandbox) -> bool {
    sandbox.settings.sandbox_command.is_empty()
}

/// Whether the last sandbox had to start without TCP, which depends only on the machine.
pub(crate) static LACKS_TCP: AtomicBool = AtomicBool::new(false);

/// A warning if the last sandbox of this process had no TCP.
pub fn tcp_warning() -> Option<&'static str> {
    LACKS_TCP.load(Ordering::Relaxed).then_some(
        "submissions that use TCP fail on this machine. Install /bin/bash, and let bubblewrap \
         write to /proc/sys/net in its own namespace",
    )
}

/// Tests the built-in sandbox without any runner.
///
/// # Errors
/// If it does not work on this machine.
pub async fn check_bubblewrap(limits: &Limits, cores: u16) -> Result<(), MachineFault> {
    let sandbox = Sandbox::new(Settings { runner: vec!["/bin/sh".into()], ..Settings::default() });
    sandbox.spawn(None, limits, &Subnet { cores, ..Subnet::default() }).await?.stop().await;
    Ok(())
}

impl Evaluation {
    async fn ask_all(
        &mut self,
        instance: &mut Instance,
        limits: &Limits,
        batch: &mut impl Batch,
    ) -> io::Result<()> {
        while let Some(input) = batch.next_input().await? {
            let began = Instant::now();
            let due = began + limits.time.saturating_sub(self.time);
            let answer = instance.ask(input, batch.episode_step(), due, due).await;
            self.time += began.elapsed();
            let answer = match answer {
                Ok(answer) => answer,
                Err(failure) => {
                    self.failure = Some(failure);
                    return Ok(());
                }
            };
            match &answer.output {
                Ok(_) => self.answered += 1,
                Err(why) => {
                    self.unanswered += 1;
                    if self.first_error.is_none() {
                        (self.first_error, self.log) = (Some(why.clone()), instance.log().await);
                    }
                }
            }
            batch.answered(answer).await?;
        }
        self.failure = instance.measure().await.err();
        Ok(())
    }
}

#[cfg(all(test, unix))]
mod tests;
