//! Parses `ganglion.toml`, which describes a package and the commands that start its programs.

use std::path::Path;

use ganglion_base::document::{Field, Found, Notes, Problems, Section, take};
use ganglion_base::files::{self, FileError};
use ganglion_base::text;
use ganglion_base::words::{self, WordsError};
use ganglion_types::Role;

use super::PackageError;

/// Name of the file at the root of a project and of its package.
pub const FILE_NAME: &str = "ganglion.toml";
/// The input that nodes show in place of a private one.
pub const SAMPLE_FILE: &str = "sample.json";
const FILE_BYTES_MAX: u64 = 64 * 1024;
const DESCRIPTION_CHARS_MAX: usize = 1_000;
const LINKS_MAX: usize = 8;
const LINK_NAME_CHARS_MAX: usize = 40;
const URL_BYTES_MAX: usize = 512;
const COMMAND_BYTES_MAX: usize = 1_024;
const PATHS_MAX: usize = 64;

const fn field(key: &'static str, unit: &'static str, bounds: &'static str) -> Field {
    Field { key, unit, bounds, default: "", about: "", origin: "" }
}

const DESCRIPTION: Field = field("description", "a text", "at most 1,000 characters");
const LINKS: Field = field("links", "a table", "at most 8 lines such as source = \"https://...\"");
const VALIDATOR: Field = field("validator", "a command", "such as \"python3 validator.py\"");
const MINER: Field = field("miner", "a command", "such as \"python3 miner.py\"");
const RUNNER: Field = field("runner", "a command", "such as \"python3 runner.py\"");
const RUNNER_PATHS: Field = field("runner_paths", "a list of paths", "such as [\"helpers.py\"]");
const REQUIREMENTS: Field = field("requirements", "a path", "such as \"requirements.txt\"");
const PYTHON: Field = field("python", "a version", "such as \"3.12\" or \">=3.11\"");
const CONFINED: Field = field("confined", "a boolean", "true or false");
const PUBLIC_DATA: Field = field("public_data", "a path", "such as \"data\"");
const TEST_DATA_ID: Field =
    field("test_data_id", "a text", "as `ganglion dev --test-data` prints it");
const INCLUDE: Field = field("include", "a list of patterns", "such as [\"*.py\", \"data\"]");
const EXCLUDE: Field = field("exclude", "a list of patterns", "such as [\"tests\"]");

/// The contents of `ganglion.toml`. Paths are relative and stay inside the package. A command that
/// is not set is empty. In a package from the network, every text is untrusted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Project {
    /// A description of the subnet's purpose.
    pub description: Option<String>,
    /// Names and `https` URLs.
    pub links: Vec<(String, String)>,
    /// Command of the validators' worker.
    pub validator: Vec<String>,
    /// Command of a worker that miners may use.
    pub miner: Vec<String>,
    /// In a competition, the program that loads a submission.
    pub runner: Vec<String>,
    /// Paths that the runner may read in addition to the files in its command.
    pub runner_paths: Vec<String>,
    /// A requirements file for pip.
    pub requirements: Option<String>,
    /// The required Python version.
    pub python: Option<PythonVersion>,
    /// Whether the package declares that it runs confined.
    pub confined: bool,
    /// The packed stand-in for the test set that each validator brings.
    pub public_data: Option<String>,
    /// The id of the only test set that validators may use.
    pub test_data_id: Option<String>,
    pub(super) include: Vec<String>,
    pub(super) exclude: Vec<String>,
    /// A command that nodes run, but that can no longer be packed, with the reason.
    pub(super) ambiguous: Option<(&'static str, WordsError)>,
}

impl Project {
    /// Reads `ganglion.toml` in `dir`.
    ///
    /// # Errors
    /// If the file is missing or invalid.
    pub fn read(dir: &Path) -> Result<Self, PackageError> {
        let path = dir.join(FILE_NAME);
        match files::read_text(&path, FILE_BYTES_MAX) {
            Err(FileError::Missing { .. }) => Err(PackageError::NoProject(dir.into())),
            text => Ok(Self::parse(&path.display().to_string(), &text?)?),
        }
    }

