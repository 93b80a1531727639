//! Streams archives to visitors, within limits that leave the node its bandwidth, disk and CPU.
//!
//! Each download has a slot and a task. The task reads one part at a time, once the connection has
//! taken the previous one and the shared rate allows another.

use std::net::{IpAddr, Ipv6Addr};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::body::Body;
use axum::http::{HeaderMap, StatusCode};
use ganglion_base::lock;
use ganglion_config::settings::Explorer;
use ganglion_p2p::is_public;
use ganglion_types::submission::part;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep_until, timeout};

use crate::ApiError;
use crate::listen::Connection;

/// Maximum number of downloads at once, on all listeners together.
const DOWNLOADS_MAX: usize = 32;
/// Maximum number of downloads to one address. It is generous, because the visitors behind a NAT,
/// or behind a proxy that does not name them, share an address.
const PER_ADDRESS_MAX: usize = 12;
/// A download loses its slot if its reader takes this long for one part. The listener's own timeout
/// does not catch a reader that takes a few bytes now and then.
const PART_TIMEOUT: Duration = Duration::from_secs(60);
/// How much unused time later parts may make up for. Without it, late timers would lower the rate.
const CATCH_UP: Duration = Duration::from_millis(20);
const RETRY_AFTER_SECONDS: u64 = 10;

/// The slots and the rate that all downloads share.
#[derive(Debug)]
pub(crate) struct DownloadLimits {
    /// Bytes per second. 0 turns downloads off.
    rate: u64,
    /// The address of each download in progress.
    visitors: Mutex<Vec<IpAddr>>,
    /// When the next part may be read. The lock is fair, so downloads take turns.
    next_part: tokio::sync::Mutex<Instant>,
    is_closed: watch::Sender<bool>,
}

impl DownloadLimits {
    pub(crate) fn new(settings: &Explorer) -> Arc<Self> {
        Arc::new(Self {
            rate: settings.download_rate,
            visitors: Mutex::default(),
            next_part: tokio::sync::Mutex::new(Instant::now()),
            is_closed: watch::Sender::new(false),
        })
    }

    pub(crate) const fn allow_downloads(&self) -> bool {
        self.rate > 0
    }

    /// Ends all downloads, which would otherwise delay the server's shutdown.
    pub(crate) fn close(&self) {
        self.is_closed.send_replace(true);
    }

    /// Takes a slot for a download to `visitor`.
    pub(crate) fn admit(self: &Arc<Self>, visitor: IpAddr) -> Result<DownloadSlot, ApiError> {
        let mut visitors = lock(&self.visitors);
        let own = visitors.iter().filter(|other| **other == visitor).count();
        let refusal = if own >= PER_ADDRESS_MAX {
            let message = format!("your address already has {PER_ADDRESS_MAX} downloads running");
            ApiError::new(StatusCode::TOO_MANY_REQUESTS, message)
        } else if visitors.len() >= DOWNLOADS_MAX {
            ApiError::busy(format!("this node is already serving {DOWNLOADS_MAX} downloads"))
        } else {
            visitors.push(visitor);
            return Ok(DownloadSlot { limits: Arc::clone(self), visitor });
        };
        let hint = "Try again when one of those downloads has ended.";
        Err(refusal.with_hint(hint).with_retry_after(RETRY_AFTER_SECONDS))
    }

    /// Waits until the rate allows `bytes` more. A caller that is cancelled uses none of the rate,
    /// so visitors cannot delay others by connecting and leaving.
    async fn pace(&self, bytes: u64) {
        let mut next_part = self.next_part.lock().await;
        sleep_until(*next_part).await;
        let idle = next_part.elapsed().saturating_sub(CATCH_UP);
        *next_part += idle + Duration::from_secs_f64(bytes as f64 / self.rate as f64);
    }
}

/// The right to one download. Dropping it frees the slot.
#[derive(Debug)]
pub(crate) struct DownloadSlot {
    limits: Arc<DownloadLimits>,
    visitor: IpAddr,
}

