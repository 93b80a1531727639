//! Installs a package's requirements into a virtual environment of its own.

use std::io;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Mutex;
use std::time::Duration;

use ganglion_base::files::{self, Access};
use ganglion_base::lock;
use ganglion_base::text;
use ganglion_config::package::{Project, Requirements};
use ganglion_worker::{
    Confinement, Group, child_command, kernel_limit, printable, sync_installation,
};
use tokio::io::{AsyncRead, AsyncReadExt as _};
use tokio::process::Command;
use tokio::time::{Instant, interval_at};

use crate::allow_list::{AllowList, create_home, with_home};
use crate::disk::{blocking, copy_dir, remove_dir};
use crate::indexes::{Choice, Indexes, InstallerSettings, Relay, choose, is_public, main_index};
use crate::install::{BUILD, FILES, InstallError, Site, VENV};
use crate::interpreter::Interpreter;
use crate::programs::Environment;
use crate::progress::Progress;
use crate::variables::INSTALLER_PREFIXES;
use crate::versions::{Versions, difference};
use crate::workspace::name_of;

/// Marker file that is created in the virtual environment once the requirements are installed.
const COMPLETE: &str = "ganglion-complete";
/// Timeout for each installer command. Large frameworks take minutes to download.
const COMMAND_TIME: Duration = Duration::from_secs(60 * 60);
/// Bytes kept from the end of a command's output. An error quotes its last `QUOTED_LINES` lines,
/// each cut to `LINE_CHARS`.
const OUTPUT_BYTES: usize = 16 * 1024;
const QUOTED_LINES: usize = 8;
const LINE_CHARS: usize = 240;
const PROGRESS_EVERY: Duration = Duration::from_secs(1);
/// Python script that makes the SDK installed with the node importable in a virtual environment,
/// unless the environment has its own copy.
const LINK_SDK: &str = include_str!("link_sdk.py");
const PIP_REUSE: &str = include_str!("pip_reuse.py");
/// The variable with a line of requirements that no file may have, because its URLs may have passwords.
/// The prefix lets it reach a confined pip.
const RESTORING: &str = "PIP_RESTORED_INDEXES";

/// Creates one package's virtual environment.
pub(crate) struct Installer<'a> {
    project: &'a Project,
    site: &'a Site,
    base: &'a Interpreter,
    requirements: Requirements,
    settings: InstallerSettings,
    /// The indexes that uv would use here, which may include the package's own.
    uv_indexes: Indexes,
    choice: Choice,
    /// The directory in which pip's downloads for these indexes are kept, if they are.
    wheels: Option<PathBuf>,
    confinement: Option<Confinement>,
    /// The settings of pip and uv in the node's environment that a confined installer does not get.
    withheld: Vec<String>,
    relay: Option<Relay>,
    /// The last line that the running command wrote.
    last_line: Mutex<String>,
}

impl<'a> Installer<'a> {
    pub(crate) fn new(
        project: &'a Project,
        site: &'a Site,
        base: &'a Interpreter,
        allowed: &AllowList,
        environment: &Environment,
    ) -> Result<Self, String> {
        let mut confinement = None;
        if let Some(rules) = environment.confinement.clone() {
            // In the workers' home, they could leave settings that make it fill the cache for them.
            let own_home = site.cache.as_deref().map(create_home).transpose()?;
            let mut rules = with_home(rules, own_home.as_ref().unwrap_or(&environment.homes));
            rules.write.extend([VENV, BUILD].map(|name| site.environment.join(name)));
            rules.dir = site.environment.join(BUILD);
            confinement = Some(rules);
        }
        Ok(Self {
            project,
            site,
            base,
            requirements: Requirements::default(),
            settings: InstallerSettings::default(),
            uv_indexes: Indexes::default(),
            choice: Choice::Pip,
            wheels: None,
            confinement,
            withheld: allowed.variables().withheld_from_installer(),
            relay: None,
            last_line: Mutex::default(),
        })
    }

