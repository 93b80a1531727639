//! Parses a testnet file's leader rule and competition settings: `[payout]`, `[records]`,
//! `[competition]`, `runner` and the nodes' submissions.

use std::path::{Path, PathBuf};

use ganglion_base::document::{Field, Found, Notes, Section, take};
use ganglion_base::words;
use ganglion_config::manifest::extensions;
use ganglion_types::Competition;
use ganglion_types::parameters::DECLARATIONS;

use super::service::take_command;
use super::{EPOCH_MAX, Model, Override, Role, Settings, Spec, field};

/// The `node.toml` setting that receives the value of `runner`.
pub(crate) const RUNNER_SETTING: &str = "runner_command";
const TEST_SIZE: &str = "competition.test_size";
const ADD_TABLE: &str = "Add a [competition] table; it may be empty.";
const STATUSES: [&str; 3] = ["leading", "replaced", "lost"];

const RUNNER: Field = field!(
    "runner",
    "command line",
    "a program and its arguments",
    "",
    "The worker that loads a submission, on validators and hosts."
);
const SUBMISSION: Field =
    field!("submission", "path", "a file or a directory", "", "What the miner submits.");
const SUBMIT_AT: Field =
    field!("submit_at", "epoch", "1 to 1000000", "1", "The earliest epoch in which it submits.");
const STOP_WHEN_FETCHED: Field = field!(
    "stop_when_fetched",
    "true or false",
    "true or false",
    "false",
    "Whether the node is stopped once the validators have its submission."
);
const EXPECT: Field = field!(
    "expect",
    "word",
    "leading, replaced or lost",
    "",
    "The status that the submission must have at the end of the run."
);
const HOST_LEADER: Field = field!(
    "host_leader",
    "true or false",
    "true or false",
    "false",
    "Whether the node answers tasks with the leading submission."
);
const OFFER_LEADER: Field = field!(
    "offer_leader",
    "true or false",
    "true or false",
    "false",
    "Whether the node's explorer offers the public leader for download."
);

/// A miner's submission.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Entry {
    pub(crate) node: String,
    pub(crate) path: PathBuf,
    pub(crate) submit_at: u64,
    pub(crate) stop_when_fetched: bool,
    pub(crate) expect: Option<String>,
}

/// The competition fields of one `[[node]]`.
pub(super) struct CompetitionFields {
    submission: Option<String>,
    submit_at: Option<u64>,
    stop_when_fetched: Option<bool>,
    expect: Option<String>,
    host_leader: Option<bool>,
    offer_leader: Option<bool>,
}

impl CompetitionFields {
    pub(super) fn read(notes: &mut Notes, table: &mut Section<'_>) -> Self {
        let status = |found: &Found<'_>| {
            let word = Some(take::text(found)?).filter(|word| STATUSES.contains(&word.as_str()));
            word.ok_or_else(|| format!("must be {}", EXPECT.bounds))
        };
        Self {
            submission: table.read(notes, &SUBMISSION, take::text),
            submit_at: table.read(notes, &SUBMIT_AT, take::number("epochs", 1, EPOCH_MAX)),
            stop_when_fetched: table.read(notes, &STOP_WHEN_FETCHED, take::boolean),
            expect: table.read(notes, &EXPECT, status),
            host_leader: table.read(notes, &HOST_LEADER, take::boolean),
            offer_leader: table.read(notes, &OFFER_LEADER, take::boolean),
        }
    }

    /// Validates the fields. `at` maps a key to its full path in the testnet file.
    pub(super) fn check(
        &self,
        notes: &mut Notes,
        at: &impl Fn(&str) -> String,
        role: Role,
        is_competition: bool,
    ) {
        let needs_table = [
            (SUBMISSION, self.submission.is_some()),
            (HOST_LEADER, self.host_leader.is_some()),
            (OFFER_LEADER, self.offer_leader.is_some()),
        ];
        for (field, _) in needs_table.iter().filter(|(_, given)| *given && !is_competition) {
            notes.broken(&at(field.key), "needs a competition".into(), ADD_TABLE.into());
        }
        if self.submission.is_some() && role != Role::Miner {
            let rule = format!("is for miners, and the role here is {}", role.name());
            notes.broken(&at(SUBMISSION.key), rule, "Remove it, or set role = \"miner\".".into());
        }
        let is_missing = self.submission.is_none() && !notes.has_problem(&at(SUBMISSION.key));
        for (field, is_given) in [
            (SUBMIT_AT, self.submit_at.is_some()),
            (STOP_WHEN_FETCHED, self.stop_when_fetched.is_some()),
            (EXPECT, self.expect.is_some()),
        ] {
            if is_given && is_missing {
                let hint = "Add `submission = \"PATH\"`, or remove it.".into();
                notes.broken(&at(field.key), "needs a submission".into(), hint);
            }
        }
    }
}

