//! Error codes for user input: the command line, files, keys, slashing-protection data and settings.

use crate::diagnostics::code::{Area, Code, area};

area! { USAGE "Command line"
    USAGE "usage" "The command line has an unknown command, flag or value."
        "Run the same command with --help to see its usage.";
    UNEXPECTED "unexpected" "An unexpected error occurred."
        "Run the command again; if it fails the same way, report the message, the command and the output of \
         `ganglion --version`.";
    OUTPUT "output" "Standard output cannot be written."
        "Check the disk or program that standard output is redirected to.";
    SYSTEM_REFUSED "system-refused"
        "The operating system refused a basic request, such as starting a thread or accessing a file."
        "Check permissions and the limits on open files and processes; a running node's log has details, and -v \
         logs everything.";
    NO_RANDOMNESS "no-randomness" "The operating system's random number generator failed."
        "Run it on a system where `getrandom` works.";
    FEATURE_MISSING "feature-missing" "This program was built without the feature that the command needs."
        "Build it with `cargo install --locked --path node --features chains`.";
}

area! { FILES "Files"
    FILE_MISSING "file-missing" "The file does not exist."
        "Check the path.";
    FILE_EXISTS "file-exists" "The file already exists and was not overwritten."
        "Choose another name, or replace it with --force.";
    FILE_OPEN_TO_OTHERS "file-open-to-others" "A file containing a secret is readable or writable by other users."
        "Run: chmod 600 FILE";
    FILE_TOO_LARGE "file-too-large" "The file exceeds the size limit for its type."
        "Check that this is the file you meant.";
    FILE_NOT_TEXT "file-not-text" "The file is neither UTF-8 nor UTF-16 with a byte-order mark."
        "Check that this is the file you meant, and save it as UTF-8.";
    FILE_UNUSABLE "file-unusable" "The file cannot be read or written."
        "Check the path and this user's permissions (`ls -l` shows the owner), or use another file.";
    FILE_RULES "file-rules" "A manifest or testnet file is invalid; the message names the line."
        "Fix that line; `ganglion subnet show FILE` validates a manifest.";
}

area! { KEYS "Keys"
    PHRASE_LENGTH "phrase-length" "The recovery phrase has an invalid number of words."
        "Give a BIP-39 phrase of 12, 15, 18, 21 or 24 words.";
    PHRASE_WORD "phrase-word" "A word of the recovery phrase is not in the English BIP-39 word list."
        "Compare the phrase with your copy, word by word.";
    PHRASE_CHECKSUM "phrase-checksum"
        "The recovery phrase has an invalid checksum, so a word is wrong or out of order."
        "Compare the phrase with your copy, word by word.";
    SOFT_STEP "soft-step" "The derivation path has a soft step (one slash), which ed25519 keys do not support."
        "Use a hard step, written with two slashes.";
    EMPTY_STEP "empty-step" "A derivation path has an empty step."
        "Write a path like //miner//0.";
    DEVELOPMENT_PHRASE "development-phrase" "The key would be derived from the public development phrase."
        "Add --dev if you intend this: anyone can sign with such a key.";
    SECRET_ON_COMMAND_LINE "secret-on-command-line"
        "A secret was passed on the command line, where every user of the machine can see it."
        "Put it in a file with mode 0600 and pass that with --mnemonic-file, or pipe it to --mnemonic-file -.";
    SEED_FORM "seed-form" "The secret seed is not 0x followed by 64 hexadecimal digits."
        "Check the seed; `ganglion keys export` prints one.";
    SEED_PASSPHRASE "seed-passphrase" "A passphrase was given with a secret seed, but applies only to phrases."
        "Remove the ///passphrase: the seed already includes it.";
    KEY_NAME "key-name" "The key name is invalid."
        "Use 1 to 64 of the characters a-z A-Z 0-9 . _ - and begin with a letter or digit.";
    NO_SUCH_KEY "no-such-key" "No key file has that name."
        "List the available keys with `ganglion keys list`.";
    KEY_FORM "key-form" "The file is not a valid key file."
        "Use a file written by `ganglion keys`.";
    KEY_VERSION "key-version" "The key file has an unsupported version."
        "Use the version of ganglion that wrote it, or a newer one.";
    KEY_KIND "key-kind" "A coldkey was given where a hotkey is required, or vice versa."
        "Use a key of the other kind; `ganglion keys list` shows both kinds.";
    WRONG_PASSWORD "wrong-password" "The password is wrong, or the key file was modified."
        "Check the password; if it is correct, restore the key file from a backup.";
    KEY_DAMAGED "key-damaged" "The secret in the key file does not match its address."
        "Restore the file from a backup, or import its phrase again.";
    KEY_WITHOUT_ADDRESS "key-without-address" "The key file has no valid public key."
        "Restore the file from a backup.";
    NO_PASSWORD "no-password" "A password is required, but there is no terminal to prompt on."
        "Give a file with the password on its first line: --password-file FILE or GANGLION_PASSWORD_FILE.";
    EMPTY_PASSWORD "empty-password" "The password is empty."
        "Give a file with the password on its first line (--password-file FILE), or store the key unencrypted \
         (--no-password).";
    PASSWORDS_DIFFER "passwords-differ" "The new password and its confirmation do not match."
        "Start again and type the same password twice.";
    NO_TERMINAL "no-terminal" "The password cannot be read from the terminal."
        "Use --password-file FILE.";
    NOTHING_TO_IMPORT "nothing-to-import" "No secret to import was given."
        "Add --mnemonic-file FILE.";
    NO_SUCH_WALLET "no-such-wallet" "No Bittensor wallet or wallet hotkey has that name."
        "Check --wallet, --wallet-hotkey and --wallet-path; `btcli wallet list` shows the wallets.";
    WALLET_DAMAGED "wallet-damaged" "The file is not a valid Bittensor key file."
        "Restore the file from a backup, or write it again from its phrase with `btcli wallet regen-hotkey`.";
    WALLET_ENCRYPTION "wallet-encryption" "The Bittensor key file uses an older, unsupported encryption."
        "Write the hotkey again from its phrase with `btcli wallet regen-hotkey`.";
    WALLET_SCHEME "wallet-scheme" "The Bittensor key file does not contain an sr25519 key."
        "Use an sr25519 hotkey. An ed25519 key needs no link: import its phrase with `ganglion keys import`.";
    WALLET_PUBLIC_ONLY "wallet-public-only" "The Bittensor key file contains no secret key."
        "Give the hotkey's name without pub.txt, on a machine that has its secret key file.";
    WALLET_MEMORY "wallet-memory" "There is not enough memory to decrypt the Bittensor key file."
        "Free 512 MiB of memory, or raise the memory limit of this process.";
    ADDRESS_FORM "address-form" "The address is invalid: a character is wrong or missing."
        "Copy the complete address again.";
}

