//! Names a node in the commands that messages suggest.

use std::path::Path;

use ganglion_base::files::shell_word;

use super::Config;

impl Config {
    /// Returns the flag that selects this node, with a leading space; empty for the default node.
    #[must_use]
    pub fn node_flag(&self) -> String {
        let name = self.data_dir.strip_prefix(self.home.join("nodes")).ok().and_then(Path::to_str);
        match name.filter(|name| !name.is_empty() && !name.contains('/')) {
            Some("default") => String::new(),
            Some(name) => format!(" --node {}", shell_word(name)),
            None => format!(" --data-dir {}", shell_word(&self.data_dir.to_string_lossy())),
        }
    }
}
