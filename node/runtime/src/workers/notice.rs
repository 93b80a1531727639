//! Keeps the notice `worker_unhealthy` current.

use ganglion_p2p::internal::idle_pause;
use ganglion_services::notices::Level;
use ganglion_services::view::View;

use super::Workers;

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
            let text = |fault: String| {
                format!("The worker cannot serve: {}. {hint}", fault.trim_end_matches('.'))
            };
            let fault = self.running().and_then(ganglion_worker::WorkerHandle::fault);
            view.notices()
                .update("worker_unhealthy", fault.map(|fault| (Level::Problem, text(fault))));
            idle_pause().await;
        }
    }
}
