//! Answers peers' requests from memory or forwards them to the store, and routes their responses.

use ganglion_types::history::asks_for_rows;
use ganglion_types::proto::ExtensionRequest as Extension;
use ganglion_types::refused::{FROZEN, LOCAL_FAILURE, NOT_SERVED, PRUNED};
use ganglion_types::{Hotkey, proto};

use super::Participant;
use crate::context::RequestKind;
use crate::effect::Effect;
use crate::input::{AnswerToken, AskId};

impl Participant {
    pub(super) fn on_request(&mut self, from: Hotkey, token: AnswerToken, request: proto::Request) {
        use proto::request::Request;
        use proto::response::Response;
        let answer = match request.request {
            Some(Request::Status(status)) => {
                if let Some(mine) = status.mine {
                    self.on_status(from, &mine);
                }
                Response::Status(self.status())
            }
            Some(Request::Items(asked)) => match self.close.items_for_peer(&self.pool, &asked) {
                Some(items) => Response::Items(items),
                None => return self.answer_from_store(token, Request::Items(asked)),
            },
            Some(Request::ListBodies(asked)) => {
                Response::ListBodies(self.close.bodies_for_peer(&asked))
            }
            Some(
                stored @ (Request::Epochs(_)
                | Request::Snapshots(_)
                | Request::Chunk(_)
                | Request::Cuts(_)),
            ) => return self.answer_from_store(token, stored),
            Some(Request::Push(pushed)) => {
                self.on_push(from, pushed);
                // The status lets a peer that pushes messages for a decided epoch learn of the
                // decision.
                Response::Pushed(proto::Pushed { status: Some(self.status()) })
            }
            Some(Request::Stages(asked)) => self
                .divergence
                .stages_for_peer(&asked)
                .map_or_else(unavailable_response, Response::Stages),
            Some(Request::StageRows(asked)) => self
                .divergence
                .rows_for_peer(&asked)
                .map_or_else(unavailable_response, Response::StageRows),
            Some(Request::Forks(_)) => Response::Forks(self.divergence.forks_for_peer()),
            Some(Request::Differences(asked)) => self.on_differences_request(from, &asked, None),
            Some(Request::Extension(Extension { differences: Some(asked), .. })) => {
                self.on_differences_request(from, &asked, Some(from))
            }
            Some(Request::Extension(Extension { follow: Some(asked), .. })) => {
                self.on_follow(from, &asked);
                Response::Status(self.status())
            }
            Some(Request::Extension(Extension { decided: Some(decided), .. })) => {
                self.on_decided(from, &decided);
                Response::Pushed(proto::Pushed { status: Some(self.status()) })
            }
            Some(Request::Extension(asked))
                if asked.milestones.is_some() || asks_for_rows(&asked) =>
            {
                return self.answer_from_store(token, Request::Extension(asked));
            }
            Some(Request::Trade(trade)) => self.on_reconciliation_request(from, trade),
            _ => refusal(NOT_SERVED, "not answered here"),
        };

        let response = proto::Response { response: Some(answer) };
        self.ctx.send(Effect::Answer(token, response));
    }

    fn answer_from_store(&mut self, token: AnswerToken, request: proto::request::Request) {
        self.ctx.send(Effect::AnswerFromStore(token, proto::Request { request: Some(request) }));
    }

    /// Answers a request while frozen: existing data is still served, but no new data is accepted.
    pub(super) fn answer_frozen(
        &mut self,
        from: Hotkey,
        token: AnswerToken,
        request: proto::Request,
    ) {
        use proto::request::Request;
        use proto::response::Response;
        let answer = match &request.request {
            Some(
                Request::Status(_)
                | Request::Items(_)
                | Request::ListBodies(_)
                | Request::Epochs(_)
                | Request::Stages(_)
                | Request::StageRows(_)
                | Request::Forks(_),
            ) => return self.on_request(from, token, request),
            Some(Request::Push(_)) => {
                Response::Pushed(proto::Pushed { status: Some(self.status()) })
            }
            _ => refusal(FROZEN, "frozen: two cuts"),
        };
        self.ctx.send(Effect::Answer(token, proto::Response { response: Some(answer) }));
    }

    pub(super) fn on_response(
        &mut self,
        id: AskId,
        from: Hotkey,
        response: Option<proto::Response>,
    ) {
        use proto::response::Response;
        let Some(asked) = self.ctx.finish_request(id) else { return };
        let answer = response.and_then(|response| response.response);

        match (asked, answer) {
            (RequestKind::Status | RequestKind::Follow, Some(Response::Status(status)))
            | (RequestKind::Push, Some(Response::Pushed(proto::Pushed { status: Some(status) }))) =>
            {
                self.on_status(from, &status);
            }
            (RequestKind::Items, Some(Response::Items(items))) => {
                let is_valid = self.close.on_items(&mut self.ctx, &mut self.pool, from, items);
                if is_valid {
                    self.advance_agreement();
                }
            }
            (RequestKind::Bodies, Some(Response::ListBodies(bodies))) => {
                let is_valid = self.close.on_bodies(&mut self.ctx, &self.pool, from, bodies);
                if is_valid {
                    self.advance_agreement();
                }
            }
            (RequestKind::Differences(compared), Some(Response::Differences(differences))) => {
                self.reconciliation.answered(&from);
                self.on_differences(from, compared, differences);
            }
            (RequestKind::Trade, Some(Response::Trade(trade))) => {
                self.on_reconciliation(from, trade)
            }
            (RequestKind::Epochs(first), Some(Response::Epochs(epochs))) => {
                self.on_epochs(from, first, epochs);
            }
            (RequestKind::Certificate, Some(Response::Epochs(epochs))) => {
                self.divergence.on_certificate(&mut self.ctx, from, epochs);
            }
            (RequestKind::Forks, Some(Response::Forks(forks))) => {
                self.divergence.on_forks(&mut self.ctx, forks)
            }
            // The request failed locally: there was no capacity for the response, or this node
            // exceeded its request rate for that peer.
            (RequestKind::Epochs(_), Some(Response::Refused(refused)))
                if refused.code == LOCAL_FAILURE =>
            {
                self.sync.defer(&mut self.ctx, from);
            }
            (RequestKind::Epochs(_), _) => self.fetch_elsewhere(from),
            (RequestKind::Proof(asked), Some(Response::Cuts(cuts))) => {
                self.on_proof(from, asked, cuts)
            }
            // A peer that keeps no milestones refuses.
            (RequestKind::Proof(asked), Some(Response::Refused(_))) => {
                self.on_proof(from, asked, proto::Cuts::default());
            }
            (RequestKind::Follow, _) => self.following.drop_source(&from),
            // The request was refused or failed, or the response has the wrong type. The next timer
            // asks another peer.
            _ => {}
        }

        if matches!(asked, RequestKind::Certificate | RequestKind::Forks | RequestKind::Proof(_))
            && !self.divergence.is_stopping()
        {
            // The peer could not be asked for epochs while this request was outstanding.
            self.continue_sync();
        }
    }
}

fn unavailable_response() -> proto::response::Response {
    refusal(PRUNED, "that epoch is not kept in memory here")
}

fn refusal(code: u32, reason: &str) -> proto::response::Response {
    proto::response::Response::Refused(proto::Refused { code, reason: reason.into() })
}
