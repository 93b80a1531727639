//! `ganglion explain`: prints the meaning and the hint of error codes and notices, and the runbooks
//! of alerts.

use std::ffi::OsStr;
use std::fmt::Write as _;

use clap::builder::{PossibleValue, TypedValueParser};
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, Args, Command};
use ganglion_base::internal::most_similar;
use serde_json::{Value, json};

use super::alerts::{self, Alert};
use crate::cli::exit::Failure;
use crate::cli::{Global, output};
use crate::diagnostics::Code;

/// The manual's table of notices, which is their only description.
const NOTICES: &str = include_str!("../../../../docs/operating/notices.md");

/// Explain an error code, a notice or an alert, and suggest a fix.
#[derive(Debug, Args)]
#[command(after_help = "\
Every error prints its code in brackets, and docs/ERRORS.md lists them all. Without a code, this
command prints every code and its meaning. For a Prometheus alert, it prints the runbook.

Examples:
  ganglion explain data-locked
  ganglion explain awaiting_history
  ganglion explain GanglionDown
  ganglion explain --json | jq -r '.codes[].code'")]
pub(crate) struct ExplainArgs {
    /// The code of an error or a notice, as printed by a command or returned by the API, or the
    /// name of an alert
    #[arg(value_parser = CodeParser, hide_possible_values = true)]
    code: Option<Named>,
}

/// What a code names. A few name both.
#[derive(Clone, Debug)]
struct Named {
    error: Option<Code>,
    notice: Option<Notice>,
    alert: Option<Alert>,
}

#[derive(Clone, Debug, serde::Serialize)]
struct Notice {
    code: String,
    meaning: String,
    cure: String,
}

fn notices() -> impl Iterator<Item = Notice> {
    NOTICES.lines().filter_map(|row| {
        let (code, rest) = row.strip_prefix('`')?.split_once("` | ")?;
        let (meaning, cure) = rest.split_once(" | ")?;
        Some(Notice { code: code.into(), meaning: plain(meaning), cure: plain(cure) })
    })
}

/// Turns each Markdown link into its text, followed by the page's path.
fn plain(mut cell: &str) -> String {
    let mut text = String::new();
    while let Some((before, rest)) = cell.split_once('[')
        && let Some((label, rest)) = rest.split_once("](")
        && let Some((target, after)) = rest.split_once(')')
    {
        let page = target.strip_prefix("../").map_or(format!("operating/{target}"), Into::into);
        let _ = write!(text, "{before}{label} (docs/{page})");
        cell = after;
    }
    text + cell
}

/// Parses an error code. Also accepts the API's spelling, with underscores and without `rule-`.
#[derive(Clone, Copy, Debug)]
struct CodeParser;

impl TypedValueParser for CodeParser {
    type Value = Named;

    fn parse_ref(
        &self,
        command: &Command,
        arg: Option<&Arg>,
        value: &OsStr,
    ) -> Result<Named, clap::Error> {
        let text = value.to_string_lossy();
        let error = Code::named(&text).or_else(|| Code::named(&format!("rule-{text}")));
        let notice = notices().find(|notice| notice.code == text.replace('-', "_"));
        let alert = Alert::named(&text);
        if error.is_none() && notice.is_none() && alert.is_none() {
            return Err(unknown_code(command, arg, &text));
        }
        Ok(Named { error, notice, alert })
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        Some(Box::new(Code::all().map(|code| PossibleValue::new(code.name()))))
    }
}

/// Builds an error that suggests the nearest codes. clap's own error would list all of them.
fn unknown_code(command: &Command, arg: Option<&Arg>, text: &str) -> clap::Error {
    let tips = if let Some(nearest) = alerts::suggestions(text) {
        vec![format!("the nearest alerts are {}", nearest.join(", ")).into()]
    } else {
        let spelling = text.to_lowercase().replace('_', "-");
        let nearest = most_similar(&spelling, Code::all().map(Code::name), 3).join(", ");
        vec![
            format!("the nearest codes are {nearest}").into(),
            "`ganglion explain` lists all codes".into(),
        ]
    };
    let arg = arg.map(ToString::to_string).unwrap_or_default();
    let mut error = clap::Error::new(ErrorKind::InvalidValue).with_cmd(command);
    error.insert(ContextKind::InvalidArg, ContextValue::String(arg));
    error.insert(ContextKind::InvalidValue, ContextValue::String(text.to_owned()));
    error.insert(ContextKind::Suggested, ContextValue::StyledStrs(tips));
    error
}

