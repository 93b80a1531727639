//! Finds, signs and publishes payout addresses.

use std::collections::{BTreeMap, BTreeSet};
use std::str::FromStr;

use ganglion_api::{Client, PrizesReport};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::units::{now_ms, show_time};
use ganglion_chain::prize::{Account, Note};
use ganglion_config::keys::{KeyKind, KeyPair};
use ganglion_types::{Coldkey, Operation};
use serde::Serialize;

use super::lines::own_coldkey;
use crate::cli::common::address::local_key;
use crate::cli::common::key_cache;
use crate::cli::common::password::PasswordArgs;
use crate::cli::steps::signing::sending::Sender;
use crate::cli::steps::signing::summary::{Detail, Summary};
use crate::cli::{Global, output};

/// Four times the pages that a node can have.
const PAGES_MAX: usize = 160;

/// Where prizes should go.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Payee {
    Unsigned(Option<u64>, Account),
    Signed(Note),
}

impl FromStr for Payee {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let text = ganglion_base::text::trim(text);
        if text.starts_with(Note::PREFIX) {
            return text.parse().map(Self::Signed).map_err(|error| error.to_string());
        }
        let (chain, address) =
            text.split_once(':').map_or((None, text), |(id, rest)| (Some(id), rest));
        let chain = chain.map(|id| {
            id.parse().ok().filter(|id| *id > 0).ok_or("a chain is a number, such as 8453")
        });
        let account = Account::checked(address).map_err(|error| error.to_string())?;
        Ok(Self::Unsigned(chain.transpose()?, account))
    }
}

impl std::fmt::Display for Payee {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Unsigned(Some(chain), account) => write!(f, "{chain}:{account}"),
            Self::Unsigned(None, account) => write!(f, "{account}"),
            Self::Signed(note) => write!(f, "{note}"),
        }
    }
}

impl Payee {
    /// Returns the chain and the account, after all checks that need no key.
    pub(crate) fn resolve(self, client: &Client) -> Result<(u64, Account), Failure> {
        let report = prizes(client)?;
        if !report.fit.has_records {
            return Err(refused("the subnet allows no records, so it cannot carry a note".into())
                .with_hint("Ask the committee for `ganglion subnet revise records.per_uid=4`."));
        }

        // A small validator must not choose the chain.
        let credible =
            report.prizes.iter().filter(|it| it.checked || it.reporting_stake_ppm > 333_333);
        let chains = Vec::from_iter(credible.map(|prize| prize.chain_id).collect::<BTreeSet<_>>());
        let (chain, account) = match (self, &chains[..]) {
            (Self::Signed(note), _) => (note.chain_id, note.account),
            (Self::Unsigned(Some(chain), account), _)
            | (Self::Unsigned(None, account), &[chain]) => (chain, account),
            (Self::Unsigned(None, account), _) => {
                return Err(refused(
                    "the address needs a chain: the subnet has no prize, or several chains".into(),
                )
                .with_hint(format!("Write the chain's id before it, as in 8453:{account}.")));
            }
        };

        let address = account.to_string();
        if report.prizes.iter().any(|prize| prize.address == address || prize.token == address) {
            return Err(refused(format!(
                "{account} is a prize or its token, and not your account"
            )));
        }
        if !chains.is_empty() && !chains.contains(&chain) {
            output::note(&format!("Warning: no prize of this subnet is on chain {chain}."));
        }
        Ok((chain, account))
    }

    /// Signs the account with a coldkey that is already unlocked.
    pub(crate) fn signed_by(self, coldkey: &KeyPair, client: &Client) -> Result<Self, Failure> {
        let (chain, account) = self.resolve(client)?;
        Ok(Self::Signed(Note::sign(coldkey.signing_key(), chain, account, now_ms())))
    }

    /// Fails unless the coldkey has signed this, or `can_sign` here.
    pub(crate) fn require_signer(self, coldkey: &Coldkey, can_sign: bool) -> Result<(), Failure> {
        match self {
            Self::Signed(note) if note.coldkey != *coldkey => {
                Err(refused(format!("the note is signed by {}, but rewards go to {coldkey}", note.coldkey)))
            }
            Self::Unsigned(_, account) if !can_sign => {
                Err(refused(format!("the coldkey {coldkey} must sign the address, but its file is not here"))
                    .with_hint(format!(
                        "Run `ganglion payee CHAIN:{account} --offline` where it is, and give that note instead."
                    )))
            }
            _ => Ok(()),
        }
    }
}

/// Makes `payee` the newest note of its coldkey, and the record of `hotkey`.
pub(crate) fn publish(
    sender: &Sender<'_>,
    hotkey: &str,
    coldkey: Option<&str>,
    payee: Payee,
) -> Result<(), Failure> {
    let Sender { global, client, args, .. } = sender;
    let (signer, row) = sender.hotkey(hotkey)?;
    let (chain, account) = payee.resolve(client)?;
    let coldkey = coldkey.unwrap_or(&row.coldkey);
    let owner = match payee {
        Payee::Signed(note) => note.coldkey,
        Payee::Unsigned(..) => Coldkey::new(local_key(global, KeyKind::Coldkey, coldkey)?.1),
    };

    let newest = known_notes(client)?.remove(&(owner, chain));
    let note = match (payee, newest) {
        (Payee::Signed(note), _) => note,
        (_, Some(note)) if note.account == account => note,
        _ => sign(global, coldkey, &args.password, (chain, account))?,
    };
    if let Some(newest) = newest.filter(|newest| newest.is_newer_than(&note)) {
        let message =
            format!("a later note, of {}, names {}", show_time(newest.serial), newest.account);
        return Err(
            refused(message).with_hint("Check the signing machine's clock, and sign again.")
        );
    }
    if note.serial > now_ms() + Note::CLOCK_SLACK_MS {
        return Err(refused(format!(
            "the note is dated {}, in the future",
            show_time(note.serial)
        ))
        .with_hint("Correct the signing machine's clock, and sign again. Destroy this note."));
    }

    let value = note.to_string();
    let own = client.records(Some(&row.uid.to_string()), None)?;
    if !own.records.iter().any(|it| it.name == Note::RECORD && it.value.as_ref() == Some(&value)) {
        let record = Operation::SetRecord { name: Note::RECORD.into(), value: value.into() };
        sender.send(&signer, record, |_| {
            Ok(Summary::new(describe(&note), Detail::Payee(NoteJson::new(&note))))
        })?;
    } else if !sender.is_silent {
        print(global, &[note], &describe(&note))?;
    }

    if sender.is_silent {
        output::note(&describe(&note));
    }
    Ok(())
}

