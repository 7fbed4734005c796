//! `cargo xtask sql NAME`: prints a statement or a file of functions as the server gets it.

use anyhow::{Context as _, bail};
use postrider_sql::{Compiled, Parameter, Sources};
use std::path::Path;

/// The library's SQL, relative to the root of the repository.
pub(crate) const DIRECTORY: &str = "crates/postrider/sql";

const HELP: &str = "\
Prints a statement or a file of functions as the server gets it: with its parts expanded, its
parameters numbered, and for the schema `postrider`. Use it to read a statement whole, or to
prepare and explain it in psql. A comment before a statement gives each parameter's number and type.

Usage: cargo xtask sql NAME

NAME is that of a file in queries, calls or functions of crates/postrider/sql, without `.sql`.
If several files have the name, put the folder before it.

Examples:
  cargo xtask sql claim_jobs
  cargo xtask sql functions/enqueue";

/// What `Schema::render` of the library fills in for the default schema. The channel and the keys
/// are constant, because programs of different releases must agree on them.
const PLACEHOLDERS: [(&str, &str); 8] = [
    ("{schema}", "\"postrider\""),
    ("{schema_literal}", "'\"postrider\"'"),
    ("{schema_in_literal}", "\"postrider\""),
    ("{channel}", "'postrider_c99f30b6553dbaf5'"),
    ("{bell_key}", "-4398839489680313256"),
    ("{duty_key}", "-7105072778382672943"),
    ("{routing_key}", "-4414737433923350903"),
    ("{mark_class}", "1886352244"),
];

/// Prints the text that `arguments` name.
///
/// # Errors
///
/// If the SQL does not compile, or the name is not that of exactly one file.
pub(crate) fn run(arguments: &[String]) -> anyhow::Result<()> {
    match arguments {
        [flag] if flag == "--help" || flag == "-h" => println!("{HELP}"),
        [name] => {
            let sources = Sources::read(Path::new(DIRECTORY))
                .with_context(|| format!("cannot read {DIRECTORY}"))?;
            print!("{}", text_of(&sources.compile()?, name)?);
        }
        _ => bail!("`cargo xtask sql` takes one name\n\n{HELP}"),
    }
    Ok(())
}

fn text_of(compiled: &Compiled, name: &str) -> anyhow::Result<String> {
    let file = format!("{}.sql", name.trim_end_matches(".sql"));
    let found =
        Vec::from_iter(compiled.texts().filter(|(path, _)| Path::new(path).ends_with(&file)));

    let (path, template) = match found[..] {
        [only] => only,
        [] => bail!("no file in queries, calls or functions of {DIRECTORY} is named {file}"),
        _ => {
            let paths = Vec::from_iter(found.iter().map(|(path, _)| *path));
            bail!("several files are named {file}; choose one: {}", paths.join(", "));
        }
    };

    let mut statements = compiled.queries.iter().chain(&compiled.calls);
    let statement = statements.find(|statement| statement.path == path);
    let mut text = statement.map(|statement| legend(&statement.parameters)).unwrap_or_default();

    text += template;

    Ok(PLACEHOLDERS
        .iter()
        .fold(text, |text, (placeholder, value)| text.replace(placeholder, value)))
}

/// Returns a line of comment for each parameter, with its type as `prepare` takes it.
fn legend(parameters: &[Parameter]) -> String {
    let mut lines = String::new();
    for (number, Parameter { name, driver_type }) in (1..).zip(parameters) {
        let sql_type = driver_type.to_lowercase().replace("_array", "[]");
        lines += &format!("-- ${number} {sql_type} is :{name}\n");
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample() -> Compiled {
        let files = [
            ("parts/now.sql", "-- Gives the time.\nnow() + :clock_shift\n"),
            ("queries/job/due.sql", "--   :ids  bigint[]\nselect {schema}.f(:ids, {now})\n"),
            ("calls/record.sql", "select {schema}.record()\n"),
            ("functions/record.sql", "select {schema_literal}\n"),
        ];
        Sources(files.map(|(path, text)| (path.into(), text.into())).into()).compile().unwrap()
    }

    #[test]
    fn a_statement_is_printed_with_its_parts_its_schema_and_its_numbers() {
        let expected = "-- $1 int8[] is :ids\n-- $2 int8 is :clock_shift\n\
            --   :ids  bigint[]\nselect \"postrider\".f($1, now() + $2)\n";
        assert_eq!(text_of(&sample(), "due").unwrap(), expected);
    }

    #[test]
    fn a_name_must_be_that_of_exactly_one_file() {
        let error = |name| text_of(&sample(), name).unwrap_err().to_string();
        assert!(error("ue").starts_with("no file"));
        assert!(error("record").ends_with("calls/record.sql, functions/record.sql"));

        assert_eq!(text_of(&sample(), "functions/record").unwrap(), "select '\"postrider\"'\n");
    }

    #[test]
    fn every_placeholder_of_the_library_has_a_value() {
        let library = include_str!("../../crates/postrider/src/schema.rs");
        let (_, render) = library.split_once("fn render(").unwrap();
        let (values, _) = render.split_once("];").unwrap();

        let filled = values.split('"').filter(|text| text.starts_with('{') && text.ends_with('}'));
        assert_eq!(Vec::from_iter(filled), PLACEHOLDERS.map(|(placeholder, _)| placeholder));
    }
}
