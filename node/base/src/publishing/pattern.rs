//! Glob matching for a package's `include` and `exclude` lists.

use globset::{GlobBuilder, GlobSet, GlobSetBuilder};

/// A list of globs, in which only `*` and `**` are special.
///
/// A pattern without `/` matches a name at any depth. Any other, such as `./data`, is anchored at the
/// root. If a directory matches, so does everything in it.
#[derive(Clone, Debug)]
pub struct Patterns(GlobSet);

impl Patterns {
    /// Compiles the patterns.
    ///
    /// # Errors
    /// If they are too large.
    pub fn new(
        patterns: impl IntoIterator<Item = impl AsRef<str>>,
    ) -> Result<Self, globset::Error> {
        Self::of_globs(patterns.into_iter().map(|pattern| {
            let pattern = pattern.as_ref();
            let depth = if pattern.contains('/') { "" } else { "**/" };
            let literals = pattern.trim_start_matches("./").split('*').map(globset::escape);
            let glob = literals.collect::<Vec<_>>().join("*").replace('\\', r"\\");
            format!("{depth}{glob}")
        }))
    }

    /// Compiles globs that are anchored at the root, and in which `?`, `[a-z]` and `\` are special too.
    ///
    /// # Errors
    /// If one is invalid, or they are too large.
    pub fn of_globs(globs: impl IntoIterator<Item = String>) -> Result<Self, globset::Error> {
        let mut set = GlobSetBuilder::new();
        for glob in globs.into_iter().flat_map(|glob| [glob.clone(), format!("{glob}/**")]) {
            set.add(GlobBuilder::new(&glob).literal_separator(true).build()?);
        }
        set.build().map(Self)
    }

    /// Returns whether any of the patterns matches `path`.
    #[must_use]
    pub fn matches(&self, path: &str) -> bool {
        self.0.is_match(path)
    }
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
            ("./data", "data/a", true),
            ("./data", "private/data/a", false),
            ("./*.py", "a/b.py", false),
            ("a**b", "a/b", false),
            ("a?[1]{x,y}", "a?[1]{x,y}", true),
            ("a?.csv", "a1.csv", false),
            (r"a\b", r"a\b", true),
        ] {
            assert_eq!(
                Patterns::new([pattern]).unwrap().matches(path),
                expected,
                "{pattern} {path}"
            );
        }
    }
}
