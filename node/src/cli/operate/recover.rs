//! `ganglion recover`: reports damage in a stopped node's data, and has it repaired.

use clap::Args;
use ganglion_admin::recover::{Diagnosis, Finding, Options, diagnose, repair};
use ganglion_base::exit::Failure;
use serde::Serialize;

use crate::cli::common::meter::Meter;
use crate::cli::common::stopped_node::NodeArgs;
use crate::cli::{Global, output};

/// Diagnose and repair a node's data
#[derive(Debug, Args)]
#[command(after_help = "\
Use this when a node does not start or does not sign, shows the notice `damaged`, or fails `ganglion
db verify`. It reports each problem, repairs it and checks again. A damaged file keeps its intact
records, and tables are rebuilt from the certificate log. Once the node runs, it asks its peers for
what was lost. Damaged files are quarantined under a name containing `.corrupt-`, never deleted.
The repair never changes keys, and never lets a validator sign again where it may already have
signed.

Examples:
  ganglion recover --node v1 --dry-run
  ganglion recover --node v1")]
pub(crate) struct RecoverArgs {
    /// Report problems and planned repairs without changing anything
    #[arg(long)]
    dry_run: bool,
    /// Quarantine a damaged fork proof to unfreeze the node. Use only if no other node knows of the fork
    #[arg(long, value_name = "EPOCH")]
    clear_fork: Option<u64>,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Serialize)]
struct Report<'a> {
    dry_run: bool,
    findings: Vec<FindingReport<'a>>,
    put_aside: Vec<String>,
}

#[derive(Serialize)]
struct FindingReport<'a> {
    what: &'a str,
    then: &'a str,
    mended: bool,
}

pub(crate) fn run(global: &Global, args: &RecoverArgs) -> Result<(), Failure> {
    let (config, manifest) = args.node.resolve(global)?;
    let dir = &config.data_dir;
    let options =
        Options { dry_run: args.dry_run, clear_fork: args.clear_fork, node_flag: args.node.flag() };
    let mut diagnosis = diagnose(&config, &manifest, &options, &mut Meter::new())?;
    if !global.json {
        report(&diagnosis, args.dry_run)?;
    }

    let mut kept = Vec::new();
    if !args.dry_run && diagnosis.has_repairs() {
        let show = |more: &Diagnosis| if global.json { Ok(()) } else { report(more, false) };
        let paths = repair(dir, &manifest, &mut diagnosis, &mut Meter::new(), show)?;
        kept = paths.iter().map(|path| path.display().to_string()).collect();
    }

    if global.json {
        let findings = diagnosis.findings.iter().map(|finding| FindingReport {
            what: &finding.problem,
            then: &finding.remedy,
            mended: finding.unrepairable.is_none() && !args.dry_run,
        });
        let report =
            Report { dry_run: args.dry_run, findings: findings.collect(), put_aside: kept };
        output::print_json(&output::tagged("ganglion/recover/1", report))?;
    } else if !args.dry_run && diagnosis.has_repairs() {
        for path in &kept {
            output::print(&format!("quarantined: {path}\n"))?;
        }
        output::print(&format!(
            "Done. Start the node with `ganglion run {}`; it asks its peers for missing data.\n",
            args.node.flag()
        ))?;
    }
    match diagnosis.findings.iter().find(|finding| finding.unrepairable.is_some()) {
        Some(Finding { problem, remedy, unrepairable: Some(code) }) => {
            Err(Failure::check(*code, problem.as_str()).with_hint(remedy))
        }
        _ => Ok(()),
    }
}

fn report(diagnosis: &Diagnosis, dry_run: bool) -> Result<(), Failure> {
    if diagnosis.findings.is_empty() {
        return output::print("Nothing is wrong with this node's data.\n");
    }
    for finding in diagnosis.findings.iter().filter(|finding| finding.unrepairable.is_none()) {
        output::print(&format!("problem: {}\n action: {}\n", finding.problem, finding.remedy))?;
    }
    if dry_run && diagnosis.has_repairs() {
        output::print("Nothing was changed. Run without --dry-run to apply these repairs.\n")?;
    }
    Ok(())
}
