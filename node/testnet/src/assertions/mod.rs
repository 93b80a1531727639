//! `[[assert]]`: conditions in a testnet file that a run must meet.
//!
//! This module parses them and validates them against the node list; [`super::measure`] computes
//! the values.

mod work;

use std::fmt;

use ganglion_base::document::{Field, Found, Notes, Section, nearest, take};
use ganglion_config::manifest::TRACK;
use toml_edit::Value;

pub use self::work::WorkMetric;
use super::behaviour::Behaviour;
use super::measure::{Metric, Scope};
use super::spec::{NodeSpec, Role, did_you_mean, field};

/// Maximum number of assertions in one file.
const ASSERTIONS_MAX: usize = 200;
const REMOVE_SELECTION: &str = "Remove role, node, behaviour and model.";

/// A condition that a run must meet.
#[derive(Clone, Debug, PartialEq)]
pub struct Assertion {
    /// The assertion's name, unique within the file.
    pub name: String,
    /// The metric to measure.
    pub metric: Metric,
    /// The only code that the metrics `problems` and `notices` count.
    pub code: Option<&'static str>,
    /// The track of the metric `track_pay`.
    pub track: Option<String>,
    /// The nodes to measure, and how their values are aggregated.
    pub subject: Subject,
    /// The comparison operator.
    pub comparison: Comparison,
    /// The right-hand side of the comparison.
    pub against: Against,
    /// The epochs to measure.
    pub epochs: Epochs,
    /// Line number in the testnet file.
    pub line: usize,
}

/// A selection of nodes, and how their values are aggregated.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Subject {
    /// Selects only nodes with this role.
    pub role: Option<Role>,
    /// Selects only the node with this name.
    pub node: Option<String>,
    /// Selects only nodes with this behaviour.
    pub behaviour: Option<String>,
    /// Selects only nodes that run this model.
    pub model: Option<String>,
    /// How the selected nodes' values are aggregated.
    pub of: Of,
}

impl Subject {
    /// Returns whether nothing narrows the selection.
    const fn selects_all(&self) -> bool {
        let Self { role, node, behaviour, model, of: _ } = self;
        role.is_none() && node.is_none() && behaviour.is_none() && model.is_none()
    }

    /// Returns whether a node with these properties is selected.
    #[must_use]
    pub fn selects(&self, name: &str, role: Role, behaviour: Behaviour, model: &str) -> bool {
        let word =
            |wanted: &Option<String>, is: &str| wanted.as_ref().is_none_or(|text| text == is);
        self.role.is_none_or(|wanted| wanted == role)
            && word(&self.node, name)
            && word(&self.behaviour, behaviour.name())
            && word(&self.model, model)
    }
}

impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let words = [
            self.node.as_deref(),
            self.behaviour.as_deref(),
            self.model.as_deref(),
            self.role.map(Role::name),
        ];
        let words: Vec<&str> = words.into_iter().flatten().collect();
        match (self.of, self.selects_all()) {
            (Of::Mean, true) => f.write_str("all"),
            (Of::Mean, false) => f.write_str(&words.join(" ")),
            (of, true) => f.write_str(of.name()),
            (of, false) => write!(f, "{} {}", of.name(), words.join(" ")),
        }
    }
}

/// How several values are aggregated before they are compared.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Of {
    /// The mean of the values.
    #[default]
    Mean,
    /// Every value must pass the comparison.
    Each,
    /// At least one value must pass the comparison.
    Any,
    /// The sum of the values.
    Sum,
    /// The smallest value.
    Min,
    /// The largest value.
    Max,
}

impl Of {
    const ALL: [Self; 6] = [Self::Mean, Self::Each, Self::Any, Self::Sum, Self::Min, Self::Max];

    /// Returns the name used in testnet files.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Mean => "mean",
            Self::Each => "each",
            Self::Any => "any",
            Self::Sum => "sum",
            Self::Min => "min",
            Self::Max => "max",
        }
    }
}

/// A comparison operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Comparison {
    /// `>=`
    AtLeast,
    /// `<=`
    AtMost,
    /// `>`
    Above,
    /// `<`
    Below,
    /// `==`, with a tolerance of 1e-9 (relative, for magnitudes above 1).
    Equal,
}

impl Comparison {
    const ALL: [Self; 5] = [Self::AtLeast, Self::AtMost, Self::Above, Self::Below, Self::Equal];

