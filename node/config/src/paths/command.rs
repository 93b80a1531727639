//! Resolves the paths in a worker's or service's command, since no shell runs it.

use std::path::Path;

use super::{PathError, absolute_text, expand_text};

/// Expands `~` at the start of each word, and after the `=` of `NAME=VALUE` or `--option=VALUE`.
///
/// # Errors
/// For `~user/`, and when there is no home directory.
pub fn expand_home(command: &[String]) -> Result<Vec<String>, PathError> {
    // An argument such as `~5` is not a path.
    let is_path = |text: &str| text == "~" || (text.starts_with('~') && text.contains('/'));
    let expand = |word: &String| match assignment(word) {
        _ if is_path(word) => expand_text(word),
        Some((name, value)) if is_path(value) => Ok(format!("{name}={}", expand_text(value)?)),
        _ => Ok(word.clone()),
    };
    command.iter().map(expand).collect()
}

/// Rewrites a command so that it behaves in any working directory as it does in `dir`.
///
/// # Errors
/// If a path cannot be made absolute or is not UTF-8.
pub fn portable(command: &[String], dir: &Path) -> Result<Vec<String>, PathError> {
    let command = make_absolute(command, dir)?;
    if ambiguous_argument(&command, dir).is_none() {
        return Ok(command);
    }
    // Run the command even if `cd` fails: the ambiguous argument may not be a path at all.
    let change_directory = ["/bin/sh", "-c", r#"cd "$0"; exec "$@""#].map(String::from);
    Ok([&change_directory[..], &[absolute_text(dir)?], &command].concat())
}

/// Converts the arguments that are paths relative to `dir` to absolute paths.
///
/// # Errors
/// If a path cannot be made absolute or is not UTF-8.
pub fn make_absolute(command: &[String], dir: &Path) -> Result<Vec<String>, PathError> {
    let absolute = |(index, word): (usize, &String)| match assignment(word) {
        // A bare program name is looked up in PATH, as in a shell.
        _ if index == 0 && !word.contains('/') => Ok(word.clone()),
        _ if is_relative_path(word, dir) => absolute_text(&dir.join(word)),
        Some((name, value)) if is_relative_path(value, dir) => {
            Ok(format!("{name}={}", absolute_text(&dir.join(value))?))
        }
        _ => Ok(word.clone()),
    };
    command.iter().enumerate().map(absolute).collect()
}

/// Resolves a command's paths against `dir` if they exist there but not in the working directory.
#[must_use]
pub(crate) fn fall_back_to(command: &[String], dir: &Path) -> Vec<String> {
    let find = |(index, word): (usize, &String)| {
        let is_path = word.contains('/') || (index > 0 && word.contains('.'));
        let found = dir.join(word);
        if is_path
            && found.exists()
            && !Path::new(word).exists()
            && let Ok(path) = absolute_text(&found)
        {
            return path;
        }
        word.clone()
    };
    command.iter().enumerate().map(find).collect()
}

/// Finds an argument that [`make_absolute`] left unchanged but that may refer to something in
/// `dir`: a bare directory name, a Python module, or a file named in an inline shell script.
fn ambiguous_argument<'a>(command: &'a [String], dir: &Path) -> Option<&'a str> {
    let is_local = |name: &&str| {
        let module = name.split('.').next().unwrap_or_default();
        let names = [(*name).to_owned(), module.to_owned(), format!("{module}.py")];
        !name.starts_with('/')
            && names.iter().any(|path| !path.is_empty() && dir.join(path).exists())
    };
    let arguments = command.iter().skip(1).filter(|word| !word.starts_with('/'));
    arguments.flat_map(|word| word.split([' ', '='])).find(is_local)
}

pub(crate) fn assignment(word: &str) -> Option<(&str, &str)> {
    word.split_once('=').filter(|(name, _)| !name.contains(char::is_whitespace))
}

fn is_relative_path(word: &str, dir: &Path) -> bool {
    let path = Path::new(word);
    if word.is_empty() || path.is_absolute() {
        return false;
    }
    let found = dir.join(path);
    if found.exists() {
        // A bare directory name could also be a subcommand or a model's name.
        return found.is_file() || word.contains('/') || word == "." || word == "..";
    }
    // Accept the path of a file that does not exist yet, but not `org/model` or an inline shell
    // script.
    let is_explicit = path.starts_with(".") || path.starts_with("..");
    let has_directory = word.contains('/') && found.parent().is_some_and(Path::is_dir);
    (is_explicit || has_directory) && !word.contains(char::is_whitespace)
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;
    use ganglion_base::words::split;

    fn project() -> tempfile::TempDir {
        let dir = tempfile::tempdir().unwrap();
        std::fs::create_dir(dir.path().join("model")).unwrap();
        for name in ["miner.py", "run", "my notes", "model/w.bin"] {
            std::fs::write(dir.path().join(name), "").unwrap();
        }
        dir
    }

    #[test]
    fn relative_paths_become_absolute_and_other_words_stay() {
        let dir = project();
        for (command, expected) in [
            ("python3 miner.py 'my notes' other.py", "python3|D/miner.py|D/my notes|other.py"),
            ("run run", "run|D/run"),
            ("./run ./new model/new org/name", "D/run|D/new|D/model/new|org/name"),
            ("x --w=model/w.bin F=run --n=3 --e= ''", "x|--w=D/model/w.bin|F=D/run|--n=3|--e=|"),
            ("x model model/ . /bin/sh http://a/b", "x|model|D/model/|D|/bin/sh|http://a/b"),
            ("sh -c './run --w=miner.py'", "sh|-c|./run --w=miner.py"),
        ] {
            let found = make_absolute(&split(command).unwrap(), dir.path()).unwrap();
            assert_eq!(found.join("|").replace(dir.path().to_str().unwrap(), "D"), expected);
        }
    }

    #[test]
    fn arguments_that_may_depend_on_the_directory_are_found() {
        let dir = project();
        for (command, expected) in [
            ("python3 miner.py --size 0.5 --w=model/w.bin", None),
            ("python3 -m miner", Some("miner")),
            ("python3 -m model.serve", Some("model.serve")),
            ("x --weights=model", Some("model")),
            ("sh -c 'exec python3 miner.py'", Some("miner.py")),
        ] {
            let words = make_absolute(&split(command).unwrap(), dir.path()).unwrap();
            assert_eq!(ambiguous_argument(&words, dir.path()), expected, "{command}");
        }
    }

    #[test]
    fn a_tilde_is_expanded_in_words_and_values() {
        let words = split("~/run --w=~/w ~5 'cd ~/x' 'a b=~/c'").unwrap();
        let [run, weights] = ["~/run", "~/w"].map(|path| expand_text(path).unwrap());
        let expected = [&run, &format!("--w={weights}"), "~5", "cd ~/x", "a b=~/c"];
        assert_eq!(expand_home(&words).unwrap(), expected);
        assert!(run.starts_with('/'), "{run}");
        assert_matches!(expand_home(&["~other/run".into()]), Err(PathError::OtherUser(_)));
    }
}