    /// Reads the requirements and the operator's settings, and chooses the installer.
    async fn choose(&mut self, mut allowed: AllowList) -> Result<(), String> {
        let files = self.site.dir.join(FILES);
        self.requirements = self.project.read_requirements(&files);
        self.settings = InstallerSettings::read(self.base, &self.site.environment).await;
        let Self { requirements, settings, .. } = self;

        self.uv_indexes = settings.uv_indexes_with(&files, requirements);
        if settings.uv_program.is_some() {
            self.choice = choose(&self.uv_indexes, &settings.pip);
        } else if settings.needs_uv() {
            return Err(format!(
                "{} sets a package index for uv, but uv is not in PATH, and pip would use the \
                 public index. Put uv in PATH, or set the index for pip too",
                settings.uv.origin()
            ));
        }
        if requirements.are_indexes_known() {
            // Another index may have another file of the same name.
            let name = name_of(&(settings.identity(), Vec::from_iter(requirements.indexes())));
            self.wheels =
                self.site.cache.as_ref().map(|cache| cache.join("home/wheels").join(name));
        }

        let Some(rules) = &mut self.confinement else { return Ok(()) };
        self.relay = settings.conceal(self.base, &mut allowed).await?;
        allowed.add_installer(rules, settings.uv_program.as_deref(), settings);
        settings.show_to_confined(rules, &self.site.environment)?;
        rules.inherited.extend(INSTALLER_PREFIXES.map(|prefix| format!("{prefix}*")));
        rules.inherited.push("NO_COLOR".into());
        if self.relay.is_some() {
            bypass_proxies(rules);
        }
        Ok(())
    }

    /// Returns whether it builds in a copy of the files, which are read-only or do not last.
    fn needs_copy(&self) -> bool {
        self.confinement.is_some() || self.site.environment != self.site.dir
    }

    fn work_dir(&self) -> PathBuf {
        if self.needs_copy() {
            self.site.environment.join(BUILD)
        } else {
            self.site.dir.join(FILES)
        }
    }

    fn python(&self) -> PathBuf {
        self.site.environment.join(VENV).join("bin/python3")
    }

    /// Builds a command that runs under the package's confinement, if any. Even starting the
    /// virtual environment's Python can execute the package's code.
    fn command(&self, program: &Path) -> Command {
        let mut command = match self.confinement.as_ref().map(Confinement::launcher) {
            Some(launcher) => {
                let mut command = child_command(&launcher[0]);
                command.args(&launcher[1..]).arg(program);
                self.withheld.iter().for_each(|name| _ = command.env_remove(name));
                command
            }
            None => {
                let mut command = child_command(program);
                command.current_dir(self.work_dir());
                command
            }
        };

        // pip would skip a requirement that it finds on `PYTHONPATH`.
        command
            .env_remove("PYTHONPATH")
            .env("NO_COLOR", "1")
            .env("PIP_DISABLE_PIP_VERSION_CHECK", "1");
        command
    }

    /// Installs the project's requirements and links the SDK. Skips the installation if an earlier
    /// run completed it. Returns a warning if it may turn out differently on other nodes.
    pub(crate) async fn install(
        mut self,
        allowed: &AllowList,
        progress: &mut dyn Progress,
    ) -> Result<Option<String>, InstallError> {
        let built = built_sources(&self.site.environment);
        // An update of the system's Python can break a virtual environment. Linking then fails, and
        // the environment is recreated.
        let is_usable = built.is_some() && self.link_sdk().await.is_ok();
        if is_usable && built.as_ref() == Some(&self.site.sources) {
            return Ok(None);
        }
        if self.project.requirements.is_some() {
            Box::pin(self.choose(allowed.clone())).await?;
        }

        let began = Instant::now();
        let mut tick = interval_at(began + 2 * PROGRESS_EVERY, PROGRESS_EVERY);
        let mut work = Box::pin(self.complete(is_usable));
        loop {
            tokio::select! {
                done = &mut work => return done,
                _ = tick.tick() => {
                    let seconds = began.elapsed().as_secs();
                    let line = format!("installing, {seconds} s  {}", lock(&self.last_line));
                    progress.show(line.trim_end());
                }
            }
        }
    }

    async fn complete(&self, is_usable: bool) -> Result<Option<String>, InstallError> {
        // Only the installer that made an environment updates it. A failure leaves it in place.
        let has_pip = self.python().with_file_name("pip").exists();
        let uv = if has_pip { None } else { self.settings.uv_program.as_deref() };
        let may_update = self.choice != if has_pip { Choice::Uv } else { Choice::Pip };
        let warning = if is_usable && may_update {
            self.add(uv).await.map(|()| None)?
        } else {
            self.create_as_chosen().await?
        };
        self.link_sdk().await?;

        let site = self.site.clone();
        blocking(move || mark_complete(&site)).await.map_err(|error| self.unwritable(&error))?;
        Ok(warning)
    }

    async fn link_sdk(&self) -> Result<(), String> {
        let mut link = self.command(&self.python());
        link.args(["-I", "-c", LINK_SDK]).args(&self.base.sdk);
        run("cannot add the SDK to its environment", link, &self.last_line).await
    }

