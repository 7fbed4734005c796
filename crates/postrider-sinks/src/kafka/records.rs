//! The Kafka producer and its delivery reports.
//!
//! Every queued record is reported exactly once. The latest broker error is kept to explain
//! timeouts. Closing a producer blocks, so it happens on a separate thread.

use std::ops::Deref;
use std::sync::{Mutex, PoisonError};

use rdkafka::client::ClientContext;
use rdkafka::config::{ClientConfig, FromClientConfigAndContext as _};
use rdkafka::error::{KafkaError, RDKafkaErrorCode};
use rdkafka::producer::{DeliveryResult, ProducerContext, ThreadedProducer};
use tokio::sync::mpsc::UnboundedSender;

use crate::broker_url::CHECK_LOGIN;
use crate::certificates::with_advice;

/// An event's index in its batch, and the delivery result.
pub(super) type Reported = (usize, Result<(), RDKafkaErrorCode>);

/// The destination of a record's delivery report.
pub(super) struct Report {
    pub(super) index: usize,
    pub(super) to: UnboundedSender<Reported>,
}

/// Receives the client's errors and delivery reports.
#[derive(Default)]
pub(super) struct Callbacks {
    /// The latest broker error. Cleared when a record is acknowledged.
    last_error: Mutex<String>,
}

impl Callbacks {
    pub(super) fn last_error(&self) -> String {
        self.last_error.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn set_last_error(&self, last_error: &str) {
        let mut cached = self.last_error.lock().unwrap_or_else(PoisonError::into_inner);
        last_error.clone_into(&mut cached);
    }
}

impl ClientContext for Callbacks {
    fn error(&self, error: KafkaError, reason: &str) {
        match error.rdkafka_error_code() {
            // This summary follows each failure, and would hide its cause.
            Some(RDKafkaErrorCode::AllBrokersDown) if !self.last_error().is_empty() => {}
            Some(RDKafkaErrorCode::Authentication) => self.set_last_error(&format!(
                "Kafka refused the login ({reason}); {CHECK_LOGIN}, and `mechanism`"
            )),
            _ => self.set_last_error(&with_advice(reason)),
        }
    }
}

impl ProducerContext for Callbacks {
    type DeliveryOpaque = Box<Report>;

    fn delivery(&self, result: &DeliveryResult<'_>, report: Box<Report>) {
        let result = match result {
            Ok(_) => Ok(()),
            Err((error, _)) => Err(error.rdkafka_error_code().unwrap_or(RDKafkaErrorCode::Fail)),
        };
        if result.is_ok() {
            self.set_last_error("");
        }
        // The receiver is gone if the attempt has timed out.
        let _ = report.to.send((report.index, result));
    }
}

/// A client with its connections.
pub(super) struct KafkaClient(Option<ThreadedProducer<Callbacks>>);

impl KafkaClient {
    /// Creates a client, which connects and reconnects automatically.
    pub(super) fn open(config: &ClientConfig) -> Result<Self, KafkaError> {
        // Left to itself, OpenSSL frees its state at exit, while a closing client's threads free
        // theirs. That corrupts the heap, and the process aborts.
        openssl_sys::init();
        ThreadedProducer::from_config_and_context(config, Callbacks::default())
            .map(|kafka| Self(Some(kafka)))
    }
}

impl Deref for KafkaClient {
    type Target = ThreadedProducer<Callbacks>;

    fn deref(&self) -> &Self::Target {
        self.0.as_ref().expect("only `drop` takes the producer")
    }
}

impl Drop for KafkaClient {
    fn drop(&mut self) {
        let producer = self.0.take();
        // If the thread cannot be spawned, the producer is dropped here.
        let _ = std::thread::Builder::new().spawn(move || drop(producer));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refused_login_is_not_hidden_by_the_summary_that_follows() {
        let callbacks = Callbacks::default();
        callbacks.error(KafkaError::Global(RDKafkaErrorCode::Authentication), "SASL error");
        callbacks
            .error(KafkaError::Global(RDKafkaErrorCode::AllBrokersDown), "1/1 brokers are down");
        assert!(
            callbacks.last_error().contains("refused the login (SASL error)"),
            "{}",
            callbacks.last_error()
        );
    }
}
