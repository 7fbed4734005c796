//! Compiles one statement: expands its parts, and gives its named parameters their numbers.

use std::collections::{BTreeMap, BTreeSet};

use crate::expand::Parts;
use crate::frequent::{self, Function};
use crate::header::{File, Parameter};
use crate::lexer::{code_of, is_in_name, leading_name};

/// The parameter that every statement may use without declaring it. The store binds it.
const CLOCK_SHIFT: &str = "clock_shift";

/// A statement as PostgreSQL takes it, but for placeholders such as `{schema}`.
#[derive(Debug)]
pub struct Statement {
    /// The path of its file, below `sql`.
    pub path: String,
    /// The name of its file, without folder and extension.
    pub name: String,
    /// The text, with numbered parameters.
    pub text: String,
    /// All parameters, in the order of their numbers: its parts', its own, and the clock's.
    pub parameters: Vec<Parameter>,
    pub(crate) own: Vec<Parameter>,
    pub(crate) of_parts: BTreeMap<String, Vec<Parameter>>,
    pub(crate) uses_clock: bool,
    /// The function that runs it behind a pooler, if it is frequent.
    pub(crate) function: Option<Function>,
    /// The names of the parameters that it declares but does not read.
    pub(crate) unused: Vec<String>,
}

impl Statement {
    pub(crate) fn compile(path: &str, source: &str, parts: &Parts<'_>) -> Result<Self, String> {
        let file = File::read(source)?;
        let expanded = parts.expand(file.body)?;
        let code = code_of(&expanded.text);
        if code.split('$').skip(1).any(|after| after.starts_with(|next: char| next.is_numeric())) {
            return Err("a parameter has a number: declare it in the header, by name".to_owned());
        }

        let references = references(&code);
        let read: BTreeSet<&str> = references.iter().map(|(_, name)| *name).collect();
        let uses_clock = read.contains(CLOCK_SHIFT);

        let mut parameters = Vec::from_iter(expanded.parameters.values().flatten().cloned());
        parameters.extend(file.parameters.iter().cloned());
        if uses_clock {
            parameters.push(Parameter { name: CLOCK_SHIFT.into(), driver_type: "INT8".into() });
        }

        let body = numbered(&expanded.text, &references, &parameters)?;
        if path.starts_with("calls/") {
            check_call(&references, &parameters)?;
        }

        let name = crate::name_of(path);
        let is_frequent = is_frequent(path, file.header)?;
        let function = is_frequent.then(|| Function::of(name, &body, &parameters)).transpose()?;

        let names = parameters.iter().map(|parameter| parameter.name.clone());
        Ok(Self {
            path: path.to_owned(),
            name: name.to_owned(),
            text: format!("{}{body}\n", file.header),
            unused: names.filter(|name| !read.contains(name.as_str())).collect(),
            parameters,
            own: file.parameters,
            of_parts: expanded.parameters,
            uses_clock,
            function,
        })
    }
}

/// Whether a header has the mark of a frequent statement.
fn is_frequent(path: &str, header: &str) -> Result<bool, String> {
    match header.lines().find(|line| line.starts_with("-- Frequent:")) {
        None => Ok(false),
        Some(frequent::MARK) if path.starts_with("queries/") => Ok(true),
        Some(_) => Err(format!("only a query can be frequent, with the line `{}`", frequent::MARK)),
    }
}

/// Finds each `:name`, with the offset of its colon. Casts and slices of arrays have none.
pub(crate) fn references(code: &str) -> Vec<(usize, &str)> {
    let follows_value = |colon: usize| {
        code[..colon].ends_with(|before| is_in_name(before) || matches!(before, ':' | ')' | ']'))
    };

    let colons = code.match_indices(':').map(|(colon, _)| colon);
    let named = colons.map(|colon| (colon, leading_name(&code[colon + 1..])));
    named.filter(|(colon, name)| !name.is_empty() && !follows_value(*colon)).collect()
}

/// Checks what the library promises to the adapters of drivers about a statement of `calls`.
fn check_call(references: &[(usize, &str)], parameters: &[Parameter]) -> Result<(), String> {
    let is_text = parameters.iter().all(|parameter| parameter.driver_type == "TEXT");
    let declared = parameters.iter().map(|parameter| parameter.name.as_str());

    if is_text && declared.eq(references.iter().map(|(_, name)| *name)) {
        Ok(())
    } else {
        Err("a call takes only text, and reads each parameter once, in the declared order".into())
    }
}

/// Replaces each of the `references` in `text` by the number of its parameter.
fn numbered(
    text: &str,
    references: &[(usize, &str)],
    parameters: &[Parameter],
) -> Result<String, String> {
    let mut numbers = BTreeMap::new();
    for (number, parameter) in (1..).zip(parameters) {
        if numbers.insert(parameter.name.as_str(), number).is_some() {
            return Err(format!(":{} is declared twice", parameter.name));
        }
    }

    let mut result = String::new();
    let mut copied = 0;
    for (colon, name) in references {
        let number = numbers.get(name).ok_or_else(|| format!(":{name} is not declared"))?;
        result += &format!("{}${number}", &text[copied..*colon]);
        copied = colon + 1 + name.len();
    }
    Ok(result + &text[copied..])
}
