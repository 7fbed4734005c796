//! Reads and classifies the errors of SQS and SNS.
//!
//! The same error has several spellings, such as `KmsThrottled`, `KMS.ThrottlingException` and
//! `KMSThrottling`, so codes are matched by their parts.

use reqsign_aws_v4::Credential;
use serde::Deserialize;

use super::{Api, Entry};
use crate::cloud::{Cause, Failure, blames_size};
use crate::login::{Found, first_line};

/// Parts of error codes in lower case, and what they mean. The first match counts.
const CODES: [(&str, Cause); 17] = [
    ("throttl", Cause::Outage),
    ("overlimit", Cause::Outage),
    ("limitexceeded", Cause::Outage),
    ("kms", Cause::Denied),
    ("accessdenied", Cause::Denied),
    ("authorizationerror", Cause::Denied),
    ("invalidaddress", Cause::Denied),
    ("token", Cause::Login),
    ("signature", Cause::Login),
    ("unrecognizedclient", Cause::Login),
    ("invalidsecurity", Cause::Login),
    ("requestexpired", Cause::Login),
    ("queuedoesnotexist", Cause::Missing),
    ("nonexistentqueue", Cause::Missing),
    ("notfound", Cause::Missing),
    ("batchrequesttoolong", Cause::Permanent),
    ("invalidmessagecontents", Cause::Permanent),
];

/// An error of a request, or of one of its entries.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Refusal {
    #[serde(skip)]
    status: u16,
    code: String,
    #[serde(default)]
    message: String,
}

impl Refusal {
    /// Reads the body of an error response, which is JSON from SQS and XML from SNS.
    pub(super) fn read(status: u16, body: &[u8]) -> Option<Self> {
        #[derive(Deserialize)]
        #[serde(rename_all = "PascalCase")]
        struct Document {
            error: Refusal,
        }

        let Ok(json) = serde_json::from_slice::<serde_json::Value>(body) else {
            let document: Document = quick_xml::de::from_reader(body).ok()?;
            return Some(Self { status, ..document.error });
        };

        let code = json["__type"].as_str()?.rsplit('#').next()?.to_owned();
        let message = json["message"].as_str().or(json["Message"].as_str()).unwrap_or_default();
        Some(Self { status, code, message: message.to_owned() })
    }

    pub(super) fn of(entry: &Entry) -> Self {
        let status = if entry.sender_fault { 400 } else { 500 };
        Self {
            status,
            code: entry.code.clone(),
            message: entry.message.clone().unwrap_or_default(),
        }
    }

    fn cause(&self) -> Cause {
        let code = self.code.to_ascii_lowercase();
        match (CODES.iter().find(|(part, _)| code.contains(part)), self.status) {
            (Some((_, cause)), _) => *cause,
            (None, 401 | 403) => Cause::Login,
            (None, 400 | 413) if blames_size(&self.message) => Cause::Permanent,
            (None, 400) => Cause::Other,
            (None, _) => Cause::Outage,
        }
    }

    /// Explains the error of a request about the destination `name`.
    pub(super) fn failure<A: Api>(&self, name: &str, found: &Found<Credential>) -> Failure {
        let title = A::TITLE;
        let noun = A::DESTINATION.name;
        let source = found.source;

        let mut said = format!("{}: {}", self.code, self.message);
        if let Some(token) = found.credential.session_token.as_ref().filter(|t| !t.is_empty()) {
            said = said.replace(token, postrider_core::settings::HIDDEN);
        }
        let cause = self.cause();
        let said = first_line(&said);

        let text = match cause {
            Cause::Outage => format!("{title} is unavailable or throttling ({said})"),
            Cause::Login => format!(
                "{title} refused the login ({said}); check the credentials from {source}, and \
                 this machine's clock"
            ),
            Cause::Denied => format!(
                "the credentials from {source} cannot use the {noun} `{name}` ({said}); check \
                 their policy, and the {noun}'s policy and encryption key"
            ),
            Cause::Missing => format!("the {noun} `{name}` does not exist ({said})"),
            Cause::Permanent | Cause::Other => {
                format!("the {noun} `{name}` refused the message ({said})")
            }
        };
        Failure::new(cause, text)
    }
}
