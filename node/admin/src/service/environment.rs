//! Chooses the variables of the user's shell that a service keeps.

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::text::redact_command;
use ganglion_config::settings::{Config, SETTINGS, is_variable_name};
use ganglion_package::configures_workers;

use crate::last_run::{self, Variables};

/// The environment of a service.
#[derive(Debug, Default)]
pub struct Environment {
    /// Variables written to the unit file, which is world-readable.
    pub(super) public: Variables,
    /// Variables that may contain secrets, written to a private file.
    pub(super) private: Variables,
}

impl Environment {
    /// Collects the service's variables. `named` lists the extra ones from `--env`.
    pub(super) fn of(config: &Config, named: &[String]) -> Result<Self, Failure> {
        let shell = std::env::vars_os()
            .filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok()));
        let mut all = last_run::given(config)?;
        all.remove("GANGLION_PASSWORD_FILE");
        all.extend(shell.filter(|(name, _)| is_variable_name(name) && configures_workers(name)));
        if !named.is_empty() {
            // The operator names these for the worker, which may be a confined package.
            let mut passed = [&config.package_settings().variables[..], named].concat();
            passed.sort();
            passed.dedup();
            all.insert("GANGLION_PACKAGE_ENV".into(), passed.join(","));
        }
        let (private, public) =
            all.into_iter().partition(|(name, value)| may_be_secret(name, value));
        let mut environment = Self { public, private };
        for name in named {
            let value = is_variable_name(name).then(|| std::env::var(name).ok()).flatten().ok_or_else(|| {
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
    pub fn private_file(&self) -> Option<String> {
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

fn may_be_secret(name: &str, value: &str) -> bool {
    let values = [value.to_owned()];
    let assignment = [format!("{name}={value}")];
    match SETTINGS.iter().find(|setting| setting.env == name) {
        Some(setting) => setting.redact(&values) != values,
        // A proxy may be written without a scheme.
        None => value.contains('@') || redact_command(&assignment) != assignment,
    }
}
