//! What the doctor or an alert says, and the commands in its advice.

use postrider::admin::{Concern, Finding};

/// What the advice leaves for its reader to fill in.
const PLACEHOLDERS: [&str; 4] = [" ID", " NAME", " TABLE", " FILE"];

/// A finding of the doctor, or a concern as alerts and the panel show it.
#[derive(Debug, Clone)]
pub(super) struct Report {
    /// The doctor's check, or the kind of concern.
    pub(super) name: String,
    /// The subscription, kind or endpoint, if the report has one as data.
    pub(super) about: String,
    pub(super) found: String,
    pub(super) advice: String,
}

impl Report {
    pub(super) fn of_finding(finding: Finding) -> Option<Self> {
        let about = finding.numbers.get("about").and_then(|about| about.as_str());
        Some(Self {
            name: finding.check.to_owned(),
            about: about.unwrap_or_default().to_owned(),
            found: finding.found,
            advice: finding.advice?,
        })
    }

    pub(super) fn of_concern(concern: Concern) -> Self {
        Self {
            name: format!("{:?}", concern.kind),
            about: concern.about,
            found: concern.found,
            advice: concern.advice.to_owned(),
        }
    }

    /// Compares all but the sentence, whose numbers change with time.
    pub(super) fn is_same_as(&self, other: &Self) -> bool {
        (&self.name, &self.about, &self.advice) == (&other.name, &other.about, &other.advice)
    }

    /// Returns the command or the statement with which the advice ends.
    pub(super) fn last_words(&self) -> &str {
        self.advice.rsplit_once("run: ").map_or("", |(_, words)| words)
    }

    /// Returns whether the last words can run as they are, with nothing to do before.
    pub(super) fn ends_with_whole_command(&self) -> bool {
        let words = self.last_words();
        let has_gap = PLACEHOLDERS.iter().any(|placeholder| words.contains(placeholder));
        !words.is_empty() && !has_gap && !self.advice.contains("then run: ")
    }

    /// Returns the commands that the advice names.
    pub(super) fn commands(&self) -> impl Iterator<Item = &str> {
        let starts = self.advice.match_indices("postrider ").map(|(start, _)| start);
        starts.filter_map(|start| self.advice[start..].split(['`', ';', ',']).next())
    }

    /// Returns the command that begins with these words.
    pub(super) fn command(&self, words: &str) -> &str {
        let command = self.commands().find(|command| command.starts_with(words));
        command.unwrap_or_else(|| panic!("no `{words}` in {self:#?}"))
    }

    /// Returns the word of the sentence that follows `words`, without its punctuation.
    pub(super) fn word_after(&self, words: &str) -> &str {
        let rest = self.found.split_once(words).map(|(_, rest)| rest.trim_start());
        let rest = rest.unwrap_or_else(|| panic!("no \"{words}\" in {self:#?}"));
        rest.split(' ').next().unwrap().trim_matches([',', ':', ';', '`'])
    }
}
