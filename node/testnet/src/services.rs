//! Runs the `[[service]]` servers of a testnet. They exit with the testnet, even if it is killed.

use std::net::{Ipv4Addr, TcpStream};
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use ganglion_base::{files, units};
use ganglion_openai::{Server, ServerErrorKind};
use ganglion_worker::{Group, printable};
use rustix::process::{Pid, Signal, kill_process_group};
use tokio::process::{Child, Command};
use tokio::time::{Instant, sleep, timeout, timeout_at};

use crate::layout::Layout;
use crate::ports::Ports;
use crate::process;
use crate::screen::Screen;
use crate::spec::{ServiceSpec, Spec};
use crate::up::UpError;

const POLL_INTERVAL: Duration = Duration::from_millis(100);
const PROBE_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a service may take to start before its progress is shown.
const PROGRESS_DELAY: Duration = Duration::from_secs(3);
const STOP_TIMEOUT: Duration = Duration::from_secs(30);
const LOG_LINES: usize = 8;

#[derive(Debug)]
pub(crate) struct Service {
    spec: ServiceSpec,
    log: PathBuf,
    /// Declared before `process`, so that on drop the group is killed before the child is reaped.
    _group: Group,
    process: Child,
}

/// The running services. Dropping this kills them and their child processes.
#[derive(Debug, Default)]
pub(crate) struct Services(Vec<Service>);

impl Services {
    /// Gives each service a port, starts them all, and waits until all are ready.
    pub(crate) async fn start(
        spec: &mut Spec,
        layout: &Layout,
        screen: &mut Screen,
    ) -> Result<Self, UpError> {
        let mut ports = Ports::except(spec.services.iter().filter_map(|service| service.port));
        for service in spec.services.iter_mut().filter(|service| service.port.is_none()) {
            service.port = Some(ports.take()?);
        }
        drop(ports);
        let began = Instant::now();
        let mut services = Self::default();
        for service in &spec.services {
            let words = spec.resolve_command(&service.command);
            let failed = |reason| UpError::Service { name: service.name.clone(), reason };
            services.0.push(Service::spawn(service, &words, layout).map_err(failed)?);
        }
        for service in &mut services.0 {
            let ready = service.wait_until_ready(began, Some(screen)).await;
            ready.map_err(|reason| UpError::Service {
                name: service.spec.name.clone(),
                reason: reason + &service.tail(),
            })?;
            let name = &service.spec.name;
            let url = service.address();
            let seconds = began.elapsed().as_secs_f64();
            screen.note(&format!("service {name} is ready at {url} after {seconds:.1} s"));
        }
        Ok(services)
    }

    /// Reports and removes the services that have exited.
    pub(crate) fn reap(&mut self, screen: &mut Screen) {
        self.0.retain_mut(|service| {
            let Some(message) = service.exit_message() else { return true };
            screen.note(&message);
            false
        });
    }
}

impl Service {
    pub(crate) fn spawn(
        service: &ServiceSpec,
        words: &[String],
        layout: &Layout,
    ) -> Result<Self, String> {
        files::create_private_dir(&layout.logs()).map_err(|error| error.to_string())?;
        let log = layout.logs().join(format!("service-{}.log", service.name));
        let port = service.port.unwrap_or_default();
        // Otherwise the readiness probe would mistake the other program for this service.
        if TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_ok() {
            return Err(format!("another program already listens on port {port}"));
        }
        let words: Vec<_> = words
            .iter()
            .map(|word| word.replace("{port}", &port.to_string()).replace("{host}", "127.0.0.1"))
            .collect();
        let (program, arguments) = words.split_first().ok_or("its command is empty")?;
        let output = process::append_to(&log).and_then(|file| Ok((file.try_clone()?, file)));
        let (stdout, stderr) =
            output.map_err(|error| format!("cannot write {}: {error}", log.display()))?;
        let mut command = Command::new(program);
        command.args(arguments).envs(ganglion_worker::search_path().map(|path| ("PATH", path)));
        command.stdin(Stdio::null()).stdout(stdout).stderr(stderr);
        let (_group, process) = Group::spawn(&mut command)
            .map_err(|error| format!("cannot run `{program}`: {error}"))?;
        Ok(Self { spec: service.clone(), log, _group, process })
    }

