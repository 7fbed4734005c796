//! The SQL of an area names only the tables, functions and parts of the areas that it may use.
//!
//! A file's area is its folder. The rule reads the rest from the documents, so that they cannot go
//! stale: `ARCHITECTURE.md` says which area may use which, and `sql/README.md` gives each table its
//! area. What an inner area must know of an outer one belongs in the folders named `seams`.

use super::{File, Problem};
use crate::sql::DIRECTORY;
use std::collections::BTreeMap;

const ARCHITECTURE: &str = "ARCHITECTURE.md";

/// The folders of `sql` that have a folder for each area.
const GROUPED: [&str; 3] = ["functions", "parts", "queries"];

/// What stands before the name of a table or function. The last two are placeholders of `format`.
const IN_SCHEMA: [&str; 4] = ["{schema}.", "{schema_in_literal}.", "%s.", "$s."];

/// What every area may use.
const SHARED: [&str; 2] = ["core", "seams"];

/// The folders beside the areas. Their files may use every area.
const UNRESTRICTED: [&str; 2] = ["seams", "released"];

/// The area of each table, function or part, by its name.
type Owners<'a> = BTreeMap<&'a str, &'a str>;

/// A SQL file in the folder of an area.
struct Source<'a> {
    file: &'a File,
    area: &'a str,
    /// The name of the part, if the file is one.
    part: Option<&'a str>,
}

pub(super) fn check(files: &[File]) -> Vec<Problem> {
    let find = |path: &str| files.iter().find(|file| file.path == path);
    let (Some(architecture), Some(design), Some(schema)) = (
        find(ARCHITECTURE),
        find(&format!("{DIRECTORY}/README.md")),
        find(&format!("{DIRECTORY}/schema.sql")),
    ) else {
        let message = "this file, or the SQL's README.md or schema.sql, is missing".to_owned();
        return vec![Problem { path: ARCHITECTURE.to_owned(), line: 0, message }];
    };

    let mut problems = Vec::new();
    let usable = usable_areas(architecture, &mut problems);

    let mut objects = listed_tables(design);
    for table in names_after(&schema.text, "CREATE TABLE ") {
        if !objects.contains_key(table) {
            problems.push(design.problem(0, format!("list the table `{table}` under its area")));
        }
    }

    let sources = Vec::from_iter(files.iter().filter_map(Source::of));
    let mut parts = Owners::new();
    for source in sources.iter().filter(|source| source.area != "released") {
        let functions = names_after(&source.file.text, "create or replace function {schema}.");
        objects.extend(functions.map(|name| (name, source.area)));
        parts.extend(source.part.map(|name| (name, source.area)));
    }

    for source in sources.iter().filter(|source| !UNRESTRICTED.contains(&source.area)) {
        match usable.get(source.area) {
            Some(usable) => problems.extend(source.forbidden_names(usable, &objects, &parts)),
            None => {
                let message = format!("`{}` is not among the areas of {ARCHITECTURE}", source.area);
                problems.push(source.file.problem(0, message));
            }
        }
    }
    problems
}

impl<'a> Source<'a> {
    fn of(file: &'a File) -> Option<Self> {
        let path = file.path.strip_prefix(DIRECTORY)?.strip_prefix('/')?.strip_suffix(".sql")?;
        let steps = Vec::from_iter(path.split('/'));
        let [folder, area, ..] = steps[..] else { return None };

        let part = steps.last().copied().filter(|_| folder == "parts");
        GROUPED.contains(&folder).then_some(Self { file, area, part })
    }

    /// Reports the names that belong to none of the `usable` areas.
    fn forbidden_names(&self, usable: &[&str], objects: &Owners, parts: &Owners) -> Vec<Problem> {
        let mut problems = Vec::new();

        for (number, line) in self.file.lines() {
            // Quoted text stays, because `execute` runs it.
            let code = line.split("-- ").next().unwrap_or_default();
            let named = IN_SCHEMA.into_iter().flat_map(|prefix| names_after(code, prefix));
            let named = named.filter_map(|name| objects.get_key_value(name));
            let included = names_after(code, "{").filter_map(|name| parts.get_key_value(name));

            for (name, owner) in named.chain(included) {
                if *owner != self.area && !SHARED.contains(owner) && !usable.contains(owner) {
                    let message = format!(
                        "`{name}` is of the area `{owner}`, which `{}` may not use: name it in \
                         parts/seams or functions/seams",
                        self.area
                    );
                    problems.push(self.file.problem(number, message));
                }
            }
        }
        problems
    }
}

