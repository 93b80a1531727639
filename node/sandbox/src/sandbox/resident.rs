//! Evaluates one submission in successive rounds, and can keep it paused between them.
//!
//! Staying loaded is off by default. It saves the time to load, but a challenger could slow the
//! leader, and a submission could keep what it has seen.

use std::path::Path;
use std::time::Duration;

use tokio::time::Instant;

use super::{Batch, Evaluation, Sandbox};
use crate::error::MachineFault;
use crate::instance::Instance;
use crate::process::Submission;
use crate::spec::{Limits, Subnet};

/// One submission's runner across rounds. By default it is unloaded after each evaluation.
#[derive(Debug, Default)]
pub struct Resident {
    may_stay_loaded: bool,
    /// The paused instance, and its memory use in bytes.
    paused: Option<(Box<Instance>, u64)>,
    /// The reason, if a submission that did not fail could not be kept loaded.
    pub unloaded: Option<&'static str>,
}

impl Resident {
    /// Creates a runner that stays loaded between rounds, if the subnet and the sandbox allow it.
    pub fn staying() -> Self {
        Self { may_stay_loaded: true, ..Self::default() }
    }

    /// Returns the bytes of memory that [`Self::unload`] would free.
    pub fn held_bytes(&self) -> u64 {
        let living = self.paused.as_ref().filter(|(instance, _)| instance.failure().is_none());
        living.map_or(0, |(_, bytes)| *bytes)
    }

    /// Kills the paused runner's processes, and waits until they are gone.
    pub async fn unload(&mut self) {
        if let Some((instance, _)) = self.paused.take() {
            instance.stop().await;
        }
    }

    /// Like [`Sandbox::evaluate`], but resumes the submission if it is still loaded. A failure
    /// unloads it, and so does dropping the future. Only `batch` may differ between calls.
    ///
    /// # Errors
    /// Only if this machine is at fault.
    pub async fn evaluate(
        &mut self,
        sandbox: &Sandbox,
        dir: &Path,
        limits: &Limits,
        subnet: &Subnet,
        batch: &mut impl Batch,
    ) -> Result<Evaluation, MachineFault> {
        let _lease = sandbox.lease_gpu(limits).await?;
        sandbox.check_gpu(limits).await?;
        let (evaluation, is_loaded) =
            self.evaluate_unchecked(sandbox, dir, limits, subnet, batch).await?;
        if evaluation.failure.is_some() {
            sandbox.check_gpu(limits).await?;
        }
        if !is_loaded {
            // The submission's processes are gone, so they cannot make this check fail.
            sandbox.check_runner(limits, subnet).await?;
        }
        Ok(evaluation)
    }

    /// Like [`Self::evaluate`], but leaves the GPU's lease and all checks to the caller. Also returns whether
    /// the submission loaded.
    ///
    /// # Errors
    /// Only if this machine is at fault.
    pub async fn evaluate_unchecked(
        &mut self,
        sandbox: &Sandbox,
        dir: &Path,
        limits: &Limits,
        subnet: &Subnet,
        batch: &mut impl Batch,
    ) -> Result<(Evaluation, bool), MachineFault> {
        let (mut instance, mut evaluation) = match self.resume().await {
            Some(resumed) => resumed,
            None => load(sandbox, dir, limits, subnet).await?,
        };

        let is_loaded = evaluation.failure.is_none();
        let asked =
            if is_loaded { evaluation.ask_all(&mut instance, limits, batch).await } else { Ok(()) };
        if evaluation.failure.is_some() {
            evaluation.log = instance.log().await;
        }
        evaluation.usage = instance.usage();

        if self.may_stay_loaded
            && subnet.keep_loaded
            && asked.is_ok()
            && evaluation.failure.is_none()
        {
            match instance.pause().await {
                Ok(bytes) => {
                    self.paused = Some((instance, bytes));
                    return Ok((evaluation, is_loaded));
                }
                Err(why) => self.unloaded = Some(why),
            }
        }

        // An error of the batch is returned only now, so that the instance is stopped first.
        instance.stop().await;
        asked.map_err(|error| MachineFault::Io(error.to_string()))?;
        Ok((evaluation, is_loaded))
    }

    async fn resume(&mut self) -> Option<(Box<Instance>, Evaluation)> {
        let (mut instance, _) = self.paused.take()?;
        let began = Instant::now();
        if let Err(why) = instance.resume().await {
            self.unloaded = Some(why);
            instance.stop().await;
            return None;
        }
        Some((instance, Evaluation { time: began.elapsed(), ..Evaluation::default() }))
    }
}

async fn load(
    sandbox: &Sandbox,
    dir: &Path,
    limits: &Limits,
    subnet: &Subnet,
) -> Result<(Box<Instance>, Evaluation), MachineFault> {
    let submission = Submission::open(dir)?;
    let mut instance = Box::new(sandbox.spawn(Some(&submission), limits, subnet).await?);
    let began = Instant::now();
    let failure = instance.hello().await.err();
    let load_time = began.elapsed();
    let time = if subnet.load_time.is_some() { Duration::ZERO } else { load_time };
    Ok((instance, Evaluation { failure, load_time, time, ..Evaluation::default() }))
}
