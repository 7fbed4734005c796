//! Splits a Rust file into code, strings and comments.
//!
//! It is not a parser: it knows just enough of the language that braces in a string do not count as
//! braces, and words in a comment not as code. Invariant: [`Source::code`] has as many lines as the
//! file, so that line numbers agree.

/// A lexed Rust file.
#[derive(Debug, Default)]
pub(super) struct Source {
    /// The file, with comments and the contents of literals replaced by spaces.
    pub(super) code: String,
    pub(super) strings: Vec<Piece>,
    pub(super) comments: Vec<Piece>,
}

/// A string literal without its quotes, or a comment.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Piece {
    /// The 1-based line on which the piece starts.
    pub(super) line: usize,
    pub(super) text: String,
}

impl Source {
    /// Lexes a file. An unterminated literal extends to the end of the file.
    pub(super) fn of(text: &str) -> Self {
        let chars: Vec<char> = text.chars().collect();
        let mut lexer = Lexer { rest: &chars, line: 1, source: Self::default() };
        while !lexer.rest.is_empty() {
            lexer.step();
        }
        lexer.source
    }
}

struct Lexer<'a> {
    rest: &'a [char],
    line: usize,
    source: Source,
}

impl Lexer<'_> {
    /// Consumes the next piece of any kind.
    fn step(&mut self) {
        match self.rest {
            ['/', '/', ..] => self.comment(line_comment(self.rest)),
            ['/', '*', ..] => self.comment(block_comment(self.rest)),
            ['"', ..] => self.string(1, quoted(&self.rest[1..], '"'), 1),
            ['\'', '\\', ..] => self.hide(2 + quoted(&self.rest[1..], '\'')),
            ['\'', _, '\'', ..] => self.hide(3),
            [first, ..] if first.is_alphanumeric() || *first == '_' => self.word(),
            _ => self.keep(1),
        }
    }

    /// Consumes a word, and the following raw string if the word is its prefix.
    fn word(&mut self) {
        let is_word = |c: &&char| c.is_alphanumeric() || **c == '_';
        let length = self.rest.iter().take_while(is_word).count();
        let word: String = self.rest[..length].iter().collect();
        self.keep(length);
        let hashes = self.rest.iter().take_while(|c| **c == '#').count();
        if matches!(word.as_str(), "r" | "br" | "cr") && self.rest.get(hashes) == Some(&'"') {
            let inside = raw(&self.rest[hashes + 1..], hashes);
            self.string(hashes + 1, inside, hashes + 1);
        }
    }

    /// Consumes a string literal, given the lengths of its delimiters and contents.
    fn string(&mut self, opening: usize, inside: usize, closing: usize) {
        self.keep(opening);
        let text = self.rest[..inside].iter().collect();
        self.source.strings.push(Piece { line: self.line, text });
        self.hide(inside);
        self.keep(closing.min(self.rest.len()));
    }

    fn comment(&mut self, length: usize) {
        let text = self.rest[..length].iter().collect();
        self.source.comments.push(Piece { line: self.line, text });
        self.hide(length);
    }

    /// Advances, copying the characters to the code.
    fn keep(&mut self, length: usize) {
        self.advance(length, |c| c);
    }

    /// Advances, leaving spaces in the code.
    fn hide(&mut self, length: usize) {
        self.advance(length.min(self.rest.len()), |c| if c == '\n' { c } else { ' ' });
    }

    fn advance(&mut self, length: usize, shown: impl Fn(char) -> char) {
        let (taken, rest) = self.rest.split_at(length);
        self.line += taken.iter().filter(|c| **c == '\n').count();
        self.source.code.extend(taken.iter().map(|c| shown(*c)));
        self.rest = rest;
    }
}

/// Returns the length of a comment up to the end of the line.
fn line_comment(text: &[char]) -> usize {
    text.iter().take_while(|c| **c != '\n').count()
}

/// Returns the length of a block comment, which may contain others.
fn block_comment(text: &[char]) -> usize {
    let mut at = 0;
    let mut depth = 0;
    while at < text.len() {
        match text[at..] {
            ['/', '*', ..] => {
                at += 2;
                depth += 1;
            }
            ['*', '/', ..] => {
                at += 2;
                depth -= 1;
            }
            _ => at += 1,
        }
        if depth == 0 {
            break;
        }
    }
    at.min(text.len())
}

/// Returns the length of a literal's contents. `text` starts after the opening quote.
fn quoted(text: &[char], quote: char) -> usize {
    let mut at = 0;
    while at < text.len() && text[at] != quote {
        at += if text[at] == '\\' { 2 } else { 1 };
    }
    at.min(text.len())
}

/// Returns the length of a raw string's contents, which end at a quote and `hashes` hashes.
fn raw(text: &[char], hashes: usize) -> usize {
    let is_end = |at: &usize| {
        text[*at] == '"' && text[at + 1..].iter().take_while(|c| **c == '#').count() >= hashes
    };
    (0..text.len()).find(is_end).unwrap_or(text.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn strings(text: &str) -> Vec<String> {
        Source::of(text).strings.into_iter().map(|piece| piece.text).collect()
    }

    #[test]
    fn strings_of_all_kinds_are_found() {
        assert_eq!(strings(r#"f("a", b"b\"c", c"d")"#), ["a", r#"b\"c"#, "d"]);
        assert_eq!(strings("r\"a\\\" + r#\"b\"c\"# + br##\"d\"#e\"##"), ["a\\", "b\"c", "d\"#e"]);
    }

    #[test]
    fn a_word_ending_in_r_does_not_start_a_raw_string() {
        assert_eq!(strings("for\"a\" r#type"), ["a"]);
    }

    #[test]
    fn characters_strings_and_lifetimes_are_distinguished() {
        let source = Source::of(r#"fn f<'a>(c: &'a str) { ['"', '{', '\'', '\u{7b}', 'b'] }"#);
        assert!(source.strings.is_empty());
        assert_eq!(source.code.matches('{').count(), 1);
        assert_eq!(source.code.matches("'a").count(), 2);
    }

    #[test]
    fn comments_are_found_and_nest() {
        let source = Source::of("a // \"b\"\n/* c /* d */ \" */ e");
        assert!(source.strings.is_empty());
        assert_eq!(source.comments[0], Piece { line: 1, text: "// \"b\"".to_owned() });
        assert_eq!(source.comments[1], Piece { line: 2, text: "/* c /* d */ \" */".to_owned() });
        assert_eq!(source.code.split_whitespace().collect::<String>(), "ae");
    }

    #[test]
    fn lines_keep_their_numbers() {
        let text = "let a = \"1\n2\";\n/* 3\n4 */ let b = \"5\";\n";
        let source = Source::of(text);
        assert_eq!(source.code.lines().count(), text.lines().count());
        assert_eq!(source.strings[1], Piece { line: 4, text: "5".to_owned() });
    }

    #[test]
    fn unterminated_tokens_extend_to_the_end_of_the_file() {
        for text in ["\"abc", "r#\"abc\"", "/* abc", "'\\", "\"a\\", "/*/"] {
            assert_eq!(Source::of(text).code.chars().count(), text.chars().count(), "{text}");
        }
    }
}
