//! Checks that no imports run in a circle inside any crate.
//!
//! The rule holds among the modules of each folder from `src` down, where a module includes all
//! below it. A name that a parent imports or re-exports counts as the module that it comes from.
//! A module may use what its parent defines.
//!
//! Three things do not count: unit tests, a `pub use crate::…`, which only preserves a public path,
//! and an import below a `// tidy: circle — REASON` comment. A name is not traced through an
//! alias or a glob, and so counts as the module that re-exports it in that way.

use super::lexer::Source;
use super::{File, Problem};
use std::collections::{BTreeMap, BTreeSet};

/// The files at which a crate starts.
const CRATE_ROOTS: [&str; 2] = ["lib.rs", "main.rs"];

/// The start of the comment that permits the import below it.
const EXEMPTION: &str = "// tidy: circle — ";

/// A path from the root of a crate.
type Path = Vec<String>;

/// A path that a file mentions, with the line.
type Mention = (Path, usize);

pub(super) fn check(files: &[File]) -> Vec<Problem> {
    let folders: BTreeSet<&str> = files.iter().filter_map(source_folder).collect();
    folders.into_iter().flat_map(|folder| check_crate(files, folder)).collect()
}

/// Returns the folder `src` of the crate that starts at `file`, if one does.
fn source_folder(file: &File) -> Option<&str> {
    let folder = CRATE_ROOTS.iter().find_map(|root| file.path.strip_suffix(root))?;
    folder.ends_with("/src/").then_some(folder)
}

/// Returns the module that `file` defines, if the file lies in the source folder `folder`.
fn module_of(file: &File, folder: &str) -> Option<Path> {
    let path = file.path.strip_prefix(folder)?;
    if CRATE_ROOTS.contains(&path) {
        return Some(Path::new());
    }
    Some(path.strip_suffix(".rs")?.split('/').map(str::to_owned).collect())
}

/// Reports the first mention behind each import that is part of a circle.
fn check_crate(files: &[File], folder: &str) -> Vec<Problem> {
    let files: BTreeMap<Path, &File> =
        files.iter().filter_map(|file| Some((module_of(file, folder)?, file))).collect();
    let mentions: BTreeMap<&Path, Vec<Mention>> =
        files.iter().map(|(own, file)| (own, mentions(own, file, &files))).collect();

    let mut edges: BTreeMap<(Path, Path), (&File, usize)> = BTreeMap::new();
    for (own, file) in files.iter().filter(|(own, _)| !own.iter().any(|name| name == "tests")) {
        for (path, line) in mentions[own].iter().filter(|(_, line)| !is_exempt(file, *line)) {
            let used = origin(path, &mentions);
            let shared = own.iter().zip(&used).take_while(|(one, other)| one == other).count();
            if shared < own.len().min(used.len()) {
                let edge = (own[..=shared].to_vec(), used[..=shared].to_vec());
                edges.entry(edge).or_insert((file, *line));
            }
        }
    }

    let in_circles = edges.iter().filter(|((from, to), _)| reaches(to, from, &edges));
    let problem = |((from, to), (file, line)): (&(Path, Path), &(&File, usize))| {
        let from = from.join("::");
        let to = to.join("::");
        file.problem(*line, format!("`{from}` uses `{to}`, which leads back to it"))
    };
    in_circles.map(problem).collect()
}

/// Whether the paths that start on this line are no dependencies.
fn is_exempt(file: &File, line: usize) -> bool {
    let has_line = |wanted: usize, start: &str| {
        file.lines().any(|(number, text)| number == wanted && text.starts_with(start))
    };
    has_line(line, "pub use crate::") || has_line(line - 1, EXEMPTION)
}

/// Returns the module that defines what `path` names.
fn origin(path: &Path, mentions: &BTreeMap<&Path, Vec<Mention>>) -> Path {
    let mut path = path.clone();
    // Bounded, because a name may be imported in a circle.
    for _ in 0..4 {
        let length = (0..=path.len()).rfind(|n| mentions.contains_key(&path[..*n].to_vec()));
        let name = path.split_off(length.unwrap_or(0)).into_iter().next();
        let imports = mentions.get(&path).into_iter().flatten().map(|(import, _)| import);
        let name = name.filter(|name| !name.is_empty());
        let is_it = |import: &&Path| name.is_some() && import.last() == name.as_ref();
        match imports.rev().find(is_it) {
            Some(import) => path.clone_from(import),
            None => break,
        }
    }
    path
}

pub(super) fn reaches<T>(from: &Path, goal: &Path, edges: &BTreeMap<(Path, Path), T>) -> bool {
    let mut open = vec![from];
    let mut seen = BTreeSet::new();
    while let Some(module) = open.pop() {
        let next = edges.keys().filter(|(from, _)| from == module).map(|(_, to)| to);
        open.extend(next.filter(|to| seen.insert(*to)));
    }
    seen.contains(goal)
}

