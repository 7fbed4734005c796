//! Verifies a request to a source and reads its event, without a database.
//!
//! Invariants: no JSON is parsed before the signature has been verified; the reason for a refusal
//! quotes nothing from the request, because it is stored.

mod preset;
mod request;

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::time::{SystemTime, UNIX_EPOCH};

use postrider_http_client::{Bytes, HeaderMap};
use postrider_webhook::{Now, Refusal, Scheme};

use self::preset::{Preset, Resource};
use self::request::{Request, Selector, header};
use super::refused;
use crate::fields::Values;
use crate::{Error, ErrorKind};

/// How much of the sender's type is kept. With the source's name it fits into a type's name.
const TYPE_CHARS_MAX: usize = 160;
/// How much of a value is kept in a header of the event.
const HEADER_CHARS_MAX: usize = 200;

/// How a request to a source ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum RequestOutcome {
    /// Its event was committed.
    Recorded,
    /// An earlier request had the same id.
    Duplicate,
    /// The sender only tests the URL.
    Handshake,
    /// No source has this name.
    UnknownSource,
    /// The header with the signature is missing.
    Unsigned,
    /// The signature does not match.
    WrongSignature,
    /// The signed time is too far from now.
    WrongTime,
    /// The body is over a limit.
    TooLarge,
    /// The body is compressed in an unknown way.
    UnsupportedEncoding,
    /// The body was interrupted or too slow.
    Incomplete,
    /// The source is over its rate limit.
    OverRate,
    /// A backlog limit refuses the event.
    Backpressure,
    /// The id is missing, the body cannot be decompressed, or the data violates its schema.
    Invalid,
    /// The database or the master key is unavailable.
    Unavailable,
}

postrider_core::names!(pub RequestOutcome {
    Recorded = "recorded",
    Duplicate = "duplicate",
    Handshake = "handshake",
    UnknownSource = "unknown_source",
    Unsigned = "unsigned",
    WrongSignature = "wrong_signature",
    WrongTime = "wrong_time",
    TooLarge = "too_large",
    UnsupportedEncoding = "unsupported_encoding",
    Incomplete = "incomplete",
    OverRate = "over_rate",
    Backpressure = "backpressure",
    Invalid = "invalid",
    Unavailable = "unavailable",
});

impl RequestOutcome {
    /// Returns the HTTP status of the response.
    #[must_use]
    pub fn status(self) -> u16 {
        match self {
            Self::Recorded | Self::Duplicate | Self::Handshake => 200,
            Self::Invalid => 400,
            Self::Unsigned | Self::WrongSignature | Self::WrongTime => 401,
            Self::UnknownSource => 404,
            Self::Incomplete => 408,
            Self::TooLarge => 413,
            Self::UnsupportedEncoding => 415,
            Self::OverRate | Self::Backpressure => 429,
            Self::Unavailable => 503,
        }
    }

    pub(crate) fn with(self, text: impl Into<String>) -> Reply {
        Reply { outcome: self, text: text.into() }
    }
}

/// What to tell the sender.
#[derive(Debug, Clone)]
pub struct Reply {
    /// How the request ended.
    pub outcome: RequestOutcome,
    /// The reason for a refusal, or else the body of the response.
    pub text: String,
}

/// The body of a request. Cheap to clone.
#[derive(Debug, Clone)]
pub enum RequestBody {
    /// It was not compressed.
    Plain(Bytes),
    /// It was compressed. Senders differ in which of the two forms they sign.
    Decoded {
        /// The compressed bytes.
        sent: Bytes,
        /// The decompressed bytes.
        plain: Bytes,
    },
    /// It is not what its `Content-Encoding` says.
    Undecodable(Bytes),
}

impl RequestBody {
    /// Returns the size of its larger form.
    pub(crate) fn size(&self) -> usize {
        self.forms().map(Bytes::len).max().unwrap_or(0)
    }

    /// Returns what the sender may have signed.
    fn forms(&self) -> impl Iterator<Item = &Bytes> {
        let forms = match self {
            Self::Plain(sent) | Self::Undecodable(sent) => [Some(sent), None],
            Self::Decoded { sent, plain } => [Some(sent), Some(plain)],
        };
        forms.into_iter().flatten()
    }

    fn plain(&self) -> Option<&Bytes> {
        match self {
            Self::Plain(plain) | Self::Decoded { plain, .. } => Some(plain),
            Self::Undecodable(_) => None,
        }
    }
}

/// What a verified request says.
pub(crate) struct Arrival {
    pub(crate) sender_id: String,
    /// The part of the type that follows the source's name.
    pub(crate) event_type: String,
    pub(crate) subject: String,
    pub(crate) headers: BTreeMap<&'static str, String>,
    /// The body as the text of JSON, unless its bytes are to be stored.
    pub(crate) data: Option<Bytes>,
    pub(crate) body: Bytes,
    pub(crate) content_type: String,
}

/// How the requests of one source are verified and read.
pub(crate) struct Reader {
    preset: &'static Preset,
    scheme: Scheme,
    tolerance_s: u64,
    id: Selector,
    event_type: Selector,
    subject: Selector,
    /// Where the preset looks for the subject first, unless the source has its own selector.
    resource: Option<Resource>,
    keeps_bytes: bool,
}

