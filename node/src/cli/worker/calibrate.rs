//! `ganglion worker calibrate`: proposes the thresholds of a fidelity subnet.

use std::fmt::Write as _;
use std::path::PathBuf;

use clap::Args;
use comfy_table::Cell;
use ganglion_api::params_json;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::manifest::params::Assignment;
use ganglion_openai::SET_MODEL_ADVICE;
use serde_json::Value;

use crate::cli::common::progress::ProgressLine;
use crate::cli::common::tables::Rows;
use crate::cli::{Global, output};
use crate::models::ServerOptions;
use crate::models::calibrate::{self, Params, Plan, Report, Row};

/// Compare an honest model server with a cheaper one, and propose thresholds that tell them apart
#[derive(Debug, Args)]
#[command(after_help = "\
Each server answers the same prompts, and the reference verifies the answers as a validator would.
Give an honest server of another precision or build than the reference, to see how much honest
miners differ. Then test the proposal on new prompts, with --param and another --seed. The exit
code is 1 if the thresholds would accept other models, reject fewer than half of the substitute's
answers or over a tenth of the honest ones, or if the honest server has another chat template.

Example:
  ganglion worker calibrate --reference http://127.0.0.1:8080 --honest http://127.0.0.1:8081 \\
    --substitute http://127.0.0.1:8082")]
pub(super) struct CalibrateArgs {
    /// The validator's server, with the subnet's model
    #[arg(long, value_name = "URL")]
    reference: String,
    /// A server with the same model
    #[arg(long, value_name = "URL")]
    honest: String,
    /// A server with a cheaper model
    #[arg(long, value_name = "URL")]
    substitute: Option<String>,
    /// The model to request from the reference, if it has several
    #[arg(long, value_name = "NAME")]
    reference_model: Option<String>,
    /// The model to request from the honest server
    #[arg(long, value_name = "NAME")]
    honest_model: Option<String>,
    /// The model to request from the substitute's server
    #[arg(long, value_name = "NAME", requires = "substitute")]
    substitute_model: Option<String>,
    /// Calibrate embeddings-fidelity instead of chat-fidelity
    #[arg(long)]
    embeddings: bool,
    /// Prompts for each server
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = clap::value_parser!(u32).range(2..=10_000))]
    prompts: u32,
    /// Length of the answers [default: 48]
    #[arg(long, value_name = "N")]
    max_tokens: Option<u32>,
    /// Selects the prompts
    #[arg(long, value_name = "N", default_value_t = 0)]
    seed: u64,
    /// A task parameter to test instead of its default, such as `token_gap=800000`; repeatable
    #[arg(long, value_name = "KEY=VALUE")]
    param: Vec<Assignment>,
    /// File with the servers' API key
    #[arg(long, value_name = "FILE")]
    api_key_file: Option<PathBuf>,
}

fn plan(args: &CalibrateArgs) -> Result<Plan, Failure> {
    let invalid = |rule: String| {
        Failure::input(Code::USAGE, rule).with_hint("See the parameters in docs/spec/packs.md.")
    };
    let mut params = ganglion_types::TaskParams::default();
    for assignment in &args.param {
        assignment
            .apply(&mut params)
            .map_err(|error| invalid(format!("--param {}: {}", error.key, error.rule)))?;
    }
    let mut params = params_json(&params);
    if let Some(tokens) = args.max_tokens {
        params["max_tokens"] = tokens.into();
    }
    let server = |url: &String, model: &Option<String>| ServerOptions {
        url: url.clone(),
        model: model.clone(),
        key_file: args.api_key_file.clone(),
        ..ServerOptions::default()
    };
    Ok(Plan {
        reference: server(&args.reference, &args.reference_model),
        honest: server(&args.honest, &args.honest_model),
        substitute: args.substitute.as_ref().map(|url| server(url, &args.substitute_model)),
        embeddings: args.embeddings,
        prompts: args.prompts,
        seed: args.seed,
        params: Params::parse(Some(&params)).map_err(invalid)?,
    })
}

pub(super) fn run(global: &Global, args: &CalibrateArgs) -> Result<(), Failure> {
    let plan = plan(args)?;
    let mut line = ProgressLine::new();
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(anyhow::Error::new)?;
    let measuring = calibrate::report(&plan, |done, all| {
        line.show(&format!("measuring prompt {} of {all}", done + 1))
    });
    let found = runtime.block_on(measuring).map_err(|reason| {
        let flags = "set --reference-model, --honest-model or --substitute-model";
        Failure::environment(Code::MODEL_SERVER, reason.replace(SET_MODEL_ADVICE, flags))
    })?;
    line.clear();
    if global.json {
        output::print_json(&output::tagged("ganglion/calibration/1", &found))?;
    } else {
        output::print(&text(&found))?;
    }
    if !found.problems.is_empty() {
        let hint = "Give an honest server with the reference's model and chat template, in a precision \
                    close to its own. `ganglion worker self-test` examines one.";
        return Err(Failure::check(Code::CALIBRATION, found.problems.join("; ")).with_hint(hint));
    }
    found.substitute_passes.map_or(Ok(()), |reason| Err(Failure::check(Code::CALIBRATION, reason)))
}

fn range(rows: &[&Row], value: fn(&Row) -> f64) -> String {
    let values = rows.iter().map(|row| value(row));
    format!("{:.4} to {:.4}", values.clone().fold(f64::MAX, f64::min), values.fold(0.0, f64::max))
}

fn text(report: &Report) -> String {
    let mut table =
        Rows::new(&["SERVER", "ANSWERS", ">WORST GAP", ">WINDOW GAP", ">REJECTED", ">BY PROPOSAL"]);
    for (server, all) in [("honest", &report.honest), ("substitute", &report.substitute)] {
        for kind in ["greedy", "sampled", "embedding", "failed"] {
            let rows: Vec<&Row> = all.iter().filter(|row| row.kind == kind).collect();
            let count = |which: fn(&Row) -> bool| {
                format!("{} of {}", rows.iter().filter(|row| which(row)).count(), rows.len())
            };
            let worst = if kind == "failed" { "-".into() } else { range(&rows, |row| row.worst) };
            let window = if kind == "greedy" { range(&rows, |row| row.window) } else { "-".into() };
            if !rows.is_empty() {
                let cells = [
                    server.into(),
                    kind.into(),
                    worst,
                    window,
                    count(|row| row.rejected.is_some()),
                    count(|row| row.rejected_by_proposal),
                ];
                table.add(cells.map(Cell::new));
            }
        }
    }

    let mut text = table.render();
    for reason in report.honest.iter().filter_map(|row| row.rejected.as_deref()).take(5) {
        let reason = ganglion_base::text::line(reason);
        let _ = writeln!(text, "An honest answer was rejected: {reason}.");
    }
    if !report.problems.is_empty() {
        return text;
    }

    text.push_str(
        "\nProposed; in a testnet file the table is [manifest.task.params]:\n\n[task.params]\n",
    );
    if !report.params.contains_key("model") {
        text.push_str("# Add model = \"NAME\", the name that clients ask for.\n");
    }
    for (key, value) in &report.params {
        // JSON's strings, integers and lists are TOML too.
        let value: Value = value.as_str().map_or_else(
            || value.clone(),
            |text| ganglion_worker::printable(text.as_bytes(), 200).into(),
        );
        let _ = writeln!(text, "{key} = {value}");
    }
    text
}
