//! Passwords that a command or a callback gives, such as the tokens of a cloud's login service.
//!
//! A pool that reconnects, or a fleet with many databases on a server, must not start a call for
//! each connection. So connections with the same login share one call and its answer. The call runs
//! in a task of its own, and so also serves the next connection if the first has given up on it.

mod command;

use std::collections::HashMap;
use std::fmt;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Duration;

use postrider_core::input::unquote;
use tokio::sync::{Semaphore, watch};
use tokio::time::{Instant, timeout};

use crate::{Error, ErrorKind};

/// How long a call may take. It is below the timeout of a statement, whose error would hide it.
const CALL_LIMIT: Duration = Duration::from_secs(20);
/// How long a password serves new connections, unless the server rejects it.
const REUSE_FOR: Duration = Duration::from_secs(60);
/// How long a connection waits for a call if it has an older password to try. A heartbeat must
/// reconnect within its lease.
const PATIENCE: Duration = Duration::from_secs(3);
/// The longest pause between calls that lead to no login.
const PAUSE_MAX: Duration = Duration::from_secs(10);
/// How many calls run at once, for different logins.
const CALLS_MAX: usize = 4;
/// How many logins are remembered.
const LOGINS_MAX: usize = 10_000;
/// PostgreSQL accepts no longer password.
const PASSWORD_BYTES_MAX: usize = 65_535;

/// The server and the user that a password is needed for.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct DatabaseLogin {
    /// The host's name, or the directory of its socket.
    pub host: String,
    /// The port.
    pub port: u16,
    /// The user.
    pub user: String,
}

/// A password, or why there is none.
type Answer = Result<String, String>;
type Call = dyn Fn(DatabaseLogin) -> Pin<Box<dyn Future<Output = Answer> + Send>> + Send + Sync;

/// Gives the passwords for new connections. Clones share their calls.
///
/// A call may take 20 seconds. Its password is reused for a minute, or until the server rejects it.
/// While calls fail, the last password is tried; if that fails too, the database is unreachable.
#[derive(Clone)]
pub struct PasswordSource(Arc<Source>);

struct Source {
    /// `command` or `callback`, for messages.
    noun: &'static str,
    hint: &'static str,
    call: Box<Call>,
    calls: Semaphore,
    histories: Mutex<HashMap<DatabaseLogin, Arc<History>>>,
}

// Keeps the types that have a source unwind-safe. A callback's panic ends only its own task.
impl std::panic::UnwindSafe for PasswordSource {}
impl std::panic::RefUnwindSafe for PasswordSource {}

/// The earlier calls and connections of one login.
#[derive(Default)]
struct History {
    /// The last answer, and when it came. Locked during a call.
    last: Arc<tokio::sync::Mutex<Option<(Instant, Answer)>>>,
    /// The newest password, which may outlast a failure of its source.
    password: watch::Sender<Option<String>>,
    calls_since_login: AtomicU32,
    has_logged_in: AtomicBool,
}

impl fmt::Debug for PasswordSource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("PasswordSource").field(&self.0.noun).finish()
    }
}

impl PasswordSource {
    /// Gets passwords from an async function. The text of its error is logged, so keep secrets out
    /// of that.
    pub fn callback<F, Fut, E>(callback: F) -> Self
    where
        F: Fn(DatabaseLogin) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<String, E>> + Send + 'static,
        E: fmt::Display,
    {
        let call: Box<Call> = Box::new(move |login| {
            let answer = callback(login);
            Box::pin(async move { answer.await.map_err(|error| error.to_string()) })
        });
        Self::new("callback", "check the callback, and the service that it asks", call)
    }

    /// Gets passwords from a command of `sh`, or of `cmd` on Windows. It finds the login in
    /// `PGHOST`, `PGPORT` and `PGUSER`, and prints one line. Its standard error is discarded.
    pub fn command(script: impl Into<String>) -> Self {
        let script = script.into();
        let hint = "run it yourself with PGHOST, PGPORT and PGUSER set, or add 2>FILE to it; its \
                    output is not shown, because it may contain a secret";
        let call: Box<Call> = Box::new(move |login| Box::pin(command::run(script.clone(), login)));
        Self::new("command", hint, call)
    }

    fn new(noun: &'static str, hint: &'static str, call: Box<Call>) -> Self {
        let calls = Semaphore::new(CALLS_MAX);
        Self(Arc::new(Source { noun, hint, call, calls, histories: Mutex::default() }))
    }

