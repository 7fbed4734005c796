//! Decides which records of a pipelined subscription may be in flight together.
//!
//! Kafka must store no record after a refused one of its tenant and key. Three things ensure that:
//!
//! - A broker refuses a request whose sequence number leaves a gap in its partition. But it accepts
//!   any number from a producer that it does not know there. So a key's first record for a topic
//!   is acknowledged before the rest are sent. `max.in.flight=1` would not do instead, because the
//!   client builds the next request before it has the answer, and may still send it.
//! - The client would close a gap by numbering its records anew, after a refusal and after a
//!   timeout. `enable.gapless.guarantee` stops it after a refusal, and the sink keeps the time.
//! - Sequence numbers do not span partitions, so a key changes its topic or its record key only
//!   between two rounds. Its records go to the first one's partition, even if the topic has
//!   gained partitions since.
//!
//! A refusal stops the client for all keys, and may concern any record of its request. So whatever
//! remains is then sent with one record of each key at a time, which shows whose fault it was.

use std::collections::{HashMap, VecDeque};

use postrider_core::{Answers, Outcome, Outgoing};

/// What decides the partition of a record: its topic, and its key.
pub(super) type Place = (String, String);

/// The events of one tenant and key that are not yet stored.
#[derive(Default)]
pub(super) struct Series {
    /// Each event's index in the batch, and the number of its place unless it needs no record.
    waiting: VecDeque<(usize, Option<usize>)>,
    /// The places in which the gapless client has stored a record of the key, with its partition.
    partitions: HashMap<usize, i32>,
    /// Whether the gapless client must leave the rest to the ordinary one.
    is_doubtful: bool,
}

/// Events that the gapless client may send at once.
#[derive(Default)]
pub(super) struct Stretch {
    pub(super) indexes: Vec<usize>,
    /// Their partition, unless the client is to choose it.
    pub(super) partition: Option<i32>,
}

impl Series {
    /// Groups the events of a batch. `place` returns `None` for an event that needs no record.
    pub(super) fn all_of(
        batch: &[Outgoing],
        place: impl Fn(&Outgoing) -> Option<Place>,
    ) -> Vec<Self> {
        let mut all_series: Vec<Self> = Vec::new();
        let mut numbers = HashMap::new();
        let mut places = HashMap::new();

        for (index, outgoing) in batch.iter().enumerate() {
            let key = (&outgoing.event.tenant, &outgoing.event.key);
            let number = *numbers.entry(key).or_insert(all_series.len());
            if number == all_series.len() {
                all_series.push(Self::default());
            }

            let next_place = places.len();
            let place = place(outgoing).map(|place| *places.entry(place).or_insert(next_place));
            all_series[number].waiting.push_back((index, place));
        }

        // An event that has failed comes alone. If it fails again, it must not stop the others.
        for series in &mut all_series {
            series.is_doubtful =
                series.waiting.len() == 1 && batch[series.waiting[0].0].attempt > 1;
        }
        all_series
    }

    /// Completes the next events, as far as they need no record.
    pub(super) fn pass_needless(&mut self, answers: &Answers) {
        while let Some(&(index, None)) = self.waiting.front() {
            answers.set(index, Outcome::Done(None));
            self.waiting.pop_front();
        }
    }

    /// Ends the series if its next event is among `faults`, which has errors by index.
    pub(super) fn stop_at_fault(&mut self, faults: &HashMap<usize, String>, answers: &Answers) {
        if let Some((index, error)) = self.first().and_then(|index| faults.get_key_value(&index)) {
            answers.unreachable(*index, error);
            self.waiting.clear();
        }
    }

    /// Returns the next event.
    pub(super) fn first(&self) -> Option<usize> {
        self.waiting.front().map(|(index, _)| *index)
    }

    /// Returns the events of the gapless client's next round.
    pub(super) fn stretch(&self) -> Stretch {
        let Some(&(_, Some(place))) = self.waiting.front().filter(|_| !self.is_doubtful) else {
            return Stretch::default();
        };

        let partition = self.partitions.get(&place).copied();
        let most = if partition.is_some() { usize::MAX } else { 1 };
        let same_place = self.waiting.iter().take_while(|(_, other)| *other == Some(place));
        Stretch { indexes: same_place.take(most).map(|(index, _)| *index).collect(), partition }
    }

    /// Notes the end of a round of the gapless client. `stored_in` has the partition of each event
    /// of the batch that is stored.
    pub(super) fn end_stretch(&mut self, stored_in: &[Option<i32>]) {
        for index in self.stretch().indexes {
            let Some(partition) = stored_in[index] else {
                self.is_doubtful = true;
                return;
            };

            let place = self.waiting.pop_front().and_then(|(_, place)| place);
            self.partitions.extend(place.map(|place| (place, partition)));
        }
    }

    /// Notes that the first event has its result. Unless it was stored, the rest is not sent.
    pub(super) fn end_first(&mut self, is_stored: &[bool]) {
        if self.waiting.pop_front().is_some_and(|(index, _)| !is_stored[index]) {
            self.waiting.clear();
        }
    }
}
