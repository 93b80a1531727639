//! The files of a new project. In their text, `__NAME__` stands for its task type.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Task,
    Competition,
    Episodes,
    Chat,
    Bittensor,
}

impl Kind {
    pub(super) const fn of(episodes: bool, competition: bool, bittensor: bool) -> Self {
        match (episodes, competition, bittensor) {
            (true, ..) => Self::Episodes,
            (_, true, _) => Self::Competition,
            (.., true) => Self::Bittensor,
            _ => Self::Task,
        }
    }
}

pub(super) struct File {
    pub(super) name: &'static str,
    pub(super) text: String,
    about: &'static str,
}

/// Lists files by their directory below `node/template`, their name and their purpose.
macro_rules! files {
    ($($dir:literal $name:literal $about:literal)*) => {
        vec![$(File {
            name: $name,
            text: include_str!(concat!("../../../template/", $dir, $name)).into(),
            about: $about,
        }),*]
    };
}

const INSTALLED: &str = "
package = \".\"
install = true  # commands get the package's requirements and confinement, as in `ganglion dev`
";
const PACKED: &str = ".serve(packed_arrays=True)  # numpy arrays travel as bytes, not as digits";
const PRIVATE: &str = "
private_epochs = 1 # only validators can read an entry until it has led for this long
trials = 2 ";
const APPROVAL: &str = "[committee]
approval = true       # validators read private entries, so a new one must be admitted
";

const MODEL_SIZE: &str = r#"max_bytes = "256MiB"  # of a submitted file or folder"#;
const LOADING: &str = r#"this and trials set the epoch length
# load_time = "30s"   # a limit of its own for a model that loads slowly
# keep_loaded = true  # with load_time: load it once per trial, and not in every round
# memory = "2GiB"
"#;

