//! Renders the live table and each epoch's summary from an observation. No I/O.

use std::collections::BTreeMap;

use ganglion_api::OutcomeKind;
use ganglion_api::states::{Phase, WorkerStatus};
use ganglion_api::types::{EpochDetail, MetagraphRow, ResultRow, Status};
use ganglion_base::text::counted;

use super::live::LiveFaults;
use super::observe::{Life, NodeView, Observation};
use super::spec::Role;
use super::{burn, folded, problems, report};

/// Formats a share out of 65535 as a percentage. Zero gives an empty string.
#[must_use]
pub fn share(share: u16) -> String {
    if share == 0 {
        return String::new();
    }
    format!("{:.1} %", f64::from(share) * 100.0 / 65_535.0)
}

/// Formats rao as units for display, rounded down to three decimals.
#[must_use]
pub fn units(rao: u64) -> String {
    let thousandths = rao / 1_000_000;
    format!("{}.{:03}", thousandths / 1_000, thousandths % 1_000)
}

/// Maximum displayed length of a worker's command.
const COMMAND_CHARS_MAX: usize = 32;
/// Maximum number of loading workers whose last log line is shown.
const LOADING_LINES_MAX: usize = 4;

/// Maximum number of an epoch's signers that are named.
const SIGNERS_MAX: usize = 8;

/// Columns that are hidden on a narrow terminal, least important first.
const OPTIONAL_COLUMNS: [&str; 6] =
    ["role", "paid last", "stake/score", "paid total", "uid", "model"];

/// Renders the testnet's status at `now_ms`, without control characters. Columns are hidden if the
/// table is wider than `width`.
#[must_use]
pub fn render(seen: &Observation, now_ms: u64, width: usize) -> String {
    render_rows(seen, now_ms, width, false, &LiveFaults::default())
}

/// Like [`render`], with one row for each group of alike nodes if the testnet is large.
pub(crate) fn render_short(
    seen: &Observation,
    now_ms: u64,
    width: usize,
    faults: &LiveFaults,
) -> String {
    if seen.nodes.len() < folded::FOLDED_FROM {
        return render_rows(seen, now_ms, width, false, faults);
    }
    render_rows(seen, now_ms, width, true, faults)
        + "Rows with + add up alike nodes; `ganglion testnet status` lists each.\n"
}

fn render_rows(
    seen: &Observation,
    now_ms: u64,
    width: usize,
    is_folded: bool,
    faults: &LiveFaults,
) -> String {
    let mut text = status_line(seen, now_ms) + &faults.halt_line(now_ms).unwrap_or_default();
    let header = [
        "uid",
        "name",
        "role",
        "model",
        "accuracy",
        "stake/score",
        "incentive",
        "dividends",
        "paid last",
        "paid total",
        "state",
    ];
    let mut table = comfy_table::Table::new();
    table.load_style(comfy_table::presets::NOTHING);
    table.set_header(header.map(|name| match name {
        "model" if has_no_workers(seen) => "neuron",
        "stake/score" if has_no_workers(seen) => "stake",
        name => name,
    }));
    for column in [0, 4, 5, 6, 7, 8, 9] {
        if let Some(column) = table.column_mut(column) {
            column.set_cell_alignment(comfy_table::CellAlignment::Right);
        }
    }

    let rows: BTreeMap<&str, &MetagraphRow> = seen
        .metagraph
        .iter()
        .flat_map(|metagraph| &metagraph.rows)
        .map(|row| (row.hotkey.as_str(), row))
        .collect();
    if is_folded {
        table.add_rows(folded::rows(seen, &rows, faults));
    } else {
        let entry = |node: &NodeView| rows.get(node.record.hotkey.as_str()).copied();
        table.add_rows(seen.nodes.iter().map(|node| row(seen, node, entry(node), faults)));
    }

    let hide = |table: &mut comfy_table::Table, name: &str| {
        let at = header.iter().position(|known| *known == name);
        if let Some(column) = at.and_then(|at| table.column_mut(at)) {
            column.set_constraint(comfy_table::ColumnConstraint::Hidden);
        }
    };
    if seen.nodes.iter().all(|node| node.accuracy.is_none()) {
        hide(&mut table, "accuracy");
    }
    for optional in OPTIONAL_COLUMNS {
        if table.lines().all(|line| line.trim_end().chars().count() <= width) {
            break;
        }
        hide(&mut table, optional);
    }

    for line in table.to_string().lines() {
        text.push_str(line.trim_end());
        text.push('\n');
    }
    if let Some((epoch, detail)) = seen.epochs.last_key_value()
        && let Some(clause) = burn::clause(burn::share(detail))
    {
        text.push_str(&format!("{clause} in epoch {epoch}\n"));
    }
    text.push_str(&agreement(seen));
    text + &loading(seen)
}

