//! A proxy that lists the statements which an engine sends.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use postrider::Database;
use postrider_harness::{Direction, Message, Proxy, Tap, Upstream};

use crate::fixture::Fixture;
use crate::statement::Statement;

type Sent = Arc<Mutex<Vec<String>>>;

pub(crate) struct StatementLog {
    /// The fixture's database, through the proxy.
    pub(crate) database: Database,
    sent: Sent,
    proxy: Proxy,
}

impl StatementLog {
    pub(crate) fn new(fixture: &Fixture) -> Self {
        let url = fixture.db.url();
        let server = url.rsplit('@').next().unwrap().split('/').next().unwrap();
        let sent = Sent::default();

        let shared = Arc::clone(&sent);
        let tap = move |_: &_| Some(listing_tap(Arc::clone(&shared)));
        let proxy = Proxy::start(Upstream::Tcp(server.to_owned()), tap).unwrap();

        let through = url.replace(server, &proxy.address().to_string());
        let plain = format!("{}?sslmode=disable", through.split('?').next().unwrap());
        Self { database: Database::new(&plain).unwrap(), sent, proxy }
    }

    /// Adds `delay` in each direction.
    pub(crate) fn slow(&self, delay: Duration) {
        self.proxy.change(|link| link.delay = delay);
    }

    /// Counts the open connections. The tap of each shares the list with this log and its proxy.
    pub(crate) fn connections(&self) -> usize {
        Arc::strong_count(&self.sent) - 2
    }

    /// Returns the statements since the last call: their names, or else their last lines.
    pub(crate) fn take(&self) -> Vec<String> {
        std::mem::take(&mut self.sent.lock().unwrap())
    }
}

/// Reads the requests of one connection.
fn listing_tap(sent: Sent) -> Tap {
    // The first message of a connection has no tag.
    let mut tag_length = 0;
    let mut prepared = HashMap::new();

    Box::new(move |direction, bytes| {
        if direction == Direction::Response {
            return Some(Message { length: bytes.len(), hold: None });
        }

        let length =
            tag_length + u32::from_be_bytes(*bytes.get(tag_length..)?.first_chunk()?) as usize;
        let mut texts = bytes.get(5..length)?.split(|byte| *byte == 0);
        let mut next = || String::from_utf8_lossy(texts.next().unwrap_or_default()).into_owned();
        let first = next();
        let second = next();
        tag_length = 1;

        match bytes[0] {
            b'P' => drop(prepared.insert(first, name_of(&second))),
            b'B' => sent.lock().unwrap().push(prepared[&second].clone()),
            b'Q' => sent.lock().unwrap().push(name_of(&first)),
            _ => {}
        }
        Some(Message { length, hold: None })
    })
}

fn name_of(text: &str) -> String {
    let known = Statement::all().iter().find(|known| known.text == text);
    known.map_or(text.lines().last().unwrap_or_default(), |known| known.name).to_owned()
}
