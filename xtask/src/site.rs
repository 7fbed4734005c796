//! `cargo xtask site`: builds the manual as a site with search, using Zensical.
//!
//! The pages are written for the code host. Zensical works on a copy in `target`, in which the few
//! things that it would read differently are adapted.

use crate::markdown::{self, REPOSITORY};
use crate::process::{announce, command, run as run_command};
use crate::setup::{self, Purpose};
use anyhow::{Context as _, bail};
use pulldown_cmark::{CodeBlockKind, Event, Tag, TagEnd};
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::time::Duration;

/// The navigation and the other settings of the site.
pub(crate) const CONFIG: &str = ".config/site/zensical.toml";
/// The directory with the copy, Zensical's cache, and the site in `html`.
const PROJECT: &str = "target/site";
/// The files from outside `docs`, and their paths in the copy.
const ADDED: [(&str, &str); 3] = [
    (CONFIG, "zensical.toml"),
    (".config/site/site.css", "docs/site.css"),
    ("crates/postrider-panel/assets/icon.svg", "docs/icon.svg"),
];

/// Builds the site, or serves it with `--serve [ADDRESS]`.
///
/// # Errors
///
/// If Zensical cannot be installed, fails, or warns of something in a build.
pub(crate) async fn run(arguments: &[String]) -> anyhow::Result<()> {
    let address = match arguments {
        [] => None,
        [flag] if flag == "--serve" => Some("127.0.0.1:8000"),
        [flag, address] if flag == "--serve" => Some(address.as_str()),
        _ => bail!("usage: cargo xtask site [--serve [HOST:PORT]]"),
    };

    setup::run(Purpose::Site, false).await?;
    copy()?;

    let zensical = |arguments: &[&str]| {
        let mut zensical = command("zensical", arguments);
        zensical.current_dir(PROJECT);
        run_command(zensical)
    };

    let Some(address) = address else {
        zensical(&["build", "--clean", "--strict"]).await?;
        announce(&format!("the site is in {PROJECT}/html"));
        return Ok(());
    };

    tokio::spawn(async {
        loop {
            tokio::time::sleep(Duration::from_secs(1)).await;
            // A file can be missing while an editor saves it.
            copy().unwrap_or_else(|error| eprintln!("{error:#}"));
        }
    });
    zensical(&["serve", "--dev-addr", address]).await
}

/// Brings the copy up to date. Unchanged files are left alone, because each write rebuilds a page.
fn copy() -> anyhow::Result<()> {
    let pages = files_below("docs")?;
    let sources = pages.iter().map(|path| (path.as_str(), path.as_str())).chain(ADDED);
    let sources = BTreeMap::from_iter(sources.map(|(from, to)| (format!("{PROJECT}/{to}"), from)));

    for (to, from) in &sources {
        let mut content = fs::read(from).with_context(|| format!("cannot read {from}"))?;
        if from.ends_with(".md") {
            content = adapt(from, &String::from_utf8_lossy(&content))?.into_bytes();
        }
        if !fs::read(to).is_ok_and(|copied| copied == content) {
            fs::create_dir_all(Path::new(to).with_file_name(""))?;
            fs::write(to, content)?;
        }
    }

    let copied = files_below(&format!("{PROJECT}/docs"))?;
    Ok(copied.iter().filter(|path| !sources.contains_key(*path)).try_for_each(fs::remove_file)?)
}

/// Lists the files below a directory, except hidden ones and those without an extension (scripts).
fn files_below(directory: &str) -> std::io::Result<Vec<String>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(directory)? {
        let path = format!("{directory}/{}", entry?.file_name().display());
        if Path::new(&path).is_dir() {
            files.extend(files_below(&path)?);
        } else if Path::new(&path).extension().is_some() && !path.contains("/.") {
            files.push(path);
        }
    }
    Ok(files)
}

/// Rewrites a page for the site. Links that leave `docs` then lead to the repository.
fn adapt(path: &str, text: &str) -> anyhow::Result<String> {
    // Each change has a position, the text there, and its replacement.
    let mut changes = BTreeMap::new();
    for link in markdown::links(text) {
        if let Some((target, anchor)) = link.target(path)
            && !target.starts_with("docs/")
        {
            let url = format!("{REPOSITORY}/blob/main/{target}#{anchor}");
            changes.insert(link.at, (link.url, url.trim_end_matches('#').to_owned()));
        }
    }

    let mut is_in_table = false;
    for (event, range) in markdown::events(text) {
        let old = &text[range.clone()];
        is_in_table ^= matches!(event, Event::Start(Tag::Table(_)) | Event::End(TagEnd::Table));
        let new = match event {
            // The site would show the backslash.
            Event::Code(_) if is_in_table => old.replace("\\|", "|"),
            Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(info))) => {
                // The site does not support attributes, as in `rust,ignore`.
                let language = info.split([',', ' ']).next().unwrap_or_default();
                if language == "mermaid" {
                    bail!("{path}: Mermaid needs a script from another host; use an SVG image");
                }
                old.replacen(&*info, language, 1)
            }
            _ => continue,
        };
        changes.insert(range.start, (old.to_owned(), new));
    }

    let mut adapted = text.to_owned();
    for (at, (old, new)) in changes.into_iter().rev() {
        if adapted[at..].starts_with(&old) {
            adapted.replace_range(at..at + old.len(), &new);
        }
    }

    Ok(adapted)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_means_on_the_site_what_it_means_on_the_code_host() {
        let page = |root: &str, bar: &str, language: &str| {
            format!(
                "[é]({root}/README.md#a) [`b`]({root}/deploy) [c](start/c.md) `\\|`\n\n\
                 | `a {bar} b` |\n|---|\n\n```{language}\n[d](../d)\n```\n"
            )
        };
        let adapted = adapt("docs/README.md", &page("..", "\\|", "rust,ignore")).unwrap();
        assert_eq!(adapted, page(&format!("{REPOSITORY}/blob/main"), "|", "rust"));
        assert!(adapt("docs/README.md", &page("..", "", "mermaid")).is_err());
    }
}