impl Drop for DownloadSlot {
    fn drop(&mut self) {
        let mut visitors = lock(&self.limits.visitors);
        if let Some(own) = visitors.iter().position(|other| *other == self.visitor) {
            visitors.swap_remove(own);
        }
    }
}

impl DownloadSlot {
    /// Returns a body of `size` bytes, whose parts come from `read`. If `read` returns `None`, the
    /// body ends short of its `Content-Length`, which clients report as a failed download.
    pub(crate) fn stream<F: Future<Output = Option<Vec<u8>>> + Send>(
        self,
        size: u64,
        connection: Option<Connection>,
        read: impl FnMut(u32) -> F + Send + 'static,
    ) -> Body {
        let (sender, mut receiver) = mpsc::channel(1);
        // A download waits between its parts, and must not be evicted as idle meanwhile.
        let call = connection.as_ref().map(|connection| connection.slot.begin_call());

        tokio::spawn(async move {
            let mut is_closed = self.limits.is_closed.subscribe();
            tokio::select! {
                _ = self.send(size, &sender, read) => {}
                () = sender.closed() => {}
                _ = is_closed.wait_for(|is_closed| *is_closed) => {}
            }
            drop(call);
            // The connection may still hold a part, so it belongs in the pool that bounds buffers.
            if let Some(connection) = connection {
                connection.slot.on_read();
            }
        });

        Body::from_stream(futures::stream::poll_fn(move |context| {
            receiver.poll_recv(context).map(|bytes| bytes.map(Ok::<_, !>))
        }))
    }

    /// Sends the parts in order. Returns `None` if a part is missing, or the reader is too slow.
    async fn send<F: Future<Output = Option<Vec<u8>>>>(
        &self,
        size: u64,
        sender: &mpsc::Sender<Vec<u8>>,
        mut read: impl FnMut(u32) -> F,
    ) -> Option<()> {
        let mut number = 0;
        loop {
            let room = timeout(PART_TIMEOUT, sender.reserve()).await.ok()?.ok()?;
            let Some(range) = part(size, number) else { return Some(()) };
            self.limits.pace(range.end - range.start).await;
            room.send(read(number).await?);
            number += 1;
        }
    }
}

