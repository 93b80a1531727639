//! Looks up host names, and lets a slow lookup serve later dials.
//!
//! A lookup can take longer than a dial may, for example if the name server drops queries for IPv6
//! addresses. If each dial waited only for a lookup of its own, none would ever connect.
//!
//! Each dial asks the operating system to resolve the name, or joins the lookup of that name that
//! is already under way. At most 128 lookups run at once, besides those of bootnodes. Up to 16
//! addresses of a name are dialed, each 500 ms after the previous one or as soon as that fails. The
//! first at which the expected peer answers is used.

use std::collections::HashMap;
use std::io;
use std::net::{IpAddr, ToSocketAddrs as _};
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use futures::FutureExt as _;
use futures::channel::oneshot;
use futures::future::Shared;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::lock::lock;

/// The most addresses of one name that are dialed. All start within a dial's timeout.
pub(crate) const ADDRESSES_MAX: usize = 16;
/// The most lookups at once, besides those of bootnodes. A lookup cannot be cancelled, and with silent
/// name servers it outlasts several dials.
const LOOKUPS_MAX: usize = 128;
/// The most names whose last answer is kept.
const ANSWERS_MAX: usize = 1024;
/// How long a dial waits for a new answer before it uses the last one.
const NEW_ANSWER_WAIT: Duration = Duration::from_secs(2);
/// How long an answer may be used. It must outlast the longest back-off after a failed dial, which is
/// five minutes, or it would never reach the next dial.
const ANSWER_LIFETIME: Duration = Duration::from_secs(600);

/// The addresses of a name, or why it has none.
type Outcome = Result<Vec<IpAddr>, String>;
/// A lookup under way, for which any number of dials can wait.
type Running = Shared<oneshot::Receiver<Outcome>>;
/// A blocking function that looks up a name.
type Resolver = Box<dyn Fn(&str) -> io::Result<Vec<IpAddr>> + Send + Sync>;

/// The result of a name's last lookup, if that succeeded.
struct Answer {
    ips: Vec<IpAddr>,
    received: Instant,
    is_bootnode: bool,
}

#[derive(Default)]
struct Names {
    running: HashMap<String, Running>,
    answers: HashMap<String, Answer>,
}

impl Names {
    /// Keeps an answer. In a full table, it replaces the oldest one that is not a bootnode's, because
    /// anybody can put names into peer records.
    fn keep(&mut self, name: String, answer: Answer) {
        self.answers.insert(name, answer);
        if self.answers.len() <= ANSWERS_MAX {
            return;
        }

        let oldest = self.answers.iter().min_by_key(|(_, it)| (it.is_bootnode, it.received));
        if let Some(name) = oldest.map(|(name, _)| name.clone()) {
            self.answers.remove(&name);
        }
    }

    fn last_answer(&self, name: &str, now: Instant) -> Option<Vec<IpAddr>> {
        let answer = self.answers.get(name)?;
        if now < answer.received + ANSWER_LIFETIME { Some(answer.ips.clone()) } else { None }
    }
}

/// The lookups of one node: at most one at a time for each name.
pub(crate) struct Lookups {
    resolver: Resolver,
    new_answer_wait: Duration,
    permits: Arc<Semaphore>,
    names: Mutex<Names>,
}

impl Lookups {
    /// Returns lookups that ask the operating system.
    pub(crate) fn system() -> Arc<Self> {
        let resolver = |name: &str| -> io::Result<Vec<IpAddr>> {
            Ok((name, 0).to_socket_addrs()?.map(|socket| socket.ip()).collect())
        };
        Self::new(Box::new(resolver), NEW_ANSWER_WAIT)
    }

    fn new(resolver: Resolver, new_answer_wait: Duration) -> Arc<Self> {
        let permits = Arc::new(Semaphore::new(LOOKUPS_MAX));
        Arc::new(Self { resolver, new_answer_wait, permits, names: Mutex::default() })
    }

    /// Returns the addresses of a name. Every call asks for a new answer, so a changed address is
    /// noticed at once. The last answer is used only if the new one is slow to come.
    pub(crate) async fn resolve(self: &Arc<Self>, name: &str, is_bootnode: bool) -> Outcome {
        let mut lookup = pin!(self.look_up(name, is_bootnode));
        if let Ok(outcome) = tokio::time::timeout(self.new_answer_wait, &mut lookup).await {
            return outcome;
        }

        let last_answer = lock(&self.names).last_answer(name, Instant::now());
        match last_answer {
            Some(ips) => Ok(ips),
            None => lookup.await,
        }
    }

    /// Waits for the name's lookup, and starts one if none is under way.
    async fn look_up(self: &Arc<Self>, name: &str, is_bootnode: bool) -> Outcome {
        let running = lock(&self.names).running.get(name).cloned();
        let running = match running {
            Some(running) => running,
            None if is_bootnode => self.start(name, true, None)?,
            None => {
                let permit = Arc::clone(&self.permits).acquire_owned().await.ok();
                self.start(name, false, permit)?
            }
        };
        running.await.map_err(|cancelled| cancelled.to_string())?
    }

    /// Looks a name up on a thread of its own. In tokio's pool, a slow lookup would delay disk work
    /// and the runtime's shutdown.
    fn start(
        self: &Arc<Self>,
        name: &str,
        is_bootnode: bool,
        permit: Option<OwnedSemaphorePermit>,
    ) -> Result<Running, String> {
        let mut names = lock(&self.names);
        // Another dial may have started the lookup while this one waited for its permit.
        if let Some(running) = names.running.get(name) {
            return Ok(running.clone());
        }

        let (sender, receiver) = oneshot::channel();
        let lookups = Arc::clone(self);
        let owned_name = name.to_owned();
        let work = move || {
            let _permit = permit;
            let _ = sender.send(lookups.run(owned_name, is_bootnode));
        };
        let thread = std::thread::Builder::new().name("resolver".into());
        thread.spawn(work).map_err(|error| error.to_string())?;

        let running = receiver.shared();
        names.running.insert(name.to_owned(), running.clone());
        Ok(running)
    }