    async fn create_as_chosen(&self) -> Result<Option<String>, InstallError> {
        match (self.settings.uv_program.as_deref(), self.choice) {
            (Some(uv), Choice::Either) => self.create_with_either(uv).await,
            (Some(uv), Choice::Uv) => {
                self.create(Some(uv)).await?;
                let origin = self.uv_indexes.origin();
                let untried =
                    format!("pip was not tried, because it lacks the index from {origin}");
                Ok(self.site.tries_both.then_some(untried))
            }
            // For this test, uv gets pip's indexes. The reverse would not be safe, because pip
            // takes a higher version from the public index even if a private one has the name.
            (Some(uv), Choice::Pip) if self.site.tries_both => {
                let with_uv = self.create(Some(uv)).await;
                let with_pip = self.create(None).await?;
                Ok(with_uv
                    .map_or_else(|why| Some(needs_pip(&why)), |it| difference(&it, &with_pip)))
            }
            _ => self.create(None).await.map(|_| None),
        }
    }

    /// Tries uv, and then pip. uv rejects some of pip's syntax, and cannot run confined through a
    /// version manager's shim or under Landlock ABI 1.
    async fn create_with_either(&self, uv: &Path) -> Result<Option<String>, InstallError> {
        // Each attempt replaces the environment. The test of pip comes first, so that uv's stays.
        let pip_test = if self.site.tries_both { Some(self.create(None).await) } else { None };
        let uv_error = match (self.create(Some(uv)).await, &pip_test) {
            (Ok(_), None) => return Ok(None),
            (Ok(with_uv), Some(Ok(with_pip))) => return Ok(difference(&with_uv, with_pip)),
            (Ok(_), Some(Err(why))) => {
                return Ok(Some(format!("nodes that have only pip {}", why.text)));
            }
            (Err(error), _) => error,
        };

        // Even if pip passed its test, it runs again, because uv has removed that environment.
        let with_pip = match pip_test {
            Some(Err(error)) => Err(error),
            _ => self.create(None).await,
        };
        match with_pip {
            Ok(_) => Ok(Some(needs_pip(&uv_error))),
            Err(pip_error) => {
                let text = format!("{}\nwithout uv, {}", uv_error.text, pip_error.text);
                Err(InstallError { text, ..uv_error })
            }
        }
    }

    fn unwritable(&self, error: &io::Error) -> String {
        format!("cannot write to {}: {error}", self.site.environment.display())
    }

    /// Creates a fresh virtual environment and installs the requirements, using `uv` if given and
    /// pip otherwise. Returns what was installed.
    async fn create(&self, uv: Option<&Path>) -> Result<Versions, InstallError> {
        let venv = self.site.environment.join(VENV);
        blocking(move || remove_dir(&venv)).await.map_err(|error| self.unwritable(&error))?;

        let mut create = child_command(&self.base.executable);
        create.args(["-I", "-m", "venv"]).arg(self.site.environment.join(VENV));
        if uv.is_some() || self.project.requirements.is_none() {
            create.arg("--without-pip");
        }
        let what = "cannot create a virtual environment; Debian needs python3-venv for that";
        run(what, create, &self.last_line).await?;
        self.add(uv).await?;
        Ok(Versions::of(&self.site.environment.join(VENV)))
    }

    /// Installs the requirements that the environment lacks, and builds the local ones again.
    async fn add(&self, uv: Option<&Path>) -> Result<(), InstallError> {
        let site = self.site.clone();
        let needs_copy = self.needs_copy();
        let is_update = built_sources(&site.environment).is_some();
        blocking(move || reset(&site, needs_copy))
            .await
            .map_err(|error| self.unwritable(&error))?;

        let Some(name) = &self.project.requirements else { return Ok(()) };
        let file = Path::new(".").join(name);
        // In an update, it would replace unpinned libraries by their latest versions.
        if let (Some(wheels), None, false) = (&self.wheels, uv, is_update) {
            let mut reuse = self.command(&self.python());
            reuse.args(["-I", "-c", PIP_REUSE]).arg(wheels);
            self.give_to_pip(&mut reuse, &file)?;
            // The installation below reports what is wrong.
            let _ = run("", reuse, &self.last_line).await;
        }

        let limit = if self.confinement.is_some() { kernel_limit() } else { None };
        let note = limit.map_or_default(|limit| format!(" ({limit})"));
        let what = format!("cannot install {name}{}{note}", self.why_alone(uv));
        let installed = match uv {
            Some(uv) => run(&what, self.uv_install(uv, &file), &self.last_line).await,
            None => Box::pin(self.install_with_pip(&what, &file)).await,
        };
        installed.map_err(|text| InstallError { text, is_kernel_limited: limit.is_some() })
    }

