//! Says which ways of cheating still pay in a subnet, and which setting changes that
//! (`docs/spec/manifest.md`, "What cheating pays").

use ganglion_api::competition::show_percent;
use ganglion_types::extensions::{MILLION, Rules};
use ganglion_types::{Extensions, Manifest, PayoutRules};

use super::marking::{self, Members};

/// The warning for a subnet that pays only its best live miner, under rules 1 to 5.
pub(crate) const LIVE_LEADER: &str = "under the leader rule, a single dishonest validator with some \
    miner hotkeys can choose which live miner leads, and so who gets the miners' pay. Do not use \
    this rule in a public subnet, unless it is a competition or has rules 6.";

const USE_A_COMPETITION: &str = "No setting of a live subnet safely stops that. Only a competition \
    does, in which validators run the models: see `ganglion create --competition`.";

/// Returns [`LIVE_LEADER`] if it applies.
pub(crate) fn live_leader(tables: &Extensions) -> Option<&'static str> {
    let is_live = tables.leader_rule().is_some() && tables.competition.is_none();
    (is_live && tables.rules < Rules::V6).then_some(LIVE_LEADER)
}

/// Returns one statement about registering one model several times, and one about copied weights.
pub(crate) fn statements(manifest: &Manifest, members: &Members) -> [String; 2] {
    let mut among_miners = among_miners(manifest);
    if manifest.hyperparameters.extensions.competition.is_none() {
        among_miners = format!("{among_miners} {USE_A_COMPETITION}");
    }
    [
        among_miners,
        format!("Copying other validators' weights {}", copied_weights(manifest, members)),
    ]
}

/// Returns the statement about registering one model several times, without the advice to founders.
pub(crate) fn among_miners(manifest: &Manifest) -> String {
    format!("Registering one model several times {}", extra_hotkeys(manifest))
}

/// Returns the part of the miners' pay, in millionths, that the leader rule leaves to be split
/// among all miners.
pub(crate) fn shared_part(rule: &PayoutRules) -> u32 {
    rule.shares.into_iter().fold(MILLION, u32::saturating_sub)
}

fn extra_hotkeys(manifest: &Manifest) -> String {
    let tables = &manifest.hyperparameters.extensions;
    let Some(rule) = tables.leader_rule() else {
        let reason = if tables.external_weights {
            ", unless the validators' own code detects it: each hotkey earns as a miner of its own"
        } else if manifest.task.equal_answers_expected {
            ": each hotkey earns as a miner of its own"
        } else {
            ": equal answers share one score, but a tiny change to each answer avoids that"
        };
        return format!("pays{reason}.");
    };

    let shared = shared_part(&rule);
    let mut text = if shared > 0 {
        format!(
            "pays: payout.shares leaves {} of the miners' pay to be split among hotkeys. Shares \
             that add up to 1 end that.",
            show_percent(shared)
        )
    } else if rule.shares.iter().skip(1).any(|share| *share > 0) {
        "can pay: a leader that loses to its own copy also gets a former leader's share. \
         payout.shares = [1] ends that."
            .into()
    } else if tables.competition.is_some() {
        "mostly does not pay: only the leader earns, and a copy must beat it in a trial. Copies can \
         still delay a better entry."
            .into()
    } else {
        "can pay: only the leader earns, but each hotkey is another attempt at the lead.".into()
    };

    if manifest.extensions.tracks.tracks.active().count() > 1 {
        text += " Each track pays separately, so one model can earn on several.";
    }
    if live_leader(tables).is_some() {
        text += " Several registrations also help a dishonest validator to choose the leader.";
    }
    text
}

fn copied_weights(manifest: &Manifest, members: &Members) -> String {
    let tables = &manifest.hyperparameters.extensions;
    let pays = |remedy: &str| format!("pays about as much as scoring. {remedy}.");
    let no_remedy = |obstacle: &str| {
        pays(&format!("No setting stops that, because cross-marking does not work {obstacle}"))
    };

    if tables.competition.is_some() {
        return no_remedy("in a competition");
    }
    if tables.external_weights {
        return no_remedy("with external weights");
    }
    if marking::verifies_a_sample(manifest) {
        return no_remedy("with this scorer");
    }

    match manifest.hyperparameters.active_marking() {
        None => pays(
            "Enforced cross-marking stops most of that, if scores can be repeated: see [marking] \
             with enforce = true",
        ),
        Some(table) if !table.enforce => {
            pays("Cross-marking is only observed, and cuts no pay until marking.enforce is true")
        }
        Some(_) if members.are_all_exempt() => pays(
            "Cross-marking is enforced, but exempts every validator, because each has at least a \
             third of the stake. It needs four or more",
        ),
        Some(table) => format!(
            "mostly does not pay, because marking.enforce is true. It still pays in a validator's \
             first {} epochs, and for one with a third of the stake. It needs a scorer whose \
             scores repeat, and which does not have the feature `sampling`.",
            table.warm_up
        ),
    }
}

