//! The flags that select the node to query, and the client that they lead to.

use std::path::PathBuf;

use clap::parser::ValueSource;
use clap::{ArgMatches, Args, FromArgMatches};
use ganglion_api::{ApiError, ApiToken, Client, reachable};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::{FileError, shell_word};

use super::node_choice;
use crate::cli::Global;
use crate::config::{self, ConfigArgs};

pub(crate) use super::address::{coldkey, hotkey};
pub(crate) use crate::abbreviation::short;

/// Flags that select the node to query.
#[derive(Clone, Debug, Args)]
pub(crate) struct ApiArgs {
    // This comes first, because the other fields take their values out of the matches.
    #[command(flatten)]
    typed: Typed,
    /// API address of the node, such as 127.0.0.1:7880 [default: the address of --node]
    #[arg(long, value_name = "URL", env = "GANGLION_API_URL", hide_env_values = true)]
    api: Option<String>,
    /// Name of a local node; the API address is read from its configuration
    #[arg(long, value_name = "NAME", default_value = "default", env = "GANGLION_NODE")]
    node: String,
    /// Data directory of a local node, instead of --node
    #[arg(long, value_name = "DIR")]
    data_dir: Option<PathBuf>,
    /// File with the API token, required to change the node's state [default: the local node's token]
    #[arg(long, value_name = "FILE", env = "GANGLION_API_TOKEN_FILE")]
    api_token_file: Option<PathBuf>,
}

/// Whether the command line names a node. The values cannot tell, because of their defaults and
/// the environment.
#[derive(Clone, Debug)]
struct Typed(bool);

impl FromArgMatches for Typed {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let is_typed = |id| matches.value_source(id) == Some(ValueSource::CommandLine);
        Ok(Self(["api", "node", "data_dir"].into_iter().any(is_typed)))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        Self::from_arg_matches(matches).map(|typed| *self = typed)
    }
}

impl Args for Typed {
    fn augment_args(command: clap::Command) -> clap::Command {
        command
    }

    fn augment_args_for_update(command: clap::Command) -> clap::Command {
        command
    }
}

impl ApiArgs {
    /// Selects the node at an address.
    pub(crate) fn at(address: &str, token_file: PathBuf) -> Self {
        let local = Self::local(&ConfigArgs::default());
        Self { api: Some(address.into()), api_token_file: Some(token_file), ..local }
    }

    /// Selects the local node that has these settings.
    pub(crate) fn local(settings: &ConfigArgs) -> Self {
        let ConfigArgs { node, data_dir, .. } = settings.clone();
        Self { typed: Typed(true), api: None, node, data_dir, api_token_file: None }
    }

    /// Returns the selected node's URL. Unlike a [`Client`]'s address, it may use `https` and have
    /// a path.
    pub(crate) fn url(&self, global: &Global) -> Result<String, Failure> {
        match self.api.as_ref().filter(|api| api.contains("://")) {
            Some(url) => Ok(url.clone()),
            None => Ok(self.client(global)?.base().to_owned()),
        }
    }

    /// Returns the flags that select this node in a suggested command, each preceded by a space.
    pub(crate) fn flags(&self, global: &Global) -> String {
        let home = global.home.iter().filter(|home| {
            std::env::var_os("GANGLION_HOME").is_none_or(|inherited| inherited != home.as_os_str())
        });
        let home = home.map(|home| ("--home", home.display().to_string()));
        let node = match (&self.api, &self.data_dir) {
            (Some(api), _) => Some(("--api", api.clone())),
            (_, Some(dir)) => Some(("--data-dir", dir.display().to_string())),
            _ => (self.node != "default").then(|| ("--node", self.node.clone())),
        };
        let flags = node.into_iter().chain(home);
        flags.map(|(flag, value)| format!(" {flag} {}", shell_word(&value))).collect()
    }

    /// Returns these flags with another `--node`.
    pub(crate) fn with_node(&self, node: String) -> Self {
        Self { node, ..self.clone() }
    }

    /// Returns whether a flag or the environment names a node.
    pub(crate) fn is_given(&self) -> bool {
        self.api.is_some() || self.data_dir.is_some() || self.node != "default"
    }

    /// Returns whether a flag names a node, even the default one.
    pub(crate) const fn is_typed(&self) -> bool {
        self.typed.0
    }

