//! Draws scores and pay by epoch as SVG, with events and halts marked.

use std::cmp::Reverse;

use ganglion_types::Rao;

use super::markup::escape;
use crate::history::NodeIndex;
use crate::measure::{Work, mean, show};
use crate::spec::Role;
use crate::timeline::{Entry, Moment};

/// Number of lines with a colour of their own in `page.css`. The others are grey.
const COLOURS: usize = 8;
/// Maximum number of points in a line. In a longer run, each is the mean of several epochs.
const POINTS_MAX: u64 = 150;
/// Maximum number of points that are drawn as dots.
const DOTS_MAX: usize = 40;
/// The size of the plot, whose top left corner is the origin.
const WIDTH: f64 = 890.0;
const HEIGHT: f64 = 220.0;
/// Events that would overlap are stacked above the plot, in lanes of this height.
const LANE: f64 = 20.0;
const LANES_MAX: usize = 6;

#[derive(Debug)]
struct Line {
    name: String,
    /// Positions on the horizontal axis and their values. An unknown value leaves a gap.
    points: Vec<(f64, Option<f64>)>,
}

/// An event's place above the plot.
#[derive(Debug)]
struct Mark {
    text: String,
    from: f64,
    to: f64,
    lane: usize,
}

/// The charts of a run.
#[derive(Debug, Default)]
pub(crate) struct Charts {
    epochs: u64,
    /// Each chart's title, unit and lines.
    charts: Vec<(&'static str, &'static str, Vec<Line>)>,
    marks: Vec<Mark>,
    halts: Vec<u64>,
}

/// Returns the nodes with a role, beginning with those that get a colour: the best and worst paid,
/// and those that events name.
fn ranked(work: &Work<'_>, role: Role, last: u64) -> Vec<NodeIndex> {
    let record = |node: &NodeIndex| &work.seen.nodes[*node].record;
    let mut nodes: Vec<_> =
        (0..work.seen.nodes.len()).filter(|node| record(node).role == role).collect();

    if nodes.len() > COLOURS {
        nodes.sort_by_cached_key(|node| Reverse(work.seen.paid(&record(node).hotkey, last)));
        nodes[1..].rotate_right(1);
        nodes[2..].sort_by_cached_key(|node| {
            !work.timeline.iter().any(|entry| entry.nodes.contains(&record(node).name))
        });
    }
    nodes
}

/// Returns the smallest of 1, 2 or 5 times a power of ten that is at least `least`.
fn round_step(least: f64) -> f64 {
    let power = 10_f64.powf(least.log10().floor());
    let mut steps = [1.0, 2.0, 5.0].into_iter().map(|factor| factor * power);
    steps.find(|step| *step >= least).unwrap_or(10.0 * power)
}

impl Charts {
    /// Collects the values of the epochs up to `last`.
    pub(crate) fn new(work: &Work<'_>, last: u64) -> Self {
        let epochs = work.lasting_halt().unwrap_or(last.min(work.seen.newest())).max(1);
        let halts = work.halts.iter().map(|halt| halt.epoch).collect();
        let mut all = Self { epochs, charts: Vec::new(), marks: Vec::new(), halts };

        let score = |node, epoch| work.score(node, epoch).ok().flatten();
        let pay = |node: NodeIndex, epoch: u64| {
            let hotkey = &work.seen.nodes[node].record.hotkey;
            let row =
                work.seen.epochs.get(&epoch)?.rows.iter().find(|row| row.hotkey == *hotkey)?;
            Some(row.paid_rao.0 as f64 / Rao::PER_UNIT as f64)
        };
        let scores = all.lines(work, Role::Miner, score);
        all.charts = vec![
            ("Scores", "mean of the validators' rounds; a gap was not scored", scores),
            ("Miners' pay", "units per epoch", all.lines(work, Role::Miner, pay)),
            ("Validators' pay", "units per epoch", all.lines(work, Role::Validator, pay)),
        ];

        for entry in work.timeline {
            all.marks.extend(all.mark(work, entry));
        }
        all
    }

    /// Returns the position at which a fraction of an epoch has passed.
    fn x(&self, epoch: u64, fraction: f64) -> f64 {
        ((epoch as f64 - 1.0 + fraction) / self.epochs as f64).clamp(0.0, 1.0) * WIDTH
    }

    fn lines(
        &self,
        work: &Work<'_>,
        role: Role,
        value: impl Fn(NodeIndex, u64) -> Option<f64>,
    ) -> Vec<Line> {
        let size = self.epochs.div_ceil(POINTS_MAX);
        let line = |node: NodeIndex| {
            let points = (0..self.epochs.div_ceil(size)).map(|point| {
                let (first, last) = (point * size + 1, ((point + 1) * size).min(self.epochs));
                let x = self.x(first, 0.0).midpoint(self.x(last, 1.0));
                (x, mean((first..=last).filter_map(|epoch| value(node, epoch))))
            });
            Line { name: work.seen.nodes[node].record.name.clone(), points: points.collect() }
        };
        ranked(work, role, self.epochs).into_iter().map(line).collect()
    }

    fn mark(&self, work: &Work<'_>, entry: &Entry) -> Option<Mark> {
        let x = |at: Moment| {
            let fraction = work.history.times(at.epoch).map_or(0.0, |(opened, closed)| {
                at.time_ms.saturating_sub(opened) as f64
                    / closed.saturating_sub(opened).max(1) as f64
            });
            self.x(at.epoch, fraction.min(1.0))
        };
        let from = x(entry.began?);
        let to = match (entry.ended, entry.action) {
            (Some(ended), _) => x(ended),
            (None, "pause" | "isolate" | "latency" | "bandwidth") => WIDTH,
            (None, _) => from,
        };

        let is_free = |lane: &usize| {
            self.marks.iter().all(|mark| mark.lane != *lane || mark.to + LANE <= from)
        };
        let lane = (0..LANES_MAX).find(is_free).unwrap_or(self.marks.len() % LANES_MAX);
        Some(Mark { text: entry.text.clone(), from, to: to.max(from), lane })
    }