    /// Runs a lookup, and records its outcome even if no dial waits for it any more.
    fn run(&self, name: String, is_bootnode: bool) -> Outcome {
        let found = (self.resolver)(&name);

        let mut names = lock(&self.names);
        names.running.remove(&name);
        names.answers.remove(&name);

        let ips = first_of_each_family(found.map_err(|error| error.to_string())?);
        names.keep(name, Answer { ips: ips.clone(), received: Instant::now(), is_bootnode });
        Ok(ips)
    }
}

/// Drops the addresses that no dial would use, whichever IP family it asks for.
fn first_of_each_family(ips: Vec<IpAddr>) -> Vec<IpAddr> {
    let mut kept: Vec<IpAddr> = Vec::new();
    for ip in ips {
        if kept.iter().filter(|other| other.is_ipv4() == ip.is_ipv4()).count() < ADDRESSES_MAX {
            kept.push(ip);
        }
    }
    kept
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::{SyncSender, sync_channel};

    use ganglion_watchdog::WATCHDOG;

    use super::*;

    const NAME: &str = "boot.example";

    fn ips(host: u8) -> Vec<IpAddr> {
        vec![IpAddr::from([192, 0, 2, host])]
    }

    /// A name server that answers a lookup only when the test tells it to.
    struct NameServer {
        lookups: Arc<Lookups>,
        answers: SyncSender<io::Result<Vec<IpAddr>>>,
    }

    impl NameServer {
        fn new(new_answer_wait: Duration) -> Self {
            let (answers, receiver) = sync_channel(1);
            let receiver = Mutex::new(receiver);
            let resolver = move |_: &str| lock(&receiver).recv().map_err(io::Error::other)?;
            Self { lookups: Lookups::new(Box::new(resolver), new_answer_wait), answers }
        }

        /// Starts a dial, and gives it up before it has any address.
        async fn abandon_dial(&self) {
            let dial = self.lookups.resolve(NAME, false);
            assert!(tokio::time::timeout(Duration::from_millis(10), dial).await.is_err());
        }

        /// Answers the lookup under way, and waits until it has ended.
        async fn answer(&self, answer: io::Result<Vec<IpAddr>>) {
            let running = lock(&self.lookups.names).running[NAME].clone();
            self.answers.send(answer).unwrap();
            let _ = running.await.unwrap();
        }

        async fn dial(&self) -> Outcome {
            tokio::time::timeout(WATCHDOG, self.lookups.resolve(NAME, false)).await.unwrap()
        }
    }

    #[tokio::test]
    async fn dials_of_one_name_share_a_lookup() {
        let server = NameServer::new(Duration::ZERO);
        for _ in 0..3 {
            server.abandon_dial().await;
        }
        assert_eq!(server.lookups.permits.available_permits(), LOOKUPS_MAX - 1);

        let (outcome, ()) = futures::join!(server.dial(), server.answer(Ok(ips(1))));
        assert_eq!(outcome, Ok(ips(1)));
    }

    #[tokio::test]
    async fn a_late_answer_serves_later_dials_until_the_next_lookup_ends() {
        let server = NameServer::new(Duration::ZERO);
        server.abandon_dial().await;
        server.answer(Ok(ips(1))).await;
        assert_eq!(server.dial().await, Ok(ips(1)));
        assert_eq!(server.dial().await, Ok(ips(1)));

        server.answer(Ok(ips(2))).await;
        assert_eq!(server.dial().await, Ok(ips(2)));

        server.answer(Err(io::ErrorKind::NotFound.into())).await;
        assert_eq!(lock(&server.lookups.names).last_answer(NAME, Instant::now()), None);
    }

    #[tokio::test]
    async fn a_prompt_answer_is_preferred_to_the_last_one() {
        let server = NameServer::new(WATCHDOG);
        for host in [1, 2] {
            server.answers.send(Ok(ips(host))).unwrap();
            assert_eq!(server.dial().await, Ok(ips(host)));
        }
    }

    #[test]
    fn an_answer_outlasts_the_longest_backoff_and_then_expires() {
        let received = Instant::now();
        let mut names = Names::default();
        names.keep(NAME.into(), Answer { ips: ips(1), received, is_bootnode: true });

        let next_dial = received + crate::peers::DIAL_WAIT_GONE + Duration::from_secs(60);
        assert_eq!(names.last_answer(NAME, next_dial), Some(ips(1)));
        assert_eq!(names.last_answer(NAME, received + ANSWER_LIFETIME), None);
    }

    #[test]
    fn answers_are_bounded_and_other_names_never_displace_a_bootnode() {
        let start = Instant::now();
        let mut names = Names::default();
        for number in 0..=ANSWERS_MAX {
            let received = start + Duration::from_millis(number as u64);
            let answer = Answer { ips: ips(1), received, is_bootnode: number == 0 };
            names.keep(number.to_string(), answer);
        }
        assert_eq!(names.answers.len(), ANSWERS_MAX);
        assert!(names.answers.contains_key("0") && !names.answers.contains_key("1"));
    }

    #[test]
    fn many_addresses_of_one_family_do_not_hide_the_other() {
        let mut found = vec!["2001:db8::1".parse().unwrap(); 100];
        found.extend(ips(1));
        assert_eq!(first_of_each_family(found)[ADDRESSES_MAX..], ips(1));
    }
}
