//! Stores payout notes, and shares them among referees.
//!
//! Every node keeps the newest notes, because a record ends with its uid. If only referees kept
//! them, anyone could replay an old note to referees that had lost their files or started late.

use futures::future::join_all;
use ganglion_chain::prize::Note;
use ganglion_types::{Coldkey, Hotkey, proto};

use super::task::{LOG, Prizes};
use super::{Notes, write_prize_file};
use crate::rounds::report::VALIDATORS_MAX;
use crate::rounds::scores::ask_if_supported;
use crate::status::view::View;

/// The word in a node's agent string that advertises notes.
const AGENT_FEATURE: &str = "+notes";
const COLDKEYS_MAX: usize = 256;

/// Blocks on disk I/O.
pub(super) fn load(node: &Prizes) {
    let stored = Notes::load(&node.data_dir);
    *node.view.kept_notes() = stored;
}

/// Takes the notes of the newest state, and stores what has changed. Blocks on disk I/O.
pub(super) fn follow(node: &Prizes) {
    let state = node.view.state();
    let mut all = node.view.kept_notes();
    all.follow(&state);

    let changes = all.take_changes();
    drop(all);
    if let Some(Err(error)) =
        changes.map(|text| write_prize_file(&node.data_dir, Notes::FILE, &text))
    {
        tracing::warn!(target: LOG, %error, "cannot save the payout notes");
    }
}

/// Answers any peer's request.
pub(crate) fn answer(view: &View, asked: &proto::NotesRequest) -> proto::NotesResponse {
    let coldkeys = asked.coldkeys.iter().take(COLDKEYS_MAX);
    let coldkeys = coldkeys.filter_map(|bytes| Some(Coldkey::new(bytes[..].try_into().ok()?)));
    let found: Vec<_> = {
        let all = view.kept_notes();
        coldkeys.filter_map(|coldkey| all.newest(&coldkey, asked.chain_id)).collect()
    };

    proto::NotesResponse { notes: found.iter().map(Note::to_string).collect() }
}

/// Asks the validators for their notes of these coldkeys, and keeps the newest.
pub(super) async fn fetch(node: &Prizes, chain_id: u64, coldkeys: &[Coldkey]) {
    let state = node.view.state();
    let committee = state.committee();
    let mut members: Vec<_> = committee.iter().collect();
    members.sort_by_key(|member| std::cmp::Reverse(member.stake));
    let others =
        members.iter().map(|member| member.hotkey).filter(|key| *key != node.hotkey.hotkey());
    let others: Vec<Hotkey> = others.take(VALIDATORS_MAX).collect();

    for part in coldkeys.chunks(COLDKEYS_MAX) {
        let mut request = proto::ExtensionRequest::default();
        let asked = request.notes.get_or_insert_default();
        asked.chain_id = chain_id;
        asked.coldkeys = part.iter().map(|key| key.as_bytes().to_vec()).collect();

        let ask =
            |key: &Hotkey| ask_if_supported(&node.network, *key, AGENT_FEATURE, request.clone());
        let responses = join_all(others.iter().map(ask)).await;
        let texts = responses.into_iter().filter_map(|response| response.ok()?.notes);
        let mut texts: Vec<_> =
            texts.flat_map(|it| it.notes.into_iter().take(part.len())).collect();
        texts.sort_unstable();
        texts.dedup();

        let offered: Vec<Note> = texts.iter().filter_map(|text| text.parse().ok()).collect();
        node.view.kept_notes().add_earners(part, offered.into_iter());
    }
}