    /// Returns the operator's symbol.
    #[must_use]
    pub const fn sign(self) -> &'static str {
        match self {
            Self::AtLeast => ">=",
            Self::AtMost => "<=",
            Self::Above => ">",
            Self::Below => "<",
            Self::Equal => "==",
        }
    }

    /// Returns whether `value` passes the comparison with `against`.
    #[must_use]
    pub fn passes(self, value: f64, against: f64) -> bool {
        match self {
            Self::AtLeast => value >= against,
            Self::AtMost => value <= against,
            Self::Above => value > against,
            Self::Below => value < against,
            Self::Equal => self.distance(value, against) <= 1e-9 * against.abs().max(1.0),
        }
    }

    /// Returns the margin by which `value` fails the comparison. Larger is worse.
    #[must_use]
    pub fn distance(self, value: f64, against: f64) -> f64 {
        match self {
            Self::AtLeast | Self::Above => against - value,
            Self::AtMost | Self::Below => value - against,
            Self::Equal => (value - against).abs(),
        }
    }
}

/// The right-hand side of an assertion's comparison.
#[derive(Clone, Debug, PartialEq)]
pub enum Against {
    /// A constant.
    Number(f64),
    /// The same metric for another selection of nodes, multiplied by a factor.
    Other {
        /// The nodes to compare with.
        subject: Subject,
        /// Multiplier for those nodes' aggregated value.
        factor: f64,
    },
}

/// The epochs of a run that an assertion covers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Epochs {
    /// All epochs.
    #[default]
    All,
    /// Only the last epoch.
    Last,
    /// An inclusive range of epochs.
    Range(u64, u64),
}

impl Epochs {
    /// Returns the first and last selected epoch in a run of `wanted` epochs.
    #[must_use]
    pub const fn of(self, wanted: u64) -> (u64, u64) {
        match self {
            Self::All => (1, wanted),
            Self::Last => (wanted, wanted),
            Self::Range(first, last) => (first, last),
        }
    }

    /// Returns the minimum run length that includes the selected epochs.
    #[must_use]
    pub const fn needs(self) -> u64 {
        match self {
            Self::All | Self::Last => 1,
            Self::Range(_, last) => last,
        }
    }
}

const NAME: Field = field!("name", "text", "1 to 80 characters", "", "The name of the assertion.");
const METRIC: Field =
    field!("metric", "word", "a metric of docs/TESTNET.md", "", "The metric to check.");
const ROLE: Field =
    field!("role", "word", "bootnode, validator, miner or observer", "", "Only nodes of a role.");
const NODE: Field = field!("node", "word", "the name of a node", "", "Only this node.");
const BEHAVIOUR: Field =
    field!("behaviour", "word", "the behaviour of a node", "", "Only nodes with this behaviour.");
const MODEL: Field =
    field!("model", "text", "the model of a miner", "", "Only miners with this model.");
const OF: Field = field!(
    "of",
    "word",
    "mean, each, any, sum, min or max",
    "\"mean\"",
    "How the values of several nodes are combined."
);
const COMPARISON: Field = field!(
    "comparison",
    "operator in quotes",
    ">=, <=, >, < or ==",
    "",
    "The comparison operator."
);
const AGAINST: Field = field!(
    "against",
    "a number, or a table such as { behaviour = \"honest\", factor = 0.9 }",
    "any",
    "",
    "The value to compare with."
);
const FACTOR: Field =
    field!("factor", "number", "any", "1.0", "Multiplies the value to compare with.");
const EPOCHS: Field =
    field!("epochs", "text", "\"all\", \"last\" or \"5..30\"", "\"all\"", "The epochs to measure.");

/// Parses every `[[assert]]` table. Node selections are validated later, once all nodes are known.
pub(crate) fn read(notes: &mut Notes, root: &mut Section<'_>) -> Vec<Assertion> {
    let mut all = Vec::new();
    for (index, (_, mut table)) in root.tables(notes, "assert").into_iter().enumerate() {
        all.extend(read_one(notes, &mut table, index));
        table.finish(notes);
    }
    for (index, assertion) in all.iter().enumerate() {
        if all.iter().take(index).any(|earlier: &Assertion| earlier.name == assertion.name) {
            let rule = format!("duplicate assertion name {:?}", assertion.name);
            notes.problem(assertion.line, "assert", None, rule, "Choose another name.".into());
        }
    }
    if all.len() > ASSERTIONS_MAX {
        let rule = format!("too many assertions: {}, the limit is {ASSERTIONS_MAX}", all.len());
        notes.broken("assert", rule, "Move some assertions to another testnet file.".into());
    }
    all
}

