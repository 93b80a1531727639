//! `ganglion explain`: looks up error codes, notices, alerts, causes of lost score, terms and pages
//! of the manual.

use std::ffi::OsStr;
use std::fmt::Write as _;

use clap::builder::{PossibleValue, TypedValueParser};
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, Args, Command};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::most_similar;
use serde::Serialize;

use super::alerts::{self, Alert};
use super::entries::{self, Condition, Term};
use super::manual::Page;
use crate::cli::common::tables::wrapped;
use crate::cli::{Global, output};

/// Explain an error, an alert or a term, or print a page of the manual.
#[derive(Debug, Args)]
#[command(after_help = "\
Every error prints its code in brackets. This command explains that code, and suggests a fix. It
does the same for a notice of `status`, a cause of `rounds` and a Prometheus alert. It also knows
the glossary, and has the whole manual, whose contents are in docs/SUMMARY.md. Without a name, it
lists every error code.

Examples:
  ganglion explain data-locked
  ganglion explain scorer_failed
  ganglion explain GanglionDown
  ganglion explain 'leader rule'
  ganglion explain docs/guides/mine.md | less
  ganglion explain --json | jq -r '.codes[].code'")]
pub(crate) struct ExplainArgs {
    /// The code of an error, a notice or a problem in a round, the name of an alert, a term, or the
    /// path of a page
    #[arg(value_parser = CodeParser, hide_possible_values = true)]
    code: Option<Named>,
}

/// Everything that a word names. For example, `not_registered` is both an error and a cause.
#[derive(Clone, Debug)]
struct Named {
    error: Option<Code>,
    notices: Vec<Condition>,
    causes: Vec<Condition>,
    alerts: Vec<Alert>,
    terms: Vec<Term>,
    page: Option<Page>,
}

impl Named {
    fn find(word: &str) -> Option<Self> {
        let code = word.replace('-', "_");
        let with_code =
            |all: Vec<Condition>| all.into_iter().filter(|it| it.code == code).collect();
        let mut named = Self {
            error: Code::named(word).or_else(|| Code::named(&format!("rule-{word}"))),
            notices: with_code(entries::notices()),
            causes: with_code(entries::causes()),
            alerts: Vec::from_iter(Alert::named(word)),
            terms: entries::terms().into_iter().filter(|term| term.is_named(word)).collect(),
            page: None,
        };

        // A page is long, so `anchors` gives only the term, and `docs/ANCHORS.md` the page.
        if named.describe().is_empty() {
            named.page = Some(Page::named(word)?);
        }
        Some(named)
    }

    fn describe(&self) -> String {
        let condition = |kind: &str, Condition { code, meaning, cure }: &Condition| {
            format!("{kind}[{code}]\n{meaning}\n  help: {cure}\n")
        };

        // The error comes late, because it may be unrelated to a condition or a term of its name.
        // For example, `stake` is also short for `rule-stake`.
        let mut parts = Vec::from_iter(self.notices.iter().map(|it| condition("notice", it)));
        parts.extend(self.causes.iter().map(|it| condition("cause", it)));
        parts.extend(self.terms.iter().map(|term| wrapped(&term.meaning)));
        parts.extend(self.error.map(describe));
        parts.extend(self.alerts.iter().map(Alert::describe));
        parts.extend(self.page.map(|page| page.text()));
        parts.join("\n")
    }
}

/// Looks a word up. It also accepts the API's spelling of an error code, with underscores and
/// without `rule-`.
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
        Named::find(&text).ok_or_else(|| unknown_code(command, arg, &text))
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        Some(Box::new(Code::all().map(|code| PossibleValue::new(code.name()))))
    }
}

