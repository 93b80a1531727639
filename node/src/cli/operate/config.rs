//! `ganglion config`: shows a node's effective settings and their sources.

use std::collections::BTreeMap;

use clap::Subcommand;
use ganglion_base::exit::Failure;
use ganglion_config::settings::{Config, ConfigArgs, SETTINGS, Shown, Source};
use serde::Serialize;

use crate::cli::common::settings::resolve;
use crate::cli::{Global, output};

/// Inspect a node's configuration.
#[derive(Debug, Subcommand)]
pub(crate) enum ConfigCommand {
    /// Print every setting with its value and where it comes from
    #[command(after_help = "\
Precedence, highest first: flag, environment variable, node.toml in the data directory, default.
Pass the same flags as to `ganglion run` to see the settings that it would use. Credentials in
URLs and in the worker's command are shown as ***.

Examples:
  ganglion config show --node v1
  GANGLION_API=127.0.0.1:0 ganglion config show --node v1 --json")]
    Show(ConfigArgs),
}

pub(crate) fn run(global: &Global, command: ConfigCommand) -> Result<(), Failure> {
    let ConfigCommand::Show(args) = command;
    show(global, &resolve(global, &args)?)
}

fn show(global: &Global, config: &Config) -> Result<(), Failure> {
    if let Ok(name) = config.data_dir.strip_prefix(global.home().nodes())
        && name != std::path::Path::new(crate::cli::common::node_choice::DEFAULT_NAME)
        && !config.data_dir.exists()
    {
        return Err(crate::cli::common::node_choice::no_such_node(global, &name.to_string_lossy()));
    }
    let data_dir = config.data_dir.display().to_string();
    let settings: Vec<Shown> = config.shown().iter().map(redacted).collect();
    if global.json {
        let settings = settings.iter().map(|shown| (shown.key, Effective::of(shown))).collect();
        let report = Report { data_dir, settings };
        return output::print_json(&output::tagged("ganglion/config/1", report));
    }
    let mut text = format!("data_dir = {data_dir:?}\n");
    for shown in &settings {
        let value = match shown.values.first() {
            _ if shown.many => format!("{:?}", shown.values),
            first => match (&shown.path, first) {
                (Some(path), _) => format!("{:?}", path.display().to_string()),
                (None, Some(value)) => format!("{value:?}"),
                (None, None) => "(none)".into(),
            },
        };
        text.push_str(&format!("{:16} = {value:40} # {}\n", shown.key, shown.source));
    }
    output::print(&text)
}

fn redacted(shown: &Shown) -> Shown {
    let setting = SETTINGS.iter().find(|setting| setting.field.key == shown.key);
    let mut values = setting.map_or_default(|setting| setting.redact(&shown.values));

    // A command that the file gives as a list is one value.
    if !shown.many && values.len() > 1 {
        values = vec![ganglion_base::words::join(&values)];
    }
    Shown { values, ..shown.clone() }
}

#[derive(Serialize)]
struct Report<'a> {
    data_dir: String,
    settings: BTreeMap<&'a str, Effective<'a>>,
}

/// A setting's value, and where it comes from.
#[derive(Serialize)]
struct Effective<'a> {
    value: Given<'a>,
    source: &'static str,
    at: Option<String>,
}

#[derive(Serialize)]
#[serde(untagged)]
enum Given<'a> {
    Many(&'a [String]),
    Path(String),
    One(Option<&'a String>),
}

impl<'a> Effective<'a> {
    fn of(shown: &'a Shown) -> Self {
        let value = match &shown.path {
            _ if shown.many => Given::Many(&shown.values),
            Some(path) => Given::Path(path.display().to_string()),
            None => Given::One(shown.values.first()),
        };
        let (source, at) = match &shown.source {
            Source::Flag(_) => ("flag", None),
            Source::Environment(name) => ("environment", Some(name.to_string())),
            Source::File { path, line } => ("file", Some(format!("{}:{line}", path.display()))),
            Source::Default => ("default", None),
        };
        Self { value, source, at }
    }
}