/// Renders the last log line of the first few workers that are still loading.
#[must_use]
pub fn loading(seen: &Observation) -> String {
    let loading = seen.nodes.iter().filter(|node| node.worker_is(WorkerStatus::Starting));
    let line =
        |node: &NodeView| Some(format!("{}: loading: {}\n", node.record.name, node.worker_log()?));
    loading.filter_map(line).take(LOADING_LINES_MAX).collect()
}

/// Renders a borderless table, with numeric columns aligned right.
#[must_use]
pub fn plain(header: &[&str], rows: impl Iterator<Item = Vec<String>>) -> String {
    let rows: Vec<Vec<String>> = rows.collect();
    let is_number = |cell: &String| {
        let number = cell.trim_end_matches(" %");
        number.is_empty() || number.parse::<f64>().is_ok()
    };
    let mut table = comfy_table::Table::new();
    table.load_style(comfy_table::presets::NOTHING);
    table.set_header(header);
    for index in 0..header.len() {
        let is_numeric = rows.iter().filter_map(|row| row.get(index)).all(is_number);
        if is_numeric && let Some(column) = table.column_mut(index) {
            column.set_cell_alignment(comfy_table::CellAlignment::Right);
        }
    }
    table.add_rows(rows);
    let mut text = String::new();
    for line in table.to_string().lines() {
        text.push_str(line.trim_end());
        text.push('\n');
    }
    text
}

fn validator_statuses(seen: &Observation) -> impl Iterator<Item = &Status> {
    let validators = seen.nodes.iter().filter(|node| node.record.role == Role::Validator);
    validators.filter_map(|node| node.status.as_ref())
}

/// Returns whether the validators run without a scorer, as they do with external weights.
fn has_no_workers(seen: &Observation) -> bool {
    let mut statuses = validator_statuses(seen).peekable();
    statuses.peek().is_some() && statuses.all(|status| status.worker == WorkerStatus::None)
}

fn status_line(seen: &Observation, now_ms: u64) -> String {
    let subnet = seen.subnet.get(..8).unwrap_or(&seen.subnet);
    if let Some(ahead) = seen.genesis_ms.checked_sub(now_ms) {
        let seconds = ahead.div_ceil(1_000);
        let ready = ready(seen);
        return format!("subnet {subnet}  genesis in {seconds} s  {ready}\n");
    }
    // Show the status of the validator with the highest epoch.
    let Some(status) = validator_statuses(seen).max_by_key(|status| status.closing) else {
        return format!("subnet {subnet}  no validator responds\n");
    };
    let deadline = match status.deadline_in_ms {
        0 => String::new(),
        ms => format!("  closes in {} s", ms.div_ceil(1_000)),
    };
    let round = match status.round {
        Some(round) if status.phase == Phase::Agreement => format!(" (round {round})"),
        _ => String::new(),
    };
    let phase = status.phase.name().replace('_', " ");
    format!(
        "subnet {subnet}  epoch {} certified, closing {}  phase {phase}{round}{deadline}\n",
        seen.newest(),
        status.closing
    )
}

