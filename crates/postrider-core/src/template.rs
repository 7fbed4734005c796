//! Destinations that depend on the event, such as `events.{tenant}.{type}`.
//!
//! A value cannot change the structure of a destination, because every character that a broker
//! rejects or treats specially is escaped. Distinct values remain distinct after escaping.

use std::fmt::Write as _;

use uuid::Uuid;

use crate::event::MAIN_DATABASE;
use crate::{Event, Invalid};

/// A destination with placeholders: `{id}`, `{tenant}`, `{type}`, `{subject}`, `{key}` and
/// `{database}`.
///
/// `{database}` is the name of [the event's database](Event::database) in a fleet. Outside a fleet
/// it is `main`, so a database keeps its destinations when it becomes the main one of a fleet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Template(Vec<Part>);

#[derive(Debug, Clone, PartialEq, Eq)]
enum Part {
    Text(String),
    Field(Field),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Field {
    Id,
    Tenant,
    Type,
    Subject,
    Key,
    Database,
}

/// How event fields are escaped in a destination.
///
/// The type is never escaped, since letters, digits, `.`, `_` and `-` are safe everywhere. In other
/// values, each byte of a disallowed character becomes `mark` and two hexadecimal digits. An empty
/// value becomes `-`.
#[derive(Debug, Clone, Copy)]
pub struct Escape {
    /// Whether a character may appear unescaped. `mark` is always escaped.
    pub allows: fn(char) -> bool,
    /// The escape character.
    pub mark: char,
}

impl Template {
    /// Parses a template for the setting `name`.
    ///
    /// # Errors
    /// [`Invalid`] if the template is empty, names an unknown field, or has an unmatched brace.
    pub fn parse(name: &'static str, text: &str) -> Result<Self, Invalid> {
        let stray = || Invalid::new(name, "has an unmatched brace; write fields like {type}");
        let mut parts = Vec::new();
        let mut rest = text;

        while let Some(open) = rest.find(['{', '}']) {
            let (before, from) = rest.split_at(open);
            let inside = from.strip_prefix('{').ok_or_else(stray)?;
            let (field, after) = inside.split_once('}').ok_or_else(stray)?;

            parts.extend((!before.is_empty()).then(|| Part::Text(before.to_owned())));
            parts.push(Part::Field(match field {
                "id" => Field::Id,
                "tenant" => Field::Tenant,
                "type" => Field::Type,
                "subject" => Field::Subject,
                "key" => Field::Key,
                "database" => Field::Database,
                _ => {
                    let known = "{id}, {tenant}, {type}, {subject}, {key} and {database}";
                    let problem = format!("there is no field {{{field}}}; choose from {known}");
                    return Err(Invalid::new(name, problem));
                }
            }));
            rest = after;
        }

        parts.extend((!rest.is_empty()).then(|| Part::Text(rest.to_owned())));
        if parts.is_empty() { Err(Invalid::new(name, "is empty")) } else { Ok(Self(parts)) }
    }

    /// Renders the destination for an event.
    #[must_use]
    pub fn render(&self, event: &Event, escape: Escape) -> String {
        let mut text = String::with_capacity(64);
        for part in &self.0 {
            match part {
                Part::Text(part) => text.push_str(part),
                Part::Field(Field::Id) => {
                    text.push_str(event.id.hyphenated().encode_lower(&mut Uuid::encode_buffer()));
                }
                Part::Field(Field::Type) => text.push_str(&event.event_type),
                Part::Field(Field::Tenant) => escape.push(&mut text, &event.tenant),
                Part::Field(Field::Subject) => escape.push(&mut text, &event.subject),
                Part::Field(Field::Key) => escape.push(&mut text, &event.key),
                Part::Field(Field::Database) => {
                    escape.push(&mut text, event.database().unwrap_or(MAIN_DATABASE));
                }
            }
        }
        text
    }

    /// Renders `x` for each field, so that the destination can be validated without an event.
    #[must_use]
    pub fn sample(&self) -> String {
        let text = |part: &Part| match part {
            Part::Text(text) => text.clone(),
            Part::Field(_) => "x".to_owned(),
        };
        self.0.iter().map(text).collect()
    }

    /// Returns the destination if it has no placeholders.
    #[must_use]
    pub fn fixed(&self) -> Option<&str> {
        match self.0.as_slice() {
            [Part::Text(text)] => Some(text),
            _ => None,
        }
    }
}

impl Escape {
    fn push(self, text: &mut String, value: &str) {
        match value {
            "" => text.push('-'),
            // Escaped to distinguish it from the empty value.
            "-" => self.push_escaped(text, '-'),
            _ => {
                for c in value.chars() {
                    if c != self.mark && (self.allows)(c) {
                        text.push(c);
                    } else {
                        self.push_escaped(text, c);
                    }
                }
            }
        }
    }

    fn push_escaped(self, text: &mut String, c: char) {
        for byte in c.encode_utf8(&mut [0; 4]).bytes() {
            // Writing to a String cannot fail.
            let _ = write!(text, "{}{byte:02X}", self.mark);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::event::tests::sample;

    const DOTTED: Escape =
        Escape { allows: |c| c.is_ascii_alphanumeric() || "-_:".contains(c), mark: '%' };

    fn rendered(template: &str, change: fn(&mut Event)) -> String {
        let mut event = sample();
        change(&mut event);
        Template::parse("subject", template).expect("valid").render(&event, DOTTED)
    }

    #[test]
    fn placeholders_are_replaced_with_event_fields() {
        let text = rendered("events.{tenant}.{type}.{key}", |event| event.tenant = "acme".into());
        assert_eq!(text, "events.acme.order.placed.order:1");
    }

    #[test]
    fn the_database_is_escaped_and_is_main_outside_a_fleet() {
        let in_fleet = |event: &mut Event| {
            event.headers.insert(crate::DATABASE_HEADER.into(), "eu.acme".into());
        };
        assert_eq!(rendered("events.{database}", in_fleet), "events.eu%2Eacme");
        assert_eq!(rendered("events.{database}", |_| ()), "events.main");
    }

    #[test]
    fn a_value_cannot_change_the_form_of_a_destination() {
        for (tenant, expected) in [
            ("a.b", "a%2Eb"),
            ("*", "%2A"),
            ("", "-"),
            ("-", "%2D"),
            ("a%2Eb", "a%252Eb"),
            ("é", "%C3%A9"),
        ] {
            let template = Template::parse("subject", "{tenant}").expect("valid");
            let event = Event { tenant: tenant.into(), ..sample() };
            assert_eq!(template.render(&event, DOTTED), expected, "{tenant}");
        }
    }

    #[test]
    fn invalid_templates_are_rejected() {
        for (text, expected) in [
            ("", "is empty"),
            ("a.{typ}", "no field {typ}"),
            ("a.{type", "unmatched brace"),
            ("a}", "unmatched brace"),
            ("{a{type}}", "no field {a{type}"),
        ] {
            let error = Template::parse("subject", text).expect_err(text).to_string();
            assert!(error.starts_with("subject: ") && error.contains(expected), "{error}");
        }
    }

    #[test]
    fn a_template_can_be_inspected_without_an_event() {
        let parse = |text| Template::parse("topic", text).expect("valid");
        assert_eq!(parse("orders").fixed(), Some("orders"));
        assert_eq!(parse("orders.{type}").fixed(), None);
        assert_eq!(parse("o.{type}.{key}").sample(), "o.x.x");
    }
}
