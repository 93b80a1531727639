//! Parses `[settings]`: the validators' anchor settings, and the serving settings of all nodes.

use ganglion_base::document::{Notes, Section, take};
use ganglion_config::paths;
use ganglion_config::settings::SETTINGS;

use super::Settings;

const ALL_NODE_SETTINGS: [&str; 16] = [
    "worker_references",
    "worker_api_key_file",
    "worker_model",
    "worker_concurrency",
    "call_time_limit",
    "gateway_queue_time",
    "gateway_stall_timeout",
    "api_hosts",
    "gateway_hosts",
    "cors_origins",
    "explorer_hosts",
    "explorer_playground",
    "download_rate",
    "history_epochs",
    "prune_log",
    "wait_if_empty",
];

/// The settings whose numbers need no quotes.
const NUMBERS: [&str; 5] =
    ["worker_concurrency", "download_rate", "history_epochs", "anchor_every", "anchor_takeover"];

/// Parses `[settings]`, which uses the keys of `node.toml`. `{name}` in a value is later replaced
/// by the node's name.
pub(super) fn read(notes: &mut Notes, root: &mut Section<'_>) -> Settings {
    let mut section = root.table(notes, "settings");
    let mut given = Vec::new();
    for setting in SETTINGS.iter().filter(|setting| {
        setting.field.key.starts_with("anchor") || ALL_NODE_SETTINGS.contains(&setting.field.key)
    }) {
        let text = section.read(notes, &setting.field, |found| {
            match (found.as_integer(), found.is_array() && setting.many) {
                (Some(number), _) if NUMBERS.contains(&setting.field.key) => Ok(number.to_string()),
                _ if found.is_bool()
                    && ["explorer_playground", "prune_log", "wait_if_empty"]
                        .contains(&setting.field.key) =>
                {
                    Ok((found.as_bool() == Some(true)).to_string())
                }
                (_, true) => take::texts(found).map(|all| all.join(",")),
                _ if setting.is_path() => {
                    paths::expand_text(&take::text(found)?).map_err(|error| error.to_string())
                }
                _ => take::text(found),
            }
        });
        given.extend(text.map(|text| (setting.field.key, text)));
    }
    section.finish(notes);
    given
}
