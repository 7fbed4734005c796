//! Points in time: RFC 3339, also with the short offsets that `psql` and `date` write.
//!
//! A time without a zone is rejected, since any guess would be wrong by hours for somebody.

use serde::de::{Deserialize as _, Deserializer, Error as _};
use time::format_description::well_known::Rfc3339;
use time::{OffsetDateTime, UtcOffset};

use super::InputError;

/// Reads a time such as `2027-01-31T06:00:00Z` or `2027-01-31 07:00:00+01`.
///
/// # Errors
/// [`InputError`] that says how to write the time.
pub fn parse(text: &str) -> Result<OffsetDateTime, InputError> {
    let text = text.trim();
    if let Some(time) = with_offset(text) {
        // The database driver converts to UTC, and panics if that overflows.
        return match time.checked_to_offset(UtcOffset::UTC) {
            Some(_) => Ok(time),
            None => {
                Err(InputError::new(format!("`{text}` is out of range: in UTC, its year is 10000")))
            }
        };
    }

    let completions = ["Z", ":00Z", "T00:00:00Z"].map(|end| format!("{text}{end}"));
    let with_plus = text.rsplit_once(' ').map(|(time, offset)| format!("{time}+{offset}"));
    let problem = if let Some(utc) = completions.iter().find(|utc| with_offset(utc).is_some()) {
        format!("`{text}` has no time zone; write {utc} for UTC, or an offset such as +01:00 for Z")
    } else if with_plus.is_some_and(|text| with_offset(&text).is_some()) {
        format!(
            "`{text}` has a space for the sign of its time zone offset; in a URL write + as %2B"
        )
    } else {
        format!("`{text}` is not a time such as 2027-01-31T06:00:00Z or 2027-01-31T07:00:00+01:00")
    };
    Err(InputError::new(problem))
}

fn with_offset(text: &str) -> Option<OffsetDateTime> {
    OffsetDateTime::parse(text, &Rfc3339).ok().or_else(|| {
        let (time, offset) = text.split_at(text.rfind(['+', '-'])?);
        let (hours, minutes) = offset.split_at_checked(3)?;
        let minutes = if minutes.is_empty() { "00" } else { minutes.trim_start_matches(':') };
        OffsetDateTime::parse(&format!("{}{hours}:{minutes}", time.trim_end()), &Rfc3339).ok()
    })
}

/// For `#[serde(deserialize_with)]` on a required time.
///
/// # Errors
/// Fails if [`parse`] rejects the value.
pub fn required<'de, D: Deserializer<'de>>(from: D) -> Result<OffsetDateTime, D::Error> {
    parse(&String::deserialize(from)?).map_err(D::Error::custom)
}

/// For `#[serde(default, deserialize_with)]` on an optional time.
///
/// # Errors
/// Fails if [`parse`] rejects the value.
pub fn optional<'de, D: Deserializer<'de>>(from: D) -> Result<Option<OffsetDateTime>, D::Error> {
    Option::<String>::deserialize(from)?.as_deref().map(parse).transpose().map_err(D::Error::custom)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn offsets_are_read_as_common_tools_write_them() {
        for text in [
            "1970-01-01T06:00:00Z",
            "1970-01-01 07:00:00+01",
            "1970-01-01T11:30:00+0530",
            "1970-01-01 01:00:00.000 -0500\n",
        ] {
            assert_eq!(parse(text).expect(text).unix_timestamp(), 6 * 3600, "{text}");
        }
    }

    #[test]
    fn an_ambiguous_time_is_rejected_with_the_correction() {
        for (text, advice) in [
            ("2027-01-31T06:00:00", "no time zone; write 2027-01-31T06:00:00Z"),
            ("2027-01-31 06:00", "no time zone; write 2027-01-31 06:00:00Z"),
            ("2027-01-31", "no time zone; write 2027-01-31T00:00:00Z"),
            ("2027-01-31T06:00:00 01:00", "%2B"),
            ("01/02/2027", "not a time such as"),
            ("2027-02-30T06:00:00Z", "not a time such as"),
        ] {
            let message = parse(text).unwrap_err().to_string();
            assert!(message.contains(advice), "{message}");
        }
    }
}