    async fn install_with_pip(&self, what: &str, file: &Path) -> Result<(), String> {
        let Err(error) = run(what, self.pip_install(file)?, &self.last_line).await else {
            return Ok(());
        };
        let root = std::path::absolute(self.work_dir()).map_err(|error| self.unwritable(&error))?;
        let [checked, rest] = self.requirements.split_by_hashes(&root).ok_or(error)?;

        let mut first = self.pip_install(&self.write("checked", &checked)?)?;
        first.arg("--no-deps");
        run(what, first, &self.last_line).await?;
        run(what, self.pip_install(&self.write("rest", &rest)?)?, &self.last_line).await
    }

    /// Writes a requirements file where even a confined pip can read it, and returns its path.
    fn write(&self, name: &str, text: &str) -> Result<PathBuf, String> {
        let path = self.site.environment.join(VENV).join(format!("ganglion-{name}.txt"));
        files::write_atomic(&path, text.as_bytes(), Access::Shared, true)
            .map_err(|error| error.to_string())?;
        std::path::absolute(path).map_err(|error| self.unwritable(&error))
    }

    /// Explains, as part of an error, why the other installer does not take over.
    fn why_alone(&self, uv: Option<&Path>) -> String {
        let (name, indexes) = match (self.choice, uv) {
            (Choice::Uv, Some(_)) => ("uv", &self.uv_indexes),
            (Choice::Pip, None) if self.settings.uv_program.is_some() => {
                ("pip", &self.settings.pip)
            }
            _ => return String::new(),
        };
        format!(" with {name}, which alone has the index from {}", indexes.origin())
    }

    fn pip_install(&self, file: &Path) -> Result<Command, String> {
        let mut install = self.command(&self.python());
        install.args(["-I", "-m", "pip", "install", "--no-input"]);
        self.give_to_pip(&mut install, file)?;
        match self.confined_cache("pip") {
            Some(dir) => install.arg("--cache-dir").arg(dir),
            None => install.args(self.confinement.is_some().then_some("--no-cache-dir")),
        };
        Ok(install)
    }

    /// Gives pip a requirements file and the operator's indexes.
    fn give_to_pip(&self, command: &mut Command, file: &Path) -> Result<(), String> {
        self.settings.give_to_pip(command);
        command.arg("--requirement").arg(file);
        if let Some(line) = self.settings.line_restoring_pip(&self.requirements) {
            let last = self.write("indexes", &format!("${{{RESTORING}}}\n"))?;
            command.env(RESTORING, line).arg("--requirement").arg(last);
        }
        Ok(())
    }

    fn uv_install(&self, uv: &Path, file: &Path) -> Command {
        let settings = &self.settings;
        let mut install = self.command(uv);
        install.args(["pip", "install", "--compile-bytecode", "--python"]).arg(self.python());
        install.arg("--requirement").arg(file);

        if self.choice != Choice::Uv && !settings.uv.covers(&settings.pip) {
            let keeps_main = main_index(&self.requirements).is_some_and(|main| !is_public(main));
            settings.pip.clone().give_to_uv(&mut install, keeps_main);
        } else if self.relay.is_some() || settings.are_uv_files_hidden {
            install.env_remove("UV_INDEX").env_remove("UV_INDEX_URL");
            settings.uv.clone().give_to_uv(&mut install, false);
        }
        if settings.are_uv_files_hidden {
            install.env_remove("UV_CONFIG_FILE").env("UV_NO_CONFIG", "1");
        }
        if settings.has_uv_index_in_file {
            // uv looks for a project's settings in this directory, and in those above it.
            install.env("UV_PROJECT", &self.site.environment);
        }

        match self.confined_cache("uv") {
            // Through a hard link, a change to the environment would reach the cache.
            Some(dir) => install.arg("--cache-dir").arg(dir).arg("--link-mode=copy"),
            None => install.args(self.confinement.is_some().then_some("--no-cache")),
        };
        install
    }

    /// Returns the cache of a confined installer that has a home of its own. In the workers' home, one
    /// of them could affect later packages through it.
    fn confined_cache(&self, installer: &str) -> Option<PathBuf> {
        self.site.cache.as_ref()?;
        let home = self.confinement.as_ref()?.env.get("HOME")?.as_ref()?;
        Some(Path::new(home).join(installer))
    }
}

