//! Finds or creates the keys of a joining node. A key file is written atomically and never replaced.

use std::path::{Path, PathBuf};

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::{self, Access};
use ganglion_config::keys::{
    KeyFile, KeyKind, KeyPair, Password, PasswordSource, Phrase, SecretUri, WordCount,
};
use ganglion_config::settings::Config;
use ganglion_types::{Coldkey, Hotkey};

use super::args::JoinArgs;
use crate::cli::common::{address, key_cache, terminal};
use crate::cli::{Global, output};

/// The file in the data directory that stores the address of the chosen coldkey.
const COLDKEY_FILE: &str = "coldkey";
const COLDKEY_NAME: &str = "default";

/// Loads and decrypts the node's hotkey. With `may_create`, creates it if it is missing.
pub(crate) fn hotkey(
    path: &Path,
    source: &PasswordSource,
    may_create: bool,
) -> Result<KeyPair, Failure> {
    let on_new: &OnNewKey<'_> = &|_| Ok(());
    hotkey_with_phrase(path, source, may_create.then_some(on_new)).map(|(pair, _)| pair)
}

/// Runs before the file of a new hotkey is written.
type OnNewKey<'a> = dyn Fn(&Hotkey) -> Result<(), Failure> + 'a;

/// Like [`hotkey`], and also returns the recovery phrase of a new key. It creates one only with
/// `on_new`.
pub(crate) fn hotkey_with_phrase(
    path: &Path,
    source: &PasswordSource,
    on_new: Option<&OnNewKey<'_>>,
) -> Result<(KeyPair, Option<Phrase>), Failure> {
    let (Some(on_new), false) = (on_new, path.exists()) else {
        return Ok((KeyFile::load(path, KeyKind::Hotkey, source)?, None));
    };
    let password = match source {
        PasswordSource::File(_) => source.fresh()?,
        _ => Password::none(),
    };
    let phrase = Phrase::generate(WordCount::Twelve)?;
    let pair = SecretUri::of_phrase(phrase.clone()).pair();
    on_new(&pair.hotkey())?;
    write(KeyKind::Hotkey, path, &pair, &password)?;
    Ok((pair, Some(phrase)))
}

/// Returns the address of the coldkey that an earlier `join` chose for this node.
pub(crate) fn stored_coldkey(config: &Config) -> Result<Option<String>, Failure> {
    let path = config.data_dir.join(COLDKEY_FILE);
    let text = path.exists().then(|| files::read_text(&path, 256)).transpose()?;
    Ok(text.map(|text| text.trim().into()))
}

/// Returns the coldkey from `--coldkey`, or the one stored by an earlier run.
pub(crate) fn chosen_coldkey(
    global: &Global,
    args: &JoinArgs,
    config: &Config,
) -> Result<Option<Coldkey>, Failure> {
    let stored = || stored_coldkey(config);
    let named = args.coldkey.clone().map_or_else(stored, |given| Ok(Some(given)))?;
    let Some(named) = named else { return Ok(None) };
    let coldkey = address::coldkey(global, named.trim())?;
    address::require_spendable("coldkey", &coldkey)?;
    if address::is_local_hotkey(global, coldkey.as_bytes()) {
        return Err(address::wrong_role(&coldkey.to_string(), KeyKind::Hotkey));
    }
    Ok(Some(coldkey))
}

/// Selects and stores the coldkey for rewards: the user's choice, else a local key, else a new one.
pub(crate) fn coldkey(
    global: &Global,
    args: &JoinArgs,
    config: &Config,
) -> Result<Coldkey, Failure> {
    let chosen = chosen_coldkey(global, args, config)?;
    let coldkey =
        chosen.map_or_else(|| local_coldkey(global, args.no_password, &config.password), Ok)?;
    files::create_private_dir(&config.data_dir)?;
    let path = config.data_dir.join(COLDKEY_FILE);
    let line = format!("{coldkey}\n");
    files::write_atomic(&path, line.as_bytes(), Access::Shared, true)?;
    Ok(coldkey)
}