    /// Returns a client if the user selected a node or the default or only node has ever been started. Used
    /// by commands that also work offline.
    pub(crate) fn known_client(&self, global: &Global) -> Option<Result<Client, Failure>> {
        let was_started = || ganglion_api::announced(&self.local_config(global)?.data_dir);
        (self.is_given() || was_started().is_some()).then(|| self.client(global))
    }

    /// Returns the selected node's settings, unless it was selected with `--api`.
    pub(crate) fn local_config(&self, global: &Global) -> Option<config::Config> {
        if self.api.is_some() {
            return None;
        }
        self.resolve(global).ok()
    }

    fn resolve(&self, global: &Global) -> Result<config::Config, Failure> {
        let home = global.home();
        let mut args = ConfigArgs {
            node: self.node.clone(),
            data_dir: self.data_dir.clone(),
            ..ConfigArgs::default()
        };
        if !self.is_given() && !home.nodes().join(&self.node).exists() {
            args.data_dir = crate::cli::paths::variable("GANGLION_DATA_DIR");
            if args.data_dir.is_none() && !self.is_typed() {
                args.node = node_choice::only_node(global)?.unwrap_or(args.node);
            }
        }
        Ok(config::resolve(&args, &home, &ganglion_admin::last_run::environment(&args, &home))?)
    }

    /// Creates an API client for the selected node.
    pub(crate) fn client(&self, global: &Global) -> Result<Client, Failure> {
        if let Some(api) = &self.api {
            let client = Client::new(api)?;
            let token = match &self.api_token_file {
                Some(path) => Some(ApiToken::read(path)?),
                None => local_node_token(global, client.base()),
            };
            return Ok(client.with_token(token));
        }

        if let Some(path) =
            self.data_dir.clone().filter(|dir| matches!(dir.try_exists(), Ok(false)))
        {
            return Err(FileError::Missing { path }.into());
        }
        let config = self.resolve(global)?;
        // Without any local node, the default address is that of a container or a tunnel.
        let is_local = config.data_dir.exists();
        if !is_local && (self.is_given() || self.is_typed()) {
            return Err(node_choice::no_such_node(global, &self.node));
        }
        let address = match config.api.port() {
            // The OS chose the port, and the node recorded it in its data directory.
            0 => ganglion_api::announced(&config.data_dir).ok_or_else(|| {
                let message = format!("node {:?} has not been started yet", self.node);
                Failure::environment(Code::NODE_NOT_STARTED, message)
            })?,
            _ => self.data_dir.as_deref().and_then(ganglion_api::announced).unwrap_or(config.api),
        };

        if is_local {
            node_choice::require_own_answer(&config, reachable(address))?;
        }

        let token = match &self.api_token_file {
            Some(path) => Some(ApiToken::read(path)?),
            // Read-only requests need no token, so an unreadable token file is not an error.
            None => ApiToken::read(&ApiToken::path(&config.data_dir)).ok(),
        };
        Ok(Client::new(&reachable(address).to_string())?.with_token(token))
    }
}

/// Returns the API token of the local node that serves the URL `base`, if there is one and its
/// token file is readable.
fn local_node_token(global: &Global, base: &str) -> Option<ApiToken> {
    let nodes = std::fs::read_dir(global.home().nodes()).ok()?;
    let serves = |dir: &PathBuf| {
        ganglion_api::announced(dir)
            .is_some_and(|address| base == format!("http://{}", reachable(address)))
    };
    let dir = nodes.filter_map(|entry| Some(entry.ok()?.path())).find(serves)?;
    ApiToken::read(&ApiToken::path(&dir)).ok()
}

/// Converts an API error, replacing its hint if it has the given HTTP status.
pub(crate) fn with_hint(error: ApiError, status: u16, hint: &str) -> Failure {
    let has_status = error.status() == Some(status);
    let failure = Failure::from(error);
    if has_status { failure.with_hint(hint) } else { failure }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wildcard_address_maps_to_loopback() {
        for (served, expected) in [
            ("0.0.0.0:7880", "127.0.0.1:7880"),
            ("[::]:1", "[::1]:1"),
            ("10.0.0.1:2", "10.0.0.1:2"),
        ] {
            assert_eq!(reachable(served.parse().unwrap()).to_string(), expected);
        }
    }

    #[test]
    fn abbreviates_addresses() {
        assert_eq!(short("5FA9nQDVg267DEd8m1ZypXLBnvN7SFxYwV7ndqSYGiN9TTpu"), "5FA9nQ..TTpu");
        assert_eq!(short("short"), "short");
    }
}
