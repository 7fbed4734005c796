//! A difference between a plan file and the database. Unchanged resources have no step.

use serde::Serialize;
use serde_json::{Map, Value};

use crate::cli::output::{Output, Tone, safe};

/// The action that `apply` takes on a resource.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Change {
    /// The resource does not exist yet.
    Create,
    /// The resource exists and differs from the file.
    Update,
    /// The file created the resource and no longer lists it.
    Delete,
}

/// A resource that `apply` creates, updates or deletes.
#[derive(Debug, Serialize)]
pub(in crate::cli) struct Step {
    /// The section of the file.
    pub(super) section: &'static str,
    /// The name within the section.
    pub(super) name: String,
    pub(super) change: Change,
    /// The endpoint, watch or timer to delete.
    #[serde(skip)]
    pub(super) id: Option<i64>,
    /// The fields that differ.
    fields: Vec<Difference>,
}

/// A field that differs.
#[derive(Debug, Serialize)]
struct Difference {
    field: String,
    /// The value in the database; null for a new resource.
    now: Value,
    /// The value in the file.
    then: Value,
}

impl Step {
    /// Adds a value that applies only when the resource is created.
    pub(super) fn at_creation(mut self, field: &str, value: Option<String>) -> Self {
        if let (Change::Create, Some(value)) = (self.change, value) {
            let field = field.to_owned();
            let then = Value::String(value);
            self.fields.push(Difference { field, now: Value::Null, then });
        }
        self
    }

    /// Compares the current and desired state as JSON objects, and returns `None` if they are
    /// equal. For a new resource, null fields are omitted.
    pub(super) fn between(
        section: &'static str,
        name: &str,
        now: Option<&impl Serialize>,
        then: &impl Serialize,
    ) -> Option<Self> {
        let is_new = now.is_none();
        let now = now.map(flatten).unwrap_or_default();
        let then = flatten(then);

        let mut fields: Vec<Difference> = then
            .iter()
            .filter(|(field, _)| *field != "name")
            .filter(|(field, value)| now.get(*field).unwrap_or(&Value::Null) != *value)
            .map(|(field, value)| Difference {
                field: field.clone(),
                now: now.get(field).cloned().unwrap_or_default(),
                then: value.clone(),
            })
            .collect();

        let removed =
            now.iter().filter(|(field, value)| !then.contains_key(*field) && !value.is_null());
        fields.extend(removed.map(|(field, value)| Difference {
            field: field.clone(),
            now: value.clone(),
            then: Value::Null,
        }));

        let differs = is_new || !fields.is_empty();
        let change = if is_new { Change::Create } else { Change::Update };
        differs.then(|| Self { section, name: name.to_owned(), change, id: None, fields })
    }

    /// Creates the step that deletes a resource.
    pub(super) fn delete(section: &'static str, name: &str, id: Option<i64>) -> Self {
        Self { section, name: name.to_owned(), change: Change::Delete, id, fields: Vec::new() }
    }

    /// Returns whether this step creates or updates the named resource.
    pub(super) fn is_about(&self, section: &str, name: &str) -> bool {
        self.change != Change::Delete && self.section == section && self.name == name
    }

    /// Formats the step as the resource name, followed by one line per difference.
    pub(super) fn render(&self, output: Output) -> String {
        let (sign, tone) = match self.change {
            Change::Create => ("+", Tone::Good),
            Change::Update => ("~", Tone::Busy),
            Change::Delete => ("-", Tone::Bad),
        };
        let name = safe(&self.name);
        let mut text = format!("{} {} {name}\n", output.paint(tone, sign), self.section);

        let width = self.fields.iter().map(|one| one.field.len()).max().unwrap_or(0);
        for Difference { field, now, then } in &self.fields {
            let now = safe(&now.to_string());
            let then = safe(&then.to_string());
            text.push_str(&if self.change == Change::Create {
                format!("    {field:<width$}  {then}\n")
            } else {
                format!("    {field:<width$}  {now} -> {then}\n")
            });
        }
        text
    }
}

/// Flattens a value into fields with dotted paths, such as `policy.queue`.
fn flatten(value: &impl Serialize) -> Map<String, Value> {
    fn add(path: &str, value: Value, fields: &mut Map<String, Value>) {
        match value {
            Value::Object(inner) => {
                for (name, value) in inner {
                    let path = if path.is_empty() { name } else { format!("{path}.{name}") };
                    add(&path, value, fields);
                }
            }
            value => {
                fields.insert(path.to_owned(), value);
            }
        }
    }

    let mut fields = Map::new();
    // Serialization cannot fail: declarations only have string keys.
    add("", serde_json::to_value(value).unwrap_or_default(), &mut fields);
    fields
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const PLAIN: Output = Output { json: false, colors: false };

    #[test]
    fn only_differences_are_shown() {
        let now = json!({"name": "a", "version": 1, "policy": {"queue": "x", "tries": 2}});
        let then = json!({"name": "a", "version": 1, "policy": {"queue": "y", "tries": 2}});
        let step = Step::between("subscriptions", "a", Some(&now), &then).expect("they differ");
        assert_eq!(step.render(PLAIN), "~ subscriptions a\n    policy.queue  \"x\" -> \"y\"\n");
        assert!(Step::between("subscriptions", "a", Some(&now), &now).is_none());
        let step = Step::between("types", "a", None::<&Value>, &json!({"x": null, "y": 1}));
        assert_eq!(step.expect("it is new").render(PLAIN), "+ types a\n    y  1\n");
    }

    #[test]
    fn a_removed_field_is_a_difference() {
        let now = json!({"waits": {"list": [1]}});
        let then = json!({"waits": {"base": 2}});
        let step = Step::between("x", "a", Some(&now), &then).expect("they differ");
        assert_eq!(step.fields.len(), 2, "{step:?}");
    }
}