/// Builds an error that suggests the nearest codes. clap's own error would list all of them.
fn unknown_code(command: &Command, arg: Option<&Arg>, text: &str) -> clap::Error {
    let tips = if text.contains(['/', '.']) {
        let nearest = most_similar(text, Page::paths(), 3).join(", ");
        vec![format!("the nearest pages are {nearest}").into()]
    } else if let Some(nearest) = alerts::suggestions(text) {
        vec![format!("the nearest alerts are {}", nearest.join(", ")).into()]
    } else {
        let spelling = text.to_lowercase().replace('_', "-");
        let nearest = most_similar(&spelling, Code::all().map(Code::name), 3).join(", ");
        let names = entries::terms().into_iter().flat_map(|term| term.names);
        let names: Vec<String> = names.map(|name| name.to_lowercase()).collect();
        let terms = most_similar(&spelling, names.iter().map(String::as_str), 3).join(", ");
        vec![
            format!("the nearest codes are {nearest}").into(),
            format!("the nearest terms are {terms}").into(),
            "`ganglion explain` lists all codes, and `ganglion explain glossary` all terms".into(),
        ]
    };
    let arg = arg.map_or_default(ToString::to_string);
    let mut error = clap::Error::new(ErrorKind::InvalidValue).with_cmd(command);
    error.insert(ContextKind::InvalidArg, ContextValue::String(arg));
    error.insert(ContextKind::InvalidValue, ContextValue::String(text.to_owned()));
    error.insert(ContextKind::Suggested, ContextValue::StyledStrs(tips));
    error
}

#[derive(Serialize)]
struct Report {
    codes: Vec<Explained>,
    notices: Vec<Condition>,
    causes: Vec<Condition>,
    alerts: Vec<Alert>,
    terms: Vec<Term>,
    page: Option<PageText>,
}

#[derive(Serialize)]
struct Explained {
    code: &'static str,
    area: &'static str,
    meaning: &'static str,
    cure: &'static str,
}

#[derive(Serialize)]
struct PageText {
    path: &'static str,
    text: String,
}

pub(crate) fn run(global: &Global, args: &ExplainArgs) -> Result<(), Failure> {
    let named = args.code.as_ref();
    if global.json {
        let areas = Code::areas().iter();
        let all = areas.flat_map(|area| area.codes.iter().map(|listed| (area.title, *listed)));
        let codes = all
            .filter(|(_, listed)| named.is_none_or(|named| named.error == Some(*listed)))
            .map(|(area, code)| Explained {
                code: code.name(),
                area,
                meaning: code.meaning(),
                cure: code.hint(),
            })
            .collect();
        let page = named.and_then(|named| named.page);
        let report = Report {
            codes,
            notices: named.map_or_else(entries::notices, |named| named.notices.clone()),
            causes: named.map_or_else(entries::causes, |named| named.causes.clone()),
            alerts: named.map_or_else(|| Alert::all().collect(), |named| named.alerts.clone()),
            terms: named.map_or_else(entries::terms, |named| named.terms.clone()),
            page: page.map(|page| PageText { path: page.path, text: page.text() }),
        };
        return output::print_json(&output::tagged("ganglion/explain/1", report));
    }

    output::print(&named.map_or_else(list, Named::describe))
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
    fn causes_terms_and_pages_are_explained() {
        let explained = |word: &str| Named::find(word).unwrap().describe();

        assert!(explained("scorer-failed").starts_with("cause[scorer_failed]\n"));
        assert!(explained("not_registered").contains("error[rule-not-registered]"));
        assert!(explained("coldkey").starts_with("Coldkey"));
        assert!(explained("stake").starts_with("Stake"));
        assert!(explained("stake").contains("error[rule-stake]"));
        assert!(explained("docs/guides/mine.md").starts_with("# "));
        assert!(explained("docs/API.md#access").starts_with("## Access\n"));
        assert_eq!(Named::find("anchors").unwrap().page, None);
    }

    #[test]
    fn a_misspelt_term_is_suggested() {
        let error = unknown_code(&Cli::command(), None, "hotky").to_string();

        assert!(error.contains("the nearest terms are hotkey"), "{error}");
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
            "admin/src",
            "wallet/src",
            "package/src",
            "play/src",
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
            ("guides/mine.m", "the nearest pages are docs/guides/mine.md, "),
            ("GanglionDwon", "the nearest alerts are GanglionDown, "),
        ] {
            let error = Cli::try_parse_from(["ganglion", "explain", word]).unwrap_err().to_string();
            assert!(error.contains(expected) && error.len() < 300, "{error}");
        }
    }
}