    /// Parses `ganglion.toml`; `file` is its name for error messages.
    ///
    /// # Errors
    /// All problems in the file.
    pub fn parse(file: &str, text: &str) -> Result<Self, Problems> {
        let (document, mut notes) = Notes::parse(file, text)?;
        let mut root = Section::root(&document);
        let n = &mut notes;
        let default_include = || vec!["*.py".into(), "README.md".into()];
        let project = Self {
            description: root.read(n, &DESCRIPTION, description),
            links: root.read(n, &LINKS, links).unwrap_or_default(),
            validator: root.read(n, &VALIDATOR, command).unwrap_or_default(),
            miner: root.read(n, &MINER, command).unwrap_or_default(),
            runner: root.read(n, &RUNNER, command).unwrap_or_default(),
            runner_paths: root.read(n, &RUNNER_PATHS, paths).unwrap_or_default(),
            requirements: root.read(n, &REQUIREMENTS, |found| path(&take::text(found)?)),
            python: root.read(n, &PYTHON, python),
            confined: root.read(n, &CONFINED, take::boolean).unwrap_or_default(),
            public_data: root.read(n, &PUBLIC_DATA, public_path),
            test_data_id: root.read(n, &TEST_DATA_ID, data_id),
            include: root.read(n, &INCLUDE, includes).unwrap_or_else(default_include),
            exclude: root.read(n, &EXCLUDE, paths).unwrap_or_default(),
            ambiguous: [VALIDATOR.key, MINER.key, RUNNER.key]
                .into_iter()
                .find_map(|key| Some((key, words::split(document.get(key)?.as_str()?).err()?))),
        };
        root.finish(n);

        if project.public_data.is_some() && !project.confined {
            let hint = "Set confined = true, or the package's other programs could read the data.";
            n.broken(PUBLIC_DATA.key, "needs a confined package".into(), hint.into());
        }
        if project.test_data_id.is_some() && project.public_data.is_none() {
            n.broken(TEST_DATA_ID.key, "needs public_data".into(), "Name a stand-in.".into());
        }
        if notes.is_clean() { Ok(project) } else { Err(notes.into_problems(file)) }
    }

    /// Returns the worker's command for a role.
    #[must_use]
    pub fn worker(&self, role: Role) -> &[String] {
        match role {
            Role::Validator => &self.validator,
            Role::Miner => &self.miner,
        }
    }
}

/// A required version of Python 3.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct PythonVersion {
    /// The minor version, such as 12 for Python 3.12.
    pub minor: u8,
    /// Whether later versions are accepted.
    pub or_later: bool,
    /// The first of those that is not.
    pub below: Option<u8>,
}

impl PythonVersion {
    /// Returns whether Python 3 of this minor version meets the requirement.
    #[must_use]
    pub fn accepts(self, minor: u8) -> bool {
        let is_in_range = minor > self.minor && self.below.is_none_or(|below| minor < below);
        minor == self.minor || (self.or_later && is_in_range)
    }
}

impl std::fmt::Display for PythonVersion {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}3.{}", if self.or_later { ">=" } else { "" }, self.minor)?;
        self.below.map_or(Ok(()), |below| write!(f, ",<3.{below}"))
    }
}

/// A workspace names its stored environments by this text, so it must not change.
impl std::fmt::Debug for PythonVersion {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { minor, or_later, .. } = self;
        write!(f, "PythonVersion {{ minor: {minor}, or_later: {or_later} }}")
    }
}

fn python(found: &Found<'_>) -> Result<PythonVersion, String> {
    let Some(text) = found.as_str().map(str::trim) else {
        // TOML reads 3.10 as 3.1, so the number is no basis for a suggestion.
        return Err(python_rule("must be a version in quotes", ""));
    };
    let minor_of = |version: &str| version.trim().strip_prefix("3.")?.parse::<u8>().ok();
    let read = || {
        let Some(range) = text.strip_prefix(">=") else {
            let minor = minor_of(text.strip_prefix("==").unwrap_or(text))?;
            return Some(PythonVersion { minor, or_later: false, below: None });
        };
        let Some((lower, upper)) = range.split_once(',') else {
            return Some(PythonVersion { minor: minor_of(range)?, or_later: true, below: None });
        };
        let minor = minor_of(lower)?;
        let below = minor_of(upper.trim().strip_prefix('<')?)?;
        (below > minor).then_some(PythonVersion { minor, or_later: true, below: Some(below) })
    };
    read().ok_or_else(|| python_rule(unsupported_part(text), text))
}

/// Names what is wrong with a requirement. Forms such as `~=3.11` are not accepted, because they add
/// nothing, and nodes of 0.7.0 could not read the package.
fn unsupported_part(text: &str) -> &'static str {
    let version = text.trim_start_matches(['>', '=', ' ']);
    if text.contains(['<', ',', '!']) {
        "can have an upper bound only in the form \">=3.11,<3.15\""
    } else if text.starts_with(['~', '^', '>', '=']) && !matches!(text.get(..2), Some(">=" | "=="))
    {
        "cannot have an operator other than >= or =="
    } else if version.starts_with("3.") && version.split('.').count() > 2 {
        "cannot have a patch version or a wildcard"
    } else {
        "must be a minor version of Python 3"
    }
}

