//! The settings with which an endpoint sends in another sender's style. Those that a source has too
//! have the same keys and flags.

use super::FieldKind::{Choice, Text};
use super::{Access, Description, Field, FieldKind};

/// The settings of a webhook endpoint that make up its style.
pub const STYLE: Description = Description::of(&[OF_STYLE]);

pub(super) const OF_STYLE: &[Field] = &[
    style("preset", "Preset", Choice("", &["svix", "stripe", "github", "hmac"]))
        .help("Also sign as this sender does, with a secret in its form. `hmac` fits most others.")
        .flag("--preset PRESET")
        .example("hmac"),
    style("envelope", "Envelope", Choice("", &["none"]))
        .help("`none` sends only the event's payload, without type and timestamp around it.")
        .flag("--envelope ENVELOPE")
        .example("none"),
    style("signature_header", "Signature header", Text(128))
        .help("The header with the signature. Required for `hmac`.")
        .flag("--signature-header NAME")
        .example("x-signature"),
    style("signature_prefix", "Signature prefix", Text(128))
        .help("For `hmac`: the text before the HMAC in that header.")
        .flag("--signature-prefix TEXT")
        .example("v1="),
    style("signature_encoding", "Signature encoding", Choice("", &["hex", "base64"]))
        .help("For `hmac`: how the HMAC is written, if not in hex.")
        .flag("--signature-encoding NAME")
        .example("base64"),
    style("algorithm", "Algorithm", Choice("", &["sha256", "sha512", "sha1"]))
        .help("For `hmac`: the hash function, if it is not SHA-256.")
        .flag("--algorithm NAME")
        .example("sha512"),
    style("signed_content", "Signed content", Text(1024))
        .help("For `hmac`: what is signed if it is more than the body, as in `{timestamp}.{body}`.")
        .flag("--signed-content TEMPLATE")
        .example("{timestamp}.{body}"),
    style("timestamp_header", "Timestamp header", Text(128))
        .help("For `hmac`: the header with the signed Unix time.")
        .flag("--timestamp-header NAME")
        .example("x-timestamp"),
    style("timestamp_unit", "Timestamp unit", Choice("", &["s", "ms"]))
        .help("For `hmac` and `stripe`: the unit of the signed time, if it is not seconds.")
        .flag("--timestamp-unit UNIT")
        .example("ms"),
    style("id_header", "Id header", Text(128))
        .help("A header for the event's id.")
        .flag("--id-header NAME")
        .example("x-request-id"),
    style("type_header", "Type header", Text(128))
        .help("A header for the event's type.")
        .flag("--type-header NAME")
        .example("x-event-type"),
];

const fn style(key: &'static str, label: &'static str, kind: FieldKind) -> Field {
    Field::new(key, label, kind).group("Style of another sender").portal(Access::Read)
}
