//! `ganglion keys`: creates, imports, shows and exports key files.

pub(crate) mod history;
mod resume;
mod secret;
mod select;

use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use clap::{Args, Subcommand, ValueEnum};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::{files, text};
use ganglion_config::keys::{
    KeyError, KeyFile, KeyKind, KeyPair, Password, Phrase, SecretUri, WordCount, peer_id,
};
use ganglion_types::Hotkey;
use serde::Serialize;

use self::history::HistoryCommand;
use super::common::address;
use super::common::password::PasswordArgs;
use super::{Global, output};

/// Shown whenever a key is created or imported.
const SCHEME_NOTE: &str = "This is an ed25519 key. Bittensor wallets use sr25519 by default, so the same phrase or\n\
                           seed gives a different address there. Use only the address that Ganglion shows.\n\
                           `ganglion link` lets a node's hotkey act for a wallet's hotkey.";

/// Create, import and inspect hotkeys and coldkeys.
#[derive(Debug, Subcommand)]
pub(crate) enum KeysCommand {
    /// Create a key from a new recovery phrase
    #[command(after_help = "\
The phrase is shown once, on standard error. It is the only copy besides the key file.

Keys are ed25519. Bittensor wallets use sr25519 by default, so the same phrase gives a different
address there. `ganglion link` lets a node's hotkey act for a wallet's hotkey.

Examples:
  ganglion keys new --role hotkey --name v1 --password-file pw.txt
  ganglion keys new --role coldkey --name treasury --words 24
  ganglion keys new --name test --no-password       for experiments: stored unencrypted")]
    New(NewArgs),
    /// Create a key file from a phrase, a secret seed or a development account
    #[command(after_help = "\
Keys are ed25519. Bittensor wallets use sr25519 by default, so a wallet's phrase or seed gives a
different address here, and its key files cannot be imported: use `ganglion link` instead.
Substrate's tools give the same address if you choose the scheme ed25519.

Examples:
  ganglion keys import --role coldkey --name old --mnemonic-file phrase.txt
  echo \"$PHRASE//miner//0\" | ganglion keys import --name m0 --mnemonic-file -
  ganglion keys import --name alice --uri //Alice --dev --no-password")]
    Import(ImportArgs),
    /// Show a key's address, public key and peer id
    Show(NamedArgs),
    /// List all keys
    List,
    /// Print the tail of a validator's task-seed chain, for the manifest or for registering
    #[command(after_help = "\
A validator draws each epoch's tasks from a secret seed. The seeds form a hash chain, whose last
hash, the tail, is public. It reveals one seed per epoch, going backwards from the tail, so nobody
can predict its tasks, but everybody can verify them later. The chain depends only on the hotkey and
the index. A running validator replaces the chain by itself before it runs out.")]
    SeedTail(SeedTailArgs),
    /// Print a key's secret seed, to back it up or to use it as an ed25519 key in Substrate's tools
    #[command(after_help = "With --json, the seed is printed as a JSON string.")]
    Export(ExportArgs),
    /// Move a hotkey's slashing-protection data (its signing history) to another machine
    #[command(subcommand)]
    History(HistoryCommand),
    Use(select::UseArgs),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Role {
    /// Signs messages on a running node
    Hotkey,
    /// Owns stake and balance; keep it off the node
    Coldkey,
}

impl From<Role> for KeyKind {
    fn from(role: Role) -> Self {
        match role {
            Role::Hotkey => Self::Hotkey,
            Role::Coldkey => Self::Coldkey,
        }
    }
}

#[derive(Debug, Args)]
struct FileArgs {
    /// Kind of key
    #[arg(long, value_enum, default_value_t = Role::Hotkey)]
    role: Role,
    /// Name of the key: the file is HOME/keys/{hotkeys,coldkeys}/NAME.json
    #[arg(long, value_name = "NAME")]
    name: String,
    /// Replace an existing key of that name
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    password: NewPasswordArgs,
}

#[derive(Debug, Args)]
struct NewPasswordArgs {
    #[command(flatten)]
    existing: PasswordArgs,
    /// Store the key unencrypted
    #[arg(long, conflicts_with = "password_file")]
    no_password: bool,
}

impl NewPasswordArgs {
    fn fresh(&self) -> Result<Password, KeyError> {
        if self.no_password { Ok(Password::none()) } else { self.existing.source().fresh() }
    }
}

#[derive(Debug, Args)]
pub(crate) struct NewArgs {
    #[command(flatten)]
    file: FileArgs,
    /// Number of words in the phrase, 12 or 24
    #[arg(long, default_value = "12", value_parser = ["12", "24"])]
    words: String,
}

#[derive(Debug, Args)]
pub(crate) struct ImportArgs {
    #[command(flatten)]
    file: FileArgs,
    /// File with a phrase or a 0x seed, optionally followed by //hard//steps and ///passphrase;
    /// - for standard input
    #[arg(long, value_name = "FILE", required_unless_present = "uri", conflicts_with = "uri")]
    mnemonic_file: Option<PathBuf>,
    /// Account of the public development phrase, such as //Alice
    #[arg(long, value_name = "URI")]
    uri: Option<String>,
    /// Allow a development account, whose secret is public
    #[arg(long)]
    dev: bool,
}

#[derive(Debug, Args)]
pub(crate) struct NamedArgs {
    /// Name or address of a key, or path of its file
    name: String,
    /// Kind of key, if a hotkey and a coldkey share the name [default: all]
    #[arg(long, value_enum)]
    role: Option<Role>,
}

#[derive(Debug, Args)]
pub(crate) struct SeedTailArgs {
    /// Name or address of a hotkey, or path of its file
    name: String,
    /// Index of the task-seed chain
    #[arg(long, default_value_t = 0, value_parser = clap::value_parser!(u32).range(0..8))]
    index: u32,
    #[command(flatten)]
    password: PasswordArgs,
}

#[derive(Debug, Args)]
pub(crate) struct ExportArgs {
    /// Name or address of a key, or path of its file
    name: String,
    /// Kind of key
    #[arg(long, value_enum, default_value_t = Role::Hotkey)]
    role: Role,
    #[command(flatten)]
    password: PasswordArgs,
}

pub(crate) fn run(global: &Global, command: KeysCommand) -> Result<(), Failure> {
    match command {
        KeysCommand::New(args) => new(global, &args),
        KeysCommand::Import(args) => import(global, &args),
        KeysCommand::Show(args) => show(global, &args),
        KeysCommand::List => list(global),
        KeysCommand::SeedTail(args) => seed_tail(global, &args),
        KeysCommand::Export(args) => export(global, &args),
        KeysCommand::Use(args) => select::run(global, &args),
        KeysCommand::History(command) => history::run(global, &command),
    }
}

fn new(global: &Global, args: &NewArgs) -> Result<(), Failure> {
    let words = if args.words == "24" { WordCount::TwentyFour } else { WordCount::Twelve };
    let path = new_key_path(global, &args.file)?;
    let password = args.file.password.fresh()?;
    let phrase = Phrase::generate(words)?;
    let pair = SecretUri::of_phrase(phrase.clone()).pair();
    // Show the phrase before writing the key. If the terminal closes in between, no key without a
    // backup is left to receive funds.
    output::note(&format!(
        "Recovery phrase of {} '{}'. It is shown only once. Anyone who has it controls the key: write it\n\
         down on paper and keep it away from this machine.\n\n  {}\n",
        KeyKind::from(args.file.role),
        args.file.name,
        phrase.words().as_str()
    ));
    write(global, &args.file, &path, &pair, &password)
}

fn import(global: &Global, args: &ImportArgs) -> Result<(), Failure> {
    let uri = match (&args.uri, &args.mnemonic_file) {
        (Some(uri), _) if uri.starts_with('/') || uri.is_empty() => SecretUri::parse(uri)?,
        (Some(_), _) => return Err(KeyError::SecretOnCommandLine.into()),
        (None, Some(file)) => secret::read(file)?,
        (None, None) => {
            return Err(Failure::input(Code::NOTHING_TO_IMPORT, "nothing to import"));
        }
    };
    if uri.is_development() && !args.dev {
        return Err(KeyError::DevelopmentPhrase.into());
    }
    let path = new_key_path(global, &args.file)?;
    let password = args.file.password.fresh()?;
    write(global, &args.file, &path, &uri.pair(), &password)
}

/// Returns the path for a new key, and fails if it exists without `--force`. Called before the
/// password prompt, to fail early.
fn new_key_path(global: &Global, args: &FileArgs) -> Result<PathBuf, Failure> {
    let path = global.home().key_file(args.role.into(), &args.name)?;
    if path.exists() && !args.force {
        return Err(files::FileError::Exists { path }.into());
    }
    Ok(path)
}

fn write(
    global: &Global,
    args: &FileArgs,
    path: &Path,
    pair: &KeyPair,
    password: &Password,
) -> Result<(), Failure> {
    let kind = KeyKind::from(args.role);
    files::create_private_dir(&global.home().keys_of(kind))?;
    let file = KeyFile::seal(kind, pair, password)?;
    file.write(path, args.force)?;
    if !file.is_encrypted() {
        output::note("The key is stored unencrypted: only the file's mode 0600 protects it.");
    }
    if password.is_padded() {
        output::note("The password begins or ends with white space, which is part of it.");
    }
    output::note(SCHEME_NOTE);
    print_keys(global, vec![KeyInfo::new(&args.name, path, &file)?])
}

fn show(global: &Global, args: &NamedArgs) -> Result<(), Failure> {
    let home = global.home();
    let kinds = match args.role {
        Some(role) => vec![role.into()],
        None => vec![KeyKind::Hotkey, KeyKind::Coldkey],
    };
    let word = if Path::new(&args.name).exists() { &args.name } else { text::trim(&args.name) };
    let public = word.parse::<Hotkey>().ok();

    let mut found = Vec::new();
    for kind in kinds {
        let name = public.and_then(|key| address::local_name(global, kind, key.as_bytes()));
        let name = name.as_deref().unwrap_or(word);
        match home.read_key(kind, name) {
            Ok((path, file)) => found.push(KeyInfo::new(name, &path, &file)?),
            Err(KeyError::NoSuchKey { .. }) => {}
            Err(error @ KeyError::Name { .. }) => {
                return Err(address::mistyped(word).unwrap_or_else(|| error.into()));
            }
            Err(error) => return Err(error.into()),
        }
    }
    // A path names the same file for both kinds.
    found.dedup_by(|a, b| a.path == b.path);
    if !found.is_empty() {
        return print_keys(global, found);
    }

    Err(match public {
        Some(key) => Failure::input(Code::NO_SUCH_KEY, format!("no key file here has {key}")),
        None => address::mistyped(word)
            .unwrap_or_else(|| KeyError::NoSuchKey { name: word.into(), keys: home.keys() }.into()),
    })
}

fn list(global: &Global) -> Result<(), Failure> {
    let home = global.home();
    let mut keys = Vec::new();
    let mut has_unreadable = false;
    for kind in [KeyKind::Hotkey, KeyKind::Coldkey] {
        for name in home.key_names(kind)? {
            let read = home.read_key(kind, &name).map_err(Failure::from);
            match read.and_then(|(path, file)| KeyInfo::new(&name, &path, &file)) {
                Ok(key) => keys.push(key),
                // One damaged file must not hide the others.
                Err(failure) => {
                    has_unreadable = true;
                    output::note(failure.render().trim_end());
                }
            }
        }
    }
    if global.json {
        return print_json(&keys);
    }
    if keys.is_empty() && !has_unreadable {
        output::note(&format!("No keys in {}.", home.keys().display()));
        output::note("  help: Create one with `ganglion keys new --name NAME`.");
    }
    let mut text = String::new();
    for key in keys {
        let open = if key.encrypted { "" } else { "  unencrypted" };
        let _ = writeln!(text, "{:7}  {:20}  {}{open}", key.role, key.name, key.address);
    }
    output::print(&text)
}

#[derive(Serialize)]
struct SeedTail {
    hotkey: String,
    index: u32,
    seed_tail: String,
}

fn seed_tail(global: &Global, args: &SeedTailArgs) -> Result<(), Failure> {
    let path = address::local_key(global, KeyKind::Hotkey, &args.name)?.0;
    let pair = KeyFile::load(&path, KeyKind::Hotkey, &args.password.source())?;
    let tail = pair.seed_chain_tail(args.index);
    if global.json {
        let report = SeedTail {
            hotkey: pair.hotkey().to_string(),
            index: args.index,
            seed_tail: tail.to_hex(),
        };
        return output::print_json(&output::tagged("ganglion/seed-tail/1", report));
    }
    output::print(&format!("{tail}\n"))
}

fn export(global: &Global, args: &ExportArgs) -> Result<(), Failure> {
    let kind = args.role.into();
    let path = address::local_key(global, kind, &args.name)?.0;
    let pair = KeyFile::load(&path, kind, &args.password.source())?;
    output::note("Anyone who sees this seed controls the key.");
    let seed = zeroize::Zeroizing::new(hex::encode(pair.seed().as_slice()));
    let seed = zeroize::Zeroizing::new(format!("0x{}", seed.as_str()));
    if global.json {
        return output::print_json(&seed.as_str());
    }
    output::print(&seed).and_then(|()| output::print("\n"))
}

/// The public details of a key, for display.
#[derive(Serialize)]
struct KeyInfo {
    name: String,
    role: &'static str,
    address: String,
    public: String,
    peer_id: Option<String>,
    encrypted: bool,
    path: String,
}

impl KeyInfo {
    fn new(name: &str, path: &Path, file: &KeyFile) -> Result<Self, Failure> {
        let hotkey = Hotkey::from_hex(file.public_hex()).ok_or_else(|| {
            Failure::input(Code::KEY_WITHOUT_ADDRESS, "the key file has no public key")
        })?;
        Ok(Self {
            name: name.into(),
            role: file.kind().name(),
            address: file.address().into(),
            public: format!("0x{}", file.public_hex()),
            peer_id: (file.kind() == KeyKind::Hotkey).then(|| peer_id(&hotkey).to_string()),
            encrypted: file.is_encrypted(),
            path: path.display().to_string(),
        })
    }

    fn text(&self) -> String {
        let mut text = format!(
            "{:10} {}\naddress    {}\npublic key {}\n",
            self.role, self.name, self.address, self.public
        );
        if let Some(peer_id) = &self.peer_id {
            let _ = writeln!(text, "peer id    {peer_id}");
        }
        let open = if self.encrypted { "" } else { " (unencrypted)" };
        let _ = writeln!(text, "file       {}{open}", self.path);
        text
    }
}

#[derive(Serialize)]
struct Listing<'a> {
    keys: &'a [KeyInfo],
}

fn print_json(keys: &[KeyInfo]) -> Result<(), Failure> {
    output::print_json(&output::tagged("ganglion/keys/1", Listing { keys }))
}

fn print_keys(global: &Global, keys: Vec<KeyInfo>) -> Result<(), Failure> {
    if global.json {
        return print_json(&keys);
    }
    let texts: Vec<String> = keys.iter().map(KeyInfo::text).collect();
    output::print(&texts.join("\n"))
}
