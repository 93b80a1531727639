//! The settings of a command that runs a project without a node.

use std::path::Path;

use super::competition::GpuSettings;
use super::declarations::SANDBOX_COMMAND;
use super::package::PackageSettings;
use super::resolve::Resolver;
use super::{ConfigArgs, ConfigError};

/// The flags of the settings under which a command without a node of its own runs a project.
#[derive(Clone, Debug, Default, clap::Args)]
pub struct HostArgs {
    /// Private test set for the scorer, in place of the package's `public_data`
    #[arg(long, value_name = "PATH", help_heading = "This machine")]
    pub test_data: Option<String>,
    /// File or directory that confined code may use, such as your models; may be repeated
    #[arg(long = "package-path", value_name = "PATH", help_heading = "This machine")]
    pub package_paths: Vec<String>,
    /// Variable of this environment that confined code gets, such as a key; may be repeated
    #[arg(long, value_name = "NAME", help_heading = "This machine")]
    pub package_env: Vec<String>,
    /// Your own sandbox, to which the runner's command is appended [default: bubblewrap]
    #[arg(long, value_name = "COMMAND", help_heading = "This machine")]
    pub sandbox_command: Option<String>,
    /// The card that submissions get, such as /dev/nvidia1 or its UUID [default: the only one]
    #[arg(long, value_name = "CARD", help_heading = "This machine")]
    pub gpu: Option<String>,
    /// Your own check of the GPU, which runs in the sandbox
    #[arg(long, value_name = "COMMAND", help_heading = "This machine")]
    pub gpu_check_command: Option<String>,
}

impl HostArgs {
    /// Resolves these settings as a node would, from the flags, `env` and the file in `data_dir`.
    ///
    /// # Errors
    /// Every invalid setting, with its source.
    pub fn resolve(
        &self,
        data_dir: &Path,
        env: &dyn Fn(&str) -> Option<String>,
    ) -> Result<(PackageSettings, Vec<String>, GpuSettings), ConfigError> {
        let Self { test_data, package_paths, package_env, sandbox_command, gpu, gpu_check_command } =
            self.clone();
        let args = ConfigArgs {
            test_data,
            package_paths,
            package_env,
            sandbox_command,
            gpu,
            gpu_check_command,
            ..Default::default()
        };

        let mut resolver = Resolver::new(&args, env, data_dir)?;
        let settings = (resolver.packages(), resolver.command(&SANDBOX_COMMAND), resolver.gpu());
        resolver.finish().map(|_| settings)
    }
}
