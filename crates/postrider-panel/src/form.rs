//! Forms and fact lists for described settings; see [`postrider::fields`].
//!
//! A rejected form is shown again with the error and the entered values. Invariants: a form reads
//! only the fields that it offers; an untouched field changes nothing; secrets and header values
//! are never shown.

use std::collections::BTreeMap;

use axum::http::StatusCode;
use axum::response::{Html, IntoResponse as _, Response};
use maud::{Markup, html};
use postrider::fields::{Description, Field, FieldKind, Values};
use postrider::{Blame, Error, Invalid};
use postrider_http::Problem;

use super::display;
use super::parts::prose;

/// The submitted texts, by input name.
pub(super) type Entered = BTreeMap<String, String>;

/// Names the checkbox that removes a sealed value, since an empty input keeps it.
fn removal(field: &Field) -> String {
    format!("no_{}", field.key)
}

/// A form that creates or edits an object.
pub(super) struct SettingsForm {
    /// The fields that the user may set.
    pub(super) fields: Vec<&'static Field>,
    /// The stored settings; empty for a new object.
    pub(super) current: Values,
    pub(super) entered: Entered,
    /// The key of a field whose input has another name in this form, and that name.
    pub(super) renamed: Option<(&'static str, &'static str)>,
    /// The key of a required field whose input the page renders itself, as `extra`.
    pub(super) custom: Option<&'static str>,
    /// The keys of rarely needed fields, which are folded.
    pub(super) advanced: &'static [&'static str],
    is_edit: bool,
    error: Option<String>,
    /// Whether the error is known to lie outside the folded fields.
    is_error_in_view: bool,
}

impl SettingsForm {
    /// Creates a form with all fields, or with the changeable ones if the object exists.
    pub(super) fn new(
        description: &'static Description,
        current: Option<Values>,
        entered: Entered,
    ) -> Self {
        let is_edit = current.is_some();
        let is_offered = |field: &&Field| !(field.flag.is_empty() || is_edit && field.is_fixed);
        let fields = description.fields().filter(is_offered).collect();
        let current = current.unwrap_or_else(|| Values::new(description));

        Self {
            fields,
            current,
            entered,
            renamed: None,
            custom: None,
            advanced: &[],
            is_edit,
            error: None,
            is_error_in_view: false,
        }
    }

    /// Returns the values that the user changed. An emptied field gets its default.
    pub(super) fn changes(&self) -> Result<Values, Invalid> {
        let mut changes = Values::new(self.current.description());
        for field in &self.fields {
            let kind = field.kind;
            let initial = self.initial(field);
            let items = kind.split(self.entered.get(self.name(field)).unwrap_or(&initial));
            let is_removed = kind.is_sealed() && self.entered.contains_key(&removal(field));
            if items != kind.split(&initial) || is_removed {
                let value = (!items.is_empty()).then(|| kind.parse(&items)).transpose();
                changes.set(field.key, value.map_err(|why| Invalid::new(field.name(), why))?);
            }
        }
        Ok(changes)
    }

    /// Shows the form again through `view`, if its input caused the error.
    pub(super) fn reject(
        mut self,
        error: Error,
        view: impl FnOnce(&Self) -> Html<String>,
    ) -> Result<Response, Problem> {
        let is_fixable = matches!(error.blame(), Blame::Caller | Blame::Configuration);
        let Some(key) = error.field().filter(|_| is_fixable) else { return Err(error.into()) };

        let mut message = error.to_string();
        if let Some(field) = self.fields.iter().find(|field| field.name() == key)
            && let Some(problem) = message.strip_prefix(&format!("{key}: "))
        {
            message = format!("{}: {problem}", field.label);
        }
        let mut message = display::sentence(&message);

        let is_lost = |field: &&&Field| {
            field.kind.is_sealed()
                && self.entered.get(field.key).is_some_and(|text| !text.is_empty())
        };
        let lost = Vec::from_iter(self.fields.iter().filter(is_lost).map(|field| field.label));
        if !lost.is_empty() {
            message += &format!(" Enter these again too: {}.", lost.join(", ").to_lowercase());
        }

        self.error = Some(message);
        self.is_error_in_view = self.custom == Some(key);
        Ok((StatusCode::BAD_REQUEST, view(&self)).into_response())
    }

    /// Renders the form, with `extra` after the required fields.
    pub(super) fn render(&self, csrf: &str, action: &str, back: &str, extra: &Markup) -> Markup {
        let fields = self.fields.iter().copied().filter(|field| self.custom != Some(field.key));
        let (advanced, usual): (Vec<_>, Vec<_>) =
            fields.partition(|field| self.advanced.contains(&field.key));

        let inputs = |is_required: bool| {
            let fields = usual.iter().filter(|field| field.group.is_none());
            let fields = fields.filter(move |field| field.is_required == is_required);
            html! { @for field in fields { (self.input(field)) } }
        };

        html! {
            @if let Some(error) = &self.error { p .said .refused role="alert" { (prose(error)) } }
            form .paper .pad .ask method="post" action=(action) {
                input type="hidden" name="csrf" value=(csrf);
                (inputs(true)) (extra) (inputs(false))
                @if !advanced.is_empty() { (self.group("More settings", &advanced)) }
                @for fields in usual.chunk_by(|a, b| a.group == b.group) {
                    @if let Some(heading) = fields[0].group { (self.group(heading, fields)) }
                }
                div {
                    button .main { (if self.is_edit { "Save" } else { "Create" }) } " "
                    a .button href=(back) { "Back" }
                }
            }
        }
    }