/// Summarises how many nodes and workers are ready before genesis.
fn ready(seen: &Observation) -> String {
    let all = seen.nodes.len();
    let up = seen.nodes.iter().filter(|node| node.status.is_some()).count();
    if has_no_workers(seen) || validator_statuses(seen).next().is_none() {
        return format!("{up}/{all} nodes respond");
    }
    let has_worker = |node: &&NodeView| node.record.has_worker();
    let workers = seen.nodes.iter().filter(has_worker);
    let is_ready = |node: &&NodeView| node.worker_is(WorkerStatus::Ready);
    let ready = workers.clone().filter(is_ready).count();
    let of = workers.count();
    format!("{up}/{all} nodes respond, {ready}/{of} workers are ready")
}

pub(crate) fn row(
    seen: &Observation,
    node: &NodeView,
    row: Option<&MetagraphRow>,
    faults: &LiveFaults,
) -> Vec<String> {
    let record = &node.record;
    let weight = match record.role {
        Role::Validator => units_short(row.map_or(record.stake_rao.0, |row| row.stake_rao.0)),
        Role::Miner => seen.score(&record.hotkey).map_or_default(|score| format!("{score:.3}")),
        Role::Bootnode | Role::Observer => String::new(),
    };
    let total = seen.paid(&record.hotkey, u64::MAX);
    let paid = |rao: u64| if row.is_some() { units(rao) } else { String::new() };
    vec![
        row.map_or_default(|row| row.uid.to_string()),
        record.name.clone(),
        record.role.name().into(),
        elide(&record.does(), COMMAND_CHARS_MAX),
        node.accuracy.map_or_default(|share| format!("{:.1} %", share * 100.0)),
        weight,
        row.map_or_default(|row| share(row.incentive)),
        row.map_or_default(|row| share(row.dividends)),
        paid(row.map_or(0, |row| row.paid_rao.0)),
        paid(total),
        faults.state(node).label().into(),
    ]
}

pub(crate) fn units_short(rao: u64) -> String {
    let tenths = rao / 100_000_000;
    format!("{}.{}", tenths / 10, tenths % 10)
}

/// Shortens `text` to `max_chars` characters by eliding its middle, since commands differ at their start
/// or end.
pub(super) fn elide(text: &str, max_chars: usize) -> String {
    let chars: Vec<char> = problems::sanitise(text).chars().collect();
    if chars.len() <= max_chars {
        return chars.into_iter().collect();
    }
    let head = max_chars / 3;
    let tail = max_chars - head - 3;
    chars[..head].iter().chain(&['.'; 3]).chain(&chars[chars.len() - tail..]).collect()
}

/// Renders how many running nodes have each cut of a recent epoch.
#[must_use]
pub fn agreement(seen: &Observation) -> String {
    let running: Vec<&NodeView> =
        seen.nodes.iter().filter(|node| node.life == Life::Running).collect();
    // Use the median certified epoch, which at least half of the nodes have reported.
    let mut certified: Vec<u64> = running.iter().map(|node| node.certified()).collect();
    certified.sort_unstable();
    let epoch = certified.get(certified.len() / 2).copied().unwrap_or(0);
    if epoch == 0 {
        return "no epoch is certified yet\n".into();
    }
    let mut cuts: BTreeMap<(&str, &str), usize> = BTreeMap::new();
    for summary in running.iter().filter_map(|node| node.held.get(&epoch)) {
        *cuts.entry((&summary.cut, &summary.result_root)).or_default() += 1;
    }
    let mut text = String::new();
    for ((cut, _), holders) in &cuts {
        let cut = cut.get(..8).unwrap_or(cut);
        let all = running.len();
        text.push_str(&format!("{holders}/{all} nodes have cut {cut} of epoch {epoch}\n"));
    }
    if cuts.len() > 1 {
        text.push_str("THE NODES DO NOT AGREE\n");
    }
    text
}