    /// Returns the command that the environment names. The whole process shares its calls.
    pub(crate) fn of_process() -> Option<Self> {
        static SOURCE: OnceLock<PasswordSource> = OnceLock::new();
        let value = std::env::var(command::VARIABLE).ok()?;
        let script = Some(unquote(&value)).filter(|script| !script.is_empty())?;
        Some(SOURCE.get_or_init(|| Self::command(script)).clone())
    }

    /// Returns the passwords of one login.
    pub(crate) fn of(&self, login: DatabaseLogin) -> Passwords {
        let mut histories = self.0.histories.lock().unwrap_or_else(PoisonError::into_inner);
        if histories.len() > LOGINS_MAX {
            histories.clear();
        }

        let history = Arc::clone(histories.entry(login.clone()).or_default());
        Passwords { source: Arc::clone(&self.0), login, history }
    }
}

/// The successive passwords of one login.
#[derive(Clone)]
pub(crate) struct Passwords {
    source: Arc<Source>,
    login: DatabaseLogin,
    history: Arc<History>,
}

impl Passwords {
    /// Returns the password to try. It is the `rejected` one only if the source has no other yet.
    pub(crate) async fn current(&self, rejected: Option<&str>) -> Result<String, Error> {
        let known = self.history.password.borrow().clone();
        let answer = self.answer(rejected);
        match known.filter(|known| Some(known.as_str()) != rejected) {
            Some(known) => {
                Ok(timeout(PATIENCE, answer).await.ok().and_then(Result::ok).unwrap_or(known))
            }
            None => answer.await.map_err(|problem| self.failure(&problem)),
        }
    }

    /// Returns the last answer if it is recent, and otherwise that of a new call.
    async fn answer(&self, rejected: Option<&str>) -> Answer {
        let mut last = Arc::clone(&self.history.last).lock_owned().await;
        if let Some((at, answer)) = &*last {
            let is_usable = answer.as_deref().is_ok_and(|password| Some(password) != rejected);
            let lifetime = if is_usable { REUSE_FOR } else { self.pause() };
            if at.elapsed() < lifetime {
                return answer.clone();
            }
        }

        let this = self.clone();
        let renewing = tokio::spawn(async move {
            let answer = this.renew().await;
            *last = Some((Instant::now(), answer.clone()));
            answer
        });
        renewing.await.unwrap_or_else(|_| Err("it was interrupted".to_owned()))
    }

    /// Notes that the server has accepted a password.
    pub(crate) fn note_login(&self) {
        self.history.has_logged_in.store(true, Ordering::Relaxed);

        // A login with the last password does not end the pauses of a source that fails.
        let last = self.history.last.try_lock();
        if last.is_ok_and(|last| matches!(*last, Some((_, Ok(_))))) {
            self.history.calls_since_login.store(0, Ordering::Relaxed);
        }
    }

    /// Explains that the server has rejected the newest password. After an earlier login this is
    /// an outage, because the server and the source may not change passwords at the same moment.
    pub(crate) fn rejection(&self, mut error: Error) -> Error {
        if self.history.has_logged_in.load(Ordering::Relaxed) {
            error.0.kind = ErrorKind::Unreachable;
        }
        error.with_hint(format!("check the user, and what the password {} gives", self.source.noun))
    }

    /// The time after an unusable answer in which the source is not called again.
    fn pause(&self) -> Duration {
        let calls = self.history.calls_since_login.load(Ordering::Relaxed);
        Duration::from_secs(calls.into()).min(PAUSE_MAX)
    }

    async fn renew(&self) -> Answer {
        let answer = self.call().await.and_then(checked);
        match &answer {
            Ok(password) => drop(self.history.password.send_replace(Some(password.clone()))),
            Err(problem) if self.history.password.borrow().is_some() => {
                let error = self.failure(problem);
                tracing::warn!(target: "postrider::connect", "{error}; trying the last password");
            }
            Err(_) => {}
        }

        self.history.calls_since_login.fetch_add(1, Ordering::Relaxed);
        answer
    }

    async fn call(&self) -> Answer {
        let _permit = self.source.calls.acquire().await;
        let Self { source, login, .. } = self.clone();

        // The task turns a callback's panic into an answer, which is paced like any failure.
        let calling = tokio::spawn(timeout(CALL_LIMIT, async move { (source.call)(login).await }));

        match calling.await {
            Ok(Ok(answer)) => answer,
            Ok(Err(_)) => Err(format!("it took longer than {} seconds", CALL_LIMIT.as_secs())),
            Err(_) => Err("it panicked".to_owned()),
        }
    }

