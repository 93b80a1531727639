//! `ganglion api-key`: manages the keys of a node's gateway.

use std::path::{Path, PathBuf};

use clap::{Args, Subcommand};
use comfy_table::Cell;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::units;
use ganglion_gateway::keys::{self, ApiKey, KeyUsage};
use serde::Serialize;

use crate::cli::common::tables::Rows;
use crate::cli::{Global, output};

const SCHEMA: &str = "ganglion/api-key/1";

/// Create, list and revoke the API keys of a node's gateway
#[derive(Debug, Args)]
#[command(after_help = "\
Changes apply at once, also while the node runs. Once a key has been created, the OpenAI routes
require one on loopback too.

Examples:
  ganglion api-key create my-app --rate 600 --concurrency 8
  ganglion api-key list
  ganglion api-key revoke my-app")]
pub(crate) struct ApiKeyArgs {
    /// Name of the node
    #[arg(
        long,
        global = true,
        value_name = "NAME",
        default_value = "default",
        env = "GANGLION_NODE"
    )]
    node: String,
    /// Data directory of the node, instead of HOME/nodes/NAME
    #[arg(long, global = true, value_name = "DIR", env = "GANGLION_DATA_DIR")]
    data_dir: Option<PathBuf>,
    #[command(subcommand)]
    command: ApiKeyCommand,
}

#[derive(Debug, Subcommand)]
enum ApiKeyCommand {
    /// Create a key and print it; only its hash is stored
    Create {
        /// Who or what the key is for
        name: String,
        /// Requests per minute [default: no limit]
        #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u32).range(1..))]
        rate: Option<u32>,
        /// Requests at once [default: no limit]
        #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u32).range(1..))]
        concurrency: Option<u32>,
    },
    /// List the keys with their limits and usage
    List,
    /// Revoke a key
    Revoke {
        /// Its name
        name: String,
    },
}

#[derive(Serialize)]
struct Created<'a> {
    name: String,
    key: &'a str,
}

#[derive(Serialize)]
struct Revoked {
    name: String,
    revoked: bool,
}

pub(crate) fn run(global: &Global, args: ApiKeyArgs) -> Result<(), Failure> {
    let dir = args.data_dir.map_or_else(|| global.home().node(&args.node), Ok)?;
    if !dir.is_dir() {
        return Err(Failure::input(
            Code::API_KEY_FILE,
            format!("{} is not a node's data directory", dir.display()),
        )
        .with_hint("Name the node with --node or --data-dir, or create it with `ganglion init`."));
    }

    match args.command {
        ApiKeyCommand::Create { name, rate, concurrency } => {
            let key = keys::create(&dir, &name, rate, concurrency)?;
            if global.json {
                return output::print_json(&output::tagged(SCHEMA, Created { name, key: &key }));
            }
            output::note("Save this key now; it cannot be shown again.");
            output::print(&format!("{key}\n"))
        }
        ApiKeyCommand::List => list(global, &dir),
        ApiKeyCommand::Revoke { name } => {
            keys::revoke(&dir, &name)?;
            if global.json {
                return output::print_json(&output::tagged(
                    SCHEMA,
                    Revoked { name, revoked: true },
                ));
            }
            output::print(&format!("Revoked {name}.\n"))
        }
    }
}

#[derive(Serialize)]
struct Listing<'a> {
    keys: Vec<ListedKey<'a>>,
}

#[derive(Serialize)]
struct ListedKey<'a> {
    name: &'a str,
    created_ms: u64,
    revoked: bool,
    rate: Option<u32>,
    concurrency: Option<u32>,
    usage: KeyUsage,
}

fn list(global: &Global, dir: &Path) -> Result<(), Failure> {
    let keys = keys::list(dir)?;
    let usage = keys::usage(dir)?;
    let used = |key: &ApiKey| usage.get(&key.hash).copied().unwrap_or_default();
    if global.json {
        let rows = keys.iter().map(|key| ListedKey {
            name: &key.name,
            created_ms: key.created_ms,
            revoked: key.revoked,
            rate: key.rate,
            concurrency: key.concurrency,
            usage: used(key),
        });
        let report = Listing { keys: rows.collect() };
        return output::print_json(&output::tagged("ganglion/api-keys/1", report));
    }
    if keys.is_empty() {
        return output::print(
            "No API keys. The OpenAI routes are open on loopback, and closed elsewhere.\n",
        );
    }

    let mut rows = Rows::new(&[
        "NAME",
        "CREATED",
        "STATE",
        ">PER MINUTE",
        ">AT ONCE",
        ">REQUESTS",
        ">TOKENS IN",
        ">TOKENS OUT",
    ]);
    let limit =
        |limit: Option<u32>| Cell::new(limit.map_or_else(|| "-".into(), |limit| limit.to_string()));
    for key in &keys {
        rows.add([
            Cell::new(&key.name),
            Cell::new(units::show_time(key.created_ms / 1_000 * 1_000)),
            Cell::new(if key.revoked { "revoked" } else { "active" }),
            limit(key.rate),
            limit(key.concurrency),
            Cell::new(used(key).requests),
            Cell::new(used(key).prompt_tokens),
            Cell::new(used(key).completion_tokens),
        ]);
    }
    output::print(&rows.render())
}
