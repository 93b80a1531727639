//! The built-in sandbox.
//!
//! ```text
//! shell ─► taskset (with `cores`) ─► bwrap ─► init (pid 1) ─► setpriv (root only) ─► prlimit ─► gate ─► runner
//! ```
//! Bubblewrap first prints the pid of its init. If the node is root, it then maps the users itself,
//! so that the mounts are made with root's access and the runner can become `nobody`. The gate
//! reports that the sandbox is complete, and starts the runner only once the [`Watcher`] is attached.

mod card;
mod cores;
mod gpu_watch;
mod held_memory;
mod mounts;
mod pause;
mod runner;
mod seccomp;
mod version;
mod watcher;

use std::ffi::{OsStr, OsString};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use ganglion_base::lock;
use rustix::process::{Resource, getegid, geteuid, getrlimit};
use tokio::process::Command;

use self::card::Card;
use self::cores::Cores;
use self::mounts::MountPlan;
use self::runner::{Runner, find_program};
pub(crate) use self::watcher::Watcher;
use crate::error::MachineFault;
use crate::process::{Process, Submission, environment};
use crate::spec::{Limits, Settings, Subnet};

const SETUP_TIMEOUT: Duration = Duration::from_secs(30);
const SETUP_LINE_BYTES: usize = 256;
const SUBMISSION_DIR: &str = "/submission";
const NOBODY: &str = "65534";
/// Since this version, `RLIMIT_NPROC` counts each user namespace separately.
const LINUX_MIN: (u32, u32) = (5, 14);
/// Margins by which the kernel's limits exceed ours, so that the watcher can observe and report a
/// violation.
const SPARE_PROCESSES: u64 = 8;
const SPARE_SCRATCH_BYTES: u64 = 1 << 20;
const STACK_BYTES: u64 = 8 << 20;
const OPEN_FILES_MAX: u32 = 256;
/// Maximum size of a generated file. It is passed in an environment variable, whose size the kernel
/// limits.
const GENERATED_BYTES_MAX: usize = 120 << 10;
const FIRST_GENERATED_FD: u8 = 6;

/// The shell script that launches bubblewrap. It closes inherited descriptors and makes the sandbox
/// the OOM killer's first choice. It passes the seccomp filter (`$0`) on descriptor 3, copies of
/// stdin and stdout on 4 and 5, and generated files on 6 to 9. The shell stays as the parent,
/// because `--die-with-parent` would otherwise tie the sandbox to one thread of the node.
const LAUNCH: &str = r#"for fd in /proc/self/fd/*; do
    fd=${fd##*/}
    case $fd in [3-9] | [1-9][0-9]*) eval "exec $fd<&-" ;; esac
done
echo 1000 >/proc/self/oom_score_adj
exec 4<&0
printf "$0" | "$@" 3<&0 0<&4 5>&1 6<<END 7<<END 8<<END 9<<END
$FILE6
END
$FILE7
END
$FILE8
END
$FILE9
END"#;
/// The preferred shell for [`LAUNCH`], because other shells fail on descriptors above 9.
const BASH: &str = "/bin/bash";
/// Replaces `"$@"` in [`LAUNCH`] to supply TCP buffer limits and `/etc/hosts`. A socket's two
/// buffers, plus one segment each, then fit in the memory that the watcher charges per socket.
const TCP_FILES: &str = r#""$@" 20<<<'4096 131072 196608' 21<<<'4096 131072 196608' \
    22<<<$'127.0.0.1 localhost sandbox\n::1 localhost'"#;
/// Makes bubblewrap install [`TCP_FILES`]. The sysctls affect only the sandbox's network namespace.
const TCP_OPTIONS: &str = "--file 20 /proc/sys/net/ipv4/tcp_rmem \
    --file 21 /proc/sys/net/ipv4/tcp_wmem --perms 0444 --ro-bind-data 22 /etc/hosts";
const GATE: &str = r#"exec 3<&- 4<&- 5>&- 6<&- 7<&- 8<&- 9<&-; echo ready; read -r _ && exec "$@""#;

