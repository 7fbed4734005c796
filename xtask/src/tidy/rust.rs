//! Rules for Rust files: module docs, the width of lines, one assignment at a time, no debug prints
//! and no tests that never run. The sizes of files and functions are only hints.

use super::lexer::Source;
use super::{File, Problem};

const IGNORED: &str =
    "a test is ignored: fix it, or give the reason \"full tier: WHY\" or \"long tier: WHY\"";

const TUPLE: &str = "a tuple is built only to be taken apart: assign each value on its own line";

/// The longest line, in columns. rustfmt wraps code, but neither comments nor strings.
const MAX_COLUMNS: usize = 100;

/// The lines of code, before its tests, above which a file under `src` may have two jobs.
const LONG_FILE: usize = 500;

/// The lines of code above which a function may do several things.
const LONG_FUNCTION: usize = 70;

pub(super) fn check(file: &File, source: &Source) -> Vec<Problem> {
    let mut problems = Vec::new();
    if !file.text.starts_with("//!") {
        let message = "the file must begin with a `//!` comment that states its purpose";
        problems.push(file.problem(1, message));
    }
    for (number, line) in file.lines() {
        let columns = line.chars().count();
        if columns > MAX_COLUMNS {
            let message = format!("the line has {columns} columns; {MAX_COLUMNS} are allowed");
            problems.push(file.problem(number, message));
        }
    }
    for (number, (line, written)) in (1..).zip(source.code.lines().zip(file.text.lines())) {
        if line.contains(concat!("dbg", "!")) {
            problems.push(file.problem(number, "a debugging print was left in"));
        }
        let names_a_tier = written.contains("\"full tier: ") || written.contains("\"long tier: ");
        if line.contains(concat!("#[ign", "ore")) && !names_a_tier {
            problems.push(file.problem(number, IGNORED));
        }
        if assigns_a_tuple(line) {
            problems.push(file.problem(number, TUPLE));
        }
    }
    problems
}

/// Whether a line has the form `let (a, b) = (x, y);`.
fn assigns_a_tuple(line: &str) -> bool {
    let statement = line.trim_start();
    let pattern = statement.strip_prefix("let ").unwrap_or(statement);
    let Some((_, values)) = pattern.split_once(") = (") else { return false };

    pattern.starts_with('(') && values.ends_with(");") && closes_at_the_end(values)
}

/// Whether the parenthesis before `values` stays open until the end of the statement.
fn closes_at_the_end(values: &str) -> bool {
    let mut depth = 1;
    for character in values.trim_end_matches(';').chars() {
        match character {
            _ if depth == 0 => return false,
            '(' => depth += 1,
            ')' => depth -= 1,
            _ => {}
        }
    }
    true
}

/// Names long files and functions. Blank lines and comments do not count, and nothing fails, so
/// that nobody squeezes code to meet a number.
pub(super) fn hints(file: &File, source: &Source) -> Vec<Problem> {
    let mut hints = Vec::new();

    let before_tests = source.code.split("\n#[cfg(test)]").next().unwrap_or_default();
    let lines = lines_of_code(before_tests);
    if lines > LONG_FILE && file.path.split('/').any(|part| part == "src") {
        let message = format!("the file has {lines} lines of code; does it have one job?");
        hints.push(file.problem(0, message));
    }

    for Function { name, line, lines } in functions(&source.code) {
        if lines > LONG_FUNCTION {
            let message = format!("`{name}` has {lines} lines of code; does it do one thing?");
            hints.push(file.problem(line, message));
        }
    }
    hints
}

fn lines_of_code(code: &str) -> usize {
    code.lines().filter(|line| !line.trim().is_empty()).count()
}

#[derive(Debug, PartialEq, Eq)]
struct Function {
    name: String,
    line: usize,
    /// The lines of code from `fn` to the closing brace.
    lines: usize,
}

/// Finds all functions with a body, in code stripped of strings and comments.
fn functions(code: &str) -> Vec<Function> {
    code.match_indices("fn ")
        .filter(|(at, _)| !code[..*at].ends_with(|c: char| c.is_alphanumeric() || c == '_'))
        .filter_map(|(at, _)| {
            let rest = &code[at + 3..];
            let is_name = |c: char| c.is_alphanumeric() || c == '_' || c == '#';
            let name: String = rest.chars().take_while(|c| is_name(*c)).collect();
            let length = function_length(rest)?;
            let lines = lines_of_code(&code[at..=at + 3 + length]);
            let line = 1 + code[..at].matches('\n').count();
            (!name.is_empty()).then_some(Function { name, line, lines })
        })
        .collect()
}