fn read_one(notes: &mut Notes, table: &mut Section<'_>, index: usize) -> Option<Assertion> {
    let line = notes.line_of(&format!("assert[{index}]"));
    let name = table.require(notes, &NAME, |found| {
        let name = take::text(found)?;
        let fits = !name.trim().is_empty() && name.chars().count() <= 80;
        if fits && !name.chars().any(char::is_control) {
            Ok(name)
        } else {
            Err("must be 1 to 80 characters of text".into())
        }
    });
    let epochs = table.read(notes, &EPOCHS, read_epochs).unwrap_or_default();

    let halt = table.read(notes, &work::HALT, |found| match found.as_str() {
        Some("ends") => Ok(WorkMetric::Halts { ended: true }),
        Some("lasts") => Ok(WorkMetric::Halts { ended: false }),
        _ => Err("must be ends or lasts".into()),
    });
    let rule = if halt.is_some() || notes.has_problem(&format!("assert[{index}].halt")) {
        Rule {
            metric: Metric::Work(halt?),
            code: None,
            subject: Subject::default(),
            comparison: Comparison::AtLeast,
            against: Against::Number(1.0),
        }
    } else {
        read_rule(notes, table, index)?
    };

    let Rule { metric, code, subject, comparison, against } = rule;
    let needs_track = metric == Metric::Work(WorkMetric::TrackPay);
    let track = needs_track.then(|| table.require(notes, &TRACK, take::text)).flatten();
    Some(Assertion { name: name?, metric, code, track, subject, comparison, against, epochs, line })
}

/// The comparison that an assertion makes.
struct Rule {
    metric: Metric,
    code: Option<&'static str>,
    subject: Subject,
    comparison: Comparison,
    against: Against,
}

fn read_rule(notes: &mut Notes, table: &mut Section<'_>, index: usize) -> Option<Rule> {
    let metric = table.require(notes, &METRIC, read_metric);
    let usual_of = metric.map_or(Of::Mean, Metric::usual_of);
    let code = work::read_code(notes, table, metric.and_then(Metric::of_work));
    let comparison = table.require(notes, &COMPARISON, |found| {
        let sign = take::text(found)?;
        let known = Comparison::ALL.into_iter().find(|comparison| comparison.sign() == sign);
        known.ok_or_else(|| "must be >=, <=, >, < or ==".to_owned())
    });

    let subject = read_subject(notes, table, usual_of);
    let against = if table.is_table("against") {
        let mut other = table.table(notes, "against");
        let subject = read_subject(notes, &mut other, usual_of);
        let factor = other.read(notes, &FACTOR, read_number).unwrap_or(1.0);
        other.finish(notes);
        let at = format!("assert[{index}].against");
        if subject.selects_all() {
            let rule = "selects no nodes to compare with".to_owned();
            let hint = "Add role, node, behaviour or model, or write a number.".to_owned();
            notes.broken(&at, rule, hint);
        }
        if matches!(subject.of, Of::Each | Of::Any) {
            let rule = "must yield a single value".to_owned();
            notes.broken(&format!("{at}.of"), rule, "Use mean, sum, min or max.".into());
        }
        Some(Against::Other { subject, factor })
    } else {
        table.require(notes, &AGAINST, read_number).map(Against::Number)
    };
    Some(Rule { metric: metric?, code, subject, comparison: comparison?, against: against? })
}

fn read_metric(found: &Found<'_>) -> Result<Metric, String> {
    let word = take::text(found)?;
    if word.starts_with("halt") {
        return Err("to expect a halt, write halt = \"ends\" or \"lasts\" in place of metric, \
                    comparison and against"
            .into());
    }

    let all = || Metric::OF_LEDGER.into_iter().chain(WorkMetric::NAMED.map(Metric::Work));
    let names: Vec<_> = all().map(Metric::name).collect();
    all().find(|metric| metric.name() == word).ok_or_else(|| unknown("metric", &word, &names))
}

fn unknown(what: &str, word: &str, known: &[&str]) -> String {
    match nearest(word, known.iter().copied()) {
        Some(closest) => format!("unknown {what}; did you mean {closest}?"),
        None => format!("unknown {what}; expected one of {}", known.join(", ")),
    }
}

