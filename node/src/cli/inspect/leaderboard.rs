//! `ganglion leaderboard`: shows the miners' scores, the leader and the entries that challenge it.

use std::fmt::Write as _;

use clap::Args;
use comfy_table::Cell;
use ganglion_api::competition::{
    ChallengerRow, LeaderRow, Leaderboard, QueueRow, VerdictRow, show_percent,
};
use ganglion_api::estimate::Period;
use ganglion_api::states::{EntryStatus, ExitCause};
use ganglion_api::{TracksReport, show_capped_lead, show_progress};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::units::{show_bytes, show_millionths};
use ganglion_types::extensions::Rules;

use super::payout::NOT_COUNTED;
use super::scoreboard;
use crate::cli::common::api::{ApiArgs, short};
use crate::cli::common::clock::EpochClock;
use crate::cli::common::freshness::Freshness;
use crate::cli::common::tables::{Rows, short_hash, short_units, units, wrapped};
use crate::cli::steps::prizes;
use crate::cli::{Global, output};

/// Maximum rows per table without `--long`.
const ROWS_SHOWN: usize = 10;

/// Show how good the miners' models are, who leads, and the best score over time.
#[derive(Debug, Args)]
#[command(after_help = "\
For a miner that answers tasks itself, SCORE is its mean over about 16 scoring rounds. It is `new`
until it has enough rounds to be ranked.

In a competition, SCORE is a submission's mean in its trial, AGAINST is the leader's mean in the
same rounds, and LEAD is how far the first exceeds the second. The leader's own SCORE is its recent
one. BY VALIDATOR compares weights instead of scores, as does LEAD where no scores are known.

The entries of a heat are listed best first, and all that wait join the next heat together. ROUNDS
or EPOCHS count those with new scores in which a miner has been on trial, or has stayed ahead of the
leader. Waits are estimates. Miners choose any NAME they like, so only the hotkey identifies one.

Examples:
  ganglion leaderboard
  ganglion leaderboard --long --api http://127.0.0.1:7881")]
pub(crate) struct LeaderboardArgs {
    #[command(flatten)]
    api: ApiArgs,
    /// Show all rows, full hotkeys and commitments, and each validator's comparison
    #[arg(long)]
    long: bool,
    /// Show only this track [default: all, or with --json the default track]
    #[arg(long, value_name = "NAME")]
    track: Option<String>,
}

pub(crate) fn run(global: &Global, args: &LeaderboardArgs) -> Result<(), Failure> {
    let client = args.api.client(global)?;
    let freshness = Freshness::of(&client);
    let mut board = client.competition(None)?;
    let tracks = match board.track {
        Some(_) => output::escaped(client.tracks()?)?,
        None => TracksReport::default(),
    };
    if let Some(name) = &args.track {
        require_track(&tracks, name)?;
        board = client.competition(Some(name))?;
    }
    if global.json {
        return freshness.print_json(&board);
    }
    let board = output::escaped(board)?;
    let packages = board.task.as_ref().and_then(|_| client.package().ok());
    let description = packages.and_then(|all| all.current?.description);

    let clock = EpochClock::now(&client).ok();
    let page = Page { board: &board, description, clock, long: args.long };
    let mut text = prizes::pay::headline(&client) + &page.rules(&tracks) + &page.standings();
    if args.track.is_none() {
        for name in board.tracks.iter().skip(1) {
            let board = output::escaped(client.competition(Some(name))?)?;
            text += &Page { board: &board, description: None, clock, long: args.long }.standings();
        }
    }
    freshness.at(board.epoch).print(&text)
}

fn require_track(all: &TracksReport, name: &str) -> Result<(), Failure> {
    let names: Vec<_> = all.tracks.iter().map(|track| track.rule.name.as_str()).collect();
    if names.contains(&name) {
        return Ok(());
    }
    let known = if names.is_empty() { "none".into() } else { names.join(", ") };
    Err(Failure::input(
        Code::RULE_NO_TRACK,
        format!("unknown track {name:?}; the subnet has {known}"),
    ))
}