impl Reader {
    /// Compiles a source's settings, which must have their defaults.
    pub(crate) fn new(values: &Values) -> Result<Self, Error> {
        let (preset, scheme) = preset::of(values)?;
        let selector = |key, usual| {
            let text = values.get(key).as_str().unwrap_or(usual);
            let expected = "expected `header:NAME`, `hash` or a path such as `$.data.id`";
            Selector::parse(text).ok_or_else(|| refused(key, expected))
        };

        Ok(Self {
            preset,
            scheme,
            tolerance_s: values.typed::<u64>("tolerance_ms")? / 1000,
            id: selector("id_from", preset.id)?,
            event_type: selector("type_from", preset.event_type)?,
            subject: selector("subject_from", preset.subject)?,
            resource: preset.resource.filter(|_| values.get("subject_from").is_null()),
            keeps_bytes: values.text("payload") == "bytes",
        })
    }

    pub(crate) fn check_secret(&self, secret: &str) -> Result<(), Error> {
        let checked = self.scheme.check_secret(secret);
        checked.map_err(|why| Error::new(ErrorKind::Invalid, why.to_string()).with_field("secret"))
    }

    fn header<'a>(&self, headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
        let short = name.strip_prefix("x-").filter(|_| self.preset.may_omit_x);
        header(headers, name).or_else(|| header(headers, short?))
    }

    /// Returns the refusal of a request that has no signature at all.
    pub(crate) fn unsigned(&self, headers: &HeaderMap) -> Option<Reply> {
        let verified =
            self.scheme.verify(&[], &|name| self.header(headers, name), b"", Now::AnyTime, 0);
        verified.err().filter(|refusal| *refusal == Refusal::NoSignature).map(reply)
    }

    fn verify(
        &self,
        secrets: &[&str],
        headers: &HeaderMap,
        body: &RequestBody,
    ) -> Result<(), Refusal> {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
        let find = |name: &str| self.header(headers, name);
        let verify =
            |form: &Bytes| self.scheme.verify(secrets, &find, form, Now::At(now), self.tolerance_s);

        let mut verdicts = body.forms().map(verify);
        verdicts
            .find(|verdict| *verdict != Err(Refusal::Mismatch))
            .unwrap_or(Err(Refusal::Mismatch))
    }

    /// Returns the request's event, or the reply to a request that has none.
    pub(crate) fn read(
        &self,
        secrets: &[&str],
        headers: &HeaderMap,
        body: &RequestBody,
    ) -> Result<Arrival, Reply> {
        if let Some((handshake, plain)) = self.preset.handshake.zip(body.plain())
            && handshake.is_unsigned_probe(plain)
        {
            return Err(RequestOutcome::Handshake.with(""));
        }
        self.verify(secrets, headers, body).map_err(reply)?;

        let undecodable = "the body is not compressed as its `Content-Encoding` says";
        let body = body.plain().ok_or_else(|| RequestOutcome::Invalid.with(undecodable))?;
        let request = Request::new(headers, body);
        if let Some(answer) = self.preset.handshake.and_then(|kind| kind.answer(&request)) {
            return Err(RequestOutcome::Handshake.with(answer));
        }

        let find = |name: &str| self.header(headers, name);
        let no_id = || RequestOutcome::Invalid.with("the request has no id; check `id_from`");
        let sender_id = self.id.find(&request).ok_or_else(no_id)?;
        let kept = self.preset.headers.iter().filter_map(|name| Some((*name, find(name)?)));
        let kept = kept.chain([("postrider-sender-id", sender_id.as_str())]);

        let is_media_type = |text: &&str| {
            text.len() <= 255
                && !text.contains('\t')
                && text.split('/').map(str::is_empty).eq([false; 2])
        };

        let resource = self.resource.and_then(|resource| resource(&request));
        let subject = resource.or_else(|| self.subject.find(&request));

        Ok(Arrival {
            headers: kept.map(|(name, value)| (name, header_value(value))).collect(),
            event_type: type_name(&self.event_type.find(&request).unwrap_or_default()),
            subject: subject.unwrap_or_else(|| sender_id.clone()),
            content_type: header(headers, "content-type")
                .filter(is_media_type)
                .unwrap_or("application/octet-stream")
                .to_owned(),
            data: request.json.filter(|_| !self.keeps_bytes).map(|json| match json {
                Cow::Borrowed(json) => body.slice_ref(json.get().as_bytes()),
                Cow::Owned(json) => Box::<str>::from(json).into_string().into(),
            }),
            sender_id,
            body: body.clone(),
        })
    }
}

fn reply(refusal: Refusal) -> Reply {
    let outcome = match refusal {
        Refusal::NoSignature => {
            return RequestOutcome::Unsigned
                .with("there is no signature in the header that the source expects");
        }
        Refusal::TooOld(_) | Refusal::TooNew(_) => RequestOutcome::WrongTime,
        _ => RequestOutcome::WrongSignature,
    };
    outcome.with(refusal.to_string())
}

fn header_value(text: &str) -> String {
    text.chars().filter(|c| !c.is_control()).take(HEADER_CHARS_MAX).collect()
}

/// Turns a sender's type, such as `orders/create`, into segments of ours.
fn type_name(text: &str) -> String {
    let plain = text.chars().take(TYPE_CHARS_MAX).map(|c| match c {
        '.' | '/' | ':' => '.',
        c if c.is_ascii_alphanumeric() || c == '-' => c,
        _ => '_',
    });
    let plain = String::from_iter(plain);
    let segments = Vec::from_iter(plain.split('.').filter(|segment| !segment.is_empty()));
    if segments.is_empty() { "received".to_owned() } else { segments.join(".") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fuzzed_types_of_senders_become_valid_names() {
        postrider_fuzz::text(&["orders/create", "/a..é b:", &"é".repeat(300)], &|text| {
            let name = format!("incoming.{}.{}", "n".repeat(64), type_name(text));
            crate::TypeName::parse(name).unwrap();
        });
    }
}
