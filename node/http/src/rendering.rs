//! Rate-limits an expensive rendering and shares the result among concurrent requests.

use std::time::Duration;

use axum::body::Bytes;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep_until};

/// Renders a text at a limited rate, and never returns one that predates the request.
///
/// Requests that arrive between renderings wait for the next one, and share its result.
#[derive(Debug)]
pub(super) struct SharedRenderer {
    pause: Duration,
    last: Mutex<Option<Rendered>>,
}

#[derive(Debug)]
struct Rendered {
    began: Instant,
    ended: Instant,
    text: Bytes,
}

impl SharedRenderer {
    /// Creates a renderer that waits at least `pause` between renderings.
    pub(super) fn new(pause: Duration) -> Self {
        Self { pause, last: Mutex::new(None) }
    }

    /// Returns the output of `render`, or of a concurrent caller's rendering that started after
    /// this call.
    pub(super) async fn get(&self, render: impl FnOnce() -> String) -> Bytes {
        let requested = Instant::now();
        let mut last = self.last.lock().await;
        if let Some(rendered) = &*last {
            if rendered.began >= requested {
                return rendered.text.clone();
            }
            sleep_until(rendered.ended + self.pause).await;
        }
        let began = Instant::now();
        let text = Bytes::from(render());
        *last = Some(Rendered { began, ended: Instant::now(), text: text.clone() });
        text
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use super::*;

    const PAUSE: Duration = Duration::from_millis(100);

    #[tokio::test]
    async fn concurrent_requests_share_one_fresh_rendering() {
        let rendering = SharedRenderer::new(PAUSE);
        let rendered = AtomicUsize::new(0);
        let request =
            || rendering.get(|| (rendered.fetch_add(1, Ordering::SeqCst) + 1).to_string());
        assert_eq!(request().await, "1");
        let began = Instant::now();
        let together: Vec<_> = (0..400).map(|_| request()).collect();
        for text in futures::future::join_all(together).await {
            assert_eq!(text, "2");
        }
        assert!(began.elapsed() >= PAUSE);
        assert_eq!(request().await, "3");
    }

    #[tokio::test(start_paused = true)]
    async fn a_cancelled_request_does_not_affect_others() {
        let rendering = SharedRenderer::new(PAUSE);
        let rendered = AtomicUsize::new(0);
        let request =
            || rendering.get(|| (rendered.fetch_add(1, Ordering::SeqCst) + 1).to_string());
        assert_eq!(request().await, "1");
        tokio::time::advance(PAUSE / 10).await;
        let timed = tokio::time::timeout(PAUSE / 2, request());
        let (cancelled, text) = futures::future::join(timed, request()).await;
        assert!(cancelled.is_err());
        assert_eq!(text, "2");
    }
}