/// Starts bubblewrap sandboxes. Caches the resolved [`Runner`], because resolving it starts its
/// interpreter.
#[derive(Debug, Default)]
pub(crate) struct Bubblewrap(Mutex<Option<Arc<Runner>>>);

impl Bubblewrap {
    pub(crate) async fn spawn(
        &self,
        settings: &Settings,
        submission: Option<&Submission>,
        limits: &Limits,
        subnet: &Subnet,
    ) -> Result<Process, MachineFault> {
        let launch = |has_tcp: bool| {
            crate::sandbox::LACKS_TCP.store(!has_tcp, std::sync::atomic::Ordering::Relaxed);
            self.launch(settings, submission, limits, subnet, has_tcp)
        };
        match launch(Path::new(BASH).exists()).await {
            // Retry without TCP if bubblewrap's error shows that a security module blocked the
            // sysctls.
            Err(MachineFault::Sandbox(why)) if why.contains("/proc/sys/net") => launch(false).await,
            launched => launched,
        }
    }

    async fn launch(
        &self,
        settings: &Settings,
        submission: Option<&Submission>,
        limits: &Limits,
        subnet: &Subnet,
        has_tcp: bool,
    ) -> Result<Process, MachineFault> {
        check_kernel()?;
        let bwrap = tool("bwrap", "bubblewrap")?;
        let limits_tmpfs = version::limits_tmpfs(&bwrap).await?;

        // Cloned in a statement of its own, so that the lock is not held during the search.
        let known = lock(&self.0).clone();
        let runner = match known {
            Some(runner) => runner,
            None => Arc::new(
                Runner::find(&settings.runner, settings.confinement.as_ref())
                    .await
                    .map_err(MachineFault::Runner)?,
            ),
        };
        *lock(&self.0) = Some(Arc::clone(&runner));

        let card =
            if limits.has_gpu() { Some(Card::find(settings.gpu.clone()).await?) } else { None };

        let mut command = Command::new(if Path::new(BASH).exists() { BASH } else { "/bin/sh" });
        let script = if has_tcp { LAUNCH.replace(r#""$@""#, TCP_FILES) } else { LAUNCH.into() };
        command
            .env_clear()
            .args(["-c", &script])
            .arg(seccomp::printf_format(limits, subnet, has_tcp)?);
        let chosen = Cores::choose(subnet.cores)?;
        if let Some(list) = chosen.list() {
            command.arg(tool("taskset", "util-linux")?).args(["-c", &list]);
        }
        let mut generated = generate_files(&mut command, &chosen);
        if has_tcp {
            generated = format!("{generated} {TCP_OPTIONS}");
        }
        command.arg(bwrap);
        command.args(arguments(
            settings,
            &runner,
            submission,
            (limits, subnet.cores, card),
            limits_tmpfs,
            &generated,
        )?);

        let mut process = Process::spawn(&mut command)?;
        let why = match tokio::time::timeout(SETUP_TIMEOUT, attach(&mut process, limits)).await {
            Ok(Ok(())) => return Ok(process),
            Ok(Err(why)) => why,
            Err(_) => format!("bubblewrap did not start within {SETUP_TIMEOUT:?}"),
        };
        process.stop().await;
        self.forget_runner();
        Err(MachineFault::Sandbox(why))
    }

    /// Clears the cached runner, so that the next start notices a repaired installation.
    pub(crate) fn forget_runner(&self) {
        *lock(&self.0) = None;
    }
}

/// Returns the device of the card that `settings` select.
pub(crate) async fn gpu_device(settings: &Settings) -> Result<PathBuf, MachineFault> {
    Ok(Card::find(settings.gpu.clone()).await?.device)
}

/// Gives [`LAUNCH`] the files that describe the sandbox's user and cores, and returns the options that
/// mount them.
fn generate_files(launch: &mut Command, cores: &Cores) -> String {
    let ids = if geteuid().is_root() {
        format!("{NOBODY}:{NOBODY}")
    } else {
        format!("{}:{}", geteuid().as_raw(), getegid().as_raw())
    };
    let mut files = cores.files();
    files.push(("/etc/passwd", format!("sandbox:x:{ids}::/tmp:/bin/sh")));
    files.retain(|(_, text)| text.len() <= GENERATED_BYTES_MAX);
    let mut options = vec!["--dir /etc".to_owned()];
    for ((path, text), fd) in files.into_iter().zip(FIRST_GENERATED_FD..) {
        launch.env(format!("FILE{fd}"), text.strip_suffix('\n').unwrap_or(&text));
        options.push(format!("--perms 0444 --ro-bind-data {fd} {path}"));
    }
    options.join(" ")
}

fn check_kernel() -> Result<(), MachineFault> {
    let release =
        ganglion_base::files::read_system("/proc/sys/kernel/osrelease").unwrap_or_default();
    let mut numbers = release.split(|c: char| !c.is_ascii_digit()).map(|n| n.parse().unwrap_or(0));
    if (numbers.next().unwrap_or(0), numbers.next().unwrap_or(0)) >= LINUX_MIN {
        return Ok(());
    }
    let (major, minor) = LINUX_MIN;
    let release = release.trim();
    Err(MachineFault::Sandbox(format!("it needs Linux {major}.{minor}, and this is {release:?}")))
}

fn tool(name: &str, package: &str) -> Result<PathBuf, MachineFault> {
    let missing = || format!("{name} is not on the PATH; install the package {package}");
    let system = Some(Path::new("/usr/bin").join(name)).filter(|path| path.is_file());
    find_program(name, None).or(system).ok_or_else(|| MachineFault::Sandbox(missing()))
}

/// Bubblewrap's command line.
#[derive(Debug, Default)]
struct Arguments(Vec<OsString>);

impl Arguments {
    fn add(&mut self, words: impl IntoIterator<Item = impl AsRef<OsStr>>) -> &mut Self {
        self.0.extend(words.into_iter().map(|word| word.as_ref().to_owned()));
        self
    }

    /// Adds options that are separated by spaces.
    fn options(&mut self, text: &str) -> &mut Self {
        self.add(text.split_whitespace())
    }
}

fn arguments(
    settings: &Settings,
    runner: &Runner,
    submission: Option<&Submission>,
    (limits, cores, card): (&Limits, u16, Option<Card>),
    limits_tmpfs: bool,
    generated: &str,
) -> Result<Vec<OsString>, MachineFault> {
    let setpriv = geteuid().is_root().then(|| tool("setpriv", "util-linux")).transpose()?;
    let prlimit = tool("prlimit", "util-linux")?;
    let mut mounts = MountPlan::of(settings, runner)?;
    setpriv.iter().chain([&prlimit]).for_each(|tool| mounts.show_program(tool));
    let driver_path = card.as_ref().and_then(|_| Card::show_driver(&mut mounts));

    let mut all = Arguments::default();
    all.options("--unshare-user --unshare-pid --unshare-net --unshare-ipc --unshare-uts");
    all.options("--unshare-cgroup-try --hostname sandbox --die-with-parent --new-session");
    all.options("--seccomp 3 --info-fd 5 --cap-drop ALL");
    if setpriv.is_some() {
        all.options("--userns-block-fd 4 --cap-add CAP_SETUID --cap-add CAP_SETGID");
    }
    let scratch = limits.scratch_bytes.saturating_add(SPARE_SCRATCH_BYTES);
    // Without `--size`, only the watcher enforces the scratch limit, as it does for memory.
    let size = if limits_tmpfs { format!("--size {scratch}") } else { String::new() };
    all.options(&format!("--perms 1777 {size} --tmpfs /tmp --chdir /tmp"));
    all.options("--proc /proc --dir /dev --symlink /tmp /dev/shm");
    for device in ["null", "full", "random", "urandom"] {
        all.options(&format!("--dev-bind /dev/{device} /dev/{device}"));
    }
    // `/dev/full` reads as zeros like `/dev/zero`, but cannot be mapped as shared memory, which the
    // watcher could not measure.
    all.options("--symlink full /dev/zero --symlink /proc/self/fd /dev/fd");
    all.options("--symlink fd/0 /dev/stdin --symlink fd/1 /dev/stdout --symlink fd/2 /dev/stderr");
    mounts.mount(&mut all);
    all.options(generated);
    match card {
        Some(card) => card.mount(&mut all),
        None => _ = all.options("--remount-ro /proc"),
    }
    all.options("--clearenv --setenv HOME /tmp --setenv TMPDIR /tmp --setenv USER sandbox");
    for (name, value) in environment(limits, cores) {
        all.add(["--setenv", name, &value]);
    }
    if let Some(path) = driver_path {
        all.options("--setenv LD_LIBRARY_PATH").add([path]);
    }
    for (name, value) in &runner.environment {
        all.add(["--setenv", name]).add([value]);
    }
    if let Some(submission) = submission {
        let inside = Path::new(SUBMISSION_DIR);
        all.options("--ro-bind").add([&submission.dir, inside]);
        all.options("--setenv GANGLION_SUBMISSION").add([submission.path_below(inside)]);
    }
    all.options("--remount-ro / --");
    if let Some(setpriv) = setpriv {
        all.add([setpriv]).options(&format!("--reuid {NOBODY} --regid {NOBODY} --clear-groups"));
        all.options("--inh-caps=-all --");
    }
    all.add([prlimit]).options(&resource_limits(limits));
    all.add(["--", "/bin/sh", "-c", GATE, "sandbox"]).add(&runner.command);
    Ok(all.0)
}

/// Returns the `prlimit` options, which are a backstop between two of the watcher's measurements.
fn resource_limits(limits: &Limits) -> String {
    let processes = u64::from(limits.processes) + SPARE_PROCESSES;
    // `RLIMIT_DATA` counts address space, including untouched thread stacks.
    let data = limits.memory_bytes.saturating_mul(2).saturating_add(processes * STACK_BYTES);
    // Use a core limit of 1, because with 0 the kernel still pipes dumps to the system's crash
    // handler.
    let core = getrlimit(Resource::Core).maximum.map_or(1, |most| most.min(1));
    format!(
        "--nproc={processes} --data={data} --stack={STACK_BYTES} --nofile={OPEN_FILES_MAX} \
         --core={core} --memlock=0 --sigpending=1024 --rtprio=0"
    )
}

/// Performs the setup handshake and attaches the watcher. The runner has not started yet, so all
/// output is trusted.
async fn attach(process: &mut Process, limits: &Limits) -> Result<(), String> {
    let mut init = None;
    loop {
        let Some(line) = process.line_before_exit(SETUP_LINE_BYTES).await else {
            let how = process.exit().await;
            return Err(process.pipes.log.last_line().unwrap_or(how));
        };
        let line = String::from_utf8_lossy(&line.kept);
        if let Some((_, pid)) = line.split_once("\"child-pid\":") {
            init = pid.trim_matches([' ', ',']).parse::<i32>().ok();
            if let Some(init) = init
                && geteuid().is_root()
            {
                map_users(init).map_err(|error| format!("cannot map its users: {error}"))?;
                process.pipes.send(Vec::new());
            }
        } else if line == "ready" {
            break;
        }
    }
    let init = init.ok_or("bubblewrap did not name its process")?;
    let watcher = Watcher::attach(init, limits, process.pipes.log.first_failure.clone());
    process.watcher = Some(watcher.map_err(|error| format!("cannot watch it: {error}"))?);
    process.pipes.send(Vec::new());
    Ok(())
}

/// Writes identity uid and gid maps for the sandbox's user namespace.
fn map_users(init: i32) -> std::io::Result<()> {
    for file in ["uid_map", "gid_map"] {
        let identity = |line: &str| {
            let mut fields = line.split_whitespace();
            let first = fields.next()?;
            let count = fields.nth(1)?;
            Some(format!("{first} {first} {count}\n"))
        };
        let own = ganglion_base::files::read_system(format!("/proc/self/{file}"))
            .ok_or(std::io::ErrorKind::NotFound)?;
        let map: String = own.lines().filter_map(identity).collect();
        fs::write(format!("/proc/{init}/{file}"), map)?;
    }
    Ok(())
}
