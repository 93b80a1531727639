//! Chooses the variables of the user's shell that a service keeps.

use ganglion_base::exit::Failure;
use ganglion_base::text::redact_command;

use crate::config::{Config, all_settings};
use crate::diagnostics::Code;
use crate::last_run::{self, Variables};

/// Variables that decide which programs, devices, models and servers a worker finds.
const NAMES: &str = "PATH LANG LD_LIBRARY_PATH PYTHONPATH VIRTUAL_ENV CONDA_PREFIX CONDA_DEFAULT_ENV \
    XDG_CACHE_HOME TORCH_HOME HF_HOME HF_ENDPOINT OMP_NUM_THREADS SSL_CERT_FILE SSL_CERT_DIR \
    REQUESTS_CA_BUNDLE CURL_CA_BUNDLE HTTP_PROXY HTTPS_PROXY ALL_PROXY NO_PROXY";
const PREFIXES: [&str; 9] =
    ["CUDA_", "HIP_", "ROCR_", "HSA_", "NCCL_", "PYTORCH_", "HF_HUB_", "PIP_", "UV_"];

/// The environment of a service.
#[derive(Debug, Default)]
pub(crate) struct Environment {
    /// Variables written to the unit file, which is world-readable.
    pub(super) public: Variables,
    /// Variables that may contain secrets, written to a private file.
    pub(super) private: Variables,
}

impl Environment {
    /// Collects the service's variables. `named` lists the extra ones from `--env`.
    pub(super) fn of(config: &Config, named: &[String]) -> Result<Self, Failure> {
        let is_kept = |name: &str| {
            NAMES.split(' ').any(|listed| listed.eq_ignore_ascii_case(name))
                || (is_name(name) && PREFIXES.iter().any(|prefix| name.starts_with(prefix)))
        };
        let shell = std::env::vars_os()
            .filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok()));
        let mut all = last_run::given(config)?;
        all.remove("GANGLION_PASSWORD_FILE");
        all.extend(shell.filter(|(name, _)| is_kept(name)));
        let (private, public) =
            all.into_iter().partition(|(name, value)| may_be_secret(name, value));
        let mut environment = Self { public, private };
        for name in named {
            let value = is_name(name).then(|| std::env::var(name).ok()).flatten().ok_or_else(|| {
                let name = name.split('=').next().unwrap_or_default();
                Failure::input(Code::USAGE, format!("--env {name}: expected the name of a variable that is set"))
                    .with_hint("Export the variable, give only its name, and run this command without sudo.")
            })?;
            environment.public.remove(name);
            environment.private.insert(name.clone(), value);
        }
        Ok(environment)
    }

    /// Returns the contents of the `EnvironmentFile`, if one is needed.
    pub(crate) fn private_file(&self) -> Option<String> {
        let escape = |text: String, c: char| text.replace(c, &format!("\\{c}"));
        let line = |(name, value): (&String, &String)| {
            format!(
                "{name}=\"{}\"\n",
                ['\\', '"', '$', '`'].into_iter().fold(value.clone(), escape)
            )
        };
        (!self.private.is_empty()).then(|| self.private.iter().map(line).collect())
    }
}

fn is_name(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
}

fn may_be_secret(name: &str, value: &str) -> bool {
    let values = [value.to_owned()];
    let assignment = [format!("{name}={value}")];
    match all_settings().iter().find(|setting| setting.env == name) {
        Some(setting) => setting.redact(&values) != values,
        // A proxy may be written without a scheme.
        None => value.contains('@') || redact_command(&assignment) != assignment,
    }
}