/// Summarises an epoch in one line.
#[must_use]
pub fn sentence(seen: &Observation, detail: &EpochDetail) -> String {
    let is_miner = |row: &&ResultRow| row.incentive > 0;
    let best = detail.rows.iter().filter(is_miner).max_by_key(|row| (row.incentive, row.paid_rao));
    let earned = match best {
        None => "no miner earned, because validators give no miner weight".to_owned(),
        Some(row) => earned(seen, detail, row),
    };
    sentence_with(seen, detail, &earned)
}

/// Summarises an epoch in one line, using `earned` as the clause about the miners' pay.
pub(crate) fn sentence_with(seen: &Observation, detail: &EpochDetail, earned: &str) -> String {
    let summary = &detail.summary;
    let when = report::seconds(seen, summary.epoch)
        .map_or_default(|seconds| format!(" {seconds:.1} s after its deadline"));
    let round = match summary.round {
        0 => "in the first round".to_owned(),
        round => format!("in round {round} (after {round} without a decision)"),
    };
    let signers: Vec<String> =
        detail.signed_by.iter().map(|hotkey| name_of(seen, hotkey)).collect();
    let who = format!("{} decided {round}{when}", list(&signers));
    let operations = match detail.operations.len() {
        0 => String::new(),
        all => {
            let done = detail
                .operations
                .iter()
                .filter(|operation| OutcomeKind::of(&operation.outcome) == OutcomeKind::Done)
                .count();
            format!(" Of {}, {done} succeeded.", counted(all, "operation"))
        }
    };
    format!("Epoch {}: {earned}; {who}.{operations}", summary.epoch)
}

fn earned(seen: &Observation, detail: &EpochDetail, row: &ResultRow) -> String {
    let node = seen.by_hotkey(&row.hotkey);
    let model = node.and_then(|node| node.record.model.as_ref());
    let model = model
        .map_or_default(|model| format!(" ({})", elide(&model.to_string(), COMMAND_CHARS_MAX)));
    let accuracy = node.and_then(|node| node.accuracy);
    let right = accuracy.map_or_default(|share| {
        format!(", and it scores {:.1} % on an independent test", share * 100.0)
    });
    let top = detail.rows.iter().map(|row| row.consensus).max();
    let why = if top == Some(row.consensus) {
        "the validators rank its answers highest"
    } else {
        "some validators weight it above the consensus weight"
    };
    format!(
        "{}{model} earned the most, {} units, because {why}; its share is {}{right}",
        name_of(seen, &row.hotkey),
        units(row.paid_rao.0),
        match share(row.incentive) {
            text if text.is_empty() => "0 %".to_owned(),
            text => format!("{text} of miner rewards"),
        },
    )
}

/// Returns the name of the node with this hotkey, or else the hotkey's first characters.
#[must_use]
pub fn name_of(seen: &Observation, hotkey: &str) -> String {
    let short = || format!("{}...", hotkey.get(..8).unwrap_or(hotkey));
    seen.by_hotkey(hotkey).map_or_else(short, |node| node.record.name.clone())
}

fn list(names: &[String]) -> String {
    match names {
        [] => "unknown validators".into(),
        [only] => only.clone(),
        all if all.len() > SIGNERS_MAX => format!("{} validators", all.len()),
        [all @ .., last] => format!("{} and {last}", all.join(", ")),
    }
}

#[cfg(test)]
pub(super) mod tests {

    use ganglion_api::types::{Amount, EpochSummary, Metagraph};

    use super::*;
    use crate::setup::NodeRecord;
    use crate::spec::Model;
    use ganglion_api::states::MarkingState;

    pub(crate) fn summary(epoch: u64) -> EpochSummary {
        EpochSummary {
            epoch,
            cut: format!("ab12cd34ef{epoch}"),
            prev: String::new(),
            result_root: "r".into(),
            state_root: "s".into(),
            time: 0,
            round: 0,
            signers: 1,
            signed_rao: Amount(1),
            lists: 1,
            items: 1,
            emitted_rao: Amount(100),
            slashed_rao: Amount(0),
            latency_ms: Some(420),
            missed: false,
            ..EpochSummary::default()
        }
    }

