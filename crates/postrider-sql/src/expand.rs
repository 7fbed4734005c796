//! Replaces `{part}` and `{part(argument => SQL, …)}` by the text of the part.

use std::cell::Cell;
use std::collections::BTreeMap;

use crate::header::{File, Parameter};
use crate::lexer::{code_of, leading_name};

/// How deeply parts may include each other. Only a circle goes deeper.
const DEPTH_MAX: usize = 16;

/// The names in braces that are no parts. The library fills them when it runs: most in
/// `Schema::render`, and the last two in single calls.
const PLACEHOLDERS: [&str; 9] = [
    "schema",
    "schema_literal",
    "channel",
    "bell_key",
    "duty_key",
    "routing_key",
    "mark_class",
    "function",
    "step",
];

/// All parts, by name.
#[derive(Debug, Default)]
pub(crate) struct Parts<'a>(BTreeMap<&'a str, Part<'a>>);

#[derive(Debug)]
struct Part<'a> {
    file: File<'a>,
    is_used: Cell<bool>,
}

/// A text without parts.
#[derive(Debug)]
pub(crate) struct Expanded {
    pub(crate) text: String,
    /// The parameters that its parts declare, by the name of the part.
    pub(crate) parameters: BTreeMap<String, Vec<Parameter>>,
}

/// The expanded arguments of the part whose text is being expanded.
type Arguments<'a> = BTreeMap<&'a str, String>;

impl<'a> Parts<'a> {
    pub(crate) fn add(&mut self, name: &'a str, text: &'a str) -> Result<(), String> {
        let file = File::read(text)?;
        if !file.header.contains("-- Gives") {
            return Err("a part's header must have a line that begins with `-- Gives`".to_owned());
        }

        let code = code_of(file.body);
        let is_read = |name: &str| code.contains(&format!("{{{name}}}"));
        let is_in_default = |name: &str| file.header.matches(&format!("{{{name}}}")).count() > 1;
        for argument in &file.arguments {
            if !is_read(argument.name) && !is_in_default(argument.name) {
                return Err(format!("nothing reads {{{}}}", argument.name));
            }
        }

        match self.0.insert(name, Part { file, is_used: Cell::new(false) }) {
            Some(_) => Err(format!("another part is named {name} too")),
            None => Ok(()),
        }
    }

    /// Returns the names of the parts that no expanded text has included.
    pub(crate) fn unused(&self) -> impl Iterator<Item = &str> {
        self.0.iter().filter(|(_, part)| !part.is_used.get()).map(|(name, _)| *name)
    }

    pub(crate) fn expand(&self, text: &str) -> Result<Expanded, String> {
        let mut expansion = Expansion { parts: self, parameters: BTreeMap::new(), depth: 0 };
        let text = expansion.text(text, &Arguments::new())?;

        Ok(Expanded { text, parameters: expansion.parameters })
    }
}

/// The state while one file is expanded.
struct Expansion<'a> {
    parts: &'a Parts<'a>,
    parameters: BTreeMap<String, Vec<Parameter>>,
    depth: usize,
}

