//! Reads the declarations in the comment that a file begins with.
//!
//! A declaration is indented, and may be followed by a description:
//!
//! ```text
//! --   :session  uuid    the session that claims
//! --   {jobs}            rows of `job`
//! --   {output} = null   the result of each job
//! ```

use crate::lexer::leading_name;

/// The SQL name of each type that a parameter may have, and the driver's name.
const TYPES: [(&str, &str); 11] = [
    ("bigint", "INT8"),
    ("boolean", "BOOL"),
    ("bytea", "BYTEA"),
    ("date", "DATE"),
    ("integer", "INT4"),
    ("jsonb", "JSONB"),
    ("oid", "OID"),
    ("smallint", "INT2"),
    ("text", "TEXT"),
    ("timestamptz", "TIMESTAMPTZ"),
    ("uuid", "UUID"),
];

/// A value that Rust binds when it runs a statement.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Parameter {
    /// The name, without its colon.
    pub name: String,
    /// The name of its type in tokio-postgres, such as `INT8_ARRAY`.
    pub driver_type: String,
}

/// A piece of SQL that a part gets from the text that includes it.
#[derive(Debug)]
pub(crate) struct Argument<'a> {
    pub(crate) name: &'a str,
    pub(crate) default: Option<&'a str>,
}

/// A file, divided after its first comment.
#[derive(Debug)]
pub(crate) struct File<'a> {
    pub(crate) header: &'a str,
    pub(crate) body: &'a str,
    pub(crate) parameters: Vec<Parameter>,
    pub(crate) arguments: Vec<Argument<'a>>,
}

impl<'a> File<'a> {
    pub(crate) fn read(text: &'a str) -> Result<Self, String> {
        let comments = text.split_inclusive('\n').take_while(|line| line.starts_with("--"));
        let (header, body) = text.split_at(comments.map(str::len).sum());

        let mut parameters = Vec::new();
        let mut arguments = Vec::new();
        for line in header.lines() {
            if let Some(declaration) = line.strip_prefix("--   :") {
                parameters.push(Parameter::read(declaration)?);
            } else if let Some(declaration) = line.strip_prefix("--   {") {
                arguments.push(Argument::read(declaration)?);
            }
        }

        Ok(Self { header, body: body.trim(), parameters, arguments })
    }
}

impl Parameter {
    fn read(declaration: &str) -> Result<Self, String> {
        let name = leading_name(declaration);
        let sql_type = declaration[name.len()..].split_whitespace().next().unwrap_or_default();
        let element = sql_type.strip_suffix("[]");

        let known = TYPES.iter().find(|(known, _)| *known == element.unwrap_or(sql_type));
        let Some((_, driver_type)) = known else {
            let types = TYPES.map(|(name, _)| name).join(", ");
            return Err(format!("the type of :{name} must be one of {types}, or an array of one"));
        };

        let suffix = if element.is_some() { "_ARRAY" } else { "" };
        Ok(Self { name: name.to_owned(), driver_type: format!("{driver_type}{suffix}") })
    }

    /// Returns the name of its type in SQL, such as `int8[]`.
    pub(crate) fn sql_type(&self) -> String {
        self.driver_type.replace("_ARRAY", "[]").to_ascii_lowercase()
    }
}

impl<'a> Argument<'a> {
    fn read(declaration: &'a str) -> Result<Self, String> {
        let name = leading_name(declaration);
        let Some(rest) = declaration[name.len()..].strip_prefix('}') else {
            return Err(format!("the declaration of {{{name}}} lacks its closing brace"));
        };

        // Two spaces divide a default from the description.
        let default = rest.trim_start().strip_prefix("= ").and_then(|rest| rest.split("  ").next());
        Ok(Self { name, default })
    }
}
