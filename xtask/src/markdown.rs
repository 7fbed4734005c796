//! Finds the links and anchors of Markdown files, as the code host reads them.

use pulldown_cmark::{Event, LinkType, OffsetIter, Options, Parser, Tag, TagEnd};
use std::collections::BTreeSet;

/// The address of the repository on its code host.
pub(crate) const REPOSITORY: &str = env!("CARGO_PKG_REPOSITORY");

/// The destination of a link or an image.
#[derive(Debug)]
pub(crate) struct Link {
    /// Where the destination starts in the text, in bytes.
    pub(crate) at: usize,
    pub(crate) url: String,
}

impl Link {
    /// Returns the path from the root of the repository and the anchor, for a link in the file
    /// `from`. Returns `None` for a link to another site.
    pub(crate) fn target(&self, from: &str) -> Option<(String, &str)> {
        let (path, anchor) = self.url.split_once('#').unwrap_or((&self.url, ""));
        let hosted = |view| path.strip_prefix(&format!("{REPOSITORY}/{view}/main/"));
        let path = match ["blob", "tree", "raw"].into_iter().find_map(hosted) {
            Some(path) => path.to_owned(),
            None if path.contains(':') => return None,
            None if path.is_empty() => from.to_owned(),
            None if path.starts_with('/') => path.to_owned(),
            None => format!("{from}/../{path}"),
        };

        let mut parts = Vec::new();
        for part in path.split('/').filter(|part| !["", "."].contains(part)) {
            if part != ".." || parts.pop_if(|last| *last != "..").is_none() {
                parts.push(part);
            }
        }
        Some((parts.join("/"), anchor))
    }
}

/// Parses a text into events with their positions.
pub(crate) fn events(text: &str) -> OffsetIter<'_> {
    Parser::new_ext(text, Options::ENABLE_TABLES).into_offset_iter()
}

/// Returns the links and images of a text, including those in HTML.
pub(crate) fn links(text: &str) -> Vec<Link> {
    let find = |url: &str, range: std::ops::Range<usize>| {
        let at = range.start + text[range].rfind(url).unwrap_or(0);
        Link { at, url: url.to_owned() }
    };

    let events = events(text);
    let defined = events.reference_definitions().iter();
    let mut links = Vec::from_iter(defined.map(|(_, link)| find(&link.dest, link.span.clone())));

    for (event, range) in events {
        match event {
            Event::Start(
                Tag::Link { link_type: LinkType::Inline | LinkType::Autolink, dest_url, .. }
                | Tag::Image { link_type: LinkType::Inline, dest_url, .. },
            ) => links.push(find(&dest_url, range)),
            Event::Html(html) | Event::InlineHtml(html) => {
                for attribute in [" href=\"", " src=\"", " srcset=\""] {
                    let urls = html.split(attribute).skip(1).filter_map(|it| it.split('"').next());
                    links.extend(urls.map(|url| find(url, range.clone())));
                }
            }
            _ => {}
        }
    }

    links
}

/// Returns the anchors of the headings. The numbered anchors of a repeated heading are left out,
/// because the code host and the site write them differently.
pub(crate) fn anchors(text: &str) -> BTreeSet<String> {
    let mut anchors = BTreeSet::new();
    let mut words = String::new();

    for (event, _) in events(text) {
        match event {
            Event::Start(Tag::Heading { .. }) => words.clear(),
            Event::Text(part) | Event::Code(part) => words += &part,
            Event::End(TagEnd::Heading(_)) => {
                words.retain(|letter| letter.is_alphanumeric() || " -_".contains(letter));
                anchors.insert(words.to_lowercase().replace(' ', "-"));
            }
            _ => {}
        }
    }

    anchors
}
