//! The results of a command across a fleet. What several databases have in common is said once.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::process::ExitCode;

use serde::Serialize;

use crate::cli::failure::{FAILED, Failure};
use crate::cli::output::{Output, Tone, counted, name_list};

/// The result of a command in one database.
pub(in crate::cli) struct Outcome<T> {
    pub(in crate::cli) value: T,
    /// The output for this database alone.
    text: String,
    /// What the report of a fleet says instead.
    pub(in crate::cli) parts: Vec<Part>,
    is_negative: bool,
}

/// Some lines of a report. Those with the same key are shown once.
#[derive(Clone)]
pub(in crate::cli) struct Part {
    pub(in crate::cli) key: String,
    pub(in crate::cli) text: String,
}

impl From<String> for Part {
    fn from(text: String) -> Self {
        Self { key: text.clone(), text }
    }
}

impl<T: Serialize> Outcome<T> {
    pub(in crate::cli) fn new(value: T, text: impl FnOnce(&T) -> String) -> Self {
        let text = text(&value);
        Self { value, parts: vec![text.clone().into()], text, is_negative: false }
    }

    /// Sets what the report of a fleet says of this database.
    pub(in crate::cli) fn in_fleet(self, parts: impl IntoIterator<Item = String>) -> Self {
        Self { parts: parts.into_iter().map(Part::from).collect(), ..self }
    }

    /// Sets whether the exit code is 1.
    pub(in crate::cli) fn negative_if(self, is_negative: bool) -> Self {
        Self { is_negative, ..self }
    }

    /// Prints the output for this database alone.
    pub(in crate::cli) fn print(self, output: Output) -> Result<ExitCode, Failure> {
        output.print(&self.value, |_| self.text)?;
        Ok(ExitCode::from(u8::from(self.is_negative)))
    }
}

/// A database with its result.
pub(in crate::cli) struct Entry<T> {
    pub(in crate::cli) name: String,
    /// The server and the database's name, as error messages quote them.
    location: String,
    pub(in crate::cli) result: Result<Outcome<T>, Failure>,
    notes: Vec<String>,
}

impl<T> Entry<T> {
    pub(super) fn unfinished(name: &str, location: String) -> Self {
        let result = Err(Failure::operation("unfinished, because the command was interrupted"));
        Self { name: name.to_owned(), location, result, notes: Vec::new() }
    }

    pub(super) fn finish(&mut self, result: Result<Outcome<T>, Failure>, notes: Vec<String>) {
        self.result = result;
        self.notes = notes;
    }

    pub(super) fn code(&self) -> u8 {
        self.result.as_ref().map_or_else(Failure::number, |outcome| outcome.is_negative.into())
    }

    fn parts(&self) -> Vec<Part> {
        let mut parts = match &self.result {
            Ok(outcome) => outcome.parts.clone(),
            Err(failure) => vec![failure.text().into()],
        };
        parts.extend(self.notes.iter().cloned().map(Part::from));

        // The databases of a server that is down have the same error, except for their names.
        let (server, dbname) = self.location.rsplit_once('/').unwrap_or_default();
        for Part { key, .. } in &mut parts {
            *key =
                key.replace(&self.location, server).replace(&format!("database \"{dbname}\""), "");
        }
        parts
    }
}

/// The results of all databases, the main one first.
pub(in crate::cli) struct Report<T> {
    pub(in crate::cli) entries: Vec<Entry<T>>,
    pub(super) list_problems: Vec<Failure>,
}

/// A part of the report that one or more databases have in common.
struct SharedPart {
    /// The text in the first of these databases.
    text: String,
    /// The databases, as indexes into [`Report::entries`].
    members: BTreeSet<usize>,
    /// Whether the text differs between them.
    varies: bool,
}

#[derive(Serialize)]
struct Document<'a, T> {
    ok: bool,
    databases: Vec<DatabaseDocument<'a, T>>,
    list_problems: Vec<&'a str>,
}

#[derive(Serialize)]
struct DatabaseDocument<'a, T> {
    name: &'a str,
    exit_code: u8,
    result: Option<&'a T>,
    error: Option<&'a str>,
    hints: &'a [String],
    notes: &'a [String],
}

impl<T: Serialize> Report<T> {
    /// Returns the exit code that all failures share, or else 1.
    fn code(&self) -> u8 {
        let of_list = self.list_problems.iter().map(Failure::number);
        let codes = self.entries.iter().map(Entry::code).chain(of_list).filter(|code| *code != 0);
        codes.reduce(|one, other| if one == other { one } else { FAILED }).unwrap_or(0)
    }

