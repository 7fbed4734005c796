//! Derives new inputs from known ones.

const INPUT_BYTES_MAX: usize = 4096;

/// Texts that parsers tend to mishandle, separated by `|`.
const TOKENS: &str = "\0|\t|\n|\r\n| |\"|'|\\|/|://|@|%|%00|%2e|%ff|..|*|{|}|[|]|,|:|=|-|+|é|İ|😀|\
    \u{a0}|\u{feff}|\u{202e}|\\u0000|\\ud800|null|[]|{}|1e999";

/// Numbers at the edges of common ranges.
const NUMBERS: &str = "0|00|-1|1|7|12|23|24|31|59|60|255|256|0000|9999|65536|2147483647|2147483648|\
    4294967296|9223372036854775807|-9223372036854775808|18446744073709551616";

/// A source of mutations that depend only on the seed.
pub(crate) struct Mutator(u64);

impl Mutator {
    pub(crate) fn new(seed: u64) -> Self {
        Self(seed)
    }

    /// Returns a number up to and including `most`, from Knuth's linear congruential generator.
    fn up_to(&mut self, most: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (self.0 >> 33) as usize % (most + 1)
    }

    fn word(&mut self, words: &str) -> Vec<u8> {
        let index = self.up_to(words.matches('|').count());
        words.split('|').nth(index).unwrap_or_default().into()
    }

    pub(crate) fn input(&mut self, corpus: &[Vec<u8>]) -> Vec<u8> {
        let mut input = corpus[self.up_to(corpus.len() - 1)].clone();
        // Mostly few changes, which leave the input valid enough to get far into the parser.
        let most = self.up_to(5);
        for _ in 0..=self.up_to(most) {
            let other = &corpus[self.up_to(corpus.len() - 1)];
            self.change(&mut input, other);
            input.truncate(INPUT_BYTES_MAX);
        }
        input
    }

    fn change(&mut self, input: &mut Vec<u8>, other: &[u8]) {
        let at = self.up_to(input.len());
        let length = input.len();
        let next = length.min(at + 1);
        let end = length.min(at + 1 + self.up_to(11));
        let piece = other[self.up_to(other.len())..].iter().copied().take(1 + self.up_to(23));

        let (range, replacement) = match self.up_to(9) {
            0 => (at..end, Vec::new()),
            1 => (at..length, Vec::new()),
            2 => (at..next, vec![self.up_to(255) as u8]),
            3 => (at..at, vec![b' ' + self.up_to(94) as u8]),
            4 => (at..at, self.word(TOKENS)),
            5 => (at..end, self.word(TOKENS)),
            6 => (at..at, piece.collect()),
            7 => (at..end, piece.collect()),
            8 => (at..at, input[at..end].repeat(1 << self.up_to(8))),
            _ => {
                let start = at + input[at..].iter().position(u8::is_ascii_digit).unwrap_or(0);
                let digits = input[start..].iter().take_while(|byte| byte.is_ascii_digit()).count();
                (start..start + digits, self.word(NUMBERS))
            }
        };
        input.splice(range, replacement);
    }
}
