//! Which keys leave a stream, and when they return.
//!
//! A key that has left has a lane in the database, where its jobs take up no memory and delay no
//! other key. It returns by itself once [`place`] says so and that lane has no pending job.
//!
//! The order needs [`Place::LaneForAll`] for a key that has failed. Every other answer only decides
//! where jobs wait, and may be changed freely.
//!
//! Handlers and pull clients have no stream. `judge_keys` in `key_choice.sql` has
//! their rule, because several processes share their keys.

use std::time::Duration;

/// A key floods the line once it has this part of it.
const FLOOD_SHARE: usize = 4;
/// A key is slow once its next job has waited this long.
const SLOW: Duration = Duration::from_secs(1);
/// The most that one call counts towards that, because a stalled broker is no fault of a key.
pub(super) const COUNTED_MAX: Duration = Duration::from_millis(100);

/// What the line knows of a key.
#[derive(Debug, Clone, Copy)]
pub(super) struct KeyFacts {
    /// Whether its last call has left a job undelivered.
    pub(super) has_failed: bool,
    /// The number of its jobs that wait behind another.
    pub(super) waiting: usize,
    /// How long the first of them has been in the line.
    pub(super) waited: Duration,
}

/// How full the line is.
#[derive(Debug, Clone, Copy)]
pub(super) struct LineFacts {
    /// The number of jobs that wait behind another of their key.
    pub(super) waiting: usize,
    /// The most jobs that the line may have.
    pub(super) limit: usize,
}

/// Where a key's jobs belong.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Place {
    /// All come to the line.
    Stream,
    /// Those in the line go on, and new ones wait in the key's lane.
    LaneForNew,
    /// Those in the line go to the key's lane too.
    LaneForAll,
}

/// Decides where a key's jobs belong now.
pub(super) fn place(key: KeyFacts, line: LineFacts) -> Place {
    // A slow key is in nobody's way while the line has room.
    let is_slow = key.waited >= SLOW && line.waiting * 2 > line.limit;

    if key.has_failed || is_slow {
        Place::LaneForAll
    } else if key.waiting * FLOOD_SHARE >= line.limit {
        Place::LaneForNew
    } else {
        Place::Stream
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_leaves_if_it_fails_floods_or_is_slow_in_a_crowded_line() {
        for (has_failed, waiting, waited_ms, all_waiting, expected) in [
            (false, 0, 0, 0, Place::Stream),
            (true, 0, 0, 0, Place::LaneForAll),
            (false, 499, 0, 499, Place::Stream),
            (false, 500, 0, 500, Place::LaneForNew),
            (false, 10, 999, 1900, Place::Stream),
            (false, 10, 1000, 1000, Place::Stream),
            (false, 10, 1000, 1001, Place::LaneForAll),
        ] {
            let key = KeyFacts { has_failed, waiting, waited: Duration::from_millis(waited_ms) };
            assert_eq!(place(key, LineFacts { waiting: all_waiting, limit: 2000 }), expected);
        }
    }
}
