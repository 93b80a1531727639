//! Measures the traffic of anti-entropy.

use ganglion_types::proto;

/// The anti-entropy requests and bytes so far.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Traffic {
    pub(crate) requests: usize,
    pub(crate) sums: usize,
    pub(crate) ids: usize,
    pub(crate) trades: usize,
}

impl Traffic {
    pub(super) fn request(&mut self, request: &proto::Request) {
        use proto::request::Request;
        let bytes = prost::Message::encoded_len(request) + 4;
        match request.request.as_ref().unwrap() {
            Request::Differences(_) => {
                self.requests += 1;
                self.sums += bytes;
            }
            Request::Trade(_) => {
                self.requests += 1;
                self.trades += bytes;
            }
            _ => {}
        }
    }

    pub(super) fn response(&mut self, response: &proto::Response) {
        use proto::response::Response;
        let bytes = prost::Message::encoded_len(response) + 4;
        match response.response.as_ref().unwrap() {
            Response::Differences(differences) if differences.sections.is_empty() => {
                self.sums += bytes;
            }
            Response::Differences(_) => self.ids += bytes,
            Response::Trade(_) => self.trades += bytes,
            _ => {}
        }
    }

    /// Returns the average anti-entropy bytes that a node sends and receives per epoch.
    pub(crate) fn per_node(&self, nodes: usize, epochs: usize) -> usize {
        2 * (self.sums + self.ids + self.trades) / nodes / epochs
    }
}
