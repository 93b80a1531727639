//! Checks a container's settings as its node will.

use std::collections::BTreeMap;
use std::path::Path;

use ganglion_base::diagnostics::Diagnose as _;
use ganglion_config::home::Home;
use ganglion_config::settings::{ConfigArgs, SETTINGS, resolve};

/// Returns a warning for each setting that a node would refuse. `dir` must have no `node.toml`.
pub(super) fn refusals(settings: &BTreeMap<&'static str, String>, dir: &Path) -> Vec<String> {
    let environment = |name: &str| {
        let setting = SETTINGS.iter().find(|setting| setting.env == name)?;
        settings.get(setting.field.key).cloned()
    };
    let args = ConfigArgs { data_dir: Some(dir.into()), ..ConfigArgs::default() };

    let refused = resolve(&args, &Home::new(Some(dir.into())), &environment).err();
    let problems = refused.into_iter().flat_map(|error| error.diagnostics());
    problems.map(|problem| format!("nodes would refuse to start: {}", problem.sentence)).collect()
}
