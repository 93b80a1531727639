//! Gives one submission at a time the GPU, and checks that the card works
//! (`docs/spec/sandbox.md`, "A GPU").

use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};

use crate::bubblewrap::{Bubblewrap, Claim, Reservation};
use crate::error::{DISCONNECTED, MachineFault};
use crate::process::Process;
use crate::sandbox::Sandbox;
use crate::spec::{Limits, Settings, Subnet};

const CHECK: &str = include_str!("check.py");
/// A card counts as hung after this time. It is far above the epoch's budget for a check, so that a
/// slow machine only delays its rounds.
const CHECK_TIMEOUT: Duration = Duration::from_secs(30);
/// The check is trusted, and must not fail for limits that suit a submission.
const CHECK_LIMITS: Limits = Limits {
    time: CHECK_TIMEOUT,
    memory_bytes: 64 << 30,
    processes: 256,
    scratch_bytes: 256 << 20,
    gpu_memory_bytes: 0,
};
/// The longest wait for another program's turn on the card.
const WAIT_MAX: Duration = Duration::from_secs(15 * 60);
const WAIT_STEP: Duration = Duration::from_millis(50);

/// Who asks for the card.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GpuUser {
    /// A validator takes turns with others, and keeps hosts away between its turns too.
    Validator,
    /// A command such as `dev` takes turns with others.
    Command,
    /// A node that hosts the leader never gives the card back, so it shares it with nobody.
    Host,
}

/// Keeps Ganglion's other programs off the card until it is dropped. It is empty without a GPU.
#[derive(Debug, Default)]
pub struct GpuLease {
    _held: Option<(Option<Claim>, Reservation)>,
}

impl Sandbox {
    /// Waits until no other submission on this machine uses the card.
    ///
    /// # Errors
    /// Fails if there is no card, or if a hosted leader would have to share it.
    pub async fn lease_gpu(
        &self,
        limits: &Limits,
        user: GpuUser,
    ) -> Result<GpuLease, MachineFault> {
        if !limits.has_gpu() {
            return Ok(GpuLease::default());
        }
        let claim = self.claim_gpu(user).await?;
        // Only the command tells which card a custom sandbox has, perhaps on another machine.
        let command =
            BuildHasherDefault::<DefaultHasher>::new().hash_one(&self.settings.sandbox_command);
        let name = claim.as_ref().map_or_else(|| command.to_string(), Claim::card_name);

        let failed = |error| MachineFault::Gpu(format!("cannot reserve the card: {error}"));
        let began = Instant::now();
        loop {
            if let Some(reservation) = Reservation::take(&name).map_err(failed)? {
                return Ok(GpuLease { _held: Some((claim, reservation)) });
            }
            if began.elapsed() > WAIT_MAX {
                return Err(MachineFault::Gpu("another node or command has kept the card".into()));
            }
            sleep(WAIT_STEP).await;
        }
    }

    async fn claim_gpu(&self, user: GpuUser) -> Result<Option<Claim>, MachineFault> {
        if self.is_custom() {
            return Ok(None);
        }
        // A driver that hangs must not block the runtime. Its missing devices are reported below.
        let created = tokio::task::spawn_blocking(ganglion_worker::create_gpu_devices);
        let _ = timeout(CHECK_TIMEOUT, created).await;
        self.bubblewrap.claim_gpu(&self.settings, user).map(Some)
    }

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
        let checked = self.run_check(limits.gpu_memory_bytes).await;
        if checked.is_err() {
            // An open device would keep the operator from resetting the card.
            self.bubblewrap.release_gpu();
        }
        checked
    }

    async fn run_check(&self, gpu_memory_bytes: u64) -> Result<(), MachineFault> {
        let Settings { sandbox_command, gpu, gpu_check, private, .. } = (*self.settings).clone();
        let ours = || ["python3", "-I", "-S", "-c", CHECK].map(String::from).into();
        let mut runner = if gpu_check.is_empty() { ours() } else { gpu_check };
        runner.push(gpu_memory_bytes.to_string());
        let settings = Settings { runner, sandbox_command, gpu, private, ..Settings::default() };
        let limits = Limits { gpu_memory_bytes, ..CHECK_LIMITS };

        let spawned =
            Process::start(&Bubblewrap::default(), &settings, None, &limits, &Subnet::default())
                .await;
        let mut process = spawned.map_err(|fault| match fault {
            MachineFault::Runner(why) => {
                MachineFault::Gpu(format!("its check cannot start: {why}"))
            }
            other => other,
        })?;
        let ended = timeout(CHECK_TIMEOUT, process.run_to_end()).await;
        let is_disconnected = process.exit_code() == Some(DISCONNECTED) && self.is_custom();
        process.stop().await;
        match ended.unwrap_or_else(|_| Err(format!("it did not end within {CHECK_TIMEOUT:?}"))) {
            Ok(()) => Ok(()),
            Err(why) if is_disconnected => Err(MachineFault::Sandbox(why)),
            Err(why) => Err(MachineFault::Gpu(format!("the card's check failed: {why}"))),
        }
    }
}
