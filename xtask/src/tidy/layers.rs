//! Checks that each module of the library uses only modules in lower layers.
//!
//! A name that `lib.rs` re-exports counts as the module that defines it. A `pub use` is not a
//! dependency: it only preserves a public path.

use super::lexer::Source;
use super::{File, Problem};
use std::collections::HashMap;

const ROOT: &str = "crates/postrider/src/";

/// The modules of each layer, lowest first.
const LAYERS: &[&[&str]] = &[
    &["error", "jitter", "catch_up", "repeats"],
    &["schema", "master_keys", "periodic", "strict"],
    &["fields", "sql"],
    &["record", "model"],
    &["inbox", "connect", "webhook"],
    &["migrate"],
    &["store", "follower", "testing"],
    &["admin"],
    &["engine"],
    &["for_tests", "prelude", "topics"],
];

pub(super) fn check(files: &[File]) -> Vec<Problem> {
    let library = || files.iter().filter_map(|file| Some((module_of(file)?, file)));
    let root = library().find(|(module, _)| *module == "lib");
    let root = root.map(|(_, file)| Source::of(&file.text).code).unwrap_or_default();
    let exports = exports(&root);
    let mut problems = Vec::new();
    for (module, file) in library().filter(|(module, _)| *module != "lib") {
        let Some(own) = layer_of(module) else {
            problems.push(file.problem(0, format!("give `{module}` a layer in {}", file!())));
            continue;
        };
        let code = Source::of(&file.text).code;
        for (line, name) in names_from_root(&code) {
            let used = exports.get(name).copied().unwrap_or(name);
            if used != module && layer_of(used).is_some_and(|layer| layer >= own) {
                let message = format!("`{module}` must not use `{used}`: see {}", file!());
                problems.push(file.problem(line, message));
            }
        }
    }
    problems
}

/// Returns the top-level module of the library that a file belongs to.
fn module_of(file: &File) -> Option<&str> {
    file.path.strip_prefix(ROOT)?.strip_suffix(".rs")?.split('/').next()
}

fn layer_of(module: &str) -> Option<usize> {
    LAYERS.iter().position(|layer| layer.contains(&module))
}

/// Returns the module of each type and constant that the root re-exports.
fn exports(root: &str) -> HashMap<&str, &str> {
    let mut exports = HashMap::new();
    for (_, path) in root.split(';').filter_map(|item| item.split_once("pub use ")) {
        let names = path.split(is_separator).filter(|name| name.starts_with(char::is_uppercase));
        exports.extend(names.map(|name| (name, first_word(path))));
    }
    exports
}

/// Returns the name, or list of names, after each `crate::`, with the line number.
fn names_from_root(code: &str) -> Vec<(usize, &str)> {
    let mut names = Vec::new();
    for (at, prefix) in code.match_indices("crate::") {
        let before = &code[..at];
        let rest = &code[at + prefix.len()..];
        if before.ends_with("pub use ") {
            continue;
        }
        let line = before.matches('\n').count() + 1;
        match rest.strip_prefix('{').and_then(|list| list.split_once(';')) {
            Some((list, _)) => names.extend(list.split(',').map(|path| (line, first_word(path)))),
            None => names.push((line, first_word(rest))),
        }
    }
    names
}

fn first_word(path: &str) -> &str {
    path.trim_start().split(is_separator).next().unwrap_or_default()
}

fn is_separator(c: char) -> bool {
    !(c.is_alphanumeric() || c == '_')
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tidy::samples::file;

    fn lines(path: &str, text: &str) -> Vec<usize> {
        let root = file(&format!("{ROOT}lib.rs"), "pub use engine::{Job};\npub use error::Error;");
        let problems = check(&[root, file(&format!("{ROOT}{path}"), text)]);
        problems.iter().map(|problem| problem.line).collect()
    }

    #[test]
    fn using_a_higher_layer_fails_by_any_path() {
        for text in
            ["use crate::admin::Admin;", "use crate::{Error,\n Job};", "crate::engine::chain(e)"]
        {
            assert_eq!(lines("store/job.rs", &format!("\n{text}")), [2], "{text}");
        }
        assert_eq!(lines("webhook.rs", "use crate::connect::Database;"), [1], "the same layer");
    }

    #[test]
    fn lower_layers_comments_and_public_paths_pass() {
        let text = "use crate::{Error, model::job, store};\n// crate::admin\npub use crate::Job;";
        assert_eq!(lines("store/job.rs", text), [0; 0]);
    }

    #[test]
    fn a_new_module_must_be_given_a_layer() {
        assert_eq!(lines("replay.rs", ""), [0]);
    }
}
