//! Chooses each record's partition, from one count of partitions for all producers of a sink.
//!
//! Each producer refreshes its metadata at its own times. If each used its own count, a key would
//! jump back and forth after partitions are added. So a producer whose count differs from the
//! sink's sends no record with a key, and the sink replaces it. Only a producer that is newer than
//! the sink's count can change that count.
//!
//! A count falls only if the topic was deleted and created again. A broker that lags behind also
//! reports a lower one, so it counts only if a later producer confirms it.
//!
//! `destinations.rs` predicts a record's partition too, to refuse a record whose partition has a
//! fault. It calls [`partition_of`] for a record with a key, and assumes that any other goes to a
//! partition with a leader. A change to the choice here needs the same change there.

use std::collections::HashMap;
use std::sync::atomic::{AtomicI32, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use rdkafka::producer::Partitioner;

use super::server::{METADATA_AGE_MS_MAX, NEW_TOPIC_MS_MAX};

/// How long a change of a topic takes to reach every broker.
const PROPAGATION: Duration = Duration::from_millis(NEW_TOPIC_MS_MAX);
/// How long an unused count is kept. By then, every producer has refreshed its own.
const UNUSED_MAX: Duration = Duration::from_millis(METADATA_AGE_MS_MAX);

/// The number of partitions of each topic that a sink has used lately.
#[derive(Default)]
pub(super) struct PartitionCounts(Mutex<Topics>);

#[derive(Default)]
struct Topics {
    counts: HashMap<String, Count>,
    pruned_at: Option<Instant>,
}

struct Count {
    partitions: i32,
    changed_at: Instant,
    used_at: Instant,
    /// Since when new producers have reported fewer partitions.
    doubted_at: Option<Instant>,
}

/// The partitioner of one producer.
pub(super) struct Chooser {
    counts: Arc<PartitionCounts>,
    opened_at: Instant,
    /// The partition for the next record without a key, before it is reduced to the count.
    next: AtomicI32,
}

impl Chooser {
    pub(super) fn new(counts: Arc<PartitionCounts>) -> Self {
        Self { counts, opened_at: Instant::now(), next: AtomicI32::new(0) }
    }
}

impl Partitioner for Chooser {
    fn partition(
        &self,
        topic: &str,
        key: Option<&[u8]>,
        partitions: i32,
        is_available: impl Fn(i32) -> bool,
    ) -> i32 {
        let Some(key) = key else {
            let next = || self.next.fetch_add(1, Ordering::Relaxed).rem_euclid(partitions);
            let available = (0..partitions).map(|_| next()).find(|next| is_available(*next));
            return available.unwrap_or_else(next);
        };

        if self.counts.admits(topic, partitions, self.opened_at, Instant::now()) {
            partition_of(key, partitions)
        } else {
            // This one does not exist, so the client fails the record with `UnknownPartition`.
            partitions
        }
    }
}

impl PartitionCounts {
    /// Returns whether a producer that was opened at `opened_at` may use its count of a topic.
    fn admits(&self, topic: &str, partitions: i32, opened_at: Instant, now: Instant) -> bool {
        let mut topics = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(count) = topics.counts.get_mut(topic) {
            return count.admits(partitions, opened_at, now);
        }

        if topics.pruned_at.is_none_or(|pruned_at| now > pruned_at + UNUSED_MAX) {
            topics.counts.retain(|_, count| now <= count.used_at + UNUSED_MAX);
            topics.pruned_at = Some(now);
        }
        topics.counts.insert(topic.to_owned(), Count::new(partitions, now));
        true
    }
}

impl Count {
    fn new(partitions: i32, now: Instant) -> Self {
        Self { partitions, changed_at: now, used_at: now, doubted_at: None }
    }

    fn admits(&mut self, partitions: i32, opened_at: Instant, now: Instant) -> bool {
        self.used_at = now;
        if partitions == self.partitions {
            self.doubted_at.take_if(|doubted_at| opened_at >= *doubted_at);
            return true;
        }
        if opened_at < self.changed_at {
            return false;
        }

        let is_certain = partitions > self.partitions
            || opened_at >= *self.doubted_at.get_or_insert(now) + PROPAGATION;
        if is_certain {
            *self = Self::new(partitions, now);
        }
        is_certain
    }
}

/// Returns the partition of a record with this key, in a topic with `count` partitions.
pub(super) fn partition_of(key: &[u8], count: i32) -> i32 {
    (murmur2(key).cast_signed() & i32::MAX) % count
}

/// Hashes a key as Kafka's Java client does, so that topics written by either are co-partitioned.
fn murmur2(key: &[u8]) -> u32 {
    const SEED: u32 = 0x9747_b28c;
    const FACTOR: u32 = 0x5bd1_e995;
    let little_endian =
        |bytes: &[u8]| bytes.iter().rev().fold(0, |word: u32, byte| word << 8 | u32::from(*byte));

    let mut hash = SEED ^ u32::try_from(key.len()).unwrap_or(u32::MAX);
    for bytes in key.chunks(4) {
        hash = if bytes.len() == 4 {
            let word = little_endian(bytes).wrapping_mul(FACTOR);
            hash.wrapping_mul(FACTOR) ^ (word ^ (word >> 24)).wrapping_mul(FACTOR)
        } else {
            (hash ^ little_endian(bytes)).wrapping_mul(FACTOR)
        };
    }

    hash = (hash ^ (hash >> 13)).wrapping_mul(FACTOR);
    hash ^ (hash >> 15)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks reports, each with the producer's count, the seconds of its opening and of the
    /// report, and whether it is admitted.
    fn assert_reports(reports: &[(i32, u64, u64, bool)]) {
        let counts = PartitionCounts::default();
        let start = Instant::now();
        let at = |seconds| start + Duration::from_secs(seconds);
        for report @ &(partitions, opened, now, expected) in reports {
            let is_admitted = counts.admits("orders", partitions, at(opened), at(now));
            assert_eq!(is_admitted, expected, "{report:?}");
        }
    }

    #[test]
    fn after_a_count_has_grown_no_producer_uses_the_old_one() {
        assert_reports(&[
            (2, 0, 1, true),
            (5, 0, 60, false),
            (5, 61, 62, true),
            (2, 30, 63, false),
            (2, 30, 900, false),
            (5, 30, 901, true),
        ]);
    }

    #[test]
    fn a_broker_that_lags_behind_does_not_lower_the_count() {
        assert_reports(&[
            (5, 0, 1, true),
            (2, 10, 11, false),
            (2, 12, 12, false),
            (5, 13, 13, true),
            (2, 99, 99, false),
        ]);
    }

    #[test]
    fn a_topic_that_is_made_again_gets_its_lower_count_once_that_is_confirmed() {
        assert_reports(&[
            (5, 0, 1, true),
            (2, 10, 11, false),
            (5, 0, 12, true),
            (2, 15, 16, true),
            (5, 0, 17, false),
            (2, 10, 18, true),
        ]);
    }

    #[test]
    fn unused_topics_are_forgotten() {
        let counts = PartitionCounts::default();
        let start = Instant::now();
        counts.admits("old", 1, start, start);
        counts.admits("new", 1, start, start + UNUSED_MAX * 2);

        let topics = counts.0.lock().expect("not poisoned");
        assert_eq!(Vec::from_iter(topics.counts.keys()), ["new"]);
    }
}
