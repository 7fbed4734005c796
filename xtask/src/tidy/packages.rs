//! Checks that the imports of the Python and Node packages run one way, also those for types: a
//! folder uses only lower folders, and no module leads back to itself.

use std::collections::{BTreeMap, BTreeSet};

use super::circles::reaches;
use super::{File, Problem};

/// The source folder of each package, with the extension of its modules.
const PACKAGES: [(&str, &str); 2] =
    [("clients/python/src/postrider_client/", ".py"), ("clients/node/src/", ".ts")];

/// The folders of each layer, lowest first. The public modules lie above them all.
const LAYERS: &[&[&str]] = &[
    &["base"],
    &["values"],
    &["recording"],
    &["steps"],
    &["handlers"],
    &["source-reader"],
    &["app", "http"],
    &["command"],
];

/// A module's path from the source folder, without its extension.
type Path = Vec<String>;

pub(super) fn check(files: &[File]) -> Vec<Problem> {
    PACKAGES.iter().flat_map(|(root, extension)| check_package(files, root, extension)).collect()
}

fn check_package(files: &[File], root: &str, extension: &str) -> Vec<Problem> {
    let module = |file: &File| {
        let path = file.path.strip_prefix(root)?.strip_suffix(extension)?;
        Some(path.split('/').map(str::to_owned).collect::<Path>())
    };
    let modules: BTreeMap<Path, &File> =
        files.iter().filter_map(|file| Some((module(file)?, file))).collect();

    let mut imports = BTreeMap::new();
    for (own, file) in &modules {
        for (line, text) in file.lines() {
            let paths = if extension == ".py" { python_paths(text) } else { node_paths(text) };
            let used = BTreeSet::from_iter(paths.iter().map(|path| resolved(own, path)));
            for used in used.into_iter().filter(|used| modules.contains_key(used)) {
                imports.insert((own.clone(), used), (*file, line));
            }
        }
    }

    let mut problems = Vec::new();
    for ((own, used), (file, line)) in &imports {
        let name = used.join("/");
        let goes_up = own[0] != used[0]
            && layer_of(own).is_some_and(|layer| layer_of(used).is_none_or(|other| other >= layer));

        if goes_up {
            problems.push(file.problem(*line, format!("must not use `{name}`: see {}", file!())));
        } else if reaches(used, own, &imports) {
            problems.push(file.problem(*line, format!("uses `{name}`, which leads back here")));
        }
    }
    problems
}

fn layer_of(module: &[String]) -> Option<usize> {
    let [folder, _, ..] = module else { return None };
    LAYERS.iter().position(|layer| layer.contains(&folder.trim_start_matches('_')))
}

/// Returns the relative paths that a line may import. Each imported name may be a module too.
fn python_paths(line: &str) -> Vec<String> {
    let import = line.trim_start().strip_prefix("from .").and_then(|it| it.split_once(" import "));
    let Some((from, names)) = import else { return Vec::new() };

    let below = from.trim_start_matches('.');
    let path = "../".repeat(from.len() - below.len()) + &below.replace('.', "/");
    names.split(", ").map(|name| format!("{path}/{name}")).chain([path.clone()]).collect()
}

fn node_paths(line: &str) -> Vec<String> {
    let strings = line.split('"').skip(1).step_by(2);
    let relative = strings.filter(|text| text.starts_with('.'));
    relative.filter_map(|text| Some(text.strip_suffix(".js")?.to_owned())).collect()
}

fn resolved(own: &[String], relative: &str) -> Path {
    let mut path = own[..own.len() - 1].to_vec();
    for name in relative.split('/') {
        match name {
            "" | "." => {}
            ".." => drop(path.pop()),
            _ => path.push(name.to_owned()),
        }
    }
    path
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tidy::samples::file;

    /// The files that are reported, out of these below a package's source folder.
    fn reported(texts: &[(&str, &str)]) -> Vec<String> {
        let root = PACKAGES[usize::from(texts[0].0.ends_with(".ts"))].0;
        let files =
            Vec::from_iter(texts.iter().map(|(path, text)| file(&format!("{root}{path}"), text)));
        check(&files).iter().map(|problem| problem.path.replace(root, "")).collect()
    }

    #[test]
    fn a_folder_uses_only_lower_folders() {
        for (import, expected) in [
            ("from .._app.session import Session", 1),
            ("    from .._app import other, session", 1),
            ("from ..testing import Testing", 1),
            ("from .._base.errors import invalid", 0),
        ] {
            let others = ["_app/session.py", "_base/errors.py", "testing.py"].map(|it| (it, ""));
            let found = reported(&[&[("_http/worker.py", import)], &others[..]].concat());
            assert_eq!(found.len(), expected, "{import}");
        }
    }

    #[test]
    fn a_circle_is_found_also_if_it_is_only_for_types() {
        let run = ("app/run.ts", r#"} from "./job.js";"#);
        let job = ("app/job.ts", r#"import type { Run } from "./run.js";"#);

        assert_eq!(reported(&[run, job]), ["app/job.ts", "app/run.ts"]);
        assert_eq!(reported(&[run, ("app/job.ts", "")]), [""; 0]);
    }
}