pub(crate) fn run(global: &Global, args: &ExplainArgs) -> Result<(), Failure> {
    let named = args.code.as_ref();
    if global.json {
        let areas = Code::areas().iter();
        let all = areas.flat_map(|area| area.codes.iter().map(|listed| (area.title, *listed)));
        let codes: Vec<Value> = all
            .filter(|(_, listed)| named.is_none_or(|named| named.error == Some(*listed)))
            .map(|(area, listed)| value(area, listed))
            .collect();
        let notices = named.map_or(notices().collect(), |it| Vec::from_iter(it.notice.clone()));
        let alerts = named.map_or(Alert::all().collect(), |it| Vec::from_iter(it.alert.clone()));
        let schema = "ganglion/explain/1";
        return output::print_json(
            &json!({"schema": schema, "codes": codes, "notices": notices, "alerts": alerts}),
        );
    }

    let Some(Named { error, notice, alert }) = named else { return output::print(&list()) };
    if let Some(alert) = alert {
        return output::print(&alert.describe());
    }

    let notice = notice.iter().map(|Notice { code, meaning, cure }| {
        format!("notice[{code}]\n{meaning}\n  help: {cure}\n")
    });
    // The notice comes first, because a page names it, and an error of that name may be unrelated.
    output::print(&Vec::from_iter(notice.chain(error.map(describe))).join("\n"))
}

fn value(area: &str, code: Code) -> Value {
    json!({"code": code.name(), "area": area, "meaning": code.meaning(), "cure": code.hint()})
}

fn describe(code: Code) -> String {
    format!("error[{}]\n{}\n  help: {}\n", code.name(), code.meaning(), code.hint())
}