    pub(crate) fn pid(&self) -> Option<u32> {
        self.process.id()
    }

    /// Returns a message if the service has exited.
    pub(crate) fn exit_message(&mut self) -> Option<String> {
        let how = process::how(self.process.try_wait().ok()??);
        Some(format!("service {} exited unexpectedly: {how}{}", self.spec.name, self.tail()))
    }

    /// Asks the service to exit, and kills it if it does not.
    pub(crate) async fn stop(self) {
        if let Some(group) = self.pid().and_then(|pid| Pid::from_raw(pid.try_into().ok()?)) {
            // An error means that it has exited.
            let _ = kill_process_group(group, Signal::TERM);
        }

        // A wrapper such as npm's exits before its server, so only the port shows the end.
        let deadline = Instant::now() + STOP_TIMEOUT;
        while let Ok(Ok(())) = timeout_at(deadline, self.probe(None)).await
            && Instant::now() < deadline
        {
            sleep(POLL_INTERVAL).await;
        }
    }

    fn address(&self) -> String {
        match self.spec.port {
            Some(port) if self.spec.is_tcp() => format!("127.0.0.1:{port}"),
            _ => self.spec.url(),
        }
    }

    /// Runs one readiness probe: an HTTP request if `http` is given, otherwise a TCP connect.
    async fn probe(&self, http: Option<&Server>) -> Result<(), String> {
        let port = (Ipv4Addr::LOCALHOST, self.spec.port.unwrap_or_default());
        let Some(server) = http else {
            let stream = tokio::net::TcpStream::connect(port).await;
            return stream.map(drop).map_err(|error| error.to_string());
        };
        let Err(error) = server.check().await else { return Ok(()) };
        match error.kind {
            _ if self.spec.ready.is_some() => Err(error.to_string()),
            // A server that lacks or protects `/health` still shows that it is up by responding.
            ServerErrorKind::NotFound | ServerErrorKind::Unauthorized => Ok(()),
            _ => Err(format!("{error}; if it does not speak HTTP, set ready = \"tcp\"")),
        }
    }

    pub(crate) fn tail(&self) -> String {
        let lines = process::tail(&self.log, LOG_LINES);
        lines.iter().map(|line| format!("\n    {}", printable(line.as_bytes(), 200))).collect()
    }

    pub(crate) async fn wait_until_ready(
        &mut self,
        began: Instant,
        mut screen: Option<&mut Screen>,
    ) -> Result<(), String> {
        let mut url = self.address();
        let mut server = None;
        if !self.spec.is_tcp() {
            url.push_str(self.spec.ready.as_deref().unwrap_or("/health"));
            server = Some(Server::new(&url, None)?);
        }

        let limit = Duration::from_millis(self.spec.startup_ms);
        loop {
            if let Ok(Some(status)) = self.process.try_wait() {
                return Err(format!("it exited with {}", process::how(status)));
            }
            let state = match timeout(PROBE_TIMEOUT, self.probe(server.as_ref())).await {
                Ok(Ok(())) => return Ok(()),
                Ok(Err(state)) => state,
                Err(_) => "the server does not answer".into(),
            };

            if began.elapsed() > limit {
                let limit = units::show_ms(self.spec.startup_ms);
                return Err(format!("{url} was not ready within {limit}: {state}"));
            }
            if let Some(screen) = &mut screen
                && began.elapsed() > PROGRESS_DELAY
            {
                let seconds = began.elapsed().as_secs();
                let name = &self.spec.name;
                screen.progress(&format!("service {name}: starting for {seconds} s: {state}\n"));
            }
            sleep(POLL_INTERVAL).await;
        }
    }
}