    fn record(name: &str, role: Role, model: Option<&str>) -> NodeRecord {
        NodeRecord {
            name: name.into(),
            role,
            stake_rao: Amount(if role == Role::Validator { 280_000_000_000 } else { 0 }),
            model: model.map(|model| Model::Builtin(model.into())),
            behaviour: crate::behaviour::Behaviour::Honest,
            hotkey: format!("5{name}"),
            coldkey: "5c".into(),
            p2p_port: 1,
            api_port: 2,
            from_genesis: true,
            pid: Some(7),
        }
    }

    fn status() -> Status {
        serde_json::from_value(serde_json::json!({
            "version": "0", "subnet": "", "name": "", "hotkey": "", "peer_id": "", "role": "",
            "uid": null, "listen": [], "epoch": 1, "cut": "", "closing": 2, "phase": "window",
            "deadline_in_ms": 3_200, "epoch_ms": 10_000, "genesis_time": 0, "round": null,
            "signing": true, "signing_reason": "", "peers": 1, "missed": 0, "behind": null,
            "stake_seen_rao": 0, "stake_total_rao": 0, "stake_to_halt_rao": 0,
            "stake_to_certify_rao": 0, "budget_rao": 100, "difficulty": 1, "task": "digits",
            "worker": "ready", "halted": null, "current": true, "reserves_nonces": true,
        }))
        .unwrap()
    }

    pub(crate) fn enforced(factor: u16) -> ganglion_api::types::MarkingReport {
        use ganglion_api::types::{MarkingMeasure, MarkingReport};
        let unknown = MarkingMeasure { as_author: None, as_marker: None, standard: 0, floor: 0 };
        MarkingReport {
            status: MarkingState::Enforced,
            factor,
            measured_factor: factor,
            completion: u16::MAX,
            agreement: unknown,
            coverage: unknown,
            reason: String::new(),
        }
    }

    fn result(name: &str, paid: u64, incentive: u16) -> ResultRow {
        ResultRow {
            uid: 0,
            hotkey: format!("5{name}"),
            coldkey: String::new(),
            paid_rao: Amount(paid),
            consensus: incentive,
            incentive,
            dividends: 0,
            validator_trust: 0,
            stake_weight: 0,
            validator_permit: false,
            active: true,
            marking: None,
        }
    }

    pub(crate) fn observation() -> Observation {
        let mut seen = Observation {
            subnet: "0123456789".into(),
            epoch_ms: 10_000,
            budget_rao: 100,
            ..Observation::default()
        };
        for (name, role, model) in [
            ("v1", Role::Validator, None),
            ("m1", Role::Miner, Some("digits-knn")),
            ("observer", Role::Observer, None),
        ] {
            let mut node = NodeView::new(record(name, role, model));
            node.begin_life(Some(7));
            node.status = Some(status());
            node.held.insert(1, summary(1));
            seen.nodes.push(node);
        }
        seen.nodes[1].accuracy = Some(0.961);
        seen.nodes[0].averages.insert("5m1".into(), 0.95);
        let row = |uid: u16, name: &str, incentive: u16, dividends: u16| MetagraphRow {
            uid,
            hotkey: format!("5{name}"),
            coldkey: String::new(),
            role: Default::default(),
            stake_rao: Amount(280_000_000_000),
            delegated_rao: Amount(0),
            take: 11_796,
            paid_delegators_rao: Amount(0),
            immune_until: 14,
            nonce: 0,
            permit: true,
            active: true,
            consensus: 0,
            incentive,
            dividends,
            validator_trust: 0,
            paid_rao: Amount(50_000_000_000),
            rank: None,
            last_update: 1,
            registered_at: 0,
            marking: None,
        };
        seen.metagraph = Some(Metagraph {
            epoch: 1,
            cut: String::new(),
            rows: vec![row(0, "v1", 0, 65_535), row(1, "m1", 65_535, 0)],
            ..Metagraph::default()
        });
        seen.epochs.insert(
            1,
            EpochDetail {
                summary: summary(1),
                signed_by: vec!["5v1".into()],
                rows: vec![result("v1", 50, 0), result("m1", 50_000_000_000, 65_535)],
                items_kept: true,
                item_kinds: BTreeMap::new(),
                weights: Vec::new(),
                operations: Vec::new(),
                evidence: Vec::new(),
            },
        );
        seen
    }