    fn failure(&self, problem: &str) -> Error {
        let DatabaseLogin { host, port, user } = &self.login;
        let noun = self.source.noun;
        let message = format!("the password {noun} failed for {user} at {host}:{port}: {problem}");
        Error::new(ErrorKind::Unreachable, message).with_hint(self.source.hint)
    }
}

/// Removes the line break at the end of a password, and refuses what cannot be one.
fn checked(text: String) -> Answer {
    match text.trim_end_matches(['\r', '\n']) {
        _ if text.len() > PASSWORD_BYTES_MAX => Err("it gave 64 KiB or more".to_owned()),
        "" => Err("it gave an empty password".to_owned()),
        line if line.contains(['\n', '\0']) => Err("it gave several lines, or a NUL".to_owned()),
        line => Ok(line.to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::{advance, sleep};

    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    fn login(host: &str) -> DatabaseLogin {
        DatabaseLogin { host: host.to_owned(), port: 5432, user: "app".to_owned() }
    }

    /// A source whose calls take `time` and give their number, as an error after `working` calls.
    fn counting(time: Duration, working: u32) -> PasswordSource {
        let calls = AtomicU32::new(1);
        PasswordSource::callback(move |_| {
            let call = calls.fetch_add(1, Ordering::Relaxed);
            async move {
                sleep(time).await;
                if call <= working { Ok(call.to_string()) } else { Err(format!("call {call}")) }
            }
        })
    }

    #[tokio::test(start_paused = true)]
    async fn connections_to_a_host_share_a_call_for_a_minute_even_if_the_first_gives_up() {
        let source = counting(5 * SECOND, u32::MAX);
        let password = async |host| source.of(login(host)).current(None).await.unwrap();
        assert!(timeout(SECOND, password("a")).await.is_err());
        let all: [String; 3] = tokio::join!(password("a"), password("a"), password("b")).into();
        assert_eq!(all, ["1", "1", "2"]);

        advance(REUSE_FOR).await;
        assert_eq!(password("a").await, "1", "a slow call must not delay a heartbeat");
        assert_eq!(password("a").await, "3");
    }

    #[tokio::test(start_paused = true)]
    async fn a_rejected_password_is_replaced_at_once_and_a_second_one_after_a_pause() {
        let passwords = counting(SECOND, u32::MAX).of(login("a"));
        passwords.current(None).await.unwrap();
        passwords.note_login();

        for rejected in ["1", "1", "2"] {
            assert_eq!(passwords.current(Some(rejected)).await.unwrap(), "2");
        }
        advance(SECOND).await;
        assert_eq!(passwords.current(Some("2")).await.unwrap(), "3");
    }

    #[tokio::test(start_paused = true)]
    async fn while_calls_fail_the_last_password_serves_until_it_is_rejected() {
        let passwords = counting(SECOND, 1).of(login("a"));
        passwords.current(None).await.unwrap();
        advance(REUSE_FOR).await;
        assert_eq!(passwords.current(None).await.unwrap(), "1");
        passwords.note_login();

        let error = passwords.current(Some("1")).await.unwrap_err();
        assert_eq!(error.to_string(), "the password callback failed for app at a:5432: call 2");
    }

    #[tokio::test(start_paused = true)]
    async fn a_call_that_hangs_is_an_outage() {
        let error = counting(REUSE_FOR, 1).of(login("a")).current(None).await.unwrap_err();
        assert!(error.is_outage() && error.to_string().ends_with("20 seconds"), "{error}");
    }

    #[cfg(unix)]
    #[tokio::test]
    async fn a_command_gets_the_login_and_its_failures_show_none_of_its_output() {
        let run = async |script| PasswordSource::command(script).of(login("a")).current(None).await;
        let password = run(r#"printf ' %s\r\n' "$PGUSER@$PGHOST:$PGPORT""#).await;
        assert_eq!(password.unwrap(), " app@a:5432");

        for host in ["a&b", "../a", "a --b"] {
            let refused = PasswordSource::command("echo x").of(login(host)).current(None).await;
            assert!(refused.unwrap_err().to_string().contains("misread"));
        }

        for (script, problem) in [
            ("echo hunter2; exit 7", "exit status: 7"),
            ("echo hunter2; echo hunter2", "several lines"),
            ("yes hunter2", "64 KiB"),
            (r"printf 'hunter2\377'", "UTF-8"),
            ("echo", "empty"),
        ] {
            let error = format!("{:?}", run(script).await.unwrap_err());
            assert!(error.contains(problem) && !error.contains("hunter2"), "{error}");
        }
    }
}
