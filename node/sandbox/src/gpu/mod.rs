//! Checks that the GPU works (`docs/spec/sandbox.md`, "A GPU").

mod lease;

use std::time::Duration;

use tokio::time::timeout;

pub use self::lease::GpuLease;
use crate::bubblewrap::Bubblewrap;
use crate::error::{DISCONNECTED, MachineFault};
use crate::process::Process;
use crate::sandbox::Sandbox;
use crate::spec::{Limits, Settings, Subnet};

const CHECK: &str = include_str!("check.py");
/// The time after which a card counts as hung. It is far above the epoch's budget for a check, so that
/// a slow machine only delays its rounds.
pub(crate) const HUNG_AFTER: Duration = Duration::from_secs(30);
/// The check is trusted, and must not fail for limits that suit a submission.
const CHECK_LIMITS: Limits = Limits {
    time: HUNG_AFTER,
    memory_bytes: 64 << 30,
    processes: 256,
    scratch_bytes: 256 << 20,
    gpu_memory_bytes: 0,
};

impl Sandbox {
    /// Runs a kernel in the sandbox, and checks the card's free memory. The caller must have a
    /// [`GpuLease`]. Without a GPU in `limits`, it does nothing.
    ///
    /// # Errors
    /// [`MachineFault::Gpu`] if the card is missing, hung, broken or too full, and another fault if the
    /// sandbox is.
    pub async fn check_gpu(&self, limits: &Limits) -> Result<(), MachineFault> {
        if !limits.has_gpu() {
            return Ok(());
        }
        let mut check = self.settings.gpu_check.clone();
        if check.is_empty() {
            check = ["python3", "-I", "-S", "-c", CHECK].map(String::from).into();
        }
        check.push(limits.gpu_memory_bytes.to_string());
        let Err(why) = self.run(check, limits).await? else { return Ok(()) };

        // A custom sandbox reports its own faults, such as a stopped engine, as those of its program.
        if self.is_custom() {
            self.run(vec!["true".into()], limits).await?.map_err(MachineFault::Sandbox)?;
        }
        Err(MachineFault::Gpu(format!("the card's check failed: {why}")))
    }

    /// Waits for the card, and checks it. That runs none of the subnet's code.
    ///
    /// # Errors
    /// Those of [`Self::lease_gpu`] and [`Self::check_gpu`].
    pub async fn test_gpu(&self, limits: &Limits) -> Result<(), MachineFault> {
        let _lease = self.lease_gpu(limits).await?;
        Box::pin(self.check_gpu(limits)).await
    }

    /// Like [`Self::test_gpu`], for a node that is to host the leader.
    ///
    /// # Errors
    /// Also fails if a validator uses the card.
    pub async fn test_gpu_to_host(&self, limits: &Limits) -> Result<(), MachineFault> {
        let _lease = self.lease_gpu_to_host(limits).await?;
        Box::pin(self.check_gpu(limits)).await
    }

    /// Runs a program beside the card, but without the runner's files. The inner error is the program's.
    async fn run(
        &self,
        runner: Vec<String>,
        limits: &Limits,
    ) -> Result<Result<(), String>, MachineFault> {
        let Settings { sandbox_command, gpu, private, .. } = (*self.settings).clone();
        let settings = Settings { runner, sandbox_command, gpu, private, ..Settings::default() };
        let limits = Limits { gpu_memory_bytes: limits.gpu_memory_bytes, ..CHECK_LIMITS };

        let started =
            Process::start(&Bubblewrap::default(), &settings, None, &limits, &Subnet::default())
                .await;
        let mut process = match started {
            Err(MachineFault::Runner(why)) => return Ok(Err(why)),
            started => started?,
        };
        let ended = timeout(HUNG_AFTER, process.run_to_end()).await;
        let is_disconnected = self.is_custom() && process.exit_code() == Some(DISCONNECTED);
        process.stop().await;
        match ended.unwrap_or_else(|_| Err(format!("it did not end within {HUNG_AFTER:?}"))) {
            Err(why) if is_disconnected => Err(MachineFault::Sandbox(why)),
            ended => Ok(ended),
        }
    }
}