    #[test]
    fn table_shows_all_nodes_and_their_agreement() {
        let text = render(&observation(), 1, 120);
        let expected = "\
subnet 01234567  epoch 1 certified, closing 2  phase window  closes in 4 s
 uid  name      role       model       accuracy  stake/score  incentive  dividends  paid last  paid total  state
   0  v1        validator                              280.0               100.0 %     50.000       0.000  running
   1  m1        miner      digits-knn    96.1 %        0.950    100.0 %                50.000      50.000  running
      observer  observer                                                                                   running
3/3 nodes have cut ab12cd34 of epoch 1
";
        assert_eq!(text, expected, "\n{text}");
    }

    #[test]
    fn narrow_table_keeps_earnings_and_state() {
        let text = render(&observation(), 1, 79);
        assert!(text.lines().all(|line| line.len() <= 79), "{text}");
        let header = text.lines().nth(1).unwrap();
        assert!(header.ends_with("accuracy  incentive  dividends  paid total  state"), "{text}");
    }

    #[test]
    fn shows_countdown_and_readiness_before_genesis() {
        let mut seen = observation();
        seen.genesis_ms = 5_000;
        let text = render(&seen, 1_500, 120);
        let first = text.lines().next().unwrap();
        assert_eq!(
            first,
            "subnet 01234567  genesis in 4 s  3/3 nodes respond, 2/2 workers are ready"
        );
    }

    #[test]
    fn shows_neurons_and_their_exits() {
        let mut seen = observation();
        seen.genesis_ms = 5_000;
        seen.nodes[0].status.as_mut().unwrap().worker = WorkerStatus::None;
        problems::set_neuron_exit(&mut seen, "m1", Some("exit code 1"));
        let text = render(&seen, 1, 120);
        assert!(text.contains("3/3 nodes respond\n uid  name      role       neuron"), "{text}");
        assert!(text.contains("50.000  neuron ENDED\n"), "{text}");
        assert_eq!(problems::up_to(&seen, 1), []);
    }

    #[test]
    fn highlights_a_fork() {
        let mut seen = observation();
        seen.nodes[2].held.get_mut(&1).unwrap().cut = "ffffffffff".into();
        let text = agreement(&seen);
        assert!(text.contains("2/3 nodes have cut ab12cd34 of epoch 1\n"), "{text}");
        assert!(text.contains("1/3 nodes have cut ffffffff of epoch 1\n"), "{text}");
        assert!(text.contains("DO NOT AGREE"), "{text}");
    }

    #[test]
    fn summarises_an_epoch_in_one_line() {
        let mut seen = observation();
        let detail = seen.epochs[&1].clone();
        assert_eq!(
            sentence(&seen, &detail),
            "Epoch 1: m1 (digits-knn) earned the most, 50.000 units, because the validators rank \
             its answers highest; its share is 100.0 % of miner rewards, and it scores 96.1 % on \
             an independent test; v1 decided in the first round 0.4 s after its deadline."
        );
        let unpaid = EpochDetail { rows: vec![result("v1", 50, 0)], ..detail };
        seen.nodes[0].held.clear();
        assert_eq!(
            sentence(&seen, &unpaid),
            "Epoch 1: no miner earned, because validators give no miner weight; v1 decided in the \
             first round."
        );
    }
}