    /// Renders a section for each chart.
    pub(super) fn render(&self) -> String {
        let section = |(title, unit, lines): &(&str, &str, Vec<Line>)| {
            let chart =
                self.chart(title, lines).unwrap_or_else(|| "<p>None in this run.</p>".into());
            format!("<section><h2>{title} <small>{unit}</small></h2>\n{chart}</section>\n")
        };
        self.charts.iter().map(section).collect()
    }

    fn chart(&self, title: &str, lines: &[Line]) -> Option<String> {
        let values = lines.iter().flat_map(|line| &line.points).filter_map(|(_, value)| *value);
        let highest = values.max_by(f64::total_cmp)?;
        let highest = if highest > 0.0 { highest } else { 1.0 };
        let step = round_step(highest / 5.0);
        let top = (highest / step).ceil() * step;

        let lanes = self.marks.iter().map(|mark| mark.lane + 1).max().unwrap_or(0);
        let above = 10.0 + lanes as f64 * LANE;
        let mut svg = format!(
            "<svg viewBox=\"-58 -{above} {} {}\" role=\"img\" aria-label=\"{title} by epoch\">\n",
            WIDTH + 72.0,
            above + HEIGHT + 28.0
        );
        svg += &self.axes(step, top);
        svg += &self.markers();
        // Coloured lines are drawn last, over the grey ones.
        svg.extend(lines.iter().enumerate().rev().map(|(rank, line)| line.render(rank, top)));

        let key = |class: &str, name: &str| format!("<span><i class=\"{class}\"></i>{name}</span>");
        let named = lines.iter().take(COLOURS).enumerate();
        let mut legend: String =
            named.map(|(rank, line)| key(&format!("c{rank}"), &escape(&line.name))).collect();
        if lines.len() > COLOURS {
            let others = lines.len() - COLOURS;
            legend += &key("other", &format!("{others} more; point at a line for its name"));
        }
        Some(format!("{svg}</svg><p class=\"legend\">{legend}</p>"))
    }

    fn axes(&self, step: f64, top: f64) -> String {
        let mut svg = String::new();
        let values = (0_u32..).map(|tick| f64::from(tick) * step);
        for value in values.take_while(|value| *value < top + step / 2.0) {
            let y = HEIGHT * (1.0 - value / top);
            let label = if step < 1e-4 { format!("{value:.1e}") } else { show(value) };
            svg += &format!(r#"<path class="grid" d="M0 {y:.1}H{WIDTH}"/>"#);
            svg += &format!(r#"<text class="value" x="-10" y="{y:.1}" dy="4">{label}</text>"#);
        }

        let y = HEIGHT + 20.0;
        let every = round_step((self.epochs as f64 / 16.0).max(1.0)).round() as u64;
        for epoch in (1..=self.epochs / every).map(|tick| tick * every) {
            svg += &format!(r#"<text x="{:.1}" y="{y}">{epoch}</text>"#, self.x(epoch, 0.5));
        }
        svg + &format!("<text class=\"value\" x=\"-10\" y=\"{y}\">epoch</text>\n")
    }

    fn markers(&self) -> String {
        let band = |from: f64, width: f64| {
            format!(r#"<rect x="{from:.1}" width="{width:.1}" height="{HEIGHT}"/>"#)
        };
        let mut svg = String::new();
        for &epoch in &self.halts {
            let band = band(self.x(epoch, 0.0), self.x(1, 1.0).max(2.0));
            let (x, y) = (self.x(epoch, 0.5), HEIGHT / 2.0);
            svg += &format!(r#"<g class="halt">{band}<text x="{x:.1}" y="{y}">halt</text></g>"#);
        }

        for (number, Mark { text, from, to, lane }) in (1..).zip(&self.marks) {
            let y = -16.0 - *lane as f64 * LANE;
            svg += &format!(
                r#"<g class="event"><title>{}</title>{}
<path d="M{from:.1} 0V{HEIGHT}"/><path class="span" d="M{from:.1} {y}H{to:.1}"/>
<circle cx="{from:.1}" cy="{y}" r="9"/><text x="{from:.1}" y="{y}" dy="4">{number}</text></g>
"#,
                escape(text),
                band(*from, to - from)
            );
        }
        svg
    }
}

impl Line {
    fn render(&self, rank: usize, top: f64) -> String {
        let (mut path, mut dots) = (String::new(), String::new());
        for known in self.points.split(|(_, value)| value.is_none()) {
            let has_dots = known.len() == 1 || (rank < COLOURS && self.points.len() <= DOTS_MAX);
            for (index, (x, value)) in known.iter().enumerate() {
                let y = HEIGHT * (1.0 - value.unwrap_or(0.0) / top);
                path += &format!("{}{x:.1} {y:.1}", if index == 0 { 'M' } else { 'L' });
                if has_dots {
                    dots += &format!("M{x:.1} {y:.1}h0");
                }
            }
        }

        let class = if rank < COLOURS { format!("c{rank}") } else { "other".into() };
        format!(
            "<g class=\"line {class}\"><title>{}</title><path d=\"{path}\"/>\
             <path class=\"dots\" d=\"{dots}\"/></g>\n",
            escape(&self.name)
        )
    }
}
