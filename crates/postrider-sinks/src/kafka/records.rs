//! The client, and what it reports of each record.
//!
//! How it fails: a record that was not acknowledged in time is reported with what the client last
//! had to say of its brokers. Invariants: every record that was handed over is reported once;
//! ending a client takes a moment, which no task of the runtime has to wait for.

use std::ops::Deref;
use std::sync::{Mutex, PoisonError};

use rdkafka::client::ClientContext;
use rdkafka::config::{ClientConfig, FromClientConfigAndContext as _};
use rdkafka::error::{KafkaError, RDKafkaErrorCode};
use rdkafka::producer::{DeliveryResult, ProducerContext, ThreadedProducer};
use tokio::sync::mpsc::UnboundedSender;

use crate::broker_url::CHECK_LOGIN;
use crate::certificates::with_advice;

/// What became of a record, by the index of its event.
pub(super) type Reported = (usize, Result<(), RDKafkaErrorCode>);

/// Where the report of one record goes.
pub(super) struct Report {
    pub(super) index: usize,
    pub(super) to: UnboundedSender<Reported>,
}

/// What the client tells us.
#[derive(Default)]
pub(super) struct Ear {
    /// The last trouble with a broker; empty since a record was taken.
    trouble: Mutex<String>,
}

impl Ear {
    pub(super) fn trouble(&self) -> String {
        self.trouble.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn note(&self, trouble: &str) {
        let mut held = self.trouble.lock().unwrap_or_else(PoisonError::into_inner);
        trouble.clone_into(&mut held);
    }
}

impl ClientContext for Ear {
    fn error(&self, error: KafkaError, reason: &str) {
        match error.rdkafka_error_code() {
            // This summary follows each failure, and would hide its cause.
            Some(RDKafkaErrorCode::AllBrokersDown) if !self.trouble().is_empty() => {}
            Some(RDKafkaErrorCode::Authentication) => self.note(&format!(
                "Kafka refused the login ({reason}); {CHECK_LOGIN}, and `mechanism`"
            )),
            _ => self.note(&with_advice(reason)),
        }
    }
}

impl ProducerContext for Ear {
    type DeliveryOpaque = Box<Report>;

    fn delivery(&self, result: &DeliveryResult<'_>, report: Box<Report>) {
        let result = match result {
            Ok(_) => Ok(()),
            Err((error, _)) => Err(error.rdkafka_error_code().unwrap_or(RDKafkaErrorCode::Fail)),
        };
        if result.is_ok() {
            self.note("");
        }
        // Nobody listens any more when the time of the attempt is over.
        let _ = report.to.send((report.index, result));
    }
}

/// A client with its connections.
pub(super) struct Line(Option<ThreadedProducer<Ear>>);

impl Line {
    /// Makes a client. It connects by itself, and again when a connection is lost.
    pub(super) fn open(config: &ClientConfig) -> Result<Self, KafkaError> {
        ThreadedProducer::from_config_and_context(config, Ear::default())
            .map(|line| Self(Some(line)))
    }
}

impl Deref for Line {
    type Target = ThreadedProducer<Ear>;

    fn deref(&self) -> &Self::Target {
        self.0.as_ref().expect("it is taken out in `drop` alone")
    }
}

impl Drop for Line {
    fn drop(&mut self) {
        let producer = self.0.take();
        // Without a thread it is ended right here.
        let _ = std::thread::Builder::new().spawn(move || drop(producer));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refused_login_is_not_hidden_by_the_summary_that_follows() {
        let ear = Ear::default();
        ear.error(KafkaError::Global(RDKafkaErrorCode::Authentication), "SASL error");
        ear.error(KafkaError::Global(RDKafkaErrorCode::AllBrokersDown), "1/1 brokers are down");
        assert!(ear.trouble().contains("refused the login (SASL error)"), "{}", ear.trouble());
    }
}
