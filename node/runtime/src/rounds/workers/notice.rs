//! Keeps the notice `worker_unhealthy` current.

use ganglion_p2p::idle_pause;

use super::Workers;
use crate::status::notices::Level;
use crate::status::view::View;

impl Workers {
    /// Updates the notice from the worker's health every two seconds. Never returns.
    pub(crate) async fn report_faults(self, view: View) {
        let hint = match self.model_server {
            Some(_) => "Read the server's log and restart it; the node resumes by itself.",
            None => {
                "Read the worker's lines in the log; the node restarts it if it stays unhealthy."
            }
        };
        loop {
            let fault = self.running().and_then(ganglion_worker::WorkerHandle::fault);
            let text = fault.map(|fault| {
                format!("The worker cannot serve: {}. {hint}", fault.trim_end_matches('.'))
            });
            view.notices().update("worker_unhealthy", text.map(|text| (Level::Problem, text)));
            idle_pause().await;
        }
    }
}
