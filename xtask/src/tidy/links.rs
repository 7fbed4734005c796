//! Every link leads to a file and a heading that exist, and every page is in the site's navigation.
//!
//! This covers links in Markdown, and the pages of the manual that any file names, such as a hint
//! in an error. Links to other sites are not followed, so the check needs no network.

use super::{File, Problem};
use crate::markdown::{self, Link};
use crate::site;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The files that a package registry shows, where a relative link leads nowhere.
const PUBLISHED: [&str; 2] = ["clients/node/README.md", "clients/python/README.md"];

/// Checks the text `files`. `paths` lists all files, including images.
pub(super) fn check(files: &[File], paths: &[String]) -> Vec<Problem> {
    let is_markdown = |file: &&File| file.path.ends_with(".md");
    let anchors =
        files.iter().filter(is_markdown).map(|it| (&it.path, markdown::anchors(&it.text)));
    let anchors = BTreeMap::from_iter(anchors);
    let existing = BTreeSet::from_iter(paths.iter().flat_map(|path| Path::new(path).ancestors()));
    let mut problems = navigation(files);
    for file in files.iter().filter(|file| !is_of_release(file)) {
        let links = if is_markdown(&file) { markdown::links(&file.text) } else { Vec::new() };
        let mut named = named_pages(&file.text);
        named.retain(|name| {
            !links.iter().any(|it| (it.at..it.at + it.url.len()).contains(&name.at))
        });
        for link in links.iter().chain(&named) {
            let Some((path, anchor)) = link.target(&file.path) else { continue };
            let is_relative = !link.url.starts_with(['#', '/']) && !link.url.contains("://");
            let message = if !existing.contains(Path::new(&path)) {
                format!("broken link: there is no {path}")
            } else if !anchor.is_empty()
                && anchors.get(&path).is_some_and(|it| !it.contains(anchor))
            {
                format!("broken link: {path} has no heading #{anchor}")
            } else if is_relative && PUBLISHED.contains(&file.path.as_str()) {
                format!(
                    "a registry shows this file: link to {}/blob/main/{path}",
                    markdown::REPOSITORY
                )
            } else {
                continue;
            };
            problems.push(file.problem(file.text[..link.at].matches('\n').count() + 1, message));
        }
    }
    problems
}

/// Returns whether a file must stay as it was released, and so names the pages of its time.
fn is_of_release(file: &File) -> bool {
    let snapshot = file.path.strip_prefix("released/").filter(|path| !path.ends_with(".md"));
    snapshot.is_some_and(|path| path.starts_with(char::is_numeric))
        || file.path.contains("/sql/migrations/")
}

/// Finds the paths of pages in any text. A path with capitals, such as `NAME`, is a pattern.
fn named_pages(text: &str) -> Vec<Link> {
    let found = text.match_indices("docs/").filter_map(|(at, _)| {
        let is_part = |letter: char| letter.is_ascii_alphanumeric() || "/-_.#".contains(letter);
        let path = text[at..].split(|letter| !is_part(letter)).next()?.trim_end_matches('.');
        let is_pattern = path.replace("README", "").contains(char::is_uppercase);
        let before = text[..at].rsplit(char::is_whitespace).next()?;
        let is_foreign = before.contains("://") && !before.contains(markdown::REPOSITORY);
        (path.contains(".md") && !is_pattern && !is_foreign)
            .then(|| Link { at, url: format!("/{path}") })
    });
    found.collect()
}

/// Compares the pages with the site's navigation.
fn navigation(files: &[File]) -> Vec<Problem> {
    let Some(config) = files.iter().find(|file| file.path == site::CONFIG) else {
        return vec![Problem { path: site::CONFIG.into(), line: 0, message: "is missing".into() }];
    };
    let is_page = |path: &&str| path.ends_with(".md") && !path.contains("://");
    let lines = config.text.lines().filter(|line| !line.trim_start().starts_with('#'));
    let listed = BTreeSet::from_iter(lines.flat_map(|line| line.split('"')).filter(is_page));
    let pages = files.iter().filter_map(|file| file.path.strip_prefix("docs/"));
    let pages = BTreeSet::from_iter(pages.filter(is_page));
    let unlisted = pages.difference(&listed).map(|page| format!("add {page} to `nav`"));
    let gone = listed.difference(&pages).map(|page| format!("`nav` has the missing page {page}"));
    unlisted.chain(gone).map(|message| config.problem(0, message)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tidy::samples::{file, messages};

    #[test]
    fn links_anchors_named_pages_and_the_navigation_are_checked() {
        let page = "# The `a_b` page!\n[ok](#the-a_b-page) [ok](../src) `[code](x.md)`\n\
                    [file](x.md) [ok](https://example.com/DOCS/x.md)\n\
                    [anchor](b.md#comment)\n<img src=\"../../src\">\n\n[defined]: y.md";
        let files = [
            (site::CONFIG, "nav = [\"a.md\", \"gone.md\"]\n# \"b.md\""),
            ("DOCS/a.md", page),
            ("DOCS/b.md", "```sh\n# comment\n```"),
            ("src/lib.rs", "See DOCS/a.md. Or DOCS/NAME.md,\nor DOCS/a.md#no and DOCS/c.md."),
            (PUBLISHED[0], "[a](../../DOCS/a.md)\n[b](HOST/DOCS/a.md) [c](HOST/DOCS/d.md)"),
        ];
        // With the real name of the directory, this file would fail the check.
        let host = format!("{}/blob/main", markdown::REPOSITORY);
        let real = |text: &str| text.replace("DOCS", "docs").replace("HOST", &host);
        let files = files.map(|(path, text)| file(&real(path), &real(text)));
        let paths = files.each_ref().map(|file| file.path.clone());
        let expected = [
            "0: add b.md to `nav`",
            "0: `nav` has the missing page gone.md",
            "7: broken link: there is no DOCS/y.md",
            "3: broken link: there is no DOCS/x.md",
            "4: broken link: DOCS/b.md has no heading #comment",
            "5: broken link: there is no ../src",
            "2: broken link: DOCS/a.md has no heading #no",
            "2: broken link: there is no DOCS/c.md",
            "1: a registry shows this file: link to HOST/DOCS/a.md",
            "2: broken link: there is no DOCS/d.md",
        ];
        assert_eq!(messages(&check(&files, &paths)), expected.map(real));
    }
}
