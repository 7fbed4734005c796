//! Command output: one JSON document, or human-readable tables.
//!
//! Output is written in one call, and control characters from the database never reach a terminal.

use std::io::{self, IsTerminal as _, Write as _};

/// Escapes untrusted text for display on one terminal line.
pub(super) use postrider::text::for_terminal as safe;
use postrider::text::{json_for_terminal, lines_for_terminal};
use serde::Serialize;
use time::OffsetDateTime;
use time::macros::format_description;

/// The output format.
#[derive(Debug, Clone, Copy)]
pub(super) struct Output {
    /// JSON instead of text.
    pub(super) json: bool,
    /// Whether standard output is a terminal and colours are enabled.
    pub(super) colors: bool,
}

/// The meaning of a piece of text, which determines its colour.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Tone {
    Plain,
    Head,
    Good,
    Busy,
    Bad,
    Faint,
}

impl Tone {
    /// Returns the tone for a state or verdict.
    pub(super) fn of_word(word: &str) -> Self {
        match word {
            "completed" | "fanned_out" | "ok" | "active" | "received" | "slept" | "awake" => {
                Self::Good
            }
            "running" | "retryable" | "failing" | "owed" | "warning" | "retry" | "paused"
            | "retrying" | "in progress" => Self::Busy,
            "unhandled" | "unreachable" | "blocked" | "discarded" | "poisoned" | "problem"
            | "lost" | "failed" | "unserved" => Self::Bad,
            "cancelled" | "skipped" | "scheduled" | "deleted" | "asleep" => Self::Faint,
            _ => Self::Plain,
        }
    }

    /// The allowed escape sequences: reset, followed by one style per tone.
    const CODES: [&'static str; 6] = ["[0m", "[1m", "[32m", "[33m", "[31m", "[2m"];

    fn code(self) -> &'static str {
        let [end, head, good, busy, bad, faint] = Self::CODES;
        match self {
            Self::Plain => end,
            Self::Head => head,
            Self::Good => good,
            Self::Busy => busy,
            Self::Bad => bad,
            Self::Faint => faint,
        }
    }
}

impl Output {
    /// Prints `value` as JSON, or as the text that `human` returns.
    pub(super) fn print<T: Serialize + ?Sized>(
        self,
        value: &T,
        human: impl FnOnce(&T) -> String,
    ) -> io::Result<()> {
        write(if self.json {
            json_for_terminal(&serde_json::to_string_pretty(value).map_err(io::Error::other)?)
        } else {
            self.sanitize(&human(value))
        })
    }

    /// Prints SQL, verbatim if the output is a file or a pipe.
    pub(super) fn print_sql(self, sql: &str) -> io::Result<()> {
        if self.json || io::stdout().is_terminal() {
            self.print(sql, str::to_owned)
        } else {
            write(sql.to_owned())
        }
    }

    /// Escapes all terminal control sequences except those that [`Output::paint`] produces.
    fn sanitize(self, text: &str) -> String {
        let mut pieces = text.split('\x1b');
        let mut shown = lines_for_terminal(pieces.next().unwrap_or_default());
        for piece in pieces {
            let ours = Tone::CODES.iter().find(|code| self.colors && piece.starts_with(**code));
            let rest = match ours {
                Some(code) => {
                    shown.push('\x1b');
                    shown.push_str(code);
                    &piece[code.len()..]
                }
                None => {
                    shown.push_str("\\u{1b}");
                    piece
                }
            };
            shown.push_str(&lines_for_terminal(rest));
        }
        shown
    }

    /// Colours `text` if colours are enabled.
    pub(super) fn paint(self, tone: Tone, text: &str) -> String {
        if !self.colors || tone == Tone::Plain || text.is_empty() {
            return text.to_owned();
        }
        format!("\x1b{}{text}\x1b{}", tone.code(), Tone::Plain.code())
    }

    /// Colours a state or verdict.
    pub(super) fn word(self, word: &str) -> String {
        self.paint(Tone::of_word(word), word)
    }

    /// Formats `name  value` lines, omitting empty values. A value's further lines are indented.
    pub(super) fn fields(self, fields: &[(&str, String)]) -> String {
        let shown: Vec<_> = fields.iter().filter(|(_, value)| !value.is_empty()).collect();
        let width = shown.iter().map(|(name, _)| name.len()).max().unwrap_or(0);
        let line = |(name, value): &&(&str, String)| {
            let padded = format!("{name:<width$}");
            let value = value.replace('\n', &format!("\n{:width$}  ", ""));
            format!("{}  {value}\n", self.paint(Tone::Faint, &padded))
        };
        shown.iter().map(line).collect()
    }
}

