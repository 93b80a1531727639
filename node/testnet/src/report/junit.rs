//! Renders a run's checks as `JUnit` XML.

use super::markup::escape;

/// The text by which a later run recognises a file that it may replace.
pub(super) const START: &str = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites ";

/// One check of a run: an assertion, an event, or all built-in checks.
#[derive(Debug)]
pub(crate) struct Case {
    group: &'static str,
    name: String,
    pub(crate) failures: Vec<String>,
}

impl Case {
    pub(crate) fn new(
        group: &'static str,
        name: &str,
        failures: impl IntoIterator<Item = String>,
    ) -> Self {
        Self { group, name: name.into(), failures: failures.into_iter().collect() }
    }
}

/// Renders one suite. `output` is the report as text.
pub(super) fn render(title: &str, cases: &[Case], seconds: f64, output: &str) -> String {
    let title = escape(title);
    let failed = cases.iter().filter(|case| !case.failures.is_empty()).count();
    let totals =
        format!(r#"tests="{}" failures="{failed}" errors="0" time="{seconds:.3}""#, cases.len());
    let mut xml = format!("{START}{totals}>\n  <testsuite name=\"{title}\" {totals}>\n");

    for Case { group, name, failures } in cases {
        xml += &format!(r#"    <testcase classname="{title}: {group}" name="{}""#, escape(name));
        xml += &match failures.first() {
            None => "/>\n".into(),
            Some(first) => format!(
                ">\n      <failure message=\"{}\">{}</failure>\n    </testcase>\n",
                escape(first),
                escape(&failures.join("\n"))
            ),
        };
    }

    xml + &format!(
        "    <system-out>{}</system-out>\n  </testsuite>\n</testsuites>\n",
        escape(output)
    )
}
