//! Gives the operator's settings to a confined installer, without their credentials.

use std::collections::BTreeMap;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::{env, fs};

use ganglion_base::credentials::url_has_credential;
use ganglion_worker::Confinement;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use toml_edit::{DocumentMut, Item};
use url::Url;

use super::places::{Places, split_name, text_of};
use super::{InstallerSettings, Relay, identity};
use crate::allow_list::AllowList;
use crate::disk::remove_dir;
use crate::interpreter::Interpreter;

/// The directory beside a virtual environment that links to the user's settings for uv.
const SETTINGS: &str = "settings";

impl InstallerSettings {
    /// Takes all credentials out of these settings, and hides the files that have them. The indexes
    /// that need them are then reached through the relay that is returned.
    pub(crate) async fn conceal(
        &mut self,
        python: &Interpreter,
        allowed: &mut AllowList,
    ) -> Result<Option<Relay>, String> {
        let names = index_names(&self.uv_places);
        for url in self.uv.all_mut() {
            let named = names.get(&identity(url)).and_then(|name| with_credentials(url, name));
            *url = named.unwrap_or_else(|| url.clone());
        }

        // pip gets its options as variables anyway, and skips a file that it cannot read.
        allowed.hide_credentials(&self.pip_places.files);
        if allowed.hide_credentials(&Vec::from_iter(self.uv_places.all_files().cloned())) {
            self.uv_places = Places::default();
            self.are_uv_files_hidden = true;
        }

        let certificate = self.pip_access.get("client-cert");
        certificate.inspect(|file| allowed.hide(file.as_ref()));
        let is_secret = |url: &String| {
            url.starts_with("http") && (certificate.is_some() || url_has_credential(url))
        };
        let all = self.pip.all_mut().chain(self.uv.all_mut());
        let urls: Vec<String> = all.map(|url| url.clone()).filter(is_secret).collect();

        let mut relay = None;
        if !urls.is_empty() {
            let started = Relay::start(python, urls, &self.pip_access).await;
            let started =
                started.map_err(|error| format!("cannot relay the package index: {error}"))?;
            self.pip.all_mut().chain(self.uv.all_mut()).for_each(|url| started.redirect(url));
            relay = Some(started);
        }
        self.pip_access.remove("client-cert");
        // pip would send even its requests for the relay to this proxy.
        self.pip_access
            .retain(|name, value| name != "proxy" || (relay.is_none() && !value.contains('@')));
        Ok(relay)
    }

    /// Lets a confined installer find the operator's files of settings, although it has a home
    /// directory of its own. `rules` must already allow reading them.
    pub(crate) fn show_to_confined(
        &self,
        rules: &mut Confinement,
        environment: &Path,
    ) -> Result<(), String> {
        // uv would skip this file without a word, and use the public index.
        if let Some(file) = self.uv_places.file_above.as_ref().and_then(|it| it.canonicalize().ok())
            && !rules.read.iter().any(|allowed| file.starts_with(allowed))
        {
            return Err(format!(
                "{} sets a package index, but a confined installer may not read it there. Move \
                 the setting to ~/.config/uv/uv.toml",
                file.display()
            ));
        }

        rules.env.insert("XDG_CONFIG_DIRS".into(), env::var("XDG_CONFIG_DIRS").ok());
        if let Some(file) = &self.pip_places.user_file {
            rules.env.insert("PIP_CONFIG_FILE".into(), Some(file.to_string_lossy().into_owned()));
        }

        // `UV_CONFIG_FILE` would switch the system's file off, and the user's own directory of
        // settings has files, such as git's, whose programs fail if they may not read them.
        let Some(user_dir) = self.uv_places.user_file.as_deref().and_then(Path::parent) else {
            return Ok(());
        };
        let links = environment.join(SETTINGS);
        remove_dir(&links)
            .and_then(|()| fs::create_dir(&links))
            .and_then(|()| symlink(user_dir, links.join("uv")))
            .map_err(|error| format!("cannot write to {}: {error}", links.display()))?;
        rules.env.insert("XDG_CONFIG_HOME".into(), Some(links.to_string_lossy().into_owned()));
        Ok(())
    }
}

/// Returns the names of uv's indexes by their [`identity`]. uv's answer lacks them.
fn index_names(places: &Places) -> BTreeMap<String, String> {
    let mut names = BTreeMap::new();
    for file in places.all_files() {
        let Ok(document) = text_of(file).parse::<DocumentMut>() else { continue };
        let settings = document.get("tool").and_then(|tool| tool.get("uv"));
        let all = settings.unwrap_or(document.as_item()).get("index");
        for index in (0..).map_while(|number| all?.get(number)) {
            let text = |key: &str| index.get(key).and_then(Item::as_str);
            names.extend(text("url").map(identity).zip(text("name").map(String::from)));
        }
    }
    for value in ["UV_INDEX", "UV_DEFAULT_INDEX"].into_iter().flat_map(env::var) {
        let named = value.split_whitespace().filter_map(split_name);
        names.extend(named.map(|(name, url)| (identity(url), name.into())));
    }
    names
}

/// Adds the user and the password that uv takes from the variables of the index `name`.
fn with_credentials(url: &str, name: &str) -> Option<String> {
    let name = name.to_uppercase().replace(|c: char| !c.is_ascii_alphanumeric(), "_");
    let [user, password] =
        ["USERNAME", "PASSWORD"].map(|part| env::var(format!("UV_INDEX_{name}_{part}")).ok());
    user.as_ref().or(password.as_ref())?;

    let encoded = |text: &str| utf8_percent_encode(text, NON_ALPHANUMERIC).to_string();
    let mut url = Url::parse(url).ok()?;
    url.set_username(&encoded(&user.unwrap_or_default())).ok()?;
    url.set_password(password.as_deref().map(encoded).as_deref()).ok()?;
    Some(url.into())
}
