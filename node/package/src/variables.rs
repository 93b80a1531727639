//! Decides which of the node's environment variables a confined package gets
//! (`docs/spec/packages.md`, "Confinement").

use std::env;

use ganglion_base::credentials;
use ganglion_config::settings::SETTINGS;

/// Variables that decide which programs, devices, models and servers a worker finds.
const NAMES: &str = "PATH LANG LD_LIBRARY_PATH PYTHONPATH VIRTUAL_ENV CONDA_PREFIX CONDA_DEFAULT_ENV \
    XDG_CACHE_HOME TORCH_HOME HF_HOME HF_ENDPOINT OMP_NUM_THREADS MKL_NUM_THREADS OPENBLAS_NUM_THREADS \
    SSL_CERT_FILE SSL_CERT_DIR REQUESTS_CA_BUNDLE CURL_CA_BUNDLE HTTP_PROXY HTTPS_PROXY ALL_PROXY NO_PROXY";
const PREFIXES: [&str; 7] = ["CUDA_", "HIP_", "ROCR_", "HSA_", "NCCL_", "PYTORCH_", "HF_HUB_"];
/// The prefixes of the settings of pip and uv, which only a package's installer gets.
pub(crate) const INSTALLER_PREFIXES: [&str; 2] = ["PIP_", "UV_"];

/// Variables that describe the user's session to any program.
const SESSION: &str = "USER LOGNAME TZ LANGUAGE NO_COLOR";
const SESSION_PREFIXES: [&str; 3] = ["LC_", "NVIDIA_", "PYTHON"];
/// What the node itself sets when it starts a worker.
const SET_BY_NODE: [&str; 3] = ["GANGLION_WORKER_PROTOCOL", "PATH", "PYTHONPATH"];

/// The bookkeeping of shells, systemd and containers, which no package needs.
const BOOKKEEPING: &str = "_ GANGLION_DATA_DIR GANGLION_HOME GANGLION_NODE HOME HOSTNAME INVOCATION_ID JOURNAL_STREAM LS_COLORS MAIL NOTIFY_SOCKET \
    OLDPWD PWD SHELL SHLVL TERM TMPDIR";
const BOOKKEEPING_PREFIXES: [&str; 6] =
    ["KUBERNETES_", "MEMORY_PRESSURE_", "SSH_", "SUDO_", "SYSTEMD_", "XDG_"];

fn is_among(name: &str, names: &str, prefixes: &[&str]) -> bool {
    // The variables of proxies are also written in lower case.
    names.split_whitespace().any(|listed| listed.eq_ignore_ascii_case(name))
        || prefixes.iter().any(|prefix| name.starts_with(prefix))
}

fn is_for_installer(name: &str) -> bool {
    is_among(name, "", &INSTALLER_PREFIXES)
}

/// Returns whether a variable configures a worker or its installer, so that a service keeps it.
#[must_use]
pub fn configures_workers(name: &str) -> bool {
    is_among(name, NAMES, &PREFIXES) || is_for_installer(name)
}

pub(crate) fn environment() -> impl Iterator<Item = (String, String)> {
    let text = |(name, value): (std::ffi::OsString, std::ffi::OsString)| {
        Some((name.into_string().ok()?, value.to_string_lossy().into_owned()))
    };
    env::vars_os().filter_map(text)
}

/// The variables that confined programs get: a short list, and those that the operator has named.
#[derive(Clone, Copy, Debug)]
pub struct Variables<'a> {
    pub(crate) named: &'a [String],
}

impl Variables<'_> {
    fn is_named(self, name: &str) -> bool {
        self.named.iter().any(|named| named == name)
    }

    /// Even a listed variable, such as a proxy, is withheld if it has a credential.
    fn passes(self, name: &str, value: &str) -> bool {
        let is_listed =
            is_among(name, NAMES, &PREFIXES) || is_among(name, SESSION, &SESSION_PREFIXES);
        self.is_named(name) || (is_listed && !credentials::in_variable(name, value))
    }

    /// Returns the names of those that a package's programs get.
    pub(crate) fn passed(self) -> Vec<String> {
        let passed = environment().filter(|(name, value)| self.passes(name, value));
        let mut names: Vec<String> = passed.map(|(name, _)| name).collect();
        names.extend(SET_BY_NODE.map(String::from));
        names.sort();
        names.dedup();
        names
    }

    /// Returns the names of the settings of pip and uv that the installer must not get either.
    pub(crate) fn withheld_from_installer(self) -> Vec<String> {
        let is_withheld = |(name, value): &(String, String)| {
            let is_secret = name.ends_with("_USERNAME") || credentials::in_variable(name, value);
            is_for_installer(name) && is_secret && !self.is_named(name)
        };
        environment().filter(is_withheld).map(|(name, _)| name).collect()
    }

    /// Returns the sorted names of all that a package's programs do not get.
    #[must_use]
    pub fn withheld(self) -> Vec<String> {
        let withheld = environment().filter(|(name, value)| !self.passes(name, value));
        let mut names: Vec<String> = withheld.map(|(name, _)| name).collect();
        names.sort();
        names
    }

    /// Like [`withheld`](Self::withheld), but only those that a package might need.
    #[must_use]
    pub fn notable(self) -> Vec<String> {
        let is_setting = |name: &str| SETTINGS.iter().any(|setting| setting.env == name);
        let mut names = self.withheld();
        names.retain(|name| {
            !is_for_installer(name)
                && !is_setting(name)
                && !is_among(name, BOOKKEEPING, &BOOKKEEPING_PREFIXES)
        });
        names
    }

    /// Says which withheld variables have credentials, since a package that fails most often lacks one
    /// of those.
    #[must_use]
    pub fn advice(self) -> Option<String> {
        let mut names = self.notable();
        names.retain(|name| credentials::in_variable(name, &env::var(name).unwrap_or_default()));
        (!names.is_empty()).then(|| {
            format!("confined code gets {} only if `package_env` names them", names.join(", "))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_listed_variables_without_credentials_and_named_ones_pass() {
        let variables = Variables { named: &["JUDGE_KEY".to_owned()] };
        for (name, value, passes) in [
            ("CUDA_VISIBLE_DEVICES", "0", true),
            ("https_proxy", "http://proxy.test:3128", true),
            ("JUDGE_KEY", "a", true),
            ("https_proxy", "http://user:a@proxy.test:3128", false),
            ("HF_HUB_TOKEN", "a", false),
            ("DATABASE", "a", false),
            ("PIP_INDEX_URL", "https://index.test/simple", false),
            ("GANGLION_WORKER_URL", "http://127.0.0.1:8080", false),
        ] {
            assert_eq!(variables.passes(name, value), passes, "{name}={value}");
        }
    }
}