fn list() -> String {
    let width = Code::all().map(|code| code.name().len()).max().unwrap_or_default();
    let mut text = String::new();
    for area in Code::areas() {
        let gap = if text.is_empty() { "" } else { "\n" };
        let _ = writeln!(text, "{gap}{}", area.title);
        for code in area.codes {
            let _ = writeln!(text, "  {:<width$}  {}", code.name(), code.meaning());
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use clap::{CommandFactory as _, Parser as _};

    use super::*;
    use crate::cli::Cli;

    #[test]
    fn every_notice_is_explained_without_markup() {
        let mut explained = Vec::from_iter(notices().map(|notice| notice.code));
        let mut all = ganglion_services::notices::CODES.to_vec();
        explained.sort_unstable();
        all.sort_unstable();
        assert_eq!(explained, all);

        let cell = "See [one](../API.md#b), or [two](disk.md).";
        assert_eq!(plain(cell), "See one (docs/API.md#b), or two (docs/operating/disk.md).");
    }

    /// Describes the first unknown subcommand or flag in a command line. Values are not checked.
    fn unknown_part(program: &Command, words: &str) -> Option<String> {
        let mut command = program;
        let words = words.split_whitespace().skip(1).map(|word| word.trim_end_matches([',', '.']));
        let mut after_flag = false;
        for word in words.take_while(|word| !["--", "|", ">", "..."].contains(word)) {
            let value = after_flag || word.contains(['{', '<']) || word == word.to_uppercase();
            after_flag = false;
            if let Some(flag) = word.strip_prefix("--") {
                let flag = flag.split('=').next().unwrap_or_default();
                let arg = command.get_arguments().find(|arg| arg.get_long() == Some(flag));
                let Some(arg) = arg else { return Some(format!("no flag --{flag}")) };
                after_flag = arg.get_action().takes_values();
            } else if let Some(inner) = command.find_subcommand(word) {
                command = inner;
            } else if !value && command.get_positionals().next().is_none() {
                return Some(format!("no command {word:?}"));
            }
        }
        None
    }

    /// Returns the commands in backticks in a source file, after joining continued string literals.
    fn commands(text: &str) -> Vec<String> {
        let lines: Vec<&str> = text.lines().map(str::trim).collect();
        let joined = lines.join("\n").replace("\\\n", "");
        let parts = joined.split(concat!("`", "ganglion ")).skip(1);
        parts.filter_map(|part| Some(format!("ganglion {}", part.split_once('`')?.0))).collect()
    }

    fn sources(dir: &Path, into: &mut Vec<(String, String)>) {
        for entry in fs::read_dir(dir).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                sources(&path, into);
            } else if path.extension().is_some_and(|end| end == "rs") {
                into.push((path.display().to_string(), fs::read_to_string(&path).unwrap()));
            }
        }
    }

    #[test]
    fn commands_named_in_hints_and_sources_exist() {
        let mut program = Cli::command();
        program.build();
        let mut texts: Vec<(String, String)> =
            Code::all().map(|code| (code.name().into(), code.hint().into())).collect();
        texts.extend(Alert::all().map(|alert| (alert.name.into(), alert.runbook)));
        for part in [
            "src",
            "api/src",
            "base/src",
            "config/src",
            "gateway/src",
            "http/src",
            "packs/src",
            "runtime/src",
            "services/src",
            "testnet/src",
            "worker/src",
            "../storage/src",
            "../persist/src",
            "../p2p/src",
        ] {
            sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join(part), &mut texts);
        }
        let mut seen = 0;
        let mut bad = Vec::new();
        for (place, text) in &texts {
            for command in commands(text) {
                seen += 1;
                bad.extend(
                    unknown_part(&program, &command)
                        .map(|why| format!("{place}: `{command}`: {why}")),
                );
            }
        }
        assert!(bad.is_empty(), "{}", bad.join("\n"));
        assert!(seen > 300, "only {seen} commands found: are they still read?");
    }

    #[test]
    fn unknown_commands_and_flags_are_detected() {
        let mut program = Cli::command();
        program.build();
        for (command, why) in [
            ("ganglion recoverr", Some("no command \"recoverr\"")),
            ("ganglion recover --dry", Some("no flag --dry")),
            ("ganglion keys histry export", Some("no command \"histry\"")),
            ("ganglion keys history reinstate --yes {flag}", None),
            ("ganglion worker check -- {name} --whatever", None),
            ("ganglion run --json", None),
        ] {
            assert_eq!(unknown_part(&program, command).as_deref(), why, "{command}");
        }
    }

    #[test]
    fn parses_codes_in_cli_and_api_spelling() {
        let read = |word: &str| {
            Cli::try_parse_from(["ganglion", "explain", word]).map(|cli| match cli.command {
                Some(crate::cli::Command::Explain(args)) => args.code?.error,
                _ => None,
            })
        };
        assert_eq!(read("data-locked").unwrap(), Some(Code::DATA_LOCKED));
        assert_eq!(read("not_found").unwrap(), Some(Code::NOT_FOUND));
        assert_eq!(read("not_registered").unwrap(), Some(Code::RULE_NOT_REGISTERED));
        let unknown = read("data-lokced").unwrap_err().to_string();
        assert!(unknown.contains("data-locked"), "{unknown}");
    }

    #[test]
    fn an_unknown_code_gets_a_few_suggestions() {
        for (word, expected) in [
            ("nope", "the nearest codes are "),
            ("PORT_TAKN", "are port-taken, "),
            ("locked", "data-locked"),
            ("GanglionDwon", "the nearest alerts are GanglionDown, "),
        ] {
            let error = Cli::try_parse_from(["ganglion", "explain", word]).unwrap_err().to_string();
            assert!(error.contains(expected) && error.len() < 300, "{error}");
        }
    }
}