impl Spec {
    pub(super) fn add_entries(&mut self, node: &str, fields: &CompetitionFields) {
        self.hosts.extend((fields.host_leader == Some(true)).then(|| node.to_owned()));
        self.offering.extend((fields.offer_leader == Some(true)).then(|| node.to_owned()));
        self.entries.extend(fields.submission.as_ref().map(|path| Entry {
            node: node.to_owned(),
            path: path.into(),
            submit_at: fields.submit_at.unwrap_or(1),
            stop_when_fetched: fields.stop_when_fetched.unwrap_or(false),
            expect: fields.expect.clone(),
        }));
    }

    /// Resolves the submission and package paths against the directory of the testnet file.
    pub(super) fn locate(&mut self, file: &Path) {
        let package = self.package.iter_mut().map(|package| &mut package.dir);
        for given in self.entries.iter_mut().map(|entry| &mut entry.path).chain(package) {
            let path = ganglion_config::paths::expand_home(given);
            let path = file.with_file_name("").join(path.as_ref().unwrap_or(given));
            *given = std::path::absolute(&path).unwrap_or(path);
        }
    }
}

/// Adds `rules` and the optional manifest tables to `overrides`. Returns the `[competition]` table,
/// if any.
pub(super) fn read_tables(
    notes: &mut Notes,
    root: &mut Section<'_>,
    overrides: &mut Vec<Override>,
) -> Option<Competition> {
    let read = extensions::read(notes, root);
    for (table, values) in extensions::values(&read) {
        for (field, text) in values {
            let line = notes.line_of(&format!("{table}.{}", field.key));
            let value = text.parse().expect("a rendered value is TOML");
            overrides.push(Override { table, key: field.key, value, line });
        }
    }
    // `values` omits a 0, with which the author tells `launch` that tasks are always fresh.
    if read.competition.is_some_and(|table| table.test_size == 0) && notes.has_field(TEST_SIZE) {
        let line = notes.line_of(TEST_SIZE);
        overrides.push(Override { table: "competition", key: "test_size", value: 0.into(), line });
    }
    if notes.has_field("rules") {
        let value = i64::from(read.rules.number()).into();
        overrides.push(Override { table: "", key: "rules", value, line: notes.line_of("rules") });
    }
    read.competition
}

/// Returns whether a manifest field belongs to an optional table. A testnet file has those at its
/// top level, not under `[manifest]`.
pub(crate) fn is_extension(field: &str) -> bool {
    let optional = DECLARATIONS.iter().filter(|declaration| declaration.is_in_optional_table());
    let mut tables = optional.map(|declaration| declaration.table).chain(["weights"]);
    tables.any(|table| field.split('.').next() == Some(table))
}

