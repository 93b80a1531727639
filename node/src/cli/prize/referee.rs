//! `ganglion prize referee`: gives a node a key and a chain.

use clap::Args;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_chain::AnchorError;
use ganglion_chain::prize::{Account, COIN_DECIMALS, fee_cap_text, show_tokens};
use ganglion_runtime::prizes::{
    RefereeSettings, keep_referee_key, prize_file, referee_key_copy, write_prize_file,
};
use serde::Serialize;
use zeroize::Zeroizing;

use super::{chain_failure, data_dir, setup_failure};
use crate::cli::common::api::ApiArgs;
use crate::cli::{Global, output};

const FEE_CAP_GWEI: u64 = 100;

/// Let a node referee prizes on an EVM chain
#[derive(Debug, Args)]
#[command(after_help = "\
A referee reports the miners' earnings to a prize's contract. This creates the key that signs those
reports and pays for their gas, and stores the chain's URL. The node needs no restart. A validator
publishes the key's account, so that sponsors can name it. The node spends nothing, and sends the
chain no request, until you accept a prize. Repeat the command to change a setting; the key stays.
`ganglion prize withdraw` returns unused gas.

Example:
  ganglion prize referee --rpc https://rpc.example")]
pub(crate) struct RefereeArgs {
    /// URL of a chain's node that you trust [default: the stored one]
    #[arg(long, value_name = "URL")]
    rpc: Option<String>,
    /// Treat a block as final after this many more, if the chain's node does not report finality
    #[arg(long, value_name = "BLOCKS")]
    final_after: Option<u64>,
    /// Highest fee per unit of gas [default: 100]
    #[arg(long, value_name = "GWEI", value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    fee_cap: Option<u64>,
    #[command(flatten)]
    api: ApiArgs,
}

pub(super) fn run(global: &Global, args: &RefereeArgs) -> Result<(), Failure> {
    let dir = data_dir(global, &args.api)?;
    let stored = RefereeSettings::read(&dir).map_err(setup_failure)?;
    let rpc = args.rpc.clone().or_else(|| Some(stored.as_ref()?.rpc.clone()));
    let rpc = rpc.ok_or_else(|| Failure::input(Code::USAGE, "a new referee needs --rpc"))?;

    let old =
        stored.unwrap_or(RefereeSettings { fee_cap_gwei: FEE_CAP_GWEI, ..Default::default() });
    let mut settings = RefereeSettings {
        rpc,
        // The accepted prizes are on one chain.
        chain_id: if old.accepted.is_empty() { 0 } else { old.chain_id },
        final_after: args.final_after.or(old.final_after),
        fee_cap_gwei: args.fee_cap.unwrap_or(old.fee_cap_gwei),
        accepted: old.accepted,
    };
    let reader = settings.open(None).map_err(setup_failure)?;
    if reader.head().map_err(chain_failure)?.final_height == 0 {
        output::note(
            "Warning: the chain has no final block. If it reports none, add --final-after.",
        );
    }
    if let Err(AnchorError::FeeCap { need, cap }) = reader.fee() {
        output::note(&format!("Warning: {}.", fee_cap_text(need, cap)));
    }
    settings.chain_id = reader.chain_id();
    settings.warning().inspect(|warning| output::note(&format!("Warning: {warning}.")));

    let key = prize_file(&dir, RefereeSettings::KEY);
    let is_new = !key.exists();
    if is_new && !settings.accepted.is_empty() {
        let message =
            format!("{} is missing, and the accepted prizes need that key", key.display());
        return Err(Failure::input(Code::NO_REFEREE, message).with_hint(
            "Restore the folder keys/referees of your home, or that file. If the key is lost, remove referee.json beside it and start again.",
        ));
    }
    if is_new {
        let mut secret = Zeroizing::new([0; 32]);
        getrandom::fill(&mut *secret).map_err(Failure::no_randomness)?;
        write_prize_file(&dir, RefereeSettings::KEY, &Zeroizing::new(hex::encode(*secret)))?;
        keep_referee_key(&dir, &global.home())?;
    }

    let chain = settings.open(Some(&dir)).map_err(setup_failure)?;
    let coins = show_tokens(chain.head().map_err(chain_failure)?.coins, COIN_DECIMALS);
    settings.write(&dir)?;
    if is_new && let Some(copy) = referee_key_copy(&dir, &global.home()) {
        output::note(&format!("The new key is kept with your other keys, as {}.", copy.display()));
    }

    let chain_id = settings.chain_id;
    let account = chain.account();
    if global.json {
        let accepted = Vec::from_iter(settings.accepted.into_keys());
        let report = RefereeJson { chain_id, account, coins, accepted };
        return output::print_json(&output::tagged("ganglion/prize-referee/1", report));
    }
    output::print(&format!(
        "This node can referee on chain {chain_id}, as {account}, which has {coins} coins.\n"
    ))
}

#[derive(Serialize)]
struct RefereeJson {
    chain_id: u64,
    account: Account,
    coins: String,
    accepted: Vec<Account>,
}