#[cfg(test)]
mod tests {
    use ganglion_types::{Competition, Marking, Track};

    use super::*;
    use crate::safety::tests::founded;

    type Change = fn(&mut Manifest);

    fn said(founders: u8, changes: &[Change]) -> [String; 2] {
        let mut manifest = founded(founders, 1000, 0);
        changes.iter().for_each(|change| change(&mut manifest));
        statements(&manifest, &Members::at_genesis(&manifest))
    }

    fn leader(manifest: &mut Manifest) {
        manifest.hyperparameters.extensions.payout = Some(PayoutRules::LEADER);
    }

    fn competition(manifest: &mut Manifest) {
        leader(manifest);
        manifest.hyperparameters.extensions.competition = Some(Competition::DEFAULT);
    }

    fn external(manifest: &mut Manifest) {
        manifest.hyperparameters.extensions.external_weights = true;
    }

    fn set_shares(manifest: &mut Manifest, shares: [u32; 2]) {
        let rule = manifest.hyperparameters.extensions.payout.as_mut().unwrap();
        rule.shares[..2].copy_from_slice(&shares);
    }

    fn two_tracks(manifest: &mut Manifest) {
        let track = |name: &str| Track { name: name.into(), share: 500_000, ..Track::default() };
        manifest.extensions.tracks.tracks.0 = vec![track("a"), track("b")];
    }

    fn observed(manifest: &mut Manifest) {
        manifest.hyperparameters.marking = Some(Marking::for_batch(16));
    }

    fn enforced(manifest: &mut Manifest) {
        manifest.hyperparameters.marking =
            Some(Marking { enforce: true, ..Marking::for_batch(16) });
    }

    #[test]
    fn every_live_subnet_pays_for_extra_hotkeys_and_points_to_a_competition() {
        let cases: [(&[Change], &str); 6] = [
            (&[], "times pays: each hotkey earns"),
            (&[two_tracks, enforced], "times pays: each hotkey earns"),
            (&[|it| it.task.equal_answers_expected = false], "times pays: equal answers share"),
            (&[external], "times pays, unless the validators' own code"),
            (&[leader], "times can pay: only the leader earns"),
            (&[leader, |it| set_shares(it, [700_000, 0])], "times pays: payout.shares leaves 30 %"),
        ];
        for (changes, part) in cases {
            let [text, _] = said(4, changes);
            assert!(text.contains(part) && text.ends_with(USE_A_COMPETITION), "{text}");
        }
    }

    #[test]
    fn one_validator_can_choose_a_live_leader_only_before_rules_6() {
        for (rules, can_choose) in [(Rules::V5, true), (Rules::V6, false)] {
            let mut manifest = founded(4, 1000, 0);
            leader(&mut manifest);
            manifest.hyperparameters.extensions.rules = rules;
            assert_eq!(live_leader(&manifest.hyperparameters.extensions).is_some(), can_choose);
            assert_eq!(among_miners(&manifest).contains("choose the leader"), can_choose);
        }
    }

    #[test]
    fn a_competition_pays_for_extra_hotkeys_only_through_its_shares_and_tracks() {
        let cases: [(&[Change], &str); 4] = [
            (&[competition], "times mostly does not pay"),
            (&[competition, two_tracks], "one model can earn on several"),
            (&[competition, |it| set_shares(it, [700_000, 0])], "times pays"),
            (&[competition, |it| set_shares(it, [700_000, 300_000])], "a former leader's share"),
        ];
        for (changes, part) in cases {
            let [text, _] = said(4, changes);
            assert!(text.contains(part) && !text.contains("live subnet"), "{text}");
        }
    }

    #[test]
    fn copied_weights_pay_unless_enforced_marking_binds_a_validator() {
        let sampled: Change = |it| {
            it.task.task_type = "chat".into();
            it.task.scorer = "chat-fidelity".into();
        };
        let cases: [(u8, &[Change], &str); 6] = [
            (4, &[], "[marking] with enforce = true"),
            (4, &[observed], "until marking.enforce is true"),
            (3, &[enforced], "exempts every validator"),
            (4, &[competition], "does not work in a competition"),
            (4, &[external], "does not work with external weights"),
            (4, &[sampled, enforced], "does not work with this scorer"),
        ];
        for (founders, changes, part) in cases {
            let [_, text] = said(founders, changes);
            assert!(text.contains("weights pays") && text.contains(part), "{text}");
        }
        assert!(said(4, &[enforced])[1].contains("weights mostly does not pay"));
    }
}