fn tracks_table(all: &TracksReport) -> String {
    let mut rows = Rows::new(&["TRACK", ">SHARE", ">LEAST SCORE", ">MINERS", ">PAID", ""]);
    for track in &all.tracks {
        let rule = &track.rule;
        let scoring = track.scoring.as_ref();
        let has_stopped = scoring.is_some_and(|it| it.stopped_rao.0 >= it.total_rao.0.div_ceil(2));
        let problem = match (track.lacks_majority, has_stopped) {
            (true, _) => "burned: no majority weighs it",
            (false, true) => "not scored",
            (false, false) => "",
        };
        rows.add([
            Cell::new(&rule.name),
            Cell::new(if rule.share_ppm > 0 {
                show_percent(rule.share_ppm)
            } else {
                "retired".into()
            }),
            Cell::new(show_millionths(rule.least_score_ppm.into())),
            Cell::new(track.uids.len()),
            Cell::new(or_dash(track.paid_rao.map(short_units))),
            Cell::new(problem),
        ]);
    }
    rows.render() + "\n"
}

/// A miner's uid, hotkey and name, and its submission's commitment and size.
type Entrant<'a> = (Option<u16>, &'a str, Option<&'a str>, Option<&'a str>, Option<u64>);

struct Page<'a> {
    board: &'a Leaderboard,
    /// The task as the subnet's package describes it.
    description: Option<String>,
    clock: Option<EpochClock>,
    long: bool,
}

