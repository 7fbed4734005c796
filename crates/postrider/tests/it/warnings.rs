//! Collects what the library logs on the thread of a test.

use std::cell::RefCell;
use std::fmt::{Debug, Write as _};

use tracing::field::Field;
use tracing::span::{Attributes, Id, Record};
use tracing::{Event, Level, Metadata, Subscriber};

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
    // With a subscriber for one thread, other threads could turn a place in the code off for all.
    let _ = tracing::subscriber::set_global_default(Collector);
    LINES.set(Some(Vec::new()));
    work.await;

    let mut lines = LINES.take().unwrap();
    lines.retain(|line| line.contains(words));
    lines
}

struct Collector;

impl Subscriber for Collector {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        metadata.is_event() && *metadata.level() <= Level::INFO
    }

    fn event(&self, event: &Event<'_>) {
        let mut line = event.metadata().level().to_string();
        event.record(&mut |_: &Field, value: &dyn Debug| write!(line, " {value:?}").unwrap());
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
