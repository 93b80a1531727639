//! `ganglion receipt verify`: checks a gateway's response offline.

use std::path::{Path, PathBuf};

use clap::Subcommand;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::footprint::{self, JsonCosts};
use ganglion_base::{files, text, units};
use ganglion_gateway::receipt::{self, ReceiptError};
use serde::Serialize;

use crate::cli::{Global, output};

/// The largest output, 16 MiB of vectors, written as decimal numbers.
const FILE_BYTES: u64 = 96 << 20;

#[derive(Debug, Subcommand)]
pub(crate) enum ReceiptCommand {
    /// Check that a miner signed this response to this request
    #[command(after_help = "\
Needs no node. A valid receipt shows which hotkey answered; `ganglion metagraph` shows whether that
is a miner of the subnet. The exit code is 1 if the receipt is not valid.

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

/// Reads a saved JSON or event-stream body, and adds its estimated parsed size to `memory`.
fn read(path: &Path, memory: &mut u64) -> Result<String, Failure> {
    let body = files::read_text(path, FILE_BYTES)?;
    // Each event is held as bytes and as a value.
    *memory += JsonCosts::TREE.of(body.as_bytes()) + 160 * body.matches("data").count() as u64;
    footprint::require(path, *memory)?;
    Ok(body)
}

#[derive(Serialize)]
struct Report {
    valid: bool,
    route: &'static str,
    hotkey: String,
    subnet: String,
    time_ms: u64,
}

pub(crate) fn run(global: &Global, command: ReceiptCommand) -> Result<(), Failure> {
    let ReceiptCommand::Verify { request, response, subnet } = command;
    let mut memory = 0;
    let request = read(&request, &mut memory)?;
    let response = read(&response, &mut memory)?;
    let verified = receipt::verify(request.as_bytes(), response.as_bytes()).and_then(|verified| {
        let is_wanted = subnet.is_none_or(|subnet| {
            text::trim(&subnet).eq_ignore_ascii_case(&verified.subnet.to_hex())
        });
        is_wanted.then_some(verified).ok_or(ReceiptError::OtherSubnet)
    });
    let receipt::Verified { route, hotkey, subnet, time } =
        verified.map_err(|error| Failure::check(Code::RECEIPT_INVALID, error.to_string()))?;
    if global.json {
        let report = Report {
            valid: true,
            route: route.path(),
            hotkey: hotkey.to_string(),
            subnet: subnet.to_hex(),
            time_ms: time,
        };
        return output::print_json(&output::tagged("ganglion/receipt/1", report));
    }
    output::print(&format!(
        "The receipt is valid.\nminer   {hotkey}\nsubnet  {}\nroute   {}\nsigned  {}\n",
        subnet.to_hex(),
        route.path(),
        units::show_time(time)
    ))
}
