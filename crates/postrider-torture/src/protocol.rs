//! Recognizes named points in the PostgreSQL protocol, so that programs need no hooks.
//!
//! A statement is recognized by the tables that it writes, which works for every release of the
//! program.

use std::collections::{BTreeMap, VecDeque};

use crate::kinds::Point;

/// The size at which an answer counts as a payload.
const PAYLOAD_BYTES: usize = 100_000;

/// The points before a statement reaches the server, and before its answer reaches the client.
type Points = (Option<Point>, Option<Point>);

/// The state of one connection without TLS.
#[derive(Default)]
pub(crate) struct Conversation {
    has_started: bool,
    prepared: BTreeMap<Vec<u8>, Points>,
    /// The point after the request that is being sent.
    sending: Option<Point>,
    /// The point after each request whose answer is not complete.
    unanswered: VecDeque<Option<Point>>,
    has_rows: bool,
}

impl Conversation {
    /// Reads the client's first message in `bytes`, if it is complete. Returns its length and the
    /// point that lies before it.
    pub(crate) fn request(&mut self, bytes: &[u8]) -> Option<(usize, Option<Point>)> {
        let length = message_length(bytes, usize::from(self.has_started))?;
        if !std::mem::replace(&mut self.has_started, true) {
            return Some((length, None));
        }

        let mut texts = bytes[5..length].split(|byte| *byte == 0);
        let first = texts.next().unwrap_or_default();
        let second = texts.next().unwrap_or_default();
        let (before, after) = match bytes[0] {
            b'P' => {
                self.prepared.insert(first.to_vec(), classify(second));
                (None, None)
            }
            b'C' if first.starts_with(b"S") => {
                self.prepared.remove(&first[1..]);
                (None, None)
            }
            b'B' => self.prepared.get(second).copied().unwrap_or_default(),
            b'Q' => classify(first),
            _ => (None, None),
        };

        self.sending = after.or(self.sending);
        if matches!(bytes[0], b'S' | b'Q') {
            self.unanswered.push_back(self.sending.take());
        }
        Some((length, before))
    }

    /// Reads the server's first message in `bytes`, if it is complete. Returns its length and the
    /// point that lies before it.
    pub(crate) fn answer(&mut self, bytes: &[u8]) -> Option<(usize, Option<Point>)> {
        let length = message_length(bytes, 1)?;

        let point = match bytes[0] {
            b'D' => {
                self.has_rows = true;
                (length > PAYLOAD_BYTES).then_some(Point::MidPayload)
            }
            // A claim without rows found no work.
            b'C' => (self.unanswered.front().copied().flatten())
                .filter(|point| self.has_rows || *point != Point::AfterClaim),
            b'Z' => {
                self.unanswered.pop_front();
                self.has_rows = false;
                None
            }
            _ => None,
        };
        Some((length, point))
    }
}

fn message_length(bytes: &[u8], tag_length: usize) -> Option<usize> {
    let length = u32::from_be_bytes(*bytes.get(tag_length..)?.first_chunk()?).max(4);
    Some(tag_length + length as usize).filter(|length| *length <= bytes.len())
}

fn classify(statement: &[u8]) -> Points {
    let text = String::from_utf8_lossy(statement).to_ascii_lowercase().replace('"', "");
    let has = |part: &str| text.contains(part);

    if text.starts_with("commit") {
        (Some(Point::BeforeCommit), Some(Point::AfterCommit))
    } else if has("delete from postrider.owed") {
        (Some(Point::BeforeFanOut), Some(Point::AfterFanOut))
    } else if has("insert into postrider.lease") {
        (Some(Point::BeforeClaim), Some(Point::AfterClaim))
    } else if has("insert into postrider.job_attempt") && has("'lost'") {
        (None, Some(Point::AfterRescue))
    } else if has("insert into postrider.job_history")
        || has("postrider.complete(")
        || has("postrider.complete_many(")
    {
        (Some(Point::BeforeSettle), Some(Point::AfterSettle))
    } else if has("update postrider.session") && has("set expires_at") {
        (Some(Point::BeforeHeartbeat), Some(Point::AfterHeartbeat))
    } else if has("insert into postrider.periodic_tick") {
        (None, Some(Point::AfterTick))
    } else {
        (None, None)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn message(tag: u8, body: &str) -> Vec<u8> {
        [&[tag][..], &(body.len() as u32 + 4).to_be_bytes(), body.as_bytes()].concat()
    }

    #[test]
    fn pipelined_answers_are_matched_with_their_statements() {
        let mut conversation = Conversation::default();
        assert_eq!(conversation.request(&[0, 0, 0, 8, 0, 3, 0, 0]), Some((8, None)));

        let requests = [
            (b'Q', "BEGIN\0", None),
            (b'P', "s1\0insert into \"postrider\".lease\0", None),
            (b'B', "\0s1\0", Some(Point::BeforeClaim)),
            (b'S', "", None),
            (b'Q', "COMMIT\0", Some(Point::BeforeCommit)),
        ];
        for (tag, body, point) in requests {
            let bytes = message(tag, body);
            assert_eq!(conversation.request(&bytes[..bytes.len() - 1]), None);
            assert_eq!(conversation.request(&bytes), Some((bytes.len(), point)));
        }

        let points = b"CZDCZCZ".map(|tag| conversation.answer(&message(tag, "")).unwrap().1);
        let claim = Some(Point::AfterClaim);
        let commit = Some(Point::AfterCommit);
        assert_eq!(points, [None, None, None, claim, None, commit, None]);
    }
}