impl Expansion<'_> {
    fn text(&mut self, text: &str, arguments: &Arguments<'_>) -> Result<String, String> {
        let code = code_of(text);
        let mut result = String::new();
        let mut copied = 0;

        while let Some(open) = code[copied..].find('{').map(|offset| copied + offset) {
            let close = closing_brace(&code, open)?;
            let inside = &text[open + 1..close];
            result += &text[copied..open];
            copied = close + 1;

            let name = leading_name(inside);
            let replacement = match arguments.get(inside) {
                Some(value) => value.clone(),
                None if PLACEHOLDERS.contains(&inside) => format!("{{{inside}}}"),
                None => self.part(name, &inside[name.len()..], arguments)?,
            };

            if ends_in_comment(&replacement) {
                return Err(format!("{{{name}}} ends in a comment, which would hide what follows"));
            }

            let line = result.rsplit('\n').next().unwrap_or_default();
            let indent = &line[..line.len() - line.trim_start().len()];
            result += &indented(&replacement, indent);
        }

        Ok(result + &text[copied..])
    }

    /// Expands the part `name`. Its `list` of arguments may use those of the `outer` part.
    fn part(&mut self, name: &str, list: &str, outer: &Arguments<'_>) -> Result<String, String> {
        let part = self.parts.0.get(name).ok_or_else(|| format!("no part is named {name}"))?;
        if self.depth == DEPTH_MAX {
            return Err(format!("{{{name}}} includes itself"));
        }

        part.is_used.set(true);
        if !part.file.parameters.is_empty() {
            self.parameters.insert(name.to_owned(), part.file.parameters.clone());
        }

        self.depth += 1;
        let mut given =
            split_arguments(list).map_err(|problem| format!("{{{name}}}: {problem}"))?;
        let mut arguments = Arguments::new();
        for declared in &part.file.arguments {
            let value = match (given.remove(declared.name), declared.default) {
                (Some(value), _) => self.text(value, outer)?,
                (None, Some(default)) => self.text(default, &arguments)?,
                (None, None) => return Err(format!("{{{name}}} needs `{}`", declared.name)),
            };
            arguments.insert(declared.name, value);
        }
        if let Some(unknown) = given.keys().next() {
            return Err(format!("{{{name}}} does not take `{unknown}`"));
        }

        let text = self.text(part.file.body, &arguments);
        self.depth -= 1;
        text
    }
}

/// Puts `indent` before each line but the first, unless the line continues a quoted text.
fn indented(text: &str, indent: &str) -> String {
    let code = code_of(text);
    let mut result = String::new();

    for (offset, character) in text.char_indices() {
        result.push(character);
        if code.as_bytes()[offset] == b'\n' {
            result += indent;
        }
    }
    result
}

fn ends_in_comment(text: &str) -> bool {
    !code_of(&format!("{text};")).ends_with(';')
}

fn closing_brace(code: &str, open: usize) -> Result<usize, String> {
    let mut depth = 0;
    for (offset, character) in code[open..].char_indices() {
        match character {
            '{' => depth += 1,
            '}' if depth == 1 => return Ok(open + offset),
            '}' => depth -= 1,
            _ => {}
        }
    }
    Err(format!("the brace before `{}` is never closed", leading_name(&code[open + 1..])))
}

/// Reads `(name => SQL, …)`. A value may contain commas: it ends only before the next name.
fn split_arguments(list: &str) -> Result<BTreeMap<&str, &str>, String> {
    let mut arguments = BTreeMap::new();
    if list.is_empty() {
        return Ok(arguments);
    }

    let malformed = || "write its arguments as (name => SQL, …)".to_owned();
    let list = list.strip_prefix('(').and_then(|list| list.strip_suffix(')'));
    let list = list.ok_or_else(malformed)?;
    let code = code_of(list);

    let mut start = 0;
    for end in separators(&code).chain([code.len()]) {
        let (name, value_at) = named_at(&code, start).ok_or_else(malformed)?;
        let name = &list[name];
        if arguments.insert(name, list[value_at..end].trim()).is_some() {
            return Err(format!("`{name}` is given twice"));
        }
        start = end + 1;
    }
    Ok(arguments)
}

/// Finds the commas that stand outside all brackets and before a `name =>`.
fn separators(code: &str) -> impl Iterator<Item = usize> {
    let mut depth = 0;
    code.char_indices().filter_map(move |(offset, character)| {
        match character {
            '(' | '[' | '{' => depth += 1,
            ')' | ']' | '}' => depth -= 1,
            _ => {}
        }
        (character == ',' && depth == 0 && named_at(code, offset + 1).is_some()).then_some(offset)
    })
}

/// If `name =>` follows `start`, returns the range of the name and the offset after the arrow.
fn named_at(code: &str, start: usize) -> Option<(std::ops::Range<usize>, usize)> {
    let rest = code[start..].trim_start();
    let name = leading_name(rest);
    let value = rest[name.len()..].trim_start().strip_prefix("=>").filter(|_| !name.is_empty())?;

    let name_at = code.len() - rest.len();
    Some((name_at..name_at + name.len(), code.len() - value.len()))
}