/// Adds to `rule` the accepted forms of the lowest version that `text` allows.
fn python_rule(rule: &str, text: &str) -> String {
    let lower_bounds = text.split(',').filter(|condition| !condition.contains(['<', '!']));
    let versions =
        lower_bounds.flat_map(|bound| bound.split(|c: char| !c.is_ascii_digit() && c != '.'));
    let minors = versions
        .filter_map(|version| version.strip_prefix("3.")?.split('.').next()?.parse::<u8>().ok());

    match minors.min() {
        Some(minor) => format!("{rule}: write \"3.{minor}\" or \">=3.{minor}\""),
        None => format!("{rule}: write it like \"3.12\" or \">=3.11\""),
    }
}

fn public_path(found: &Found<'_>) -> Result<String, String> {
    path(&take::text(found)?).map_err(|rule| {
        format!("{rule}. It is published: keep a private set outside, and name it with --test-data")
    })
}

fn data_id(found: &Found<'_>) -> Result<String, String> {
    let id = take::text(found)?.trim().to_lowercase();
    let is_id = id.len() == 16 && id.chars().all(|c| c.is_ascii_hexdigit());
    if is_id { Ok(id) } else { Err("must be 16 hexadecimal digits".into()) }
}

fn description(found: &Found<'_>) -> Result<String, String> {
    let text = take::text(found)?.trim().to_owned();
    if text.chars().count() > DESCRIPTION_CHARS_MAX {
        return Err(format!("must be at most {DESCRIPTION_CHARS_MAX} characters"));
    }
    Ok(text)
}

fn links(found: &Found<'_>) -> Result<Vec<(String, String)>, String> {
    let table = found.as_table_like().ok_or("must be a table")?;
    if table.len() > LINKS_MAX {
        return Err(format!("must have at most {LINKS_MAX} links"));
    }
    let is_url = |url: &&str| {
        url.strip_prefix("https://").is_some_and(|rest| !rest.is_empty())
            && url.len() <= URL_BYTES_MAX
            && !url.contains(|c: char| c.is_whitespace() || text::is_unsafe(c))
    };
    let link = |(name, item): (&str, &toml_edit::Item)| {
        if !(1..=LINK_NAME_CHARS_MAX).contains(&name.chars().count()) {
            return Err(format!("a link's name must be 1 to {LINK_NAME_CHARS_MAX} characters"));
        }
        let url = item.as_str().filter(is_url).ok_or_else(|| {
            format!(
                "{name} must be an https URL of at most {URL_BYTES_MAX} bytes. Other fields \
                 belong above [links]"
            )
        })?;
        Ok((name.to_owned(), url.to_owned()))
    };
    table.iter().map(link).collect()
}

/// Reads a command, given as one line or as a list of arguments.
fn command(found: &Found<'_>) -> Result<Vec<String>, String> {
    let words = match found.as_str() {
        Some(line) => words::split_stored(line).map_err(|error| error.to_string())?,
        None => take::texts(found).map_err(|_| "must be a command line in quotes")?,
    };
    if words.first().is_none_or(String::is_empty) {
        return Err("must name a program".into());
    }
    if words.iter().map(|word| word.len() + 1).sum::<usize>() > COMMAND_BYTES_MAX {
        return Err(format!("must be at most {COMMAND_BYTES_MAX} bytes"));
    }
    if words.iter().any(|word| word.contains(text::is_unsafe)) {
        return Err("must not contain control characters".into());
    }
    Ok(words)
}

fn paths(found: &Found<'_>) -> Result<Vec<String>, String> {
    let texts = take::texts(found)?;
    if texts.len() > PATHS_MAX {
        return Err(format!("must have at most {PATHS_MAX} entries"));
    }
    texts.iter().map(|text| path(text)).collect()
}

/// Like [`paths`], but keeps a leading `./`, which anchors a pattern. An `exclude` is never anchored
/// by it, because that would publish more.
fn includes(found: &Found<'_>) -> Result<Vec<String>, String> {
    let anchored = |(text, path): (String, String)| {
        if text.starts_with("./") { format!("./{path}") } else { path }
    };
    Ok(take::texts(found)?.into_iter().zip(paths(found)?).map(anchored).collect())
}