    /// Renders fields that have a heading. They are folded unless they are in use or may be wrong.
    fn group(&self, heading: &str, fields: &[&Field]) -> Markup {
        let is_set = |field: &&Field| {
            let stored = field.kind.format(self.current.get(field.key));
            let mut texts = stored.iter().chain(self.entered.get(self.name(field)));
            texts.any(|text| !text.is_empty() && Some(text.as_str()) != field.default)
        };
        let is_open = self.error.is_some() && !self.is_error_in_view || fields.iter().any(is_set);
        html! { details .group open[is_open] {
            summary { (heading) }
            @for field in fields { (self.input(field)) }
        } }
    }

    /// Returns the name of a field's input.
    fn name(&self, field: &Field) -> &'static str {
        match self.renamed {
            Some((key, name)) if key == field.key => name,
            _ => field.alias.unwrap_or(field.key),
        }
    }

    /// Returns the text that a field starts with.
    fn initial(&self, field: &Field) -> String {
        let items = field.kind.format(self.current.get(field.key));
        match field.kind {
            kind if kind.is_sealed() => String::new(),
            FieldKind::Subjects => items.join("\n"),
            _ => items.join(" "),
        }
    }

    fn input(&self, field: &Field) -> Markup {
        let name = self.name(field);
        let kind = field.kind;
        let entered = self.entered.get(name).filter(|_| !kind.is_sealed()).cloned();
        let text = entered.unwrap_or_else(|| self.initial(field));
        let help = format!("{name}-help");
        let placeholder = placeholder(field);

        let words: &[&str] = match kind {
            FieldKind::Choice(_, words) => words,
            FieldKind::Switch => &["no", "yes"],
            _ => &[],
        };
        let has_lines = matches!(
            kind,
            FieldKind::Subjects | FieldKind::Headers | FieldKind::Json | FieldKind::Pem
        );

        let is_kept = kind.is_sealed() && !kind.format(self.current.get(field.key)).is_empty();
        let is_required = field.is_required && !is_kept;
        // Secrets are not spell-checked, because some browsers do that on their maker's servers.
        let spellcheck = kind.is_sealed().then_some("false");

        html! { div .setting {
            label { (field.label) @if is_required { " (required)" }
                @if !words.is_empty() {
                    @let chosen = if text.is_empty() { field.default } else { Some(&*text) };
                    select name=(name) aria-describedby=(help) {
                        @if field.is_nullable() { option value="" { "not set" } }
                        @for word in words {
                            option value=(word) selected[chosen == Some(*word)] { (word) }
                        }
                    }
                } @else if has_lines {
                    textarea name=(name) rows="2" placeholder=(placeholder)
                        spellcheck=[spellcheck] aria-describedby=(help) { (text) }
                } @else {
                    input name=(name) value=(text) placeholder=(placeholder) autocomplete="off"
                        spellcheck=[spellcheck] required[is_required] aria-describedby=(help);
                }
            }
            small .soft id=(help) {
                @for (index, part) in field.explanation().split('`').enumerate() {
                    @if index % 2 == 1 { code { (part) } } @else { (part) }
                }
                @if kind.is_list() {
                    (if has_lines { " One per line." } else { " Separate them with spaces." })
                }
                @if is_kept { " Leave empty to keep what is stored." }
            }
            @if is_kept && !field.is_required { label .tick {
                input type="checkbox" name=(removal(field)) value="yes"
                    checked[self.entered.contains_key(&removal(field))];
                "Remove the " (field.label.to_lowercase())
            } }
        } }
    }
}

/// Returns the default that an empty input stands for, or else an example.
fn placeholder(field: &Field) -> String {
    match field.default.filter(|default| !default.is_empty()) {
        Some(default) => {
            field.kind.format(&field.kind.parse(&[default]).unwrap_or_default()).concat()
        }
        None if field.example.is_empty() => String::new(),
        None => format!("e.g. {}", field.example),
    }
}

/// Returns the settings that pass `is_shown`, for [`crate::parts::facts`].
pub(super) fn settings(
    values: &Values,
    is_shown: impl Fn(&Field) -> bool,
) -> Vec<(&'static str, Markup)> {
    let shown = values.shown().into_iter().filter(|(field, _)| is_shown(field));
    let value = |field: &Field, text: &str| {
        html! { code { (text) } @if field.key == "policy.lanes.by" {
            div .soft { "Jobs with the same " (text) " form a lane with its own limits and order." }
        } }
    };
    shown.map(|(field, text)| (field.label, value(field, &text))).collect()
}
