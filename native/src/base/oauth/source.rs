//! The latest copy of a JWKS or token, as state machines read it.

use std::{
    collections::VecDeque,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError, Weak,
        mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel},
    },
    thread,
    time::{Duration, Instant},
};

use lab_protocol::security::{Secret, SecretSource};

use crate::base::{
    driver::throttle::{self, Category},
    text::Comments,
    tls::read_text,
};

/// The limits on the unknown key IDs that are remembered, so that each causes one fetch a minute (Kafka:
/// `RefreshingHttpsJwks`).
const UNKNOWN_KEYS_MAX: usize = 16;
const KEY_ID_BYTES_MAX: usize = 1000;
const UNKNOWN_KEY_MEMORY: Duration = Duration::from_secs(60);

/// Returns the secret for the content of a file, or why it is not one.
pub(super) type Parse = Box<dyn Fn(&str) -> Result<Secret, String> + Send + Sync + std::panic::RefUnwindSafe>;

/// Returns a secret that is read from `path` at each login, as in Kafka. While the file is missing or invalid, for
/// example because it is being written, the previous content applies.
pub(super) fn of_file(path: &str, parse: Parse) -> Result<Secret, String> {
    let file = File { path: path.to_owned(), parse, last: Mutex::default() };
    *lock(&file.last) = file.read()?;
    Ok(Secret::renewed_by(Arc::new(file)))
}

struct File {
    path: String,
    parse: Parse,
    last: Mutex<Secret>,
}

impl File {
    fn read(&self) -> Result<Secret, String> {
        let parsed = read_text(&self.path, Comments::None).and_then(|text| (self.parse)(&text));
        parsed.map_err(|why| format!("cannot read {}: {why}", self.path))
    }
}

impl SecretSource for File {
    fn current(&self) -> Secret {
        let mut last = lock(&self.last);
        match self.read() {
            Ok(new) => *last = new,
            Err(why) => {
                throttle::warn(Category::Peer, &self.path, &format!("{why}. Its previous content still applies"))
            }
        }
        last.clone()
    }
}

/// Returns a secret that starts as `first`, and runs `renew` on a new thread to keep it current.
pub(super) fn renewed(first: Secret, renew: impl FnOnce(Renewer) + Send + 'static) -> Result<Secret, String> {
    let (wake, woken) = sync_channel(1);
    let fetched = Arc::new(Fetched { latest: Mutex::new(first), unknown_keys: Mutex::default(), wake });
    let renewer = Renewer { fetched: Arc::downgrade(&fetched), woken };
    let spawned = thread::Builder::new().name("oauth".into()).spawn(move || renew(renewer));
    spawned.map(|_| Secret::renewed_by(fetched)).map_err(|error| format!("cannot start a thread: {error}"))
}

struct Fetched {
    latest: Mutex<Secret>,
    unknown_keys: Mutex<VecDeque<(String, Instant)>>,
    wake: SyncSender<()>,
}

impl SecretSource for Fetched {
    fn current(&self) -> Secret {
        lock(&self.latest).clone()
    }

    fn report_unknown_key(&self, key_id: &str) {
        let mut unknown = lock(&self.unknown_keys);
        unknown.retain(|(_, at)| at.elapsed() < UNKNOWN_KEY_MEMORY);
        if key_id.len() > KEY_ID_BYTES_MAX || unknown.iter().any(|(id, _)| id == key_id) {
            return;
        }
        unknown.truncate(UNKNOWN_KEYS_MAX - 1);
        unknown.push_front((key_id.to_owned(), Instant::now()));
        // A full channel means that a fetch is due already.
        let _ = self.wake.try_send(());
    }
}

/// The renewing thread's side of a secret.
pub(super) struct Renewer {
    fetched: Weak<Fetched>,
    woken: Receiver<()>,
}

impl Renewer {
    /// Waits for `duration`, or until an unknown key is reported. Returns `false` once the secret is no longer in use.
    pub(super) fn wait(&self, duration: Duration) -> bool {
        self.woken.recv_timeout(duration) != Err(RecvTimeoutError::Disconnected)
    }

    /// Replaces the secret, and returns whether it has changed.
    pub(super) fn store(&self, new: Secret) -> bool {
        self.fetched.upgrade().is_some_and(|fetched| std::mem::replace(&mut *lock(&fetched.latest), new.clone()) != new)
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
