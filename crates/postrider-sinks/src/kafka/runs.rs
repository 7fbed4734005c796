//! Decides which records of a pipelined subscription may be in flight together.
//!
//! Kafka must store no record after a refused one of its tenant and key. Three things ensure that:
//!
//! - A broker refuses a request whose sequence number leaves a gap in its partition. But it accepts
//!   any number from a producer that it does not know there. So a key's first record for a topic
//!   is acknowledged before the others follow. `max.in.flight=1` would not do instead, because the
//!   client builds the next request before it has the answer, and may still send it.
//! - The client would close a gap by numbering its records anew, after a refusal and after a
//!   timeout. `enable.gapless.guarantee` stops it after a refusal, and the sink keeps the time.
//! - Sequence numbers do not span topics, so a key changes its topic only between two rounds.
//!
//! A refusal stops the client for all keys, and may concern any record of its request. So whatever
//! remains is then sent with one record of each key at a time, which shows whose fault it was.

use std::collections::{HashMap, VecDeque};

use postrider_core::Outgoing;

/// The events of one tenant and key that are not yet stored.
#[derive(Default)]
pub(super) struct Run {
    /// Each event's index in the batch, and the number of its topic.
    waiting: VecDeque<(usize, usize)>,
    /// The topics in which the gapless client has stored a record of the key.
    known_topics: Vec<usize>,
    /// Whether the gapless client must leave the rest to the ordinary one.
    is_doubtful: bool,
}

impl Run {
    /// Groups the events of a batch. `topic` returns the name of an event's topic.
    pub(super) fn all_of(batch: &[Outgoing], topic: impl Fn(&Outgoing) -> String) -> Vec<Self> {
        let mut runs: Vec<Self> = Vec::new();
        let mut numbers = HashMap::new();
        let mut topics = HashMap::new();

        for (index, outgoing) in batch.iter().enumerate() {
            let key = (&outgoing.event.tenant, &outgoing.event.key);
            let number = *numbers.entry(key).or_insert(runs.len());
            if number == runs.len() {
                runs.push(Self::default());
            }

            let next_topic = topics.len();
            let topic = *topics.entry(topic(outgoing)).or_insert(next_topic);
            runs[number].waiting.push_back((index, topic));
        }

        // An event that has failed comes alone. If it fails again, it must not stop the others.
        for run in &mut runs {
            run.is_doubtful = run.waiting.len() == 1 && batch[run.waiting[0].0].attempt > 1;
        }
        runs
    }

    /// Returns the next event.
    pub(super) fn first(&self) -> Option<usize> {
        self.waiting.front().map(|(index, _)| *index)
    }

    /// Returns the events that the gapless client may send at once.
    pub(super) fn stretch(&self) -> Vec<usize> {
        let Some(&(_, topic)) = self.waiting.front().filter(|_| !self.is_doubtful) else {
            return Vec::new();
        };

        let most = if self.known_topics.contains(&topic) { usize::MAX } else { 1 };
        let same_topic = self.waiting.iter().take_while(|(_, other)| *other == topic);
        same_topic.take(most).map(|(index, _)| *index).collect()
    }

    /// Notes the end of a round of the gapless client. `is_stored` has an entry for each event of
    /// the batch.
    pub(super) fn end_stretch(&mut self, is_stored: &[bool]) {
        for index in self.stretch() {
            if !is_stored[index] {
                self.is_doubtful = true;
                return;
            }

            let topic = self.waiting.pop_front().map(|(_, topic)| topic);
            self.known_topics.extend(topic.filter(|topic| !self.known_topics.contains(topic)));
        }
    }

    /// Notes that the first event has its result. Unless it was stored, the rest is held back.
    pub(super) fn end_first(&mut self, is_stored: &[bool]) {
        if self.waiting.pop_front().is_some_and(|(index, _)| !is_stored[index]) {
            self.waiting.clear();
        }
    }
}