/// What `create` replaces in the released files.
const EDITS: [(&str, &str, &str); 14] = [
    ("testnet.toml", "\npackage = \".\"\n", INSTALLED),
    // Room for a photograph, because size limits cannot change after the launch.
    ("testnet.toml", "max_input_bytes = 65536", "max_input_bytes = 2097152"),
    // Less, because the scorer must parse every miner's answers within one scoring time.
    ("testnet.toml", "max_output_bytes = 65536", "max_output_bytes = 262144"),
    ("validator.py", ".serve()", PACKED),
    ("miner.py", ".serve(", ".serve(packed_arrays=True, "),
    ("runner.py", ".serve()", PACKED),
    ("useless.py", ".serve(", ".serve(packed_arrays=True, "),
    // The useless miner is for the author's tests alone.
    ("ganglion.toml", r#"# exclude = ["tests"]"#, r#"exclude = ["useless.py"]"#),
    // The scenario submits better.py itself.
    ("testnet.toml", "# ganglion submit better.py", "# ganglion submit YOUR_FILE"),
    ("testnet.toml", "on average over this many epochs", "the shortest trial; 16 against a leader"),
    // Nobody can copy an entry while it waits.
    ("testnet.toml", "\ntrials = 2 ", PRIVATE),
    // Room for a small model. Nodes reserve disk space and memory by an entry's actual size.
    ("testnet.toml", r#"max_bytes = "1MiB""#, MODEL_SIZE),
    ("testnet.toml", "this and trials set the epoch length\n", LOADING),
    // On a busy machine, Python needs a second to start in the sandbox.
    ("testnet.toml", r#"time_limit = "2s""#, r#"time_limit = "5s""#),
];

pub(super) struct Template(pub(super) Vec<File>);

impl Template {
    /// Returns the project of `ganglion new`.
    pub(super) fn released(kind: Kind) -> Self {
        Self(match kind {
            Kind::Task => files! {
                "" "validator.py" "makes tasks and scores answers"
                "" "miner.py" "answers tasks: put your model here"
                "" "ganglion.toml" "what other nodes fetch and run"
                "" "testnet.toml" "the nodes and rules of a local subnet"
                "" "README.md" "how to run it"
            },
            Kind::Competition => files! {
                "" "validator.py" "makes tasks and scores answers"
                "competition/" "runner.py" "loads a submission, in a sandbox"
                "competition/" "baseline.py" "the first submission"
                "competition/" "better.py" "a submission that beats it: put your model here"
                "competition/" "ganglion.toml" "what other nodes fetch and run"
                "competition/" "testnet.toml" "the nodes and rules of a local competition"
                "competition/" "README.md" "how to run it"
            },
            Kind::Episodes => files! {
                "episodes/" "validator.py" "the environment: yields observations and scores each episode"
                "episodes/" "runner.py" "loads a submission, in a sandbox"
                "episodes/" "baseline.py" "the first submission"
                "episodes/" "better.py" "a submission that beats it: put your agent here"
                "episodes/" "ganglion.toml" "what other nodes fetch and run"
                "episodes/" "testnet.toml" "the nodes and rules of a local competition"
                "episodes/" "README.md" "how to run it"
            },
            Kind::Bittensor => files! {
                "neurons/" "protocol.py" "the Synapse that validators send to miners"
                "neurons/" "validator.py" "asks the miners' axons and sets weights"
                "neurons/" "miner.py" "serves an axon: put your model here"
                "neurons/" "testnet.toml" "the neurons of a local subnet"
                "neurons/" "requirements.txt" "Bittensor's SDK, all that the scripts import"
                "neurons/" "README.md" "how to run, inspect and test it"
            },
            Kind::Chat => Vec::new(),
        })
    }

    /// Returns the project of `ganglion create`. Its files are added to the released ones. A README
    /// replaces the released one, and any other file of the same name is appended to it.
    pub(super) fn recommended(kind: Kind) -> Self {
        let mut all = Self::released(kind).0;
        all.retain(|file| file.name != "README.md");
        for added in additions(kind) {
            match all.iter_mut().find(|file| file.name == added.name) {
                Some(file) => file.text = format!("{}\n{}", file.text, added.text),
                None => all.push(added),
            }
        }

        for file in &mut all {
            for (_, from, to) in EDITS.iter().filter(|(name, ..)| *name == file.name) {
                file.text = file.text.replace(from, to);
            }
            if file.text.contains(PRIVATE) {
                file.text = file.text.replace("[committee]\n", APPROVAL);
            }
        }
        Self(all)
    }

    pub(super) fn summary(&self) -> String {
        let width = self.0.iter().map(|file| file.name.len()).max().unwrap_or(0);
        self.0.iter().map(|file| format!("  {:width$}  {}\n", file.name, file.about)).collect()
    }
}

fn additions(kind: Kind) -> Vec<File> {
    match kind {
        Kind::Task => files! {
            "create/task/" "testnet.toml" ""
            "create/task/" "useless.py" "shows what answers without a model earn"
            "create/" "launch.toml" "the stakes and periods of a public launch"
            "create/task/" "README.md" "the subnet's public page"
            "create/task/" "NOTES.md" "for you: from here to a launch"
        },
        Kind::Competition => files! {
            "create/competition/" "testnet.toml" ""
            "create/competition/" "useless.py" "shows what answers without a model score"
            "create/" "launch.toml" "the stakes, periods and trials of a public launch"
            "create/competition/" "launch.toml" ""
            "create/competition/" "README.md" "the subnet's public page"
            "create/competition/" "NOTES.md" "for you: from here to a launch"
        },
        Kind::Episodes => files! {
            "create/competition/" "testnet.toml" ""
            "create/episodes/" "useless.py" "shows what actions without a model score"
            "create/" "launch.toml" "the stakes, periods and trials of a public launch"
            "create/competition/" "launch.toml" ""
            "create/episodes/" "README.md" "the subnet's public page"
            "create/competition/" "NOTES.md" "for you: from here to a launch"
        },
        Kind::Chat => files! {
            "create/chat/" "testnet.toml" "the model, and the nodes of a local subnet"
            "create/chat/" "useless.py" "shows what answers without the model earn"
            "create/chat/" "ganglion.toml" "what other nodes fetch"
            "create/" "launch.toml" "the stakes and periods of a public launch"
            "create/chat/" "README.md" "the subnet's public page"
            "create/chat/" "NOTES.md" "for you: from here to a launch"
        },
        Kind::Bittensor => files! {
            "create/neurons/" "testnet.toml" ""
            "create/neurons/" "README.md" "the subnet's public page"
            "create/neurons/" "NOTES.md" "for you: how to run, inspect and test it"
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_create_makes_entries_private() {
        let has = |all: &Template, part| all.0.iter().filter(|it| it.text.contains(part)).count();
        for kind in [Kind::Competition, Kind::Episodes] {
            let created = Template::recommended(kind);
            let parts = ["\nprivate_epochs = ", "\nprivacy = \"1d\"", "approval = true"];
            assert_eq!(parts.map(|it| has(&created, it)), [1, 1, 1]);
            assert_eq!(has(&Template::released(kind), "private_epochs"), 0);
        }
        assert_eq!(has(&Template::recommended(Kind::Task), "approval = true"), 0);
    }

    #[test]
    fn only_create_installs_and_packs_arrays_and_it_does_so_in_every_worker() {
        let count = |all: &Template, part| all.0.iter().filter(|it| it.text.contains(part)).count();
        for kind in [Kind::Task, Kind::Competition, Kind::Episodes] {
            let created = Template::recommended(kind);
            assert_eq!(count(&created, "packed_arrays=True"), count(&created, ".serve("));
            for part in ["install = true", "input_bytes = 2097152", "packed_arrays"] {
                assert!(count(&created, part) > 0, "{kind:?} lacks {part}");
                assert_eq!(count(&Template::released(kind), part), 0);
            }
        }
    }
}