/// Parses `runner`, which a competition requires, into a node setting.
pub(super) fn read_runner(
    notes: &mut Notes,
    root: &mut Section<'_>,
    is_competition: bool,
) -> Settings {
    let runner = root.read(notes, &RUNNER, |found| {
        if found.is_array() {
            take_command(found)
        } else {
            words::split(&take::text(found)?).map_err(|error| error.to_string())
        }
    });

    match (&runner, is_competition) {
        (Some(_), false) => {
            notes.broken(RUNNER.key, "needs a competition".into(), ADD_TABLE.into())
        }
        (None, true) if !notes.has_problem(RUNNER.key) => {
            let hint = "Add `runner = \"python3 runner.py\"` above the first table.".into();
            notes.broken("competition", "needs a runner".into(), hint);
        }
        _ => {}
    }
    runner.map(|words| (RUNNER_SETTING, Model::Command(words).verbatim())).into_iter().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::genesis::base_manifest;
    use crate::spec::{Flags, Spec};

    const FILE: &str = "runner = 'python3 runner.py'\n[competition]\ntime_limit = '2s'\n\
        [[node]]\nname = 'a'\nrole = 'miner'\ncount = 2\nsubmission = 'a.py'\nexpect = 'lost'\n\
        [[node]]\nname = 'idle'\nrole = 'miner'\nhost_leader = true\noffer_leader = true\n";

    fn parse(text: &str) -> Result<Spec, String> {
        Spec::parse("/dir/t.toml", text, &Flags::default()).map_err(|error| format!("{error:?}"))
    }

    #[test]
    fn loading_and_episodes_lengthen_the_epoch() {
        let table = "rules = 2\n[committee]\napproval = true\n[competition]\nload_time = '1m'\n\
            keep_loaded = true\nmax_steps = 9\nenvironment_time = '3s'\nprivate_epochs = 7";
        let spec = parse(&FILE.replace("[competition]", table)).unwrap();
        let rules = base_manifest(&spec).unwrap().hyperparameters.extensions.competition.unwrap();
        assert_eq!((rules.round_ms(), rules.max_steps, rules.private_epochs), (140_000, 9, 7));
    }

    #[test]
    fn a_competition_gets_an_epoch_that_fits_its_trials() {
        let spec = parse(FILE).unwrap();
        spec.check_workers().unwrap();
        let manifest = base_manifest(&spec).unwrap();
        let extensions = manifest.hyperparameters.extensions;
        assert_eq!(extensions.competition.unwrap().round_ms(), 8_000);
        assert!(extensions.leader_rule().is_some() && manifest.epoch_ms < 20_000);
        let entries: Vec<_> =
            spec.entries.iter().map(|entry| (&*entry.node, &*entry.path)).collect();
        assert_eq!(entries, [("a-1", Path::new("/dir/a.py")), ("a-2", Path::new("/dir/a.py"))]);
        assert_eq!(spec.hosts, ["idle"]);
        assert_eq!(spec.offering, ["idle"]);
    }

    #[test]
    fn heats_get_a_stake_threshold_unless_the_file_restricts_seats() {
        let validators = "[[node]]\nname = 'v'\nrole = 'validator'\ncount = 2\nstake = '500'\n";
        for (head, tables, threshold) in [
            ("", "", "10"),
            ("", "[manifest.hyperparameters]\nstake_threshold = 1", "10"),
            ("", "[manifest.hyperparameters]\nstake_threshold = 20", "20"),
            ("", "[committee]\napproval = true", "0"),
            ("rules = 5\n", "", "0"),
        ] {
            let spec = parse(&format!("{head}{FILE}{validators}{tables}")).unwrap();
            let rules = base_manifest(&spec).unwrap().hyperparameters;
            assert_eq!(rules.stake_threshold.to_string(), threshold, "{head}{tables}");
        }
    }

    #[test]
    fn a_test_size_of_0_counts_as_stated() {
        for (field, count) in [("", 0), ("test_size = 0", 1), ("test_size = 9", 1)] {
            let spec = parse(&FILE.replace("time_limit = '2s'", field)).unwrap();
            let stated = spec.overrides.iter().filter(|entry| entry.key == "test_size");
            assert_eq!(stated.count(), count, "{field}");
        }
    }

    #[test]
    fn rejects_conflicting_fields() {
        for (from, to, rule) in [
            ("runner = 'python3 runner.py'\n", "", "needs a runner"),
            ("[competition]\ntime_limit = '2s'\n", "", "needs a competition"),
            ("submission = 'a.py'\n", "", "needs a submission"),
            ("'lost'", "'won'", "must be leading, replaced or lost"),
            ("role = 'miner'\ncount", "role = 'validator'\ncount", "is for miners"),
            ("host_leader = true", "command = ['m']", "runs no model"),
        ] {
            let error = parse(&FILE.replace(from, to)).unwrap_err();
            assert!(error.contains(rule), "{error}");
        }
    }

    #[test]
    fn reports_manifest_violation_at_its_line() {
        let spec = parse(&format!("{FILE}[testnet]\nepoch_length = '10s'\n")).unwrap();
        let error = base_manifest(&spec).unwrap_err().to_string();
        assert!(error.contains("t.toml:3: competition.time_limit"), "{error}");
    }
}
