//! Collects what the library logs on the thread of a test.

use std::cell::RefCell;
use std::fmt::{Debug, Write as _};
use std::sync::Mutex;

use tracing::field::Field;
use tracing::span::{Attributes, Id, Record};
use tracing::{Event, Level, Metadata, Subscriber};

/// The lines of the thread that watches for blocking handlers, which all tests share.
static OF_WATCHDOG: Mutex<Vec<String>> = Mutex::new(Vec::new());

thread_local! {
    static LINES: RefCell<Option<Vec<String>>> = const { RefCell::new(None) };
}

/// Runs `work`, and returns the lines that contain `words`, each beginning with its level. The test
/// must have a single thread.
pub(crate) fn logged(
    words: &str,
    work: impl Future<Output = ()>,
) -> impl Future<Output = Vec<String>> {
    Box::pin(collect(words, work))
}

async fn collect(words: &str, work: impl Future<Output = ()>) -> Vec<String> {
    begin();
    work.await;
    lines_with(words)
}

/// The warnings since it was made. The test must have a single thread.
pub(crate) struct Warnings(());

impl Warnings {
    pub(crate) fn collect() -> Self {
        begin();
        Self(())
    }

    /// Returns those that contain `words`.
    pub(crate) fn with(&self, words: &str) -> Vec<String> {
        lines_with(words).into_iter().filter(|line| !line.starts_with("INFO")).collect()
    }
}

/// Returns the watchdog's lines that contain `words`, since a test began to collect.
pub(crate) fn of_watchdog(words: &str) -> Vec<String> {
    OF_WATCHDOG.lock().unwrap().iter().filter(|line| line.contains(words)).cloned().collect()
}

fn begin() {
    // With a subscriber for one thread, other threads could turn a place in the code off for all.
    let _ = tracing::subscriber::set_global_default(Collector);
    LINES.set(Some(Vec::new()));
}

fn lines_with(words: &str) -> Vec<String> {
    let lines = LINES.with_borrow(Clone::clone).unwrap();
    lines.into_iter().filter(|line| line.contains(words)).collect()
}

struct Collector;

impl Subscriber for Collector {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        metadata.is_event() && *metadata.level() <= Level::INFO
    }

    fn event(&self, event: &Event<'_>) {
        let mut line = event.metadata().level().to_string();
        event.record(&mut |field: &Field, value: &dyn Debug| match field.name() {
            "message" => write!(line, " {value:?}").unwrap(),
            name => write!(line, " {name}={value:?}").unwrap(),
        });

        if std::thread::current().name() == Some("postrider-watchdog") {
            return OF_WATCHDOG.lock().unwrap().push(line);
        }
        let _ = LINES.try_with(|lines| lines.borrow_mut().as_mut().map(|lines| lines.push(line)));
    }

    fn new_span(&self, _: &Attributes<'_>) -> Id {
        Id::from_u64(1)
    }

    fn record(&self, _: &Id, _: &Record<'_>) {}

    fn record_follows_from(&self, _: &Id, _: &Id) {}

    fn enter(&self, _: &Id) {}

    fn exit(&self, _: &Id) {}
}
