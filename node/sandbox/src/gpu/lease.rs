//! Keeps Ganglion's programs on one machine from using a card at the same time.
//!
//! Each lock is the name of an abstract socket, which needs no directory that all users may write,
//! and which a crash releases. Other systems than Linux lack those, and so have no locks.

use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};
use std::io;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::time::Duration;

use tokio::time::{Instant, sleep};

use crate::bubblewrap::gpu_device;
use crate::error::MachineFault;
use crate::sandbox::Sandbox;
use crate::spec::Limits;

/// The longest wait for another program's turn on the card.
const WAIT_MAX: Duration = Duration::from_secs(15 * 60);
const WAIT_STEP: Duration = Duration::from_millis(50);

/// Holds locks on a card until it is dropped.
#[derive(Debug, Default)]
pub struct GpuLease(Vec<UnixDatagram>);

#[derive(Clone, Copy, Debug)]
enum Lock {
    /// A submission or a check runs on the card.
    Turn,
    /// A validator needs the card, even between its turns.
    Validator,
    /// A hosted leader keeps the card.
    Host,
}

/// The name under which a card is locked.
struct CardName(String);

impl CardName {
    #[cfg(target_os = "linux")]
    fn address(&self, lock: Lock) -> Option<SocketAddr> {
        use std::os::linux::net::SocketAddrExt as _;
        SocketAddr::from_abstract_name(format!("ganglion:{}:{lock:?}", self.0)).ok()
    }

    #[cfg(not(target_os = "linux"))]
    fn address(&self, _: Lock) -> Option<SocketAddr> {
        None
    }

    /// Adds `lock` to `lease`. Returns false if another program has it.
    fn take(&self, lock: Lock, lease: &mut GpuLease) -> Result<bool, MachineFault> {
        match self.address(lock).map(|address| UnixDatagram::bind_addr(&address)).transpose() {
            Ok(socket) => lease.0.extend(socket),
            Err(error) if error.kind() == io::ErrorKind::AddrInUse => return Ok(false),
            Err(error) => return Err(MachineFault::Gpu(format!("cannot lock the card: {error}"))),
        }
        Ok(true)
    }

    /// Connects instead of binding, so that two programs that look do not see each other.
    fn is_taken(&self, lock: Lock) -> bool {
        let connect = |address| UnixDatagram::unbound()?.connect_addr(&address);
        self.address(lock).is_some_and(|address| connect(address).is_ok())
    }

    async fn wait_for_turn(&self) -> Result<GpuLease, MachineFault> {
        let began = Instant::now();
        let mut lease = GpuLease::default();
        while !self.take(Lock::Turn, &mut lease)? {
            if self.is_taken(Lock::Host) {
                return Err(shared_with("a node that hosts a leader"));
            }
            if began.elapsed() > WAIT_MAX {
                return Err(MachineFault::Gpu("another node or command has kept the card".into()));
            }
            sleep(WAIT_STEP).await;
        }
        Ok(lease)
    }
}

fn shared_with(rival: &str) -> MachineFault {
    MachineFault::Gpu(format!("{rival} uses the card, and a hosted leader needs a card of its own"))
}

impl Sandbox {
    async fn card_name(&self) -> Result<CardName, MachineFault> {
        if !self.is_custom() {
            return Ok(CardName(gpu_device(&self.settings).await?.display().to_string()));
        }
        // Only the command tells which card a custom sandbox has, perhaps on another machine.
        let hasher = BuildHasherDefault::<DefaultHasher>::new();
        Ok(CardName(hasher.hash_one(&self.settings.sandbox_command).to_string()))
    }

    /// Waits until no other submission on this machine uses the card. Without a GPU in `limits`, the
    /// lease is empty.
    ///
    /// # Errors
    /// Fails if there is no card, or if a hosted leader has it.
    pub async fn lease_gpu(&self, limits: &Limits) -> Result<GpuLease, MachineFault> {
        if !limits.has_gpu() {
            return Ok(GpuLease::default());
        }
        self.card_name().await?.wait_for_turn().await
    }

    /// Like [`Self::lease_gpu`], for a leader that will not give the card back.
    pub(crate) async fn lease_gpu_to_host(
        &self,
        limits: &Limits,
    ) -> Result<GpuLease, MachineFault> {
        if !limits.has_gpu() {
            return Ok(GpuLease::default());
        }
        let card = self.card_name().await?;
        if card.is_taken(Lock::Validator) {
            return Err(shared_with("a validator"));
        }
        let mut lease = card.wait_for_turn().await?;
        card.take(Lock::Host, &mut lease)?;
        Ok(lease)
    }

    /// Marks the card as a validator's, which hosts then refuse. Returns `None` if there is no card, or
    /// if another validator has marked it.
    pub async fn claim_gpu(&self) -> Option<GpuLease> {
        let mut claim = GpuLease::default();
        self.card_name().await.ok()?.take(Lock::Validator, &mut claim).ok()?.then_some(claim)
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;
    use crate::gpu::CHECK_LIMITS;
    use crate::spec::Settings;

    const LIMITS: Limits = Limits { gpu_memory_bytes: 1, ..CHECK_LIMITS };

    /// Returns a sandbox whose card no other test has.
    fn sandbox(card: &str) -> Sandbox {
        let sandbox_command = vec![card.into(), std::process::id().to_string()];
        Sandbox::new(Settings { sandbox_command, ..Settings::default() })
    }

    #[tokio::test]
    async fn one_turn_at_a_time_runs_on_each_card() {
        let _turn = sandbox("busy").lease_gpu(&LIMITS).await.unwrap();
        let card = sandbox("busy").card_name().await.unwrap();
        assert!(!card.take(Lock::Turn, &mut GpuLease::default()).unwrap());
        sandbox("free").lease_gpu(&LIMITS).await.unwrap();
    }

    #[tokio::test]
    async fn a_host_and_a_validator_refuse_each_other() {
        let _claim = sandbox("claimed").claim_gpu().await.unwrap();
        let refused = sandbox("claimed").lease_gpu_to_host(&LIMITS).await.unwrap_err();
        assert!(refused.to_string().contains("a validator uses"), "{refused}");

        let _hosting = sandbox("hosted").lease_gpu_to_host(&LIMITS).await.unwrap();
        let refused = sandbox("hosted").lease_gpu(&LIMITS).await.unwrap_err();
        assert!(refused.to_string().contains("hosts a leader"), "{refused}");
    }
}
