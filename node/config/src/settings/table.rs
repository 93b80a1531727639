//! What the declaration of a setting consists of, and how `node.toml` is rendered from it.

use ganglion_base::document::{Field, comment};
use ganglion_base::words;

use super::SETTINGS;

/// The definition of one setting.
#[derive(Clone, Copy, Debug)]
pub struct Setting {
    /// Key, unit, bounds, default and meaning.
    pub field: Field,
    /// The environment variable.
    pub env: &'static str,
    /// Whether the setting is a list. In an environment variable, its values are separated by
    /// commas.
    pub many: bool,
    pub(super) kind: ValueKind,
}

/// What a setting's value is, which decides how it is parsed and redacted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ValueKind {
    /// The path of a file or directory.
    Path,
    /// A command, given as one line or as a list of words. Its arguments may be secrets.
    Command,
    /// Each value is one URL, which may have credentials.
    Url,
    /// Anything else. It may contain URLs.
    Text,
}

impl Setting {
    /// Fills the setting's default into its flag's help.
    pub(super) fn flag_help(&self, text: &str) -> String {
        let default = self.field.default.trim_matches(['[', '"', ']']);
        text.replace("[default]", &format!("[default: {default}]"))
    }

    /// Returns whether the setting's value is always a path.
    #[must_use]
    pub fn is_path(&self) -> bool {
        self.kind == ValueKind::Path
    }

    /// Returns whether the setting's value is a command, given as one line or as a list of words.
    pub(super) fn is_command(&self) -> bool {
        self.kind == ValueKind::Command
    }
}

/// Turns a command line into the list that is stored, unless it is empty or invalid.
fn as_list(command: &[String]) -> Option<Vec<String>> {
    let list = words::split_stored(command.first()?).ok()?;
    match list.len() {
        0 => None,
        // A list of one is read as a line, and so needs its quotes.
        1 => Some(vec![words::join(&list)]),
        _ => Some(list),
    }
}

/// Renders a commented `node.toml` with the given values. Every other setting appears commented
/// out, with its default.
#[must_use]
pub fn render(given: &[(&str, Vec<String>)]) -> String {
    let mut text = String::new();
    comment(
        &mut text,
        "Settings of this node. Flags and environment variables override this file; `ganglion \
         config show` prints the effective values and their sources. Paths are relative to this \
         directory.",
    );
    for Setting { field, env, many, kind, .. } in SETTINGS {
        text.push('\n');
        let Field { about, unit, bounds, .. } = field;
        comment(&mut text, &format!("{about} {unit}: {bounds}. Environment: {env}."));
        let values = given.iter().find(|(key, _)| *key == field.key).map(|(_, values)| values);
        let command =
            if *kind == ValueKind::Command { values.and_then(|it| as_list(it)) } else { None };
        match command.as_ref().or(values) {
            Some(values) if *many || command.is_some() => {
                let list: toml_edit::Array = values.iter().collect();
                text.push_str(&format!("{} = {list}\n", field.key));
            }
            Some(values) => {
                let value = toml_edit::Value::from(values.first().map_or_default(String::as_str));
                text.push_str(&format!("{} = {value}\n", field.key));
            }
            None if field.default.is_empty() => {
                text.push_str(&format!("# {} = \"...\"\n", field.key));
            }
            None => text.push_str(&format!("# {} = {}\n", field.key, field.default)),
        }
    }
    text
}

/// Turns the declarations into constants, [`SETTINGS`](super::SETTINGS), the flags and the values.
macro_rules! settings {
    (@many Vec) => { true };
    (@many Option) => { false };
    ($($name:ident $key:ident: $container:ident<$kind:ident> {
        unit $unit:expr, bounds $bounds:literal, default $default:literal,
        about $about:literal,
        $(env $env:literal,)?
        $(flag $flag:literal = $placeholder:literal in $heading:literal $([$($more:tt)*])?,
        help $help:literal,)?
        $(value $type:ty = $parse:expr,)?
    })*) => {
        $(pub(super) const $name: Setting = Setting {
            field: Field {
                key: stringify!($key),
                unit: $unit,
                bounds: $bounds,
                default: $default,
                about: $about,
                origin: "",
            },
            env: [$($env,)? concat!("GANGLION_", stringify!($name))][0],
            many: settings!(@many $container),
            kind: ValueKind::$kind,
        };)*

        /// All settings.
        pub const SETTINGS: &[Setting] = &[$($name),*];

        /// Settings from flags. `None` and empty lists were not given.
        #[derive(Clone, Debug, Default, clap::Args)]
        pub struct ConfigArgs {
            /// Name of the node; its data is stored in HOME/nodes/NAME
            #[arg(long, value_name = "NAME", default_value = "default", env = "GANGLION_NODE")]
            pub node: String,
            /// Data directory of the node, instead of HOME/nodes/NAME
            #[arg(long, value_name = "DIR", env = "GANGLION_DATA_DIR")]
            pub data_dir: Option<PathBuf>,
            $($(
                #[doc = concat!("The flag `--", $flag, "`.")]
                #[arg(long = $flag, value_name = $placeholder, help_heading = $heading)]
                #[arg(help = $name.flag_help($help), long_help = None)]
                $(#[arg($($more)*)])?
                pub $key: $container<String>,
            )?)*
        }

        impl ConfigArgs {
            /// Returns the values given on the command line for the setting `key`.
            pub(super) fn given(&self, key: &str) -> Vec<String> {
                $($(if key == stringify!($key) {
                    // A repetition must name something that it repeats.
                    let _ = $flag;
                    return self.$key.iter().cloned().collect();
                })?)*
                Vec::new()
            }
        }

        /// The values of the settings that stand alone.
        #[derive(Clone, Debug)]
        pub struct Values {
            $($(
                #[doc = concat!("The setting `", stringify!($key), "`.")]
                pub $key: $type,
            )?)*
        }

        impl Resolver<'_> {
            /// An invalid value is recorded as a problem, so that its stand-in is never used.
            pub(super) fn values(&mut self) -> Values {
                Values { $($($key: self.single(&$name, $parse).unwrap_or_default(),)?)* }
            }
        }
    };
}
pub(super) use settings;
