//! `ganglion worker self-test`: examines a miner's model server against a subnet's rules.

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::settings::Config;
use ganglion_runtime::rounds::workers::server_options;
use serde::Serialize;

use crate::cli::steps::joining::self_test::{Rules, SelfTestArgs, examine, first_failure, render};
use crate::cli::{Global, output};
use crate::models::ServerOptions;
use crate::models::self_test::Check;

/// Builds the server options from the flags. Without `--url`, the node's settings supply the
/// defaults.
fn server(args: &SelfTestArgs, local: Option<&Config>) -> Result<ServerOptions, Failure> {
    let given = args.url.clone().map(|url| ServerOptions { url, ..ServerOptions::default() });
    let base = given.or_else(|| server_options(&local?.serving)).ok_or_else(|| {
        Failure::input(Code::USAGE, "no model server was named")
            .with_hint("Give --url, or the --node whose setting worker_url names it.")
    })?;
    Ok(ServerOptions {
        key_file: args.api_key_file.clone().or(base.key_file),
        model: args.model.clone().or(base.model),
        concurrency: args.concurrency.or(base.concurrency),
        url: base.url,
    })
}

#[derive(Serialize)]
struct Report<'a> {
    passed: bool,
    checks: &'a [Check],
}

pub(super) fn run(global: &Global, args: &SelfTestArgs) -> Result<(), Failure> {
    let local = args.api.local_config(global);
    let server = server(args, local.as_ref())?;
    let mut plan = Rules::find(global, args, local.as_ref())?.plan(server).ok_or_else(|| {
        Failure::input(Code::USAGE, "the subnet's task type is neither chat nor embeddings")
            .with_hint("Test its miners with `ganglion worker check`.")
    })?;
    plan.prompts = args.prompts;
    plan.is_quick = args.quick;
    plan.reference = args.reference.clone().map(|url| ServerOptions {
        url,
        key_file: args.reference_api_key_file.clone(),
        model: args.reference_model.clone(),
        concurrency: None,
    });
    let checks = examine(&plan)?;
    let failure = first_failure(&checks);
    if global.json {
        let report = Report { passed: failure.is_none(), checks: &checks };
        output::print_json(&output::tagged("ganglion/self-test/1", report))?;
    } else {
        output::print(&render(&checks))?;
    }
    let Some(check) = failure else { return Ok(()) };
    let message = format!("the server failed the check `{}`: {}", check.name, check.message);
    Err(Failure::check(Code::SELF_TEST, message))
}