/// Returns the home's coldkey, which is created if there is none.
pub(crate) fn local_coldkey(
    global: &Global,
    no_password: bool,
    source: &PasswordSource,
) -> Result<Coldkey, Failure> {
    match global.home().key_names(KeyKind::Coldkey)?.as_slice() {
        [] => create_coldkey(global, no_password, source).map(|pair| pair.coldkey()),
        [only] => address::coldkey(global, only),
        names if names.iter().any(|name| name == COLDKEY_NAME) => {
            address::coldkey(global, COLDKEY_NAME)
        }
        _ => {
            let message = "cannot choose a coldkey for the rewards: this home has several";
            Err(Failure::input(Code::JOIN_CONFLICT, message)
                .with_hint("Select one with --coldkey; `ganglion keys list` shows them."))
        }
    }
}

/// Returns the key file of a coldkey, if it is on this machine.
pub(crate) fn coldkey_file(global: &Global, args: &JoinArgs, coldkey: &Coldkey) -> Option<PathBuf> {
    let names = args.coldkey.iter().cloned().chain([coldkey.to_string()]);
    let mut found =
        names.filter_map(|name| address::local_key(global, KeyKind::Coldkey, &name).ok());
    found.find(|(_, public)| public == coldkey.as_bytes()).map(|(path, _)| path)
}

/// Returns whether a new coldkey can get its password, or needs none.
pub(crate) fn can_create_coldkey(
    global: &Global,
    no_password: bool,
    source: &PasswordSource,
) -> bool {
    no_password || matches!(source, PasswordSource::File(_)) || terminal::is_interactive(global)
}

/// Creates the coldkey `default`, and tells the user how to back it up.
pub(crate) fn create_coldkey(
    global: &Global,
    no_password: bool,
    source: &PasswordSource,
) -> Result<KeyPair, Failure> {
    if !can_create_coldkey(global, no_password, source) {
        let message = "cannot create a coldkey: there is no terminal to ask for its password";
        return Err(Failure::input(Code::NO_PASSWORD, message).with_hint(
            "Add --coldkey ADDRESS to keep the coldkey elsewhere, --password-file FILE, or \
             --no-password.",
        ));
    }

    let is_interactive = terminal::is_interactive(global);
    let _paused = terminal::pause_log();
    let password = match source {
        _ if no_password => Password::none(),
        PasswordSource::File(_) => source.fresh()?,
        _ => {
            output::note("Choose a password for your new coldkey, which will hold your rewards.");
            source.fresh()?
        }
    };

    let phrase = Phrase::generate(WordCount::Twelve)?;
    let pair = SecretUri::of_phrase(phrase.clone()).pair();
    // Without a terminal, standard error is a log file, which must not hold the phrase.
    if is_interactive {
        let context = format!(
            "\nRecovery phrase of your coldkey. It is shown only once. Anyone who has it controls the\n\
             key: write it down on paper and keep it away from this machine.\n\n  {}\n",
            phrase.words().as_str()
        );
        terminal::ask(&context, "Press Enter when you have written it down.");
    }

    let path = global.home().key_file(KeyKind::Coldkey, COLDKEY_NAME)?;
    write(KeyKind::Coldkey, &path, &pair, &password)?;
    key_cache::offer_coldkey(&pair);
    output::note(if is_interactive {
        "Back up that file, or keep the phrase safe: nothing else can recover your rewards."
    } else {
        "That file is the only copy of the coldkey. Back it up, or print its secret with \
         `ganglion keys export default --role coldkey`."
    });
    Ok(pair)
}

fn write(kind: KeyKind, path: &Path, pair: &KeyPair, password: &Password) -> Result<(), Failure> {
    if let Some(dir) = path.parent() {
        files::create_private_dir(dir)?;
    }
    let file = KeyFile::seal(kind, pair, password)?;
    file.write(path, false)?;
    let protection = if file.is_encrypted() { "encrypted" } else { "unencrypted, mode 0600" };
    output::note(&format!("Created the {kind} {} ({protection}).", path.display()));
    Ok(())
}
