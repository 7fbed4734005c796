//! Explains why records time out.
//!
//! The client retries a refused login like any failed connection, and reports the cause apart from
//! the records. Vaguer reports follow each cause, so the most telling one is kept.

use std::sync::{Mutex, MutexGuard, PoisonError};

use rdkafka::error::RDKafkaErrorCode;

use crate::client_certificate::{ClientCertificate, is_alert, is_closed};

/// The kinds of report, from the vaguest to the most telling.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
enum Kind {
    Summary,
    Other,
    Closed,
    Alert,
    RefusedLogin,
}

/// The most telling error since a client's last acknowledged record.
pub(super) struct Diagnosis {
    certificate: ClientCertificate,
    login_advice: String,
    found: Mutex<Option<(Kind, String)>>,
}

impl Diagnosis {
    pub(super) fn new(certificate: ClientCertificate, login_advice: String) -> Self {
        Self { certificate, login_advice, found: Mutex::new(None) }
    }

    fn found(&self) -> MutexGuard<'_, Option<(Kind, String)>> {
        self.found.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn note(&self, code: Option<RDKafkaErrorCode>, reason: &str) {
        let advice = &self.login_advice;
        let (kind, text) = match code {
            Some(RDKafkaErrorCode::AllBrokersDown) => (Kind::Summary, reason.to_owned()),
            Some(RDKafkaErrorCode::Authentication) => {
                (Kind::RefusedLogin, format!("Kafka refused the login ({reason}); {advice}"))
            }
            _ if is_alert(reason) => (Kind::Alert, self.certificate.with_advice(reason)),
            // A broker closes the connection of a client that does not log in.
            _ if is_closed(reason) => {
                let text = self.certificate.with_advice(reason);
                (Kind::Closed, format!("{text}; if the broker requires a login, {advice}"))
            }
            _ => (Kind::Other, self.certificate.with_advice(reason)),
        };

        let mut found = self.found();
        if found.as_ref().is_none_or(|(known, _)| *known <= kind) {
            *found = Some((kind, text));
        }
    }

    pub(super) fn clear(&self) {
        *self.found() = None;
    }

    /// Returns the error with its remedy, or nothing if there was none.
    pub(super) fn text(&self) -> String {
        self.found().clone().map(|(_, text)| text).unwrap_or_default()
    }

    pub(super) fn is_refused_login(&self) -> bool {
        matches!(*self.found(), Some((Kind::RefusedLogin, _)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refused_login_is_not_hidden_by_the_reports_that_follow() {
        let certificate = ClientCertificate::of(&postrider_core::Settings::default(), true);
        let diagnosis = Diagnosis::new(certificate.unwrap(), "mend it".to_owned());
        diagnosis.note(Some(RDKafkaErrorCode::Authentication), "SASL error");
        diagnosis.note(None, "Disconnected");
        diagnosis.note(Some(RDKafkaErrorCode::AllBrokersDown), "1/1 brokers are down");
        assert_eq!(diagnosis.text(), "Kafka refused the login (SASL error); mend it");
    }
}