/// Returns the length from after `fn` to the end of the body, or `None` if there is no body.
fn function_length(code: &str) -> Option<usize> {
    let mut brackets = 0_usize;
    let mut braces = 0_usize;
    for (at, c) in code.char_indices() {
        match c {
            '(' | '[' => brackets += 1,
            ')' | ']' => brackets = brackets.saturating_sub(1),
            // A semicolon inside brackets belongs to an array type such as `[u8; 4]`.
            ';' if brackets == 0 && braces == 0 => return None,
            '{' => braces += 1,
            '}' if braces <= 1 => return (braces == 1).then_some(at),
            '}' => braces -= 1,
            _ => {}
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tidy::samples::{file, messages};

    fn problems(path: &str, text: &str) -> Vec<String> {
        messages(&check(&file(path, text), &Source::of(text)))
    }

    fn hinted(path: &str, text: &str) -> Vec<String> {
        messages(&hints(&file(path, text), &Source::of(text)))
    }

    fn function_of(lines: usize) -> String {
        format!("//! Docs.\nfn long() {{\n{}}}\n", "    f(\"}\"); // }\n\n".repeat(lines - 2))
    }

    #[test]
    fn a_file_without_documentation_fails() {
        assert!(problems("a.rs", "fn f() {}\n")[0].starts_with("1: the file must begin with"));
        assert!(problems("a.rs", "//! Docs.\nfn f() {}\n").is_empty());
    }

    #[test]
    fn a_line_that_is_too_long_fails() {
        let text = format!("//! Docs.\n// {}\n", "é".repeat(98));
        assert_eq!(problems("a.rs", &text), ["2: the line has 101 columns; 100 are allowed"]);
    }

    #[test]
    fn a_debugging_print_fails_but_not_in_a_comment() {
        let bad = format!("//! Docs.\nfn f() {{ {}!(1); }}\n", "dbg");
        assert_eq!(problems("a.rs", &bad), ["2: a debugging print was left in"]);
        assert!(problems("a.rs", &format!("//! No {}!() here.\n", "dbg")).is_empty());
    }

    #[test]
    fn an_ignored_test_fails_unless_it_names_its_tier() {
        for attribute in ["ignore]", "ignore = \"slow\"]"] {
            let bad = format!("//! Docs.\n#[{attribute}\nfn f() {{}}\n");
            assert_eq!(problems("a.rs", &bad), [format!("2: {IGNORED}")]);
        }
        for tier in ["full", "long"] {
            let good = format!("//! Docs.\n#[{} = \"{tier} tier: slow\"]\nfn f() {{}}\n", "ignore");
            assert!(problems("a.rs", &good).is_empty());
        }
    }

    #[test]
    fn a_tuple_that_is_only_taken_apart_fails() {
        for bad in ["let (a, mut b) = (f(1), 2);", "(x.a, x.b) = (1, 2);"] {
            assert_eq!(problems("a.rs", &format!("//! Docs.\n{bad}\n")), [format!("2: {TUPLE}")]);
        }
        for good in ["let (a, b) = pair();", "let (a, b) = (1..9).partition(f);"] {
            assert!(problems("a.rs", &format!("//! Docs.\n{good}\n")).is_empty());
        }
    }

    #[test]
    fn a_long_file_under_src_gets_a_hint_but_comments_and_tests_do_not_count() {
        let text = |lines: usize| format!("//! Docs.\n{}", "// x\nuse x;\n\n".repeat(lines));
        let expected = "0: the file has 501 lines of code; does it have one job?";
        assert_eq!(hinted("a/src/b.rs", &text(501)), [expected]);
        assert!(problems("a/src/b.rs", &text(501)).is_empty());
        assert!(hinted("a/tests/b.rs", &text(501)).is_empty());

        let with_tests = format!("{}#[cfg(test)]\n{}", text(500), text(300));
        assert!(hinted("a/src/b.rs", &with_tests).is_empty());
    }

    #[test]
    fn a_long_function_gets_a_hint_and_braces_in_strings_and_comments_do_not_count() {
        let expected = ["2: `long` has 71 lines of code; does it do one thing?"];
        assert_eq!(hinted("a.rs", &function_of(71)), expected);
        assert!(problems("a.rs", &function_of(71)).is_empty());
        assert!(hinted("a.rs", &function_of(70)).is_empty());
    }

    #[test]
    fn functions_are_found_wherever_they_are() {
        let code = "trait T { fn no_body(a: [u8; 2]); fn body(&self) {\n} }\n\
                    impl A { async fn inner<F: Fn(u8)>(f: F) -> [u8; 4]\n{\n{ } } }\n\
                    type P = fn (u8); struct S { f: fn(u8) }";
        let found: Vec<_> =
            functions(code).into_iter().map(|f| (f.name, f.line, f.lines)).collect();
        assert_eq!(found, [("body".to_owned(), 1, 2), ("inner".to_owned(), 3, 3)]);
    }
}