impl Page<'_> {
    /// Renders what all tracks have in common.
    fn rules(&self, tracks: &TracksReport) -> String {
        let board = self.board;
        let mut text = format!("After epoch {}, cut {}\n\n", board.epoch, short_hash(&board.cut));
        text += &match board.track {
            Some(_) => tracks_table(tracks),
            None => scoreboard::heading(board, self.description.as_deref()),
        };
        text.push_str(&wrapped(&board.rule.join(" ")));
        text.extend(board.win_time.iter().map(|time| wrapped(&time.text)));
        if board.burned_pay_rao.0 > 0 {
            let burned = units(board.burned_pay_rao);
            let _ = writeln!(text, "This epoch burned {burned} units of the miners' pay.");
        }
        text
    }

    fn standings(&self) -> String {
        let board = self.board;
        let mut text = String::new();
        if let Some(track) = &board.track {
            let heading = scoreboard::heading(board, self.description.as_deref());
            text = format!(
                "\n== Track {} ==\n{}",
                track.name,
                heading.strip_suffix('\n').unwrap_or_default()
            );
        }

        let is_empty = board.leader.is_none() && board.challengers.is_empty();
        let awaits_round = board.heat.is_some_and(|heat| heat.awaits_round);
        if board.counted == Some(false) && !is_empty && !awaits_round {
            let _ = writeln!(text, "This epoch did not count: {NOT_COUNTED}.");
        }
        if board.payout.as_ref().is_some_and(|rule| rule.leader) {
            match &board.leader {
                Some(leader) => text += &self.leaders("Leader", std::slice::from_ref(leader)),
                None if board.former_leaders.is_empty() => text += "\nThere is no leader yet.\n",
                None => text += "\nThe lead is vacant.\n",
            }
            if let Some(LeaderRow { private, released_at: Some(epoch), .. }) = board.leader {
                let access = if private { "private until" } else { "public since" };
                let wait = match self.clock {
                    Some(clock) if private => format!(", which begins in {}", clock.until(epoch)),
                    _ => String::new(),
                };
                let _ = writeln!(text, "Its submission is {access} epoch {epoch}{wait}.");
            }
            text += &self.challengers();
        }
        let mut former = self.leaders("Former leaders", &board.former_leaders);
        if board.former_leaders.iter().any(|row| row.size.is_some() && !row.private) {
            former +=
                "Get a released one with `ganglion submission download SUBMISSION --output DIR`.\n";
        }
        let waiting = if self.has_heats() { self.next_heat() } else { self.queue() };
        let scores = scoreboard::scores(board, if self.long { usize::MAX } else { ROWS_SHOWN });
        [text, scores, waiting, self.decided(), former].concat()
    }

    /// Renders a titled table whose first columns describe an [`Entrant`]. Returns an empty string
    /// if there are no rows.
    fn table<'r, T>(
        &self,
        (title, headers): (&str, &[&str]),
        all: &'r [T],
        cells: impl Fn(&'r T) -> (Entrant<'r>, Vec<String>),
    ) -> String {
        if all.is_empty() {
            return String::new();
        }
        let has_files = self.board.competition.is_some();
        let file_headers: &[&str] = if has_files { &["SUBMISSION", ">SIZE"] } else { &[] };
        let mut rows = Rows::new(&[&[">UID", "HOTKEY", "NAME"], file_headers, headers].concat());
        let shown = if self.long { all.len() } else { all.len().min(ROWS_SHOWN) };
        for ((uid, hotkey, name, commitment, size), rest) in all.iter().take(shown).map(cells) {
            let hotkey = if self.long { hotkey.into() } else { short(hotkey) };
            let mut row = vec![or_dash(uid), hotkey, name.unwrap_or_default().into()];
            if has_files {
                row.push(or_dash(
                    commitment.map(|all| if self.long { all } else { short_hash(all) }),
                ));
                row.push(or_dash(size.map(show_bytes)));
            }
            rows.add(row.into_iter().chain(rest).map(Cell::new));
        }
        let more = match all.len() - shown {
            0 => String::new(),
            more => format!(" and {more} more; --long shows all\n"),
        };
        format!("\n{title}:\n{}{more}", rows.render())
    }

    fn leaders(&self, title: &str, leaders: &[LeaderRow]) -> String {
        self.table((title, &[">SINCE", ">EPOCHS", ">WON BY", ">SHARE"]), leaders, |row| {
            let lead = scoreboard::lead(self.board, row.scores.as_ref(), row.lead_ppm);
            let won_by = or_dash((row.lead_ppm != 0).then_some(lead));
            (
                (
                    row.uid.or(row.current_uid),
                    &row.hotkey,
                    row.name.as_deref(),
                    row.commitment.as_deref(),
                    row.size,
                ),
                vec![
                    row.since.to_string(),
                    row.epochs.to_string(),
                    won_by,
                    show_percent(row.share_ppm),
                ],
            )
        })
    }

    fn challengers(&self) -> String {
        let board = self.board;
        if board.challengers.is_empty() {
            return "\nThere is no challenger.\n".into();
        }
        let title = match (board.heat, &board.leader) {
            (Some(_), Some(_)) => {
                format!("Heat (the best wins once one leads by over {})", scoreboard::margin(board))
            }
            (Some(_), None) => "Heat (the best entry that works wins)".into(),
            (None, Some(_)) => {
                format!("Challengers (they need a lead over {})", scoreboard::margin(board))
            }
            (None, None) => "Challengers (they need a weight above 0)".into(),
        };
        let has_validators = self.long && board.competition.is_some();
        let mut headers = vec![">LEAD", self.rounds_header()];
        headers.extend(has_validators.then_some("BY VALIDATOR"));
        let table = self.table((&title, &headers), &board.challengers, |row: &ChallengerRow| {
            let is_compared = board.leader.is_some() && (row.starts.is_none() || row.epochs > 0);
            let lead = scoreboard::lead(board, row.scores.as_ref(), row.lead_ppm);
            let lead = or_dash(is_compared.then_some(lead));
            let trial = if row.second_trial { ", second trial" } else { "" };
            let mut cells = vec![lead, show_progress(board, row) + trial];
            let means = row.validators.iter();
            let means = means.map(|mean| {
                format!("uid {} {}", mean.uid, show_capped_lead(mean.lead_ppm, board.margin_ppm))
            });
            cells.extend(has_validators.then(|| means.collect::<Vec<_>>().join(", ")));
            let name = row.name.as_deref();
            let commitment = row.commitment.as_deref();
            ((Some(row.uid), &row.hotkey, name, commitment, row.size), cells)
        });

        let shown = board.challengers.iter().take(if self.long { usize::MAX } else { ROWS_SHOWN });
        // Before the first round, all entries of a heat have the same estimate.
        if board.heat.is_some_and(|heat| heat.rounds == 0) {
            let estimate = board.challengers.iter().find_map(|row| row.estimate.as_ref());
            return table
                + &estimate.map_or_default(|it| wrapped(&format!("Each entry: {}", it.text)));
        }
        let estimates = shown.filter_map(|row| {
            Some(wrapped(&format!("uid {}: {}", row.uid, row.estimate.as_ref()?.text)))
        });
        table + &estimates.collect::<String>()
    }

    fn has_heats(&self) -> bool {
        self.board.competition.is_some() && self.board.rules >= Rules::V6.number()
    }

    fn rounds_header(&self) -> &'static str {
        if self.has_heats() { ">ROUNDS" } else { ">EPOCHS" }
    }

    fn next_heat(&self) -> String {
        let all = &self.board.queue;
        let table = self.table(("Waiting for the next heat", &[">SUBMITTED"]), all, |row| {
            let name = row.name.as_deref();
            let entrant =
                (Some(row.uid), &*row.hotkey, name, Some(&*row.commitment), Some(row.size));
            (entrant, vec![row.submitted_at.to_string()])
        });
        let estimate = all.iter().find_map(|row| row.estimate.as_ref());
        table + &estimate.map_or_default(|it| wrapped(&format!("Each entry: {}", it.text)))
    }

    fn queue(&self) -> String {
        let period = |period: Option<&Period>| {
            period.map(|period| if self.long { period.to_string() } else { period.text.clone() })
        };
        let headers = [">PLACE", ">SUBMITTED", ">LIKELY WAIT", ">LONGEST WAIT"];
        let table = self.table(("Queue", &headers), &self.board.queue, |row: &QueueRow| {
            let estimate = row.estimate.as_ref();
            let likely = period(estimate.and_then(|it| it.start.as_ref()));
            let longest = period(estimate.and_then(|it| it.latest_start.as_ref()))
                .unwrap_or_else(|| format!("{} epochs", row.longest_wait));
            (
                (
                    Some(row.uid),
                    &row.hotkey,
                    row.name.as_deref(),
                    Some(&row.commitment),
                    Some(row.size),
                ),
                vec![row.place.to_string(), row.submitted_at.to_string(), or_dash(likely), longest],
            )
        });
        if table.is_empty() { table } else { table + "The waits for a trial are estimates.\n" }
    }

    fn decided(&self) -> String {
        let headers = ["VERDICT", ">IN EPOCH", ">LEAD", self.rounds_header()];
        let table = self.table(("Decided", &headers), &self.board.decided, |row: &VerdictRow| {
            let lead = scoreboard::lead(self.board, row.scores.as_ref(), row.lead_ppm);
            let is_compared = row.status == EntryStatus::Lost || row.lead_ppm != 0;
            let verdict = match row.verdict.as_ref().and_then(|it| it.reason.as_ref()) {
                Some(ExitCause::Cut) => "cut",
                _ if row.status == EntryStatus::Lost => "lost",
                _ => "won",
            };
            let epoch = row.decided_at.to_string();
            let lead = or_dash(is_compared.then_some(lead));
            (
                (
                    Some(row.uid),
                    &row.hotkey,
                    row.name.as_deref(),
                    Some(&row.commitment),
                    Some(row.size),
                ),
                vec![verdict.into(), epoch, lead, row.epochs.to_string()],
            )
        });

        let shown = self.board.decided.iter().take(if self.long { usize::MAX } else { ROWS_SHOWN });
        let reasons = shown.filter_map(|row| {
            let verdict = row.verdict.as_ref().filter(|verdict| verdict.reason.is_some())?;
            let next = verdict.next.as_ref().map_or_default(|next| format!(" {next}"));
            Some(wrapped(&format!("uid {}: {}{next}", row.uid, verdict.text)))
        });
        table + &reasons.collect::<String>()
    }
}

fn or_dash(value: Option<impl ToString>) -> String {
    value.map_or_else(|| "-".into(), |value| value.to_string())
}