fn read_subject(notes: &mut Notes, table: &mut Section<'_>, usual_of: Of) -> Subject {
    let role = table.read(notes, &ROLE, Role::take);
    let node = table.read(notes, &NODE, take::text);
    let behaviour = table.read(notes, &BEHAVIOUR, |found| {
        let word = take::text(found)?;
        let rule = || format!("must be one of {}", Behaviour::names());
        Behaviour::named(&word).map(|_| word).ok_or_else(rule)
    });
    let model = table.read(notes, &MODEL, take::text);
    let of = table.read(notes, &OF, |found| {
        let word = take::text(found)?;
        let known = Of::ALL.into_iter().find(|of| of.name() == word);
        known.ok_or_else(|| "must be mean, each, any, sum, min or max".to_owned())
    });
    let of = of.unwrap_or(usual_of);
    Subject { role, node, behaviour, model, of }
}

fn read_number(found: &Found<'_>) -> Result<f64, String> {
    let number = match found.as_value() {
        Some(Value::Float(number)) => Some(*number.value()),
        Some(Value::Integer(number)) => i32::try_from(*number.value()).ok().map(f64::from),
        _ => None,
    };
    number.filter(|number| number.is_finite()).ok_or_else(|| "must be a number".into())
}

pub(crate) fn read_epochs(found: &Found<'_>) -> Result<Epochs, String> {
    let rule = || "must be \"all\", \"last\" or a range such as \"5..30\"".to_owned();
    let text = take::text(found)?;
    match text.as_str() {
        "all" => Ok(Epochs::All),
        "last" => Ok(Epochs::Last),
        range => {
            let (first, last) = range.split_once("..").ok_or_else(rule)?;
            let (first, last) =
                first.trim().parse().ok().zip(last.trim().parse().ok()).ok_or_else(rule)?;
            if first == 0 || last < first {
                return Err("must start at epoch 1 or later and not end before it starts".into());
            }
            Ok(Epochs::Range(first, last))
        }
    }
}

/// Checks that every assertion selects at least one node to which its metric applies. The
/// `reserved` uids can be selected only by name.
pub(crate) fn check_selections(
    notes: &mut Notes,
    assertions: &[Assertion],
    nodes: &[NodeSpec],
    reserved: &[NodeSpec],
) {
    let all = [nodes, reserved].concat();
    for assertion in assertions {
        let mut check = |subject: &Subject, at| {
            check_subject(
                notes,
                assertion,
                subject,
                at,
                if subject.node.is_some() { &all } else { nodes },
            );
        };
        check(&assertion.subject, "");
        if let Against::Other { subject, .. } = &assertion.against {
            check(subject, "against.");
        }
    }
}

fn check_subject(
    notes: &mut Notes,
    assertion: &Assertion,
    subject: &Subject,
    at: &str,
    nodes: &[NodeSpec],
) {
    let metric = assertion.metric.name();
    let scope = assertion.metric.scope();
    let mut report = |key: &str, rule: String, hint: String| {
        let field = format!("assert {:?}: {at}{key}", assertion.name);
        notes.problem(assertion.line, &field, None, rule, hint);
    };

    if scope == Scope::Subnet {
        if !subject.selects_all() {
            let rule = format!("{metric} is a metric of the whole subnet");
            report("metric", rule, REMOVE_SELECTION.into());
        }
        return;
    }

    let names = || nodes.iter().map(|node| node.name.as_str());
    if let Some(name) = subject.node.as_deref().filter(|name| !names().any(|known| known == *name))
    {
        return report("node", format!("there is no node {name:?}"), did_you_mean(name, names()));
    }

    let models = || nodes.iter().filter_map(|node| node.model.as_ref());
    if let Some(model) = &subject.model
        && !models().any(|it| it.verbatim() == *model)
    {
        let shown: Vec<String> = models().map(ToString::to_string).collect();
        let hint = did_you_mean(model, shown.iter().map(String::as_str));
        return report("model", format!("no miner runs {model:?}"), hint);
    }

    let is_selected = |node: &&NodeSpec| {
        let model = node.model.as_ref().map_or_default(super::spec::Model::verbatim);
        subject.selects(&node.name, node.role, node.behaviour, &model)
    };
    let selected: Vec<&NodeSpec> = nodes.iter().filter(is_selected).collect();
    if selected.is_empty() {
        let rule = format!("no node matches {subject}");
        report("behaviour", rule, "Add a matching node, or change the selection.".into());
    } else if !selected.iter().any(|node| scope.includes(node.role)) {
        let rule = format!("{metric} is a metric of {}", scope.name());
        let what = selected.first().map_or_default(|node| node.role.name());
        report("metric", rule, format!("Select such nodes; the current selection is a {what}."));
    }
}

#[cfg(test)]
mod tests;
