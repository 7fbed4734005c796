//! The demo's output: progress messages above live statistics. A terminal redraws the statistics in
//! place; otherwise they are logged periodically.
//!
//! Everything goes to standard error, so that standard output has only the verdict. No line is
//! wider than the terminal, because redrawing counts lines.

use std::io::{IsTerminal as _, Write as _};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use super::stats::{Stats, plain_line};

/// How often statistics are logged when there is no terminal.
const PLAIN_EVERY: Duration = Duration::from_secs(2);
/// The fallback terminal width.
const WIDTH: usize = 80;

/// A handle to the output. Clones share one screen.
#[derive(Clone)]
pub(super) struct View(Arc<Mutex<Screen>>);

struct Screen {
    is_live: bool,
    has_color: bool,
    /// The statistics lines currently on screen.
    drawn: Vec<String>,
    last_plain: Option<(Instant, String)>,
}

impl View {
    /// Detects the terminal's capabilities from standard error and the environment.
    pub(super) fn new() -> Self {
        let is_dumb = !anstyle_query::term_supports_color();
        let is_live = std::io::stderr().is_terminal() && !is_dumb;
        let no_color = std::env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty());
        let screen = Screen {
            is_live,
            has_color: is_live && !no_color,
            drawn: Vec::new(),
            last_plain: None,
        };
        Self(Arc::new(Mutex::new(screen)))
    }

    /// Prints a message above the statistics.
    pub(super) fn print(&self, sentence: &str) {
        self.with(|screen| {
            screen.erase();
            if screen.is_live {
                eprintln!("{}", wrapped(sentence, width()));
            } else {
                eprintln!("{sentence}");
            }
            screen.redraw();
        });
    }

    /// Updates the statistics.
    pub(super) fn draw(&self, stats: &Stats) {
        self.with(|screen| {
            if screen.is_live {
                let lines = stats.lines(screen.has_color, width());
                screen.erase();
                screen.drawn = lines;
                screen.redraw();
            } else {
                screen.plain(stats);
            }
        });
    }

    /// Leaves the statistics on screen, so that further output appears below them.
    pub(super) fn leave(&self) {
        self.with(|screen| {
            // Redraw to remove any echoed input, such as ^C.
            screen.erase();
            screen.redraw();
            screen.drawn.clear();
        });
    }

    fn with(&self, action: impl FnOnce(&mut Screen)) {
        action(&mut self.0.lock().unwrap_or_else(std::sync::PoisonError::into_inner));
    }
}

impl Screen {
    /// Erases the statistics to make room for a message.
    fn erase(&self) {
        if !self.drawn.is_empty() {
            eprint!("\x1b[{}A\r\x1b[J", self.drawn.len());
        }
    }

    /// Draws the statistics below the latest output.
    fn redraw(&self) {
        if !self.drawn.is_empty() {
            eprintln!("{}", self.drawn.join("\n"));
        }
        let _ = std::io::stderr().flush();
    }

    fn plain(&mut self, stats: &Stats) {
        let line = plain_line(stats);
        let is_due = match &self.last_plain {
            None => true,
            Some((at, last)) => at.elapsed() >= PLAIN_EVERY && *last != line,
        };
        if is_due {
            eprintln!("{line}");
            self.last_plain = Some((Instant::now(), line));
        }
    }
}

fn width() -> usize {
    terminal_size::terminal_size_of(std::io::stderr()).map_or(WIDTH, |(width, _)| width.0.into())
}

/// Word-wraps `text` to `width`.
fn wrapped(text: &str, width: usize) -> String {
    let mut out = String::with_capacity(text.len());
    for (number, line) in text.split('\n').enumerate() {
        if number > 0 {
            out.push('\n');
        }

        let mut column = 0;
        for word in line.split(' ') {
            let long = word.chars().count();
            if column > 0 && column + 1 + long > width {
                out.push_str("\n  ");
                column = 2;
            } else if column > 0 {
                out.push(' ');
                column += 1;
            }
            out.push_str(word);
            column += long;
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sentences_break_between_words() {
        assert_eq!(wrapped("one two three\nfour", 9), "one two\n  three\nfour");
        assert_eq!(wrapped("unbreakable", 4), "unbreakable");
    }
}