/// Returns the paths into the crate that a file mentions outside its unit tests.
fn mentions(own: &Path, file: &File, files: &BTreeMap<Path, &File>) -> Vec<Mention> {
    let code = Source::of(&file.text).code;
    let code = code.split("\nmod tests {").next().unwrap_or_default();
    let is_in_name = |c: char| c.is_alphanumeric() || c == '_' || c == ':';
    let mut found = Vec::new();
    for (at, _) in code.match_indices(|c: char| c.is_ascii_lowercase()) {
        if code[..at].ends_with(is_in_name) {
            continue;
        }
        let mut rest = &code[at..];
        let mut paths = Vec::new();
        read_tree(&mut rest, Vec::new(), &mut paths);
        for mut path in paths.into_iter().filter(|path| path.len() > 1) {
            if !code[..at].ends_with("use ") {
                // An empty last name keeps the path from counting as an import of its parent's.
                path.push(String::new());
            }
            let line = code[..at].matches('\n').count() + 1;
            found.extend(absolute(own, &path, files).map(|path| (path, line)));
        }
    }
    found
}

/// Reads `a::b` or `a::{b, c::d}` from the start of `rest`, and adds each path to `paths`.
fn read_tree(rest: &mut &str, mut prefix: Path, paths: &mut Vec<Path>) {
    loop {
        if let Some(list) = rest.strip_prefix('{') {
            *rest = list.trim_start();
            while !rest.is_empty() && !rest.starts_with('}') {
                read_tree(rest, prefix.clone(), paths);
                *rest = &rest[rest.find([',', '}']).unwrap_or(rest.len())..];
                *rest = rest.strip_prefix(',').unwrap_or(rest).trim_start();
            }
            *rest = rest.strip_prefix('}').unwrap_or(rest);
            return;
        }
        let end = rest.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(rest.len());
        prefix.push(rest[..end].to_owned());
        *rest = &rest[end..];
        match rest.strip_prefix("::") {
            Some(more) => *rest = more,
            None => return paths.push(prefix),
        }
    }
}

/// Makes a path that the module `own` mentions start at the root. `None` if it leads elsewhere.
fn absolute(own: &Path, path: &[String], files: &BTreeMap<Path, &File>) -> Option<Path> {
    let up = path.iter().take_while(|name| *name == "super").count();
    Some(match path[0].as_str() {
        "crate" => path[1..].to_vec(),
        "self" => [own, &path[1..]].concat(),
        "super" => [&own[..own.len().checked_sub(up)?], &path[up..]].concat(),
        _ => {
            files.get(&[own, &path[..1]].concat())?;
            [own, path].concat()
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tidy::samples::file;

    /// The files that are reported, out of these below a crate's source folder.
    fn reported(texts: &[(&str, &str)]) -> Vec<String> {
        let root = "crates/any/src/";
        let files =
            Vec::from_iter(texts.iter().map(|(path, text)| file(&format!("{root}{path}"), text)));
        check(&files).iter().map(|problem| problem.path.replace(root, "")).collect()
    }

    #[test]
    fn a_circle_is_found_by_any_path() {
        for back in [
            "use super::super::a::A;",
            "use crate::engine::{c, a::{self, A as B}};",
            "fn f() { crate::engine::a::f() }",
            "use crate::engine::A;",
            "use crate::{Error, A};",
        ] {
            let found = reported(&[
                ("lib.rs", "pub use engine::A;"),
                ("engine.rs", "pub use a::A;"),
                ("engine/a.rs", "use super::b::B;"),
                ("engine/b.rs", ""),
                ("engine/b/inner.rs", back),
                ("engine/c.rs", ""),
            ]);
            assert_eq!(found, ["engine/a.rs", "engine/b/inner.rs"], "{back}");
        }
    }

    #[test]
    fn a_circle_is_found_among_the_top_modules_of_a_library_or_a_program() {
        for root in CRATE_ROOTS {
            for back in ["use crate::a::A;", "use crate::A;", "fn f() { crate::start() }"] {
                let found = reported(&[
                    (root, "pub use a::{A, start};"),
                    ("a.rs", "use crate::b::B;"),
                    ("b.rs", back),
                ]);
                assert_eq!(found, ["a.rs", "b.rs"], "{root}: {back}");
            }
        }
    }

    #[test]
    fn imports_after_the_declaration_of_a_file_of_tests_count() {
        let found = reported(&[
            ("lib.rs", ""),
            ("a.rs", "#[cfg(test)]\nmod tests;\nuse crate::b::B;"),
            ("b.rs", "use crate::a::A;"),
        ]);
        assert_eq!(found, ["a.rs", "b.rs"]);
    }

    #[test]
    fn public_paths_files_of_tests_and_exempted_imports_pass() {
        for (path, back) in [
            ("b.rs", "pub use crate::a::A;"),
            ("b/tests.rs", "use crate::a::A;"),
            ("b.rs", "// tidy: circle — only `a` can make one.\nuse crate::a::A;"),
        ] {
            let found = reported(&[
                ("lib.rs", ""),
                ("a.rs", "use crate::b::B;"),
                ("b.rs", ""),
                (path, back),
            ]);
            assert_eq!(found, [""; 0], "{back}");
        }
    }

    #[test]
    fn a_chain_the_parent_comments_and_unit_tests_pass() {
        let found = reported(&[
            ("lib.rs", ""),
            ("engine.rs", "use a::A; struct Shared;"),
            ("engine/a.rs", "use super::{Shared, b::B};"),
            (
                "engine/b.rs",
                "// super::a::A\nuse super::Shared;\n#[cfg(test)]\nmod tests { crate::engine::a }",
            ),
        ]);
        assert_eq!(found, [""; 0]);
    }
}