/// Reads the table under "The areas", whose last column has the further areas that each may use.
/// Those must stand above it, which rules out circles.
fn usable_areas<'a>(
    page: &'a File,
    problems: &mut Vec<Problem>,
) -> BTreeMap<&'a str, Vec<&'a str>> {
    let mut usable = BTreeMap::new();

    for (number, line) in section(page, "## The areas") {
        let cells = Vec::from_iter(line.split_terminator('|').skip(1));
        let [first, .., last] = cells[..] else { continue };
        let Some(area) = in_backticks(first).next() else { continue };

        let listed = match last.trim() {
            "All above" => Vec::from_iter(usable.keys().copied()),
            _ => Vec::from_iter(in_backticks(last)),
        };
        for other in listed.iter().filter(|other| !usable.contains_key(**other)) {
            problems.push(page.problem(number, format!("`{other}` is no area above `{area}`")));
        }
        usable.insert(area, listed);
    }
    usable
}

/// Reads the tables under "Tables". Each heading there names an area.
fn listed_tables(page: &File) -> Owners<'_> {
    let mut tables = Owners::new();
    let mut area = "";

    for (_, line) in section(page, "## Tables") {
        if line.starts_with("### ") {
            area = in_backticks(line).next().unwrap_or_default();
        } else if let Some(first_cell) = line.split('|').nth(1) {
            tables.extend(in_backticks(first_cell).map(|table| (table, area)));
        }
    }
    tables
}

/// Returns the numbered lines between `heading` and the next one of the second level.
fn section<'a>(page: &'a File, heading: &'a str) -> impl Iterator<Item = (usize, &'a str)> {
    let after_heading = page.lines().skip_while(move |(_, line)| *line != heading).skip(1);
    after_heading.take_while(|(_, line)| !line.starts_with("## "))
}

fn in_backticks(text: &str) -> impl Iterator<Item = &str> {
    text.split('`').skip(1).step_by(2)
}

/// Returns the name after each `prefix` in `text`.
fn names_after<'a>(text: &'a str, prefix: &'a str) -> impl Iterator<Item = &'a str> {
    let ends_name = |next: char| !next.is_ascii_alphanumeric() && next != '_';
    text.split(prefix).skip(1).filter_map(move |rest| rest.split(ends_name).next())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tidy::samples::{file, messages};

    const AREAS: &str = "## The areas\n\n| Area | Has | Also uses |\n|---|---|---|\n\
        | `core` | The table `job` | |\n| `steps` | | |\n| `timers` | | |\n\
        | `moves` | | `steps` |\n| `operations` | | All above |\n\n## Next\n| `other` | | |";

    const TABLES: &str = "## Tables\n### Jobs (`core`)\n| `job` | Uses `job_step` |\n\
        ### Steps (`steps`)\n| `wait`, `job_step` | |";

    /// Returns the problems of a small project after `text` was put at `path`, below `sql`.
    fn problems(areas: &str, path: &str, text: &str) -> Vec<String> {
        let texts = [
            (path, text),
            ("README.md", TABLES),
            ("schema.sql", "CREATE TABLE job (\nCREATE TABLE job_step ("),
            ("functions/steps/steps.sql", "create or replace function {schema}.save_step("),
            ("functions/released/old.sql", "create or replace function {schema}.save_step("),
            ("functions/seams/steps.sql", "create or replace function {schema}.has_steps("),
            ("parts/steps/last_step.sql", "select from {schema}.job_step"),
        ];

        let in_sql = |(path, text)| file(&format!("{DIRECTORY}/{path}"), text);
        let mut files = Vec::from(texts.map(in_sql));
        files.push(file(ARCHITECTURE, areas));
        messages(&check(&files))
    }

    #[test]
    fn a_table_a_function_and_a_part_are_only_for_the_areas_that_may_use_theirs() {
        for text in [
            "select from {schema}.job_step s",
            "execute 'select {schema_in_literal}.save_step()'",
            "execute format('select ''--all'' from %1$s.job_step', {schema_literal})",
            "select {last_step(job => j)}",
        ] {
            for area in ["core", "timers"] {
                let found = problems(AREAS, &format!("queries/{area}/job/a.sql"), text);
                assert!(found.len() == 1 && found[0].contains("area `steps`"), "{found:?}");
            }

            for area in ["steps", "moves", "operations", "seams", "released"] {
                let found = problems(AREAS, &format!("functions/{area}/a.sql"), text);
                assert_eq!(found, [""; 0], "{area}: {text}");
            }
        }
    }

    #[test]
    fn the_core_a_seam_and_a_comment_are_for_every_area() {
        let text = "select {schema}.has_steps() from {schema}.job -- not {schema}.job_step";
        assert_eq!(problems(AREAS, "parts/timers/a.sql", text), [""; 0]);
    }

    #[test]
    fn the_documents_list_every_area_and_table_and_have_no_circle() {
        assert_eq!(
            problems(AREAS, "queries/other/job/a.sql", ""),
            ["0: `other` is not among the areas of ARCHITECTURE.md"]
        );
        assert_eq!(
            problems(AREAS, "schema.sql", "CREATE TABLE lane ("),
            ["0: list the table `lane` under its area"]
        );

        let circle = AREAS.replace("| `steps` | | |", "| `steps` | | `moves` |");
        assert_eq!(problems(&circle, "a.sql", ""), ["6: `moves` is no area above `steps`"]);
    }
}