/// Makes an installer reach the relay directly.
fn bypass_proxies(rules: &mut Confinement) {
    for name in ["NO_PROXY", "no_proxy"] {
        let hosts = std::env::var(name).or_else(|_| std::env::var(name.to_uppercase()));
        let hosts = hosts.into_iter().chain(["127.0.0.1".into()]);
        rules.env.insert(name.into(), Some(hosts.collect::<Vec<String>>().join(",")));
    }
}

fn needs_pip(uv_error: &InstallError) -> String {
    format!("nodes need pip, because uv {}", uv_error.text)
}

/// Returns the [`Site::sources`] of a complete environment.
pub(crate) fn built_sources(environment: &Path) -> Option<String> {
    files::read_text(&environment.join(VENV).join(COMPLETE), 1_024).ok()
}

/// Marks an environment's sources as unbuilt, and renews the copy of the files that it is built in.
fn reset(site: &Site, needs_copy: bool) -> io::Result<()> {
    if built_sources(&site.environment).is_some() {
        mark(site, "unbuilt")?;
    }
    let build = site.environment.join(BUILD);
    remove_dir(&build)?;
    if needs_copy { copy_dir(&site.dir.join(FILES), &build) } else { Ok(()) }
}

fn mark_complete(site: &Site) -> io::Result<()> {
    sync_installation(&site.environment.join(VENV))?;
    mark(site, &site.sources)
}

/// The write is an atomic rename, so it does not follow a symlink that the package may have created.
fn mark(site: &Site, sources: &str) -> io::Result<()> {
    let path = site.environment.join(VENV).join(COMPLETE);
    files::write_atomic(&path, sources.as_bytes(), Access::Shared, true).map_err(io::Error::other)
}

/// Runs a command to completion. The error text is `what`, followed by the last lines of the
/// command's output.
async fn run(what: &str, mut command: Command, last_line: &Mutex<String>) -> Result<(), String> {
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let name = command.as_std().get_program().to_string_lossy().into_owned();
    let (_group, mut child) = Group::spawn(&mut command)
        .map_err(|error| format!("{what}: {name} does not start: {error}"))?;

    // Read both pipes while waiting: a command blocks once a pipe is full.
    let stdout = tail(child.stdout.take(), last_line);
    let stderr = tail(child.stderr.take(), last_line);
    let ended = async { tokio::join!(child.wait(), stdout, stderr) };
    let (status, stdout, stderr) = tokio::time::timeout(COMMAND_TIME, ended)
        .await
        .map_err(|_| format!("{what}: it took more than an hour"))?;
    if status.map_err(|error| format!("{what}: {error}"))?.success() {
        return Ok(());
    }

    let output = [stdout, b"\n".to_vec(), stderr].concat();
    let lines = output.split(|byte| *byte == b'\n').filter(|line| !line.trim_ascii().is_empty());
    let last: Vec<&[u8]> = lines.rev().take(QUOTED_LINES).collect();
    let mut quoted = String::new();
    for line in last.into_iter().rev() {
        let line = text::redact_urls(&String::from_utf8_lossy(line)).into_owned();
        quoted += &format!("\n  {}", printable(line.as_bytes(), LINE_CHARS));
    }
    Err(format!("{what}:{quoted}"))
}

/// Reads a pipe to its end, and returns the last `OUTPUT_BYTES` of it.
async fn tail(pipe: Option<impl AsyncRead + Unpin>, last_line: &Mutex<String>) -> Vec<u8> {
    let mut kept = Vec::new();
    let mut buffer = vec![0; 4_096];
    let Some(mut pipe) = pipe else { return kept };
    while let Ok(read @ 1..) = pipe.read(&mut buffer).await {
        kept.extend_from_slice(&buffer[..read]);
        kept.drain(..kept.len().saturating_sub(OUTPUT_BYTES));

        // A line that is cut off could show a password, which only a whole URL marks as one.
        if let Some(line) = kept.rsplit(|byte| *byte == b'\n').nth(1) {
            *lock(last_line) = printable(line.trim_ascii(), LINE_CHARS);
        }
    }
    kept
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn an_installer_error_quotes_its_last_output_lines_sanitised() {
        let mut command = Command::new("sh");
        command
            .args(["-c", r"seq 20000; printf '\033[2Jno https://u:secret@x.test/a\n' >&2; exit 1"]);
        let error = run("cannot install r.txt", command, &Mutex::default()).await.unwrap_err();
        let lines: Vec<_> = error.lines().collect();
        assert_eq!((lines[0], lines[7], lines.len()), ("cannot install r.txt:", "  20000", 9));
        assert!(lines[8].contains("no https://") && !error.contains('\x1b'), "{error}");
        assert!(!error.contains("secret"), "{error}");
    }
}