    pub(in crate::cli) fn print(&self, output: Output) -> Result<ExitCode, Failure> {
        let databases = self.entries.iter().map(|entry| DatabaseDocument {
            name: &entry.name,
            exit_code: entry.code(),
            result: entry.result.as_ref().ok().map(|outcome| &outcome.value),
            error: entry.result.as_ref().err().map(Failure::message),
            hints: entry.result.as_ref().err().map(Failure::hints).unwrap_or_default(),
            notes: &entry.notes,
        });
        let document = Document {
            ok: self.code() == 0,
            databases: databases.collect(),
            list_problems: self.list_problems.iter().map(Failure::message).collect(),
        };

        match output.print(&document, |_| self.render(output)) {
            // A reader that stops early must not turn a failure into success.
            Err(error) if error.kind() != io::ErrorKind::BrokenPipe => Err(error.into()),
            _ => self.incomplete().map_or(Ok(ExitCode::from(self.code())), Err),
        }
    }

    /// Says what was left out, if anything.
    fn incomplete(&self) -> Option<Failure> {
        let failed = self.entries.iter().filter(|entry| entry.result.is_err());
        let names = Vec::from_iter(failed.map(|entry| entry.name.clone()));
        let mut reasons = Vec::new();
        if !names.is_empty() {
            let count = names.len();
            let total = counted(self.entries.len(), "database");
            reasons.push(format!("not finished in {count} of {total}: {}", name_list(&names)));
        }

        if !self.list_problems.is_empty() {
            reasons.push(format!("skipped {} of the list's entries", self.list_problems.len()));
        }

        let failure = Failure::operation(reasons.join("; ")).code(self.code());
        let hint = "remove the cause and run the same command again; what is done stays done";
        (!reasons.is_empty()).then(|| failure.hint(hint))
    }

    /// Merges the parts that have the same key, in the order of their first appearance.
    fn shared_parts(&self) -> Vec<SharedPart> {
        let mut shared = Vec::new();
        let mut by_key = BTreeMap::new();

        for (index, entry) in self.entries.iter().enumerate() {
            // A key that repeats within one database gives a separate part each time.
            let mut seen = BTreeMap::<String, usize>::new();
            for Part { key, text } in entry.parts() {
                let repeat = *seen.entry(key.clone()).and_modify(|count| *count += 1).or_default();
                let at = *by_key.entry((key, repeat)).or_insert_with(|| {
                    shared.push(SharedPart {
                        text: text.clone(),
                        members: BTreeSet::new(),
                        varies: false,
                    });
                    shared.len() - 1
                });

                let part = &mut shared[at];
                part.members.insert(index);
                part.varies |= part.text != text;
            }
        }
        shared
    }

    /// Returns each set of databases with the text that they share, the largest set first.
    fn groups(&self) -> Vec<(BTreeSet<usize>, String)> {
        let mut groups = BTreeMap::<_, String>::new();
        for SharedPart { mut text, members, varies } in self.shared_parts() {
            if varies && let Some(first) = members.first() {
                let source = format!(" (in {}; similar in the others)", self.entries[*first].name);
                text.insert_str(text.find('\n').unwrap_or(text.len()), &source);
            }
            groups.entry(members).or_default().push_str(&indented(&text));
        }

        let mut groups = Vec::from_iter(groups);
        groups.sort_by_key(|(members, _)| Reverse(members.len()));
        groups
    }

    fn heading(&self, members: &BTreeSet<usize>) -> String {
        let names = |are_members: bool| {
            let all = self.entries.iter().enumerate();
            let some = all.filter(|(index, _)| members.contains(index) == are_members);
            name_list(&Vec::from_iter(some.map(|(_, entry)| entry.name.clone())))
        };

        match (members.len(), self.entries.len() - members.len()) {
            (count @ 2.., 0) => format!("all {count} databases"),
            (..=5, _) => names(true),
            (count, rest) if rest < count => format!("{count} databases, all but {}", names(false)),
            (count, _) => format!("{count} databases, {}", names(true)),
        }
    }

    fn render(&self, output: Output) -> String {
        let groups = self.groups().into_iter();
        let mut blocks =
            Vec::from_iter(groups.map(|(members, text)| (self.heading(&members), text)));
        if !self.list_problems.is_empty() {
            let text = self.list_problems.iter().map(|problem| indented(&problem.text()));
            blocks.push(("skipped entries".to_owned(), text.collect()));
        }

        let block = |(heading, text): (String, String)| {
            format!("{}:\n{text}", output.paint(Tone::Head, &heading))
        };
        Vec::from_iter(blocks.into_iter().map(block)).join("\n")
    }
}

fn indented(text: &str) -> String {
    text.lines().filter(|line| !line.is_empty()).map(|line| format!("  {line}\n")).collect()
}
