//! Admissibility of weight reveals.

use ganglion_types::extensions::Rules;
use ganglion_types::marking::UNMEASURED;
use ganglion_types::{DecodeError, Sheet, WeightReveal, seed};

use super::super::commits::CommitKey;
use super::super::contest::RoundScores;
use super::super::state::State;
use super::super::support::is_withdrawal;
use super::Inadmissible;
use super::weights::{RowRules, wrong_preimage};

pub(super) fn admit_reveal(state: &State, reveal: &WeightReveal) -> Result<(), Inadmissible> {
    let hotkey = reveal.signer;
    let epoch = reveal.epoch;
    let mechid = reveal.mechid;
    let missing = Inadmissible::NotRegistered { hotkey };
    let uid = state.uid_of(&hotkey).ok_or(missing)?;
    let key = CommitKey { uid, mechid, epoch };
    let commit = state.commit(&key).ok_or(Inadmissible::NoCommit { uid, mechid, epoch })?;

    if reveal.committer != commit.hotkey {
        return Err(Inadmissible::Committer { named: reveal.committer, expected: commit.hotkey });
    }
    if reveal.commitment(state.subnet()) != commit.commitment {
        return Err(Inadmissible::Commitment { expected: commit.commitment });
    }

    // The commit's `marks` decide the form, because a revision may have changed them since.
    if commit.marks > 0 {
        admit_sheet(state, reveal, commit.marks)
            .map_err(|reason| Inadmissible::Sheet { reason })?;
    } else if reveal.sheet.is_empty() {
        if !is_withdrawal(state, &reveal.entries) {
            RowRules::for_reveal(state, uid, epoch).admit(&reveal.entries)?;
        }
    } else if RoundScores::are_revealed(state) {
        if !(state.has_heats() && reveal.entries.is_empty()) {
            RowRules::for_reveal(state, uid, epoch).admit(&reveal.entries)?;
        }
        admit_scores(state, reveal).map_err(|reason| Inadmissible::Sheet { reason })?;
    } else {
        let reason = DecodeError::field("sheet", "must be empty in an epoch without marking");
        return Err(Inadmissible::Sheet { reason });
    }

    // Use the seed stored with the commit, because the signer may have started a new chain since.
    if !seed::leads_to(&reveal.task_preimage, epoch, &commit.seed, commit.seed_epoch) {
        return Err(wrong_preimage(commit.seed_epoch, epoch));
    }
    Ok(())
}

/// The reveal's sheet, if its commit covers it.
fn committed_sheet(reveal: &WeightReveal) -> Result<&[u8], DecodeError> {
    if Sheet::root(&reveal.sheet) != reveal.score_root {
        return Err(DecodeError::field("score_root", "must be the hash of the sheet"));
    }
    Ok(&reveal.sheet)
}

fn admit_scores(state: &State, reveal: &WeightReveal) -> Result<(), DecodeError> {
    let scores = RoundScores::decode(committed_sheet(reveal)?)?;
    if scores.means.len() > RoundScores::rows_max(state) {
        return Err(DecodeError::field("sheet", "must list the contestants' scores by uid"));
    }
    if !scores.fits_in(&reveal.entries, state) {
        return Err(DecodeError::field("values", "must be the weights that the scores give"));
    }
    Ok(())
}

fn admit_sheet(state: &State, reveal: &WeightReveal, marks: u16) -> Result<(), DecodeError> {
    if !reveal.entries.is_empty() {
        return Err(DecodeError::field(
            "uids",
            "must be empty, because the sheet gives the weights",
        ));
    }

    let sheet = Sheet::decode(committed_sheet(reveal)?)?;
    let mut tables = sheet.own.iter().chain(sheet.marks.iter().map(|marks| &marks.lines));
    if state.rules() < Rules::V5 && tables.any(|lines| lines.scores.contains(&UNMEASURED)) {
        return Err(DecodeError::field("scores", "must be 0 to 250, or 255"));
    }
    let batch_size = usize::try_from(state.manifest().task.batch_size).unwrap_or(usize::MAX);
    if sheet.own.is_some_and(|own| own.iter().len() != batch_size) {
        return Err(DecodeError::field("own", "must have one line per task of a batch"));
    }
    if sheet.marks.iter().flat_map(|marks| marks.lines.iter()).count() > marks.into() {
        return Err(DecodeError::field("marks", "must have at most marking.marks lines"));
    }
    Ok(())
}
