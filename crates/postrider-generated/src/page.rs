//! Writes Markdown that reads the same on a code host and on the manual's site.

/// A page of `docs/reference`.
#[derive(Debug)]
pub struct Page(String);

impl Page {
    /// Starts a page. `source` tells a contributor what to edit instead.
    #[must_use]
    pub fn new(title: &str, source: &str) -> Self {
        Self(format!("<!-- Generated from {source}. See CONTRIBUTING.md. -->\n\n# {title}\n"))
    }

    /// Adds a heading, paragraph or list in Markdown, unless it is empty.
    pub fn add(&mut self, markdown: impl AsRef<str>) {
        if !markdown.as_ref().is_empty() {
            self.0 += &format!("\n{}\n", markdown.as_ref());
        }
    }

    /// Adds a code block.
    pub fn block(&mut self, language: &str, text: &str) {
        self.add(format!("```{language}\n{text}\n```"));
    }

    /// Adds a table, unless it has no rows. Columns that are empty throughout are left out.
    pub fn table<const N: usize>(
        &mut self,
        head: [&str; N],
        rows: impl IntoIterator<Item = [String; N]>,
    ) {
        let rows = Vec::from_iter(rows);

        let used = Vec::from_iter((0..N).filter(|&at| rows.iter().any(|row| !row[at].is_empty())));
        let line = |row: &[String; N]| {
            let cells = used.iter().map(|&at| row[at].trim().replace('|', "\\|"));
            format!("| {} |", Vec::from_iter(cells).join(" | "))
        };

        if !used.is_empty() {
            let head = [line(&head.map(str::to_owned)), "|---".repeat(used.len()) + "|"];
            self.add(Vec::from_iter(head.into_iter().chain(rows.iter().map(line))).join("\n"));
        }
    }

    /// Compares the page with its file, as [`assert_current`](crate::assert_current) does.
    #[track_caller]
    pub fn assert_current(&self, path: &str) {
        crate::assert_current(path, &self.0);
    }
}

/// Marks a text as code, unless it is empty.
#[must_use]
pub fn code(text: impl AsRef<str>) -> String {
    if text.as_ref().is_empty() { String::new() } else { format!("`{}`", text.as_ref()) }
}

/// Lists texts as code.
#[must_use]
pub fn codes(texts: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    Vec::from_iter(texts.into_iter().map(code)).join(", ")
}

/// Starts a text with a capital letter.
#[must_use]
pub fn capitalized(text: &str) -> String {
    text.chars().take(1).flat_map(char::to_uppercase).chain(text.chars().skip(1)).collect()
}

/// Turns help text into one line of Markdown. Flags, variables, URLs and globs become code, which
/// also keeps their characters from being read as markup.
#[must_use]
pub fn prose(text: &str) -> String {
    let mut is_in_code = false;
    let words = text.split_whitespace().map(|word| {
        let is_marked = is_in_code || word.contains('`');
        is_in_code ^= word.matches('`').count() % 2 == 1;
        let bare = word.trim_start_matches('(').trim_end_matches(['.', ',', ';', ':', ')']);
        let is_code = bare.starts_with(['-', '@', '#'])
            || bare.contains(['_', '*', '<', '\\'])
            || bare.contains("://");
        if is_code && !is_marked { word.replacen(bare, &code(bare), 1) } else { word.to_owned() }
    });
    Vec::from_iter(words).join(" ")
}

/// Turns help text into Markdown as [`prose`] does, and ends it with a full stop.
#[must_use]
pub fn sentence(text: &str) -> String {
    let text = prose(text);
    if text.is_empty() || text.ends_with(['.', ':', '?']) { text } else { text + "." }
}
