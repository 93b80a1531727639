//! Answers peers' requests from memory, or forwards them to the store.

use ganglion_types::{Canonical, Hotkey, limits, proto};

use crate::effect::Effect;
use crate::input::AnswerToken;
use crate::participant::Participant;

impl Participant {
    pub(crate) fn on_request(&mut self, from: Hotkey, token: AnswerToken, request: proto::Request) {
        use proto::request::Request;
        use proto::response::Response;
        let answer = match request.request {
            Some(Request::Status(status)) => {
                if let Some(mine) = status.mine {
                    self.on_status(from, &mine);
                }
                Response::Status(self.status())
            }
            Some(Request::Items(asked)) => match self.held_items(&asked) {
                Some(items) => Response::Items(items),
                None => {
                    let request = Some(Request::Items(asked));
                    return self.send(Effect::AnswerFromStore(token, proto::Request { request }));
                }
            },
            Some(Request::ListBodies(asked)) => Response::ListBodies(self.held_bodies(&asked)),
            Some(Request::Epochs(asked)) => {
                let request = Some(Request::Epochs(asked));
                return self.send(Effect::AnswerFromStore(token, proto::Request { request }));
            }
            Some(stored @ (Request::Snapshots(_) | Request::Chunk(_) | Request::Cuts(_))) => {
                let request = Some(stored);
                return self.send(Effect::AnswerFromStore(token, proto::Request { request }));
            }
            Some(Request::Push(pushed)) => {
                self.on_push(from, pushed);
                // The status lets a peer that pushes messages for a decided epoch learn of the
                // decision.
                Response::Pushed(proto::Pushed { status: Some(self.status()) })
            }
            Some(Request::Stages(asked)) => {
                self.divergence.stages_for_peer(&asked).map_or_else(not_kept, Response::Stages)
            }
            Some(Request::StageRows(asked)) => {
                self.divergence.rows_for_peer(&asked).map_or_else(not_kept, Response::StageRows)
            }
            Some(Request::Forks(_)) => Response::Forks(self.divergence.forks_for_peer()),
            Some(Request::Differences(asked)) => self.on_differences_request(from, &asked),
            Some(Request::Trade(trade)) => self.on_reconciliation_request(from, trade),
            _ => Response::Refused(proto::Refused { code: 1, reason: "not answered here".into() }),
        };
        let response = proto::Response { response: Some(answer) };
        self.send(Effect::Answer(token, response));
    }

    /// Returns the requested items that are in memory, up to the size limit of a response. Returns
    /// `None` if there are none, in which case the store may have them.
    fn held_items(&self, asked: &proto::ItemsRequest) -> Option<proto::Items> {
        let mut bytes = 0_usize;
        let ids = asked.ids.iter().take(limits::REQUEST_IDS);
        let held = ids.filter_map(|id| self.item(&ganglion_types::ItemId::from_slice(id)?));
        let told = held.take_while(|item| {
            let room = bytes < limits::RESPONSE_ITEMS_BYTES;
            bytes = bytes.saturating_add(item.encoded_len());
            room
        });
        let items: Vec<proto::Item> = told.map(Canonical::to_proto).collect();
        (!items.is_empty()).then_some(proto::Items { items })
    }

    fn held_bodies(&self, asked: &proto::ListBodiesRequest) -> proto::ListBodies {
        let digests = asked.digests.iter().take(limits::REQUEST_BODIES);
        let bodies = digests.filter_map(|digest| {
            let digest = ganglion_types::Digest::from_slice(digest)?;
            self.close.body(&digest).map(Canonical::to_proto)
        });
        proto::ListBodies { bodies: bodies.collect() }
    }
}

fn not_kept() -> proto::response::Response {
    let reason = "that epoch is not kept in memory here".into();
    proto::response::Response::Refused(proto::Refused { code: 20, reason })
}