area! { HISTORY "Slashing-protection data"
    HISTORY_FORM "history-form" "The file is not valid slashing-protection data."
        "Copy the file again, or re-export it with `ganglion keys history export` on the machine that the key \
         comes from.";
    HISTORY_CHANGED "history-changed" "The slashing-protection data has an invalid checksum or signature."
        "Copy the file again, or re-export it with `ganglion keys history export` on the machine that the key \
         comes from.";
    HISTORY_NEWER "history-newer" "The slashing-protection data was written by a newer release."
        "Run the newer release.";
    HISTORY_SUBNET "history-subnet" "The slashing-protection data belongs to a different subnet than the node."
        "Select the node of that subnet with --node.";
    HISTORY_KEY "history-key" "The slashing-protection data belongs to a different hotkey than the node's."
        "Import that key first (`ganglion keys import`) and set it as `hotkey` in node.toml.";
    HISTORY_NOT_LATER "history-not-later"
        "The node's own slashing-protection data is at least as recent as the file."
        "Start the node: there is nothing to import. If this file should be newer, export it again from the \
         machine that signed last.";
    HISTORY_KEPT "history-kept"
        "There is nothing to reinstate, because the node's slashing-protection data was not exported and \
         signing is still enabled."
        "Start the node with `ganglion run`.";
    REINSTATE_UNSURE "reinstate-unsure"
        "Re-enabling signing after an export requires confirmation that the key signs nowhere else."
        "If the key was never started elsewhere, repeat the command with --yes. If it was, move \
         it back, or treat that machine as a lost disk: see docs/recovery/move-a-node.md.";
    RESUME_UNSURE "resume-unsure"
        "The node has lost the record of its votes in this epoch, so signing again risks slashing and \
         requires confirmation."
        "Wait if the other validators can close the epoch. Otherwise check that no other process has this key, \
         and repeat the command with --yes.";
    WATERMARK_UNKNOWN "watermark-unknown" "The record of how far the node has signed (its watermark) is lost."
        "Do not move the key now. Run the node here: it listens for its key for a few epochs, and then \
         writes a new watermark. `ganglion recover` gives details.";
}

area! { SETTINGS "Settings and manifest"
    SETTINGS "settings" "A node setting is unknown, out of range, missing, or conflicts with another."
        "Correct it as described in docs/SETTINGS.md; `ganglion config show` lists every setting with its source.";
    MANIFEST "manifest" "The node's manifest is missing or invalid."
        "Put the subnet's manifest at the path shown by `ganglion config show`; `ganglion subnet show` validates \
         a manifest.";
    MANIFEST_NO_SUBNET "manifest-no-subnet"
        "The manifest does not define a working subnet, for example because no validator can close an epoch."
        "Run `ganglion subnet show` for the reason.";
    INIT_NO_MANIFEST "init-no-manifest" "A manifest is required to create a data directory."
        "Add --manifest FILE; `ganglion subnet new` writes one.";
    BEHAVIOUR_OUTSIDE_TESTNET "behaviour-outside-testnet"
        "Deliberately faulty (Byzantine) behaviour was requested for a node that is not part of a testnet."
        "Remove the option; set `behaviour` in the file for `ganglion testnet up` instead.";
    MINER_STAKE "miner-stake"
        "A stake was given for a miner in the manifest, but only validators start with stake."
        "Omit --stake.";
    CHANGE_FORM "change-form" "The parameter change is malformed."
        "Write NAME=VALUE, such as kappa=40000.";
    CHANGE_UNKNOWN "change-unknown" "The change names an unknown parameter."
        "List the parameters with `ganglion subnet parameters`.";
    CHANGE_VALUE "change-value" "The change sets a parameter to an invalid value."
        "Give a value in the unit and range that `ganglion subnet parameters` shows.";
    CHANGE_TWICE "change-twice" "The revision changes the same parameter twice."
        "Give one value per parameter.";
}
