//! The `ganglion` program: its commands, and the modules that another program needs to embed a node.
//!
//! [`cli`] parses the command line and calls into the crates under `node/`. Only what
//! `docs/guides/embed.md` shows is stable. To embed a node, start with [`node::run`]; to talk to one, with [`api::Client`].
//! `docs/ARCHITECTURE.md` shows how the crates depend on each other.
//!
//! # Embedding a node
//!
//! This program runs the node that `ganglion init --data-dir data` created, until Ctrl-C or
//! SIGTERM. `docs/guides/embed.md` also shows how to read its results.
//!
//! ```no_run
//! use ganglion::config::{self, ConfigArgs};
//! use ganglion::home::Home;
//! use ganglion::keys::{KeyFile, KeyKind};
//! use ganglion::node::{self, Start};
//! use ganglion_subnet::Behaviour;
//!
//! fn main() -> anyhow::Result<()> {
//!     // The node starts a built-in worker by running this program as `PROGRAM worker NAME`.
//!     let arguments: Vec<String> = std::env::args().collect();
//!     if let [_, command, name] = arguments.as_slice()
//!         && command == "worker"
//!     {
//!         return Ok(ganglion::models::run_with(name, None, None)?);
//!     }
//!
//!     let flags = ConfigArgs { data_dir: Some("data".into()), ..ConfigArgs::default() };
//!     let config = config::resolve(&flags, &Home::new(None), &|name| std::env::var(name).ok())?;
//!     let manifest = ganglion::manifest::load(&config.manifest)?;
//!     let hotkey = KeyFile::load(&config.hotkey, KeyKind::Hotkey, &config.password)?;
//!     let start = Start { config, manifest, hotkey, behaviour: Behaviour::Honest };
//!
//!     let runtime = tokio::runtime::Runtime::new()?;
//!     Ok(runtime.block_on(node::run(start, node::asked_to_stop(false)))?)
//! }
//! ```

mod abbreviation;
pub mod cli;
mod doctor;
mod download;
#[cfg(feature = "fuzzing")]
pub mod fuzzing;
pub mod node;
mod safety;
mod yuma;

pub use ganglion_api as api;
pub use ganglion_base::units;
pub use ganglion_config::{home, keys, manifest, settings as config};
pub use ganglion_http as http;
pub use ganglion_packs as models;
pub use ganglion_runtime::status::view;