pub(crate) fn remind(client: &Client) {
    reminder_of_node(client).into_iter().for_each(output::note);
}

/// Returns the node's notes by coldkey and chain, each with its signature checked.
pub(crate) fn known_notes(client: &Client) -> Result<BTreeMap<(Coldkey, u64), Note>, Failure> {
    let mut all = BTreeMap::new();
    let mut after = None;
    for _ in 0..PAGES_MAX {
        let page = client.payees(after.as_deref())?;
        let notes = page.notes.iter().filter_map(|text| text.parse::<Note>().ok());
        all.extend(notes.map(|note| ((note.coldkey, note.chain_id), note)));

        let Some(next) = page.next.and_then(|next| next.parse::<Coldkey>().ok()) else { break };
        after = Some(next.to_string());
    }
    Ok(all)
}

/// Returns the note with which a coldkey has replaced `account`: that of this chain, or else its
/// newest. An EVM key controls the same address on every chain.
pub(crate) fn superseding<'a>(
    notes: impl Iterator<Item = &'a Note>,
    coldkey: &Coldkey,
    (chain, account): (u64, Account),
) -> Option<&'a Note> {
    let own = notes.filter(|note| note.coldkey == *coldkey);
    own.max_by_key(|note| (note.chain_id == chain, note.serial)).filter(|it| it.account != account)
}

/// Like [`reminder`], for the coldkey of the node's own participant.
pub(crate) fn reminder_of_node(client: &Client) -> Option<&'static str> {
    prizes(client).ok()?.prizes.first()?;
    reminder(client, &own_coldkey(client)?)
}

pub(crate) fn prizes(client: &Client) -> Result<PrizesReport, Failure> {
    Ok(client.prizes()?)
}

pub(crate) fn refused(message: String) -> Failure {
    Failure::input(Code::PAYEE_REFUSED, message)
}

/// Returns a reminder if the subnet has a prize, and a coldkey no note for it.
pub(crate) fn reminder(client: &Client, coldkey: &Coldkey) -> Option<&'static str> {
    let chain = prizes(client).ok()?.prizes.first()?.chain_id;
    let text =
        "The prize cannot reach you yet. Name your EVM account with `ganglion payee ADDRESS`.";
    (!known_notes(client).ok()?.contains_key(&(*coldkey, chain))).then_some(text)
}

pub(crate) fn sign(
    global: &Global,
    coldkey: &str,
    password: &PasswordArgs,
    (chain, account): (u64, Account),
) -> Result<Note, Failure> {
    let (path, _) = local_key(global, KeyKind::Coldkey, coldkey)?;
    let pair = key_cache::load(&path, KeyKind::Coldkey, &password.source())?;
    Ok(Note::sign(pair.signing_key(), chain, account, now_ms()))
}

pub(crate) fn describe(note: &Note) -> String {
    format!("Prizes of {} on chain {} go to {}.", note.coldkey, note.chain_id, note.account)
}

pub(crate) fn print(global: &Global, notes: &[Note], text: &str) -> Result<(), Failure> {
    if global.json {
        let report = NotesJson { notes: notes.iter().map(NoteJson::new).collect() };
        return output::print_json(&output::tagged("ganglion/payee/1", report));
    }
    output::print(&format!("{text}\n"))
}

#[derive(Serialize)]
struct NotesJson {
    notes: Vec<NoteJson>,
}

#[derive(Serialize)]
pub(crate) struct NoteJson {
    coldkey: String,
    chain_id: u64,
    account: Account,
    signed_at_ms: u64,
    note: String,
}

impl NoteJson {
    fn new(note: &Note) -> Self {
        Self {
            coldkey: note.coldkey.to_string(),
            chain_id: note.chain_id,
            account: note.account,
            signed_at_ms: note.serial,
            note: note.to_string(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_account_that_was_replaced_on_one_chain_is_not_signed_for_another() {
        let pair = KeyPair::from_seed(&[1; 32]);
        let stolen = Account::checked("0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266").unwrap();
        let safe = Account::checked("0x70997970C51812dc3A010C7d01b50e0d17dc79C8").unwrap();
        let notes = [
            Note::sign(pair.signing_key(), 1, stolen, 5),
            Note::sign(pair.signing_key(), 2, safe, 6),
        ];
        let later =
            |wanted| superseding(notes.iter(), &pair.coldkey(), wanted).map(|it| it.account);

        assert_eq!([later((2, stolen)), later((3, stolen))], [Some(safe); 2]);
        assert_eq!([later((1, stolen)), later((2, safe)), later((3, safe))], [None; 3]);
        let other = KeyPair::from_seed(&[2; 32]).coldkey();
        assert!(superseding(notes.iter(), &other, (2, stolen)).is_none());
    }
}