/// Validates a path inside the project, and strips a leading `./` and a trailing `/`.
pub(super) fn path(text: &str) -> Result<String, String> {
    let path = text.strip_prefix("./").unwrap_or(text);
    let path = path.strip_suffix('/').unwrap_or(path);
    let is_inside = path.split('/').all(|part| !matches!(part, "" | "." | ".."));
    if is_inside && !path.contains(|c| text::is_unsafe(c) || c == '\\') {
        return Ok(path.to_owned());
    }
    Err("must be a relative path inside the project, with `/` and without `..`".into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_are_lines_or_lists_and_links_keep_their_order() {
        let text = "description = ' Forecasts '\nvalidator = \"python3 'my v.py'\"\n\
                    miner = ['./m', '--fast']\nrequirements = './r.txt'\n\
                    [links]\nsource = 'https://b.example'\nchat = 'https://a.example'\n";
        let project = Project::parse(FILE_NAME, text).unwrap();
        assert_eq!(project.worker(Role::Validator), ["python3", "my v.py"]);
        assert_eq!(project.worker(Role::Miner), ["./m", "--fast"]);
        assert_eq!(project.description.as_deref(), Some("Forecasts"));
        assert_eq!(project.requirements.as_deref(), Some("r.txt"));
        assert_eq!(project.links[0], ("source".into(), "https://b.example".into()));
    }

    #[test]
    fn a_range_of_python_versions_excludes_its_upper_bound() {
        let python = Project::parse(FILE_NAME, "python = '>=3.11, <3.14'").unwrap().python.unwrap();
        assert_eq!(Vec::from_iter((9..20).filter(|minor| python.accepts(*minor))), [11, 12, 13]);
        assert_eq!(python.to_string(), ">=3.11,<3.14");
        assert_eq!(format!("{python:?}"), "PythonVersion { minor: 11, or_later: true }");
    }

    #[test]
    fn a_python_requirement_is_refused_with_its_unsupported_part_and_a_replacement() {
        for (value, part, replacement) in [
            ("'>=3.10,<=3.13'", "upper bound", r#"write "3.10" or ">=3.10""#),
            ("'>=3.10,<3.10'", "upper bound", r#"write "3.10" or ">=3.10""#),
            ("'<3.10'", "upper bound", "write it like"),
            ("'3.11.7'", "patch version", r#"write "3.11""#),
            ("'>=3.11.7'", "patch version", r#"">=3.11""#),
            ("'3.11.*'", "wildcard", r#"write "3.11""#),
            ("'~=3.11'", "operator", r#"write "3.11""#),
            ("'^3.10'", "operator", r#"">=3.10""#),
            ("'>3.9'", "operator", r#"">=3.9""#),
            ("'2.7'", "Python 3", "write it like"),
            ("''", "Python 3", "write it like"),
            ("3.10", "in quotes", "write it like"),
        ] {
            let text = format!("python = {value}");
            let problems = Project::parse(FILE_NAME, &text).unwrap_err().to_string();
            assert!(problems.contains(part) && problems.contains(replacement), "{problems}");
            assert_eq!(problems.contains("in quotes"), value == "3.10", "{problems}");
        }
    }

    #[test]
    fn invalid_fields_are_reported_with_their_rule() {
        for (text, rule) in [
            ("valdator = 'x'", "valdator: is not a known field"),
            ("validator = ''", "must name a program"),
            ("python = 3.10", "a version in quotes"),
            ("python = '<3.13,>=3.9.2'", r#""3.9" or ">=3.9""#),
            ("public_data = 'data'", "needs a confined package"),
            ("public_data = '../data'", "inside the project"),
            ("test_data_id = '7c1e'", "16 hexadecimal digits"),
            ("test_data_id = '0123456789abcdef'", "needs public_data"),
            ("validator = 3", "must be a command line"),
            ("miner = \"a 'b\"", "unclosed quote"),
            ("miner = \"a\\u001b[2J\"", "control characters"),
            ("requirements = '../r.txt'", "inside the project"),
            ("runner_paths = ['/etc']", "inside the project"),
            ("[links]\nhome = 'javascript:alert(1)'", "home must be an https URL"),
            ("[links]\nminer = 'python3 miner.py'", "belong above [links]"),
            (&format!("description = '{}'", "x".repeat(1_001)), "at most 1000 characters"),
        ] {
            let problems = Project::parse(FILE_NAME, text).unwrap_err().to_string();
            assert!(problems.contains(rule), "{text}: {problems}");
        }
    }
}
