//! Writes a function for each frequent statement, so that its plan is kept behind a pooler.
//!
//! The function opens a cursor, from which the caller fetches the rows. It therefore needs no list
//! of columns. Its name ends in a hash of its definition, so a program finds exactly its own
//! statement, or no function.

use crate::header::Parameter;
use crate::lexer::{code_of, is_in_name};

/// The line of a header that marks its statement.
pub(crate) const MARK: &str = "-- Frequent: keeps its plan behind a pooler.";

/// The longest name that PostgreSQL does not cut.
const NAME_BYTES_MAX: usize = 63;

/// The function of a frequent statement.
#[derive(Debug)]
pub(crate) struct Function {
    pub(crate) name: String,
    /// The statements that install it. `{revision}` is that of the set of functions.
    pub(crate) text: String,
}

impl Function {
    /// Wraps `body`, the statement called `statement`. The cursor's name follows its `parameters`.
    pub(crate) fn of(
        statement: &str,
        body: &str,
        parameters: &[Parameter],
    ) -> Result<Self, String> {
        if body.contains("$$") || code_of(body).contains(';') {
            return Err("a frequent statement has neither $$ nor a semicolon".to_owned());
        }

        let types = parameters.iter().map(Parameter::sql_type).chain(["refcursor".to_owned()]);
        let types = types.collect::<Vec<_>>().join(", ");
        let open = format!("open ${} no scroll for", parameters.len() + 1);
        let commands = if gives_rows(body) {
            format!("{open}\n{body}\n;")
        } else {
            format!("{body}\n;\n{open} select where false;")
        };

        // A cursor would otherwise get the plan that is fastest for its first rows.
        let definition = format!(
            "({types})\n  returns void language plpgsql set cursor_tuple_fraction = 1 as $$\n\
             #variable_conflict use_column\nbegin\n{commands}\nend\n$$;\n"
        );

        let name = format!("frequent_{statement}_{:016x}", fnv1a(&definition));
        if name.len() > NAME_BYTES_MAX {
            return Err(format!("the name of its function is too long: {name}"));
        }

        let text = format!(
            "create or replace function {{schema}}.{name}{definition}\
             comment on function {{schema}}.{name} is 'Of revision {{revision}}.';\n"
        );
        Ok(Self { name, text })
    }
}

/// Whether a statement is a query, or a change with `returning`.
fn gives_rows(body: &str) -> bool {
    let mut depth = 0;
    let mut outermost = String::new();
    for character in code_of(body).to_ascii_lowercase().chars() {
        depth += i32::from(character == '(') - i32::from(character == ')');
        outermost.push(if depth == 0 { character } else { ' ' });
    }

    let words: Vec<&str> = outermost.split(|character| !is_in_name(character)).collect();
    let is_change = |word: &str| matches!(word, "insert" | "update" | "delete" | "merge");
    let verb = words.iter().find(|word| **word == "select" || is_change(word));
    !verb.is_some_and(|verb| is_change(verb)) || words.contains(&"returning")
}

/// A hash that is the same in every build.
fn fnv1a(text: &str) -> u64 {
    let mix = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
    text.bytes().fold(0xcbf2_9ce4_8422_2325, mix)
}
