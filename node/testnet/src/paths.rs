//! Resolves relative paths in worker commands.

use std::path::Path;

/// Makes absolute every word of `command` that names an existing path in `dir`. Other words are
/// unchanged, and are looked up in `PATH` or the working directory when the worker starts.
#[must_use]
pub fn resolve(command: &[String], dir: &Path) -> Vec<String> {
    let word = |(index, word): (usize, &String)| {
        // A bare program name is looked up in PATH, as in a shell; a bare argument may be a script.
        let is_script = index > 0 && dir.join(word).is_file();
        if (is_script || looks_like_path(word))
            && let Some(path) = absolute(word, dir)
        {
            return path;
        }
        if let Some((name, value)) = word.split_once('=')
            && looks_like_path(value)
            && let Some(path) = absolute(value, dir)
        {
            return format!("{name}={path}");
        }
        word.clone()
    };
    command.iter().enumerate().map(word).collect()
}

/// Returns the part of `path` below `dir`, unless it leaves `dir` again.
pub(crate) fn within<'a>(path: &'a str, dir: &Path) -> Option<&'a Path> {
    Path::new(path).strip_prefix(dir).ok().filter(|rest| !rest.starts_with(".."))
}

fn looks_like_path(word: &str) -> bool {
    word.contains(['.', '/']) && word.contains(|c| c != '.')
}

/// Returns the absolute form of a relative path that exists in `dir`. Symlinks are not resolved,
/// since that would bypass a Python virtual environment.
fn absolute(word: &str, dir: &Path) -> Option<String> {
    let path = dir.join(word);
    if Path::new(word).is_absolute() || !path.exists() {
        return None;
    }
    std::path::absolute(path).ok()?.into_os_string().into_string().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resolves_only_paths_that_exist_in_the_directory() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::create_dir(dir.path().join("model")).unwrap();
        for name in ["miner.py", "run", "model/w.bin"] {
            std::fs::write(dir.path().join(name), "").unwrap();
        }
        for (command, resolved) in [
            ("python3 miner.py other.py", "python3 DIR/miner.py other.py"),
            ("run run", "run DIR/run"),
            ("./run --model model . /bin/sh", "DIR/run --model model . /bin/sh"),
            (
                "env W=model/w.bin N=run x --w=./model",
                "env W=DIR/model/w.bin N=run x --w=DIR/model",
            ),
        ] {
            let words: Vec<String> = command.split(' ').map(Into::into).collect();
            let found = resolve(&words, dir.path()).join(" ");
            assert_eq!(found.replace(dir.path().to_str().unwrap(), "DIR"), resolved);
        }
    }
}
