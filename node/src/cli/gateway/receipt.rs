//! `ganglion receipt verify`: checks a gateway's response offline.

use std::path::PathBuf;

use clap::Subcommand;
use ganglion_gateway::receipt::{self, ReceiptError};
use serde_json::json;

use crate::cli::exit::Failure;
use crate::cli::{Global, output};
use crate::diagnostics::Code;
use crate::{files, units};

const FILE_BYTES: u64 = 256 << 20;

#[derive(Debug, Subcommand)]
pub(crate) enum ReceiptCommand {
    /// Check that a miner signed this response to this request
    #[command(after_help = "\
Needs no node. A valid receipt shows which hotkey answered; `ganglion metagraph` shows whether that
is a miner of the subnet. The exit code is 1 if the receipt does not hold.

Example:
  ganglion receipt verify --request request.json --response response.json")]
    Verify {
        /// The request's JSON body
        #[arg(long, value_name = "FILE")]
        request: PathBuf,
        /// The response's body: JSON, or the whole event stream
        #[arg(long, value_name = "FILE")]
        response: PathBuf,
        /// Also require this subnet id
        #[arg(long, value_name = "ID")]
        subnet: Option<String>,
    },
}

pub(crate) fn run(global: &Global, command: ReceiptCommand) -> Result<(), Failure> {
    let ReceiptCommand::Verify { request, response, subnet } = command;
    let (request, response) =
        (files::read_bytes(&request, FILE_BYTES)?, files::read_bytes(&response, FILE_BYTES)?);
    let verified = receipt::verify(&request, &response).and_then(|verified| {
        let is_wanted =
            subnet.is_none_or(|subnet| subnet.eq_ignore_ascii_case(&verified.subnet.to_hex()));
        is_wanted.then_some(verified).ok_or(ReceiptError::OtherSubnet)
    });
    let receipt::Verified { route, hotkey, subnet, time } =
        verified.map_err(|error| Failure::check(Code::RECEIPT_INVALID, error.to_string()))?;
    if global.json {
        return output::print_json(&json!({
            "schema": "ganglion/receipt/1", "valid": true, "route": route.path(),
            "hotkey": hotkey.to_string(), "subnet": subnet.to_hex(), "time_ms": time,
        }));
    }
    output::print(&format!(
        "The receipt is valid.\nminer   {hotkey}\nsubnet  {}\nroute   {}\nsigned  {}\n",
        subnet.to_hex(),
        route.path(),
        units::show_time(time)
    ))
}
