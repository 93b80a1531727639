//! Passes the actions of a process to the network, the trace and the checkers.

use ganglion_subnet::Input;
use ganglion_types::Epoch;

use crate::host::Note;
use crate::node::Node;
use crate::plan::EPOCH_MS;
use crate::simulation::{Event, Simulation};

impl Simulation {
    pub(crate) fn handle_notes(&mut self, at: usize, honest: bool, notes: Vec<Note>) {
        self.checkers.now = self.now;
        for note in notes {
            match note {
                Note::Out(out) => self.dispatch(at, out),
                Note::Delayed(after, out) => {
                    let incarnation = self.nodes.get(at).map_or(0, |node| node.incarnation);
                    self.push(after, Event::Emit { at, incarnation, out: Box::new(out) });
                }
                Note::Compaction(compaction) => {
                    let incarnation = self.nodes.get(at).map_or(0, |node| node.incarnation);
                    let after = self.random.below(EPOCH_MS / 10);
                    self.push(after, Event::Compact { at, incarnation, compaction });
                }
                note => self.handle_note(at, honest, &note),
            }
        }
    }

    fn handle_note(&mut self, at: usize, honest: bool, note: &Note) {
        match note {
            Note::Committed(committed) => {
                self.trace.note(self.now, at, "commit", &committed.cut);
                self.counts.commits += 1;
                let node = self.nodes.get_mut(at);
                if let Some(byzantine) = node.and_then(|node| node.byzantine.as_mut()) {
                    byzantine.on_commit(committed);
                }
                self.list_early(at, committed.epoch + 1);
                self.evade_slashing(at);
                self.schedule_mistimed(at);
            }
            Note::Grouped(epochs) => {
                self.users.events.count("group commits", 1);
                self.users.events.count("epochs in group commits", *epochs);
            }
            Note::Forked(epoch) => {
                self.counts.forks += 1;
                self.proved.insert(*epoch);
                self.line(at, || format!("PROVED a fork of epoch {epoch}"));
            }
            Note::Refused(token, bytes) => self.check_refusal(at, honest, *token, bytes),
            Note::Signing(active, reason) => {
                if let Some(node) = self.nodes.get_mut(at) {
                    node.signing = *active;
                }
                self.line(at, || format!("signing: {active}, {reason}"));
            }
            Note::Round(step) => {
                self.note_window(at, step);
                self.check_round(at, || step.clone());
            }
            Note::TrackRound(step) => self.check_track_round(at, step),
            Note::Line(text) => self.line(at, || text.clone()),
            Note::Accepted(gossip) => {
                if honest && gossip.is_byzantine {
                    self.checkers.check_verdict(at, &gossip.bytes, true);
                }
                if gossip.is_selective {
                    self.relay(at, gossip.channel, &gossip.bytes);
                }
            }
            Note::Oldest(epoch) => {
                let incarnation = self.nodes.get(at).map_or(0, |node| node.incarnation);
                let input = Box::new(Input::Oldest(Epoch::new(*epoch)));
                self.push(0, Event::Input { to: at, incarnation, input });
            }
            Note::Logged(_)
            | Note::Attempted(_)
            | Note::Early(_)
            | Note::Blamed(..)
            | Note::Compaction(_)
            | Note::Delayed(..)
            | Note::Out(_) => {}
        }
        if honest {
            if let (Note::Committed(committed), Some(node)) = (note, self.nodes.get(at)) {
                self.checkers.own_precommit(node.hotkey.as_bytes(), committed);
            }
            self.checkers.note(at, note);
            if matches!(note, Note::Committed(_)) {
                self.update_fault_bound();
            }
        }
    }

    fn check_refusal(&mut self, at: usize, honest: bool, token: u64, bytes: &[u8]) {
        let from = usize::try_from(token >> 48).unwrap_or(0);
        let is_sender_honest = self.nodes.get(from).is_some_and(Node::is_honest);
        if honest && !is_sender_honest {
            self.checkers.check_verdict(at, bytes, false);
        }
        if honest && is_sender_honest {
            let what = crate::checkers::wire::short(bytes);
            let facts = format!("node {at} refuses {what}… of honest node {from}");
            self.checkers.report("blame", facts);
        }
    }
}
