//! Sends the series of a pipelined subscription, in the rounds that `series` allows.

use postrider_core::{Answers, Event, Outcome, Outgoing};
use rdkafka::error::RDKafkaErrorCode;
use rdkafka::producer::{Producer as _, PurgeConfig};
use tokio::sync::mpsc;

use super::faults::{Awaited, Faults, PURGE_INTERVAL};
use super::{InFlight, Kafka, explain};
use crate::kafka::records::{KafkaClient, Report};
use crate::kafka::series::{Place, Series, Stretch};
use crate::kafka::topic;

impl Kafka {
    /// Sends a batch that may have a key many times. Events behind a refused one get no result.
    pub(super) async fn publish_series(&self, batch: &[Outgoing], answers: &Answers) {
        let mut all_series = Series::all_of(batch, |outgoing| self.place(&outgoing.event));
        let mut faults = self.known_faults(batch).await;

        let needs_gapless = self.refuses_gaps && all_series.len() < batch.len();
        if needs_gapless
            && self.publish_stretches(batch, &mut all_series, &mut faults, answers).await.is_none()
        {
            return;
        }
        self.publish_rest(batch, &mut all_series, &faults, answers).await;
    }

    /// Returns where an event's record goes, or `None` if it needs none.
    fn place(&self, event: &Event) -> Option<Place> {
        if self.is_needless(event) {
            return None;
        }

        // Each record without a key may go to another partition.
        let key = self.layout.key.render(event).map_or_else(|| event.id.to_string(), Into::into);
        Some((self.topic.render(event, topic::ESCAPE), key))
    }

    /// Sends all series with the gapless client, as far as nothing is refused, and gives a result
    /// only to the stored events and to those with a known fault. Adds the faults that it finds.
    /// Returns `None` after an outage, which it reports for the whole batch.
    async fn publish_stretches(
        &self,
        batch: &[Outgoing],
        all_series: &mut [Series],
        faults: &mut Faults,
        answers: &Answers,
    ) -> Option<()> {
        let clients = &self.gapless;
        let kafka = answers.connected(clients.producer()).await?;
        let mut in_flight = InFlight { clients, kafka, answers, is_finished: false };
        let kafka = &in_flight.kafka;

        let mut stored_in = vec![None; batch.len()];
        let mut is_reusable = true;
        while !is_stopped(kafka) {
            for series in &mut *all_series {
                series.pass_needless(answers);
                series.stop_at_fault(faults, answers);
            }
            let stretches: Vec<_> = all_series.iter().map(Series::stretch).collect();
            if stretches.iter().all(|stretch| stretch.indexes.is_empty()) {
                break;
            }

            let mut awaited = self.send_stretches(kafka, batch, stretches, answers).await;
            let all_reported = async {
                while let Some((index, result)) = self.next_report(kafka, batch, &mut awaited).await
                {
                    is_reusable &= result.is_ok();
                    if let Ok(partition) = result {
                        stored_in[index] = Some(partition);
                        answers.set(index, Outcome::Done(None));
                    }
                }
            };
            let all_reported = tokio::select! {
                ended = tokio::time::timeout(self.timeout, all_reported) => ended,
                never = purge_when_stopped(kafka) => match never {},
            };
            if all_reported.is_err() {
                // The guard drops the client, and with it the records.
                answers.unreachable_all(explain(kafka, RDKafkaErrorCode::MessageTimedOut));
                return None;
            }

            for series in &mut *all_series {
                series.end_stretch(&stored_in);
            }

            if !awaited.withdrawn.is_empty() {
                faults.extend(awaited.withdrawn);
                is_reusable = false;
                break;
            }
        }

        if !is_reusable || is_stopped(kafka) {
            clients.discard(kafka);
        }
        in_flight.is_finished = true;
        Some(())
    }

    /// Queues each stretch up to the first event that the client does not take.
    async fn send_stretches(
        &self,
        kafka: &KafkaClient,
        batch: &[Outgoing],
        stretches: Vec<Stretch>,
        answers: &Answers,
    ) -> Awaited {
        let (to, reports) = mpsc::unbounded_channel();
        let mut awaited = Awaited::new(reports, batch);
        for Stretch { indexes, partition } in stretches {
            for index in indexes {
                answers.before_send().await;
                let report = Report { index, to: to.clone() };
                if !matches!(self.send(kafka, &batch[index], partition, report), Ok(true)) {
                    break;
                }
                awaited.is_pending[index] = true;
            }
        }
        awaited
    }

    /// Sends what remains of the series, with one event of each at a time.
    async fn publish_rest(
        &self,
        batch: &[Outgoing],
        all_series: &mut [Series],
        faults: &Faults,
        answers: &Answers,
    ) {
        let mut is_stored = vec![false; batch.len()];
        loop {
            for series in &mut *all_series {
                series.pass_needless(answers);
                series.stop_at_fault(faults, answers);
            }
            let firsts: Vec<usize> = all_series.iter().filter_map(Series::first).collect();
            if firsts.is_empty() {
                return;
            }

            let stored = self.publish_and_resend(batch, firsts.into_iter(), answers).await;
            let Some(stored) = stored else { return };
            for index in stored {
                is_stored[index] = true;
            }
            for series in &mut *all_series {
                series.end_first(&is_stored);
            }
        }
    }
}

/// Makes a gapless client that has stopped report the records that it will never send.
async fn purge_when_stopped(kafka: &KafkaClient) -> ! {
    loop {
        tokio::time::sleep(PURGE_INTERVAL).await;
        // A request that fails after the client has stopped returns to its queue, for ever.
        if is_stopped(kafka) {
            kafka.purge(PurgeConfig::default().queue().non_blocking());
        }
    }
}

/// Returns whether the client sends nothing any more.
fn is_stopped(kafka: &KafkaClient) -> bool {
    kafka.client().fatal_error().is_some()
}