/// Writes `text` in one call, ending it with a newline.
fn write(mut text: String) -> io::Result<()> {
    if !text.ends_with('\n') {
        text.push('\n');
    }

    let mut out = io::stdout().lock();
    out.write_all(text.as_bytes())?;
    out.flush()
}

/// A table with aligned columns.
#[derive(Debug)]
pub(super) struct Table {
    output: Output,
    head: Vec<&'static str>,
    rows: Vec<Vec<String>>,
}

impl Table {
    pub(super) fn new(output: Output, head: &[&'static str]) -> Self {
        Self { output, head: head.to_vec(), rows: Vec::new() }
    }

    /// Adds a row; its cells are made safe for a terminal.
    pub(super) fn row(&mut self, cells: impl IntoIterator<Item = String>) {
        self.rows.push(cells.into_iter().map(|cell| safe(&cell)).collect());
    }

    /// Shortens the last column to fit a terminal. Files and pipes get the whole text.
    pub(super) fn fit_terminal(self) -> Self {
        match terminal_size::terminal_size_of(io::stdout()) {
            Some((columns, _)) => self.fit(columns.0.into()),
            None => self,
        }
    }

    /// Shortens the last column to fit `columns`, but keeps enough of it to be useful.
    fn fit(mut self, columns: usize) -> Self {
        const KEPT_MIN: usize = 60;
        let last = self.head.len().saturating_sub(1);

        let widths = (0..last).filter_map(|column| {
            let cells = self.rows.iter().filter_map(|row| row.get(column));
            let widest = cells.map(|cell| width(cell)).max()?;
            (widest > 0).then(|| widest.max(self.head[column].len()) + 2)
        });

        let room = columns.saturating_sub(widths.sum()).max(KEPT_MIN);
        for cell in self.rows.iter_mut().filter_map(|row| row.get_mut(last)) {
            *cell = short(cell, room);
        }
        self
    }

    /// Renders the table, or `empty` if it has no rows. Empty columns are omitted.
    pub(super) fn render(self, empty: &str) -> String {
        if self.rows.is_empty() {
            return format!("{empty}\n");
        }

        let cell = |row: &Vec<String>, column: usize| row.get(column).cloned().unwrap_or_default();
        let shown: Vec<(usize, usize)> = (0..self.head.len())
            .filter_map(|column| {
                let widest = self.rows.iter().map(|row| width(&cell(row, column))).max()?;
                (widest > 0).then(|| (column, widest.max(self.head[column].len())))
            })
            .collect();

        let mut text = self.line(&shown, &|column| (self.head[column].to_owned(), Tone::Head));
        for row in &self.rows {
            text.push_str(&self.line(&shown, &|column| {
                let content = cell(row, column);
                let tone = match self.head[column] {
                    "STATE" | "OUTCOME" => Tone::of_word(&content),
                    _ => Tone::Plain,
                };
                (content, tone)
            }));
        }
        text
    }

    /// Renders one line. `shown` has the index and the width of each column to print.
    fn line(&self, shown: &[(usize, usize)], cells: &dyn Fn(usize) -> (String, Tone)) -> String {
        let mut text = String::new();
        for (index, (column, column_width)) in shown.iter().enumerate() {
            let (content, tone) = cells(*column);
            let gap = column_width.saturating_sub(width(&content));
            text.push_str(&self.output.paint(tone, &content));
            if index + 1 < shown.len() {
                text.push_str(&" ".repeat(gap + 2));
            }
        }

        text.truncate(text.trim_end().len());
        text.push('\n');
        text
    }
}

/// Estimates the display width. Wide characters are undercounted, which only affects alignment.
fn width(text: &str) -> usize {
    text.chars().count()
}

/// Formats a count with its noun, such as `1 job` or `2 jobs`.
pub(super) fn counted(count: impl std::fmt::Display, noun: &str) -> String {
    match count.to_string().as_str() {
        "1" => format!("1 {noun}"),
        count => format!("{count} {noun}s"),
    }
}

/// Joins the first few names and counts the rest.
pub(super) fn name_list(names: &[String]) -> String {
    const SHOWN: usize = 20;
    match names.len().checked_sub(SHOWN).filter(|more| *more > 0) {
        Some(more) => format!("{} and {more} more", names[..SHOWN].join(", ")),
        None => names.join(", "),
    }
}

/// Truncates `text` to `columns`, ending it with an ellipsis if it was cut.
pub(super) fn short(text: &str, columns: usize) -> String {
    if text.chars().count() <= columns {
        return text.to_owned();
    }
    let kept: String = text.chars().take(columns.saturating_sub(1)).collect();
    format!("{kept}…")
}

/// Returns the first line of an error, truncated to `columns`. The rest is its stack.
pub(super) fn error_line(error: &str, columns: usize) -> String {
    short(error.trim_start().lines().next().unwrap_or_default(), columns)
}

/// Escapes an error for a field, in which it keeps its lines.
pub(super) fn error_lines(error: Option<&str>) -> String {
    lines_for_terminal(error.unwrap_or_default().trim())
}

/// Formats a timestamp in UTC, to the second.
pub(super) fn time(at: OffsetDateTime) -> String {
    let format = format_description!("[year]-[month]-[day] [hour]:[minute]:[second]Z");
    at.to_offset(time::UtcOffset::UTC).format(&format).unwrap_or_else(|_| at.to_string())
}

/// Formats a timestamp without rounding it, as the argument of a command.
pub(super) fn exact_time(at: OffsetDateTime) -> String {
    let format = time::format_description::well_known::Rfc3339;
    at.to_offset(time::UtcOffset::UTC).format(&format).unwrap_or_else(|_| at.to_string())
}

/// Formats a timestamp, or returns an empty string for `None`.
pub(super) fn time_or_none(at: Option<OffsetDateTime>) -> String {
    at.map(time).unwrap_or_default()
}

/// Formats a duration given in milliseconds.
pub(super) fn span(ms: i64) -> String {
    let seconds = ms / 1000;
    match seconds {
        i64::MIN..1 => format!("{ms}ms"),
        1..60 => format!("{seconds}s"),
        60..3_600 => format!("{}m {}s", seconds / 60, seconds % 60),
        3_600..86_400 => format!("{}h {}m", seconds / 3_600, seconds % 3_600 / 60),
        _ => format!("{}d {}h", seconds / 86_400, seconds % 86_400 / 3_600),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PLAIN: Output = Output { json: false, colors: false };

    #[test]
    fn columns_are_aligned_and_empty_ones_left_out() {
        let mut table = Table::new(PLAIN, &["NAME", "TENANT", "STATE"]);
        table.row(["a".into(), String::new(), "owed".into()]);
        table.row(["longer".into(), String::new(), "skipped".into()]);
        assert_eq!(table.render("none"), "NAME    STATE\na       owed\nlonger  skipped\n");
        assert_eq!(Table::new(PLAIN, &["NAME"]).render("nothing"), "nothing\n");
    }

    #[test]
    fn the_last_column_gets_the_rest_of_the_terminal() {
        for (columns, expected) in [(20, 64), (150, 150), (500, 304)] {
            let mut table = Table::new(PLAIN, &["ID", "TENANT", "ERROR"]);
            table.row(["1".into(), String::new(), "x".repeat(300)]);
            assert_eq!(table.fit(columns).render("").lines().map(width).max(), Some(expected));
        }
    }

    #[test]
    fn only_our_own_colours_reach_a_terminal() {
        let text = "\x1b[32mok\x1b[0m\n\x1b[2J\u{9b}31m";
        let colored = Output { json: false, colors: true };
        assert_eq!(colored.sanitize(text), "\x1b[32mok\x1b[0m\n\\u{1b}[2J\\u{9b}31m");
        assert_eq!(PLAIN.sanitize("\x1b[32m"), "\\u{1b}[32m");
    }

    #[test]
    fn long_name_lists_are_truncated() {
        let names: Vec<String> = (0..10_000).map(|number| format!("t{number}")).collect();
        assert!(name_list(&names).ends_with("t19 and 9980 more"));
        assert_eq!(name_list(&names[..2]), "t0, t1");
    }

    #[test]
    fn colours_surround_the_word_and_not_the_padding() {
        let output = Output { json: false, colors: true };
        let mut table = Table::new(output, &["STATE", "N"]);
        table.row(["ok".into(), "1".into()]);
        assert!(table.render("").contains("\x1b[32mok\x1b[0m     1"));
    }
}
