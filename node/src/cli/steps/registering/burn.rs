//! Registers a hotkey by burning units from the coldkey's balance.

use ganglion_api::types::Registration;
use ganglion_base::exit::Failure;
use ganglion_config::keys::KeyPair;
use ganglion_types::{Operation, Rao, Role};

use super::register::{RegisterArgs, uid_of};
use crate::cli::common::tables::units;
use crate::cli::steps::signing::consent::{self, Consenter};
use crate::cli::steps::signing::sending::Sender;
use crate::cli::steps::signing::summary::{Detail, Summary};
use crate::cli::steps::signing::{balances, role};
use crate::cli::{Global, output};

pub(crate) fn run(
    global: &Global,
    sender: &Sender<'_>,
    args: &RegisterArgs,
    registration: &Registration,
) -> Result<(), Failure> {
    let consenter =
        Consenter::find(global, &args.hotkey(global)?, &args.consent, &args.send.password)?;
    let signer = sender.coldkey(&args.coldkey(global)?)?;
    let max_price = args.max_price.unwrap_or_else(|| headroom(registration.burn_price_rao.0));
    output::note(&format!(
        "A registration costs {} units now; at most {max_price} will be paid.",
        units(registration.burn_price_rao)
    ));

    let hotkey = consenter.hotkey;
    let role = Role::from(args.role);
    let operation = |seed_tail, consent| Operation::BurnRegister {
        hotkey,
        role,
        seed_tail,
        max_price,
        consent,
    };
    let draft = operation(role::draft_tail(role), consent::PLACEHOLDER);
    let subnet = sender.subnet;
    let seal = |signer: &KeyPair, _| {
        let pair = consenter.unlock()?;
        let consent = consent::signature(&subnet, &signer.coldkey(), &pair);
        Ok(operation(args.seed.tail(role, &pair), consent))
    };

    sender.send_sealed(&signer, draft, seal, |sender| {
        let uid = uid_of(&sender.client, &hotkey.to_string())?;
        let (text, account) = balances::fetch(&sender.client, &signer.coldkey, None)?;
        let detail = Detail::Registered { account, hotkey: hotkey.to_string(), uid };
        let uid = uid.map_or_else(|| "a uid".into(), |uid| format!("uid {uid}"));
        Ok(Summary::new(format!("It holds {uid}. {text}"), detail))
    })
}

/// Returns 1.5 times the price, which allows for one other registration coming first.
fn headroom(price: u64) -> Rao {
    Rao::new(price.saturating_add(price.div_ceil(2)))
}
