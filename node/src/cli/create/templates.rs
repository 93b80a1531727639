//! The files of a new project. In their text, `__NAME__` stands for its task type.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Task,
    Competition,
    Gpu,
    Episodes,
    Chat,
    Bittensor,
}

pub(super) struct File {
    pub(super) name: &'static str,
    pub(super) text: &'static str,
    pub(super) about: &'static str,
}

/// Lists files by their directory below `node/template`, their name and their purpose.
macro_rules! files {
    ($($dir:literal $name:literal $about:literal)*) => {
        &[$(File {
            name: $name,
            text: include_str!(concat!("../../../template/", $dir, $name)),
            about: $about,
        }),*]
    };
}

impl Kind {
    pub(super) const fn files(self) -> &'static [File] {
        match self {
            Self::Task => files! {
                "task/" "validator.py" "makes tasks and scores answers"
                "task/" "miner.py" "answers tasks: put your model here"
                "task/" "ganglion.toml" "what other nodes fetch and run"
                "task/" "testnet.toml" "the nodes and rules of a local subnet"
                "task/" "useless.py" "shows what answers without a model earn"
                "task/" "launch.toml" "the stakes and periods of a public launch"
                "task/" "README.md" "the subnet's public page"
                "task/" "NOTES.md" "for you: from here to a launch"
            },
            Self::Competition => files! {
                "task/" "validator.py" "makes tasks and scores answers"
                "competition/" "runner.py" "loads a submission, in a sandbox"
                "competition/" "baseline.py" "the first submission"
                "competition/" "better.py" "a submission that beats it: put your model here"
                "competition/" "ganglion.toml" "what other nodes fetch and run"
                "competition/" "testnet.toml" "the nodes and rules of a local competition"
                "competition/" "useless.py" "shows what answers without a model score"
                "competition/" "launch.toml" "the stakes, periods and trials of a public launch"
                "competition/" "README.md" "the subnet's public page"
                "competition/" "NOTES.md" "for you: from here to a launch"
            },
            Self::Gpu => files! {
                "task/" "validator.py" "makes tasks and scores answers"
                "gpu/" "runner.py" "loads submitted weights onto the GPU, in a sandbox"
                "gpu/" "train.py" "writes the first submissions: train your model here"
                "gpu/" "requirements.txt" "PyTorch, which every validator installs"
                "gpu/" "ganglion.toml" "what other nodes fetch and run"
                "gpu/" "testnet.toml" "the nodes and rules of a local competition"
                "competition/" "launch.toml" "the stakes, periods and trials of a public launch"
                "gpu/" "README.md" "the subnet's public page"
                "gpu/" "NOTES.md" "for you: from here to a launch"
            },
            Self::Episodes => files! {
                "episodes/" "validator.py" "the environment: yields observations and scores each episode"
                "episodes/" "runner.py" "loads a submission, in a sandbox"
                "episodes/" "baseline.py" "the first submission"
                "episodes/" "better.py" "a submission that beats it: put your agent here"
                "episodes/" "ganglion.toml" "what other nodes fetch and run"
                "episodes/" "testnet.toml" "the nodes and rules of a local competition"
                "episodes/" "useless.py" "shows what actions without a model score"
                "competition/" "launch.toml" "the stakes, periods and trials of a public launch"
                "episodes/" "README.md" "the subnet's public page"
                "competition/" "NOTES.md" "for you: from here to a launch"
            },
            Self::Chat => files! {
                "chat/" "testnet.toml" "the model, and the nodes of a local subnet"
                "chat/" "useless.py" "shows what answers without the model earn"
                "chat/" "ganglion.toml" "what other nodes fetch"
                "task/" "launch.toml" "the stakes and periods of a public launch"
                "chat/" "README.md" "the subnet's public page"
                "chat/" "NOTES.md" "for you: from here to a launch"
            },
            Self::Bittensor => files! {
                "neurons/" "protocol.py" "the Synapse that validators send to miners"
                "neurons/" "validator.py" "asks the miners' axons and sets weights"
                "neurons/" "miner.py" "serves an axon: put your model here"
                "neurons/" "testnet.toml" "the neurons of a local subnet"
                "neurons/" "requirements.txt" "Bittensor's SDK, all that the scripts import"
                "neurons/" "README.md" "the subnet's public page"
                "neurons/" "NOTES.md" "for you: how to run, inspect and test it"
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use ganglion_types::extensions::Rules;

    use super::*;

    #[test]
    fn every_project_has_the_newest_rules() {
        let line = format!("\nrules = {} ", Rules::LATEST.number());
        let competitions = [Kind::Competition, Kind::Gpu, Kind::Episodes];
        for kind in [Kind::Task, Kind::Chat, Kind::Bittensor].into_iter().chain(competitions) {
            let testnet = kind.files().iter().find(|file| file.name == "testnet.toml").unwrap();
            assert!(testnet.text.contains(&line), "{kind:?}");
        }
    }
}
