//! Starts runners, evaluates submissions, and attributes failures to the submission or the machine.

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
    /// Returns the next task's input as JSON, or `None` after the last.
    fn next_input(&mut self) -> impl Future<Output = io::Result<Option<Vec<u8>>>> + Send;

    /// Receives the answer to the latest input.
    fn answered(&mut self, answer: Answer) -> impl Future<Output = io::Result<()>> + Send;

    /// Returns the latest input's step number, if it is an observation in an episode.
    fn episode_step(&self) -> Option<u32> {
        None
    }
}

/// The result of evaluating a submission.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Evaluation {
    /// The submission's failure. If set, the submission scores 0 and its answers do not count.
    pub failure: Option<Failure>,
    /// Number of tasks that got an output.
    pub answered: u32,
    /// Number of tasks that got an error or an oversized answer.
    pub unanswered: u32,
    /// The error of the first unanswered task, as short printable text.
    pub first_error: Option<String>,
    /// Time spent loading, successfully or not. Zero if the submission was kept loaded from an
    /// earlier round.
    pub load_time: Duration,
    /// Time counted against the limit, including the loading unless that has its own limit.
    pub time: Duration,
    /// Peak resource usage, or `None` with a custom `sandbox_command`.
    pub usage: Option<Usage>,
    /// The last lines of standard error when the submission failed, or else at its first unanswered
    /// task.
    pub log: Vec<String>,
}

/// Runs submissions. Clones are cheap, and every run has its own limits.
///
/// ```no_run
/// use std::{path::Path, time::Duration};
///
/// use ganglion_sandbox::{Limits, Sandbox, Settings, Subnet};
///
/// # async fn example() -> Result<(), ganglion_sandbox::Error> {
/// let mut settings = Settings::default();
/// settings.runner = vec!["python3".into(), "runner.py".into()];
/// let time = Duration::from_secs(30);
/// let limits = Limits {
///     time,
///     memory_bytes: 1 << 30,
///     processes: 16,
///     scratch_bytes: 1 << 26,
///     gpu_memory_bytes: 0,
/// };
///
/// let sandbox = Sandbox::new(settings);
/// let mut instance = sandbox.start(Path::new("submission"), &limits, &Subnet::default()).await?;
/// let deadline = tokio::time::Instant::now() + time;
/// let answer = instance.forward(b"[1, 2]".to_vec(), deadline).await?;
/// println!("{:?}", answer.output);
/// instance.stop().await;
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Debug)]
pub struct Sandbox {
    pub(crate) settings: Arc<Settings>,
    bubblewrap: Arc<Bubblewrap>,
}

impl Sandbox {
    /// Creates a sandbox without validating the settings. Use [`Self::check`] to test them.
    pub fn new(settings: Settings) -> Self {
        Self { settings: Arc::new(settings), bubblewrap: Arc::default() }
    }

    /// Tests the GPU, if `limits` have one, and then the runner.
    ///
    /// # Errors
    /// Fails if this machine cannot run submissions within these limits.
    pub async fn check(&self, limits: &Limits, subnet: &Subnet) -> Result<(), MachineFault> {
        let _lease = self.lease_gpu(limits).await?;
        self.check_gpu(limits).await?;
        self.check_runner(limits, subnet).await
    }

    /// Starts the runner without a submission, and waits for its reply to `hello`.
    ///
    /// # Errors
    /// Fails if the sandbox or the runner does not work on this machine within these limits.
    pub async fn check_runner(&self, limits: &Limits, subnet: &Subnet) -> Result<(), MachineFault> {
        let mut instance = self.spawn(None, limits, subnet).await?;
        let result = instance.hello().await;
        instance.stop().await;
        result.map_err(|failure| {
            self.bubblewrap.forget_runner();
            MachineFault::Runner(format!("even without a submission, {failure}"))
        })
    }

    /// Loads the submission that was unpacked into `dir`, and keeps it running. It keeps any GPU too.
    ///
    /// # Errors
    /// Fails if loading does. The error shows whether the submission or this machine is at fault.
    pub async fn start(
        &self,
        dir: &Path,
        limits: &Limits,
        subnet: &Subnet,
    ) -> Result<Instance, Error> {
        let lease = self.lease_gpu_to_host(limits).await?;
        self.check_gpu(limits).await?;
        let mut instance = self.spawn(Some(&Submission::open(dir)?), limits, subnet).await?;
        let Err(failure) = instance.hello().await else {
            instance.gpu = lease;
            return Ok(instance);
        };
        instance.stop().await;
        self.check_runner(limits, subnet).await?;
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

    async fn spawn(
        &self,
        submission: Option<&Submission>,
        limits: &Limits,
        subnet: &Subnet,
    ) -> Result<Instance, MachineFault> {
        let process =
            Process::start(&self.bubblewrap, &self.settings, submission, limits, subnet).await?;
        Ok(Instance::new(process, limits, subnet))
    }

    /// Returns whether submissions can be paused, which only the built-in sandbox supports.
    pub fn can_pause(&self) -> bool {
        !self.is_custom()
    }

    /// Returns whether submissions run through `sandbox_command`, possibly on another machine.
    pub fn is_custom(&self) -> bool {
        !self.settings.sandbox_command.is_empty()
    }
}

/// Whether the last sandbox had to start without TCP, which depends only on the machine.
pub(crate) static LACKS_TCP: AtomicBool = AtomicBool::new(false);

/// Returns a warning if the most recently started sandbox had no TCP.
pub fn tcp_warning() -> Option<&'static str> {
    LACKS_TCP.load(Ordering::Relaxed).then_some(
        "submissions that use TCP fail on this machine. Install /bin/bash, and let bubblewrap \
         write to /proc/sys/net in its own namespace",
    )
}

/// Tests the built-in sandbox without any runner or GPU.
///
/// # Errors
/// Fails if the sandbox does not work on this machine.
pub async fn check_bubblewrap(limits: &Limits, cores: u16) -> Result<(), MachineFault> {
    let sandbox = Sandbox::new(Settings { runner: vec!["/bin/sh".into()], ..Settings::default() });
    let limits = Limits { gpu_memory_bytes: 0, ..*limits };
    sandbox.spawn(None, &limits, &Subnet { cores, ..Subnet::default() }).await?.stop().await;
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
                        self.log = instance.log().await;
                        self.first_error = Some(why.clone());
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