/// Returns the address against which a download from `peer` counts.
///
/// A peer on this machine or its network is usually a reverse proxy, which appends its own client to
/// `X-Forwarded-For`. From anybody else that header is ignored, since it is easy to forge. Behind a
/// proxy that passes a visitor's own value on, only the limits on all downloads together hold.
pub(crate) fn visitor_address(peer: IpAddr, headers: &HeaderMap) -> IpAddr {
    let forwarded = || {
        let clients = headers.get_all("x-forwarded-for").iter().next_back()?.to_str().ok()?;
        clients.rsplit(',').next()?.trim().parse().ok()
    };
    let address: IpAddr = if is_public(peer) { peer } else { forwarded().unwrap_or(peer) };
    match address.to_canonical() {
        // One subscriber has a whole /64 network.
        IpAddr::V6(ip) => Ipv6Addr::from_bits(ip.to_bits() & (u128::MAX << 64)).into(),
        ip @ IpAddr::V4(_) => ip,
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use axum::http::header;
    use axum::response::IntoResponse as _;
    use futures::StreamExt as _;
    use ganglion_types::submission::PART_BYTES;
    use tokio::time::sleep;

    use super::*;

    fn limits() -> Arc<DownloadLimits> {
        DownloadLimits::new(&Explorer::default())
    }

    fn address(number: u8) -> IpAddr {
        IpAddr::from([10, 0, 0, number])
    }

    fn start(limits: &Arc<DownloadLimits>, parts: u64) -> Body {
        let read = |_| std::future::ready(Some(vec![0; PART_BYTES as usize]));
        limits.admit(address(1)).unwrap().stream(parts * PART_BYTES, None, read)
    }

    async fn count_parts(body: Body) -> usize {
        body.into_data_stream().count().await
    }

    #[tokio::test]
    async fn one_address_cannot_take_all_slots_and_refusals_say_when_to_retry() {
        let limits = limits();
        let refusal = |number| {
            let response = limits.admit(address(number)).unwrap_err().into_response();
            assert_eq!(response.headers()[header::RETRY_AFTER], "10");
            response.status()
        };

        let mut slots = Vec::from_iter((0..12).map(|_| limits.admit(address(1)).unwrap()));
        assert_eq!(refusal(1), StatusCode::TOO_MANY_REQUESTS);
        slots.extend((2..22).map(|number| limits.admit(address(number)).unwrap()));
        assert_eq!(refusal(22), StatusCode::SERVICE_UNAVAILABLE);

        slots.swap_remove(0);
        limits.admit(address(1)).unwrap();
    }

    #[tokio::test(start_paused = true)]
    async fn downloads_share_the_rate_equally_and_save_none_up_while_idle() {
        let limits = limits();
        sleep(Duration::from_secs(3_600)).await;
        let began = Instant::now();
        let download = async |_| (count_parts(start(&limits, 32)).await, began.elapsed());

        // Each has 16 MiB, which is two seconds of the default rate.
        for (parts, took) in futures::future::join_all((0..10).map(download)).await {
            assert_eq!(parts, 32);
            assert!((19_200..=20_000).contains(&took.as_millis()), "{took:?}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_stalled_reader_loses_its_slot_and_nothing_is_read_ahead_for_it() {
        let limits = limits();
        let reads = Arc::new(AtomicU32::new(0));
        let counted = Arc::clone(&reads);
        let body = limits.admit(address(1)).unwrap().stream(9 * PART_BYTES, None, move |_| {
            counted.fetch_add(1, Ordering::Relaxed);
            std::future::ready(Some(vec![0; PART_BYTES as usize]))
        });

        sleep(PART_TIMEOUT / 2).await;
        assert_eq!((lock(&limits.visitors).len(), reads.load(Ordering::Relaxed)), (1, 1));
        sleep(PART_TIMEOUT).await;
        assert!(lock(&limits.visitors).is_empty());
        assert_eq!(count_parts(body).await, 1);
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_reader_that_keeps_reading_gets_everything() {
        let parts = start(&limits(), 9).into_data_stream();
        assert_eq!(parts.then(|_| sleep(PART_TIMEOUT / 2)).count().await, 9);
    }

    #[tokio::test(start_paused = true)]
    async fn visitors_that_leave_free_their_slots_and_delay_nobody() {
        let limits = limits();
        for _ in 0..1_000 {
            let body = start(&limits, 9);
            sleep(Duration::from_millis(1)).await;
            drop(body);
        }
        let began = Instant::now();
        assert_eq!(count_parts(start(&limits, 1)).await, 1);
        assert!(began.elapsed() < Duration::from_millis(100), "{:?}", began.elapsed());
    }

    #[tokio::test(start_paused = true)]
    async fn shutdown_ends_a_download() {
        let limits = limits();
        let mut parts = start(&limits, 1_000).into_data_stream();
        parts.next().await.unwrap().unwrap();
        limits.close();
        assert!(parts.count().await <= 1);
    }

    #[test]
    fn only_a_local_proxy_may_name_its_visitor() {
        for (peer, forwarded, counted) in [
            ("127.0.0.1", "", "127.0.0.1"),
            ("127.0.0.1", "unknown", "127.0.0.1"),
            ("127.0.0.1", "11.0.0.1, 11.0.0.2", "11.0.0.2"),
            ("::ffff:172.17.0.1", "11.0.0.2", "11.0.0.2"),
            ("11.0.0.3", "11.0.0.2", "11.0.0.3"),
            ("::ffff:11.0.0.3", "11.0.0.2", "11.0.0.3"),
            ("2a00:1:2:3:4:5:6:7", "11.0.0.2", "2a00:1:2:3::"),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert("x-forwarded-for", forwarded.parse().unwrap());
            assert_eq!(visitor_address(peer.parse().unwrap(), &headers).to_string(), counted);
        }
    }
}
