//! Glob matching for a package's `include` and `exclude` lists.

/// Returns whether `path` matches the glob. A pattern without `/` matches a name at any depth; any
/// other is anchored at the root. `**` matches any number of directories. If a directory matches,
/// so does everything in it.
#[must_use]
pub fn matches_pattern(pattern: &str, path: &str) -> bool {
    let names: Vec<&str> = path.split('/').collect();
    match pattern.split('/').collect::<Vec<_>>()[..] {
        [name] => matches_from(&["**", name], &names),
        ref parts => matches_from(parts, &names),
    }
}

fn matches_from(parts: &[&str], names: &[&str]) -> bool {
    match (parts, names) {
        ([], _) => true,
        (["**", rest @ ..], _) => (0..names.len()).any(|at| matches_from(rest, &names[at..])),
        ([part, rest @ ..], [name, below @ ..]) => {
            matches_name(part, name) && matches_from(rest, below)
        }
        (_, []) => false,
    }
}

/// Matches one path component against a pattern in which `*` matches any characters.
pub(super) fn matches_name(pattern: &str, name: &str) -> bool {
    let Some((first, others)) = pattern.split_once('*') else { return pattern == name };
    let (middle, last) = others.rsplit_once('*').unwrap_or(("", others));
    let Some(rest) = name.strip_prefix(first).and_then(|rest| rest.strip_suffix(last)) else {
        return false;
    };
    middle.split('*').try_fold(rest, |rest, part| Some(rest.split_once(part)?.1)).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_match_names_anywhere_and_paths_from_the_top() {
        for (pattern, path, expected) in [
            ("*.py", "a/b.py", true),
            ("*.py", "a.pyc", false),
            ("data", "x/data/y", true),
            ("data/*.csv", "data/a.csv", true),
            ("data/*.csv", "x/data/a.csv", false),
            ("data/**/*.csv", "data/a.csv", true),
            ("data/**/*.csv", "data/a/b/c.csv", true),
            ("data/**/*.csv", "data/a", false),
            ("**/tests", "tests/t.py", true),
            ("data/**", "data/a/b", true),
            ("a*b*c", "abbc", true),
            ("ab*ba", "aba", false),
        ] {
            assert_eq!(matches_pattern(pattern, path), expected, "{pattern} {path}");
        }
    }
}
