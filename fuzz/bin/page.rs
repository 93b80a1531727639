//! Writes a Markdown summary of the results that `fuzz/run` recorded.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::Path;

/// One target's totals over all runs.
#[derive(Default)]
struct Totals {
    seconds: u64,
    executions: u64,
    edges: u64,
    found: u64,
    mebibytes: u64,
    crashes: u64,
}

#[derive(Default)]
struct Page {
    runs: Vec<String>,
    targets: BTreeMap<String, Totals>,
    loads: Vec<f64>,
}

impl Page {
    fn line(&mut self, line: &str) -> Option<()> {
        let mut words = line.split('\t');
        match words.next()? {
            "run" => {
                let (commit, processors) = (words.next()?, words.next()?);
                let (nice, command) = (words.next()?, words.next()?);
                self.runs.push(format!(
                    "nice -n {nice} {}\n  at commit {commit}, {processors} processors",
                    command.trim_end()
                ));
            }
            "target" => {
                let totals = self.targets.entry(words.next()?.to_owned()).or_default();
                let mut number = || words.next()?.parse::<u64>().ok();
                totals.seconds += number()?;
                totals.executions += number()?;
                totals.edges = totals.edges.max(number()?);
                totals.found += number()?;
                totals.mebibytes = totals.mebibytes.max(number()?);
                totals.crashes += number()?;
                self.loads.extend(words.filter_map(|load| load.parse::<f64>().ok()));
            }
            _ => return None,
        }
        Some(())
    }

    fn text(&self) -> String {
        let mut out = String::from(
            "# Fuzzing of every decoder\n\nMade by `fuzz/run page` from the lines that these runs left; \
             `docs/TESTING.md` describes the targets and their properties.\n\n```text\n",
        );
        for run in &self.runs {
            let _ = writeln!(out, "{run}");
        }
        let least = self.loads.iter().copied().fold(f64::INFINITY, f64::min);
        let most = self.loads.iter().copied().fold(0.0, f64::max);
        let _ = writeln!(
            out,
            "```\nLoad average {least:.2} to {most:.2}: other work shared the processors. One process at a time.\n"
        );
        out.push_str(
            "| target | bytes from | seconds | executions | per second | edges | new inputs | MiB at most | crashes |\n\
             |---|---|---|---|---|---|---|---|---|\n",
        );
        let mut all = Totals::default();
        for target in ganglion_fuzz::TARGETS {
            let none = Totals::default();
            let totals = self.targets.get(target.name).unwrap_or(&none);
            row(&mut out, &format!("`{}`", target.name), target.source, totals);
            all.seconds += totals.seconds;
            all.executions += totals.executions;
            all.edges = all.edges.max(totals.edges);
            all.found += totals.found;
            all.mebibytes = all.mebibytes.max(totals.mebibytes);
            all.crashes += totals.crashes;
        }
        row(&mut out, &format!("all {}", ganglion_fuzz::TARGETS.len()), "", &all);
        out.push_str(
            "\nEdges are places of the program that some input reached, libFuzzer's `cov`; new inputs are those that \
             reached more than the ones before. The sum of edges and memory is the largest of any target.\n",
        );
        out
    }
}

fn row(out: &mut String, name: &str, source: &str, totals: &Totals) {
    let rate = totals.executions / totals.seconds.max(1);
    let Totals { seconds, executions, edges, found, mebibytes, crashes } = totals;
    let _ = writeln!(
        out,
        "| {name} | {source} | {seconds} | {executions} | {rate} | {edges} | {found} | {mebibytes} | {crashes} |"
    );
}

fn main() -> std::io::Result<()> {
    let folder = std::env::args().nth(1).unwrap_or_else(|| "../target/fuzz/runs".into());
    let mut files: Vec<_> = std::fs::read_dir(Path::new(&folder))?
        .map(|entry| entry.map(|entry| entry.path()))
        .collect::<Result<_, _>>()?;
    // The file names start with the run's start time, so this sorts chronologically.
    files.sort();
    let mut page = Page::default();
    for file in files {
        for line in std::fs::read_to_string(&file)?.lines() {
            if page.line(line).is_none() {
                let text = format!("{}: {line:?} is no line of a run", file.display());
                return Err(std::io::Error::other(text));
            }
        }
    }
    print!("{}", page.text());
    Ok(())
}
