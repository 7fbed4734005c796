//! From bytes to text: UTF-8, UTF-16 and UTF-32, with or without a byte-order mark.
//!
//! Every line end becomes `\n`. Code pages are rejected, because the bytes do not say which one was
//! used. Errors never quote the input, which may be a secret.

use std::io::{self, Read};

use super::{InputError, Position};

/// The largest text that is read whole: as large as a payload can be configured to be.
const BYTES_MAX: u64 = 64 * 1024 * 1024;
/// How many bytes it takes to recognize an encoding.
const SIGNATURE_BYTES: usize = 4;

const CODE_PAGE: &str = "the text is not UTF-8, probably a Windows code page (ANSI) or Latin-1; \
    save it as UTF-8";
const CUT_OFF: &str = "the text ends in the middle of a character: it is cut off, or not in one \
    encoding; save it as UTF-8";
const DAMAGED: &str = "the text starts as UTF-16 or UTF-32 but has an invalid character; save it \
    as UTF-8";
const NUL: &str = "the text contains a NUL byte: it is binary, or UTF-16 was appended to it; save \
    it as UTF-8";

/// Decodes a whole text.
///
/// ```
/// # use postrider_core::input;
/// assert_eq!(input::decode(b"\xff\xfeo\0k\0\r\0\n\0")?, "ok\n");
/// # Ok::<(), postrider_core::input::InputError>(())
/// ```
///
/// # Errors
/// [`InputError`] with the position of the first byte that is not Unicode text.
pub fn decode(bytes: &[u8]) -> Result<String, InputError> {
    let mut text = String::with_capacity(bytes.len());
    Decoder::default().push(bytes, true, &mut text)?;
    Ok(text)
}

/// Reads and decodes up to 64 MiB, as in `File::open(path).and_then(input::read)`.
///
/// # Errors
/// The reader's error, [`io::ErrorKind::FileTooLarge`], or [`io::ErrorKind::InvalidData`] with the
/// error of [`decode`].
pub fn read(from: impl Read) -> io::Result<String> {
    let mut from = from.take(BYTES_MAX + 1);
    let mut bytes = Vec::new();
    from.read_to_end(&mut bytes)?;
    if from.limit() == 0 {
        return Err(io::Error::new(io::ErrorKind::FileTooLarge, "it is larger than 64 MiB"));
    }

    decode(&bytes).map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))
}

/// Decodes certificates or keys in PEM format, and removes indentation and blank lines.
///
/// PEM is ASCII, so dropping all other bytes undoes any encoding. Unlike [`decode`], this works for
/// comments in a code page and for bundles that were joined from files of different encodings.
#[must_use]
pub fn decode_pem(bytes: &[u8]) -> String {
    // Allocated once, so that a caller who wipes the text of a key leaves no copy behind.
    let mut pem = String::with_capacity(bytes.len() + 1);
    for line in bytes.split(|byte| matches!(byte, b'\r' | b'\n')) {
        let first = line.iter().position(u8::is_ascii_graphic);
        if let Some((first, last)) = first.zip(line.iter().rposition(u8::is_ascii_graphic)) {
            let ascii = line[first..=last].iter().copied().filter(|byte| (1..128).contains(byte));
            pem.extend(ascii.map(char::from));
            pem.push('\n');
        }
    }
    pem
}

#[derive(Debug, Clone, Copy)]
enum Encoding {
    Utf8,
    Utf16(fn([u8; 2]) -> u16),
    Utf32(fn([u8; 4]) -> u32),
}

impl Encoding {
    /// Recognizes the encoding from the first bytes. Without a byte-order mark, the positions of
    /// the zero bytes decide, because every format that Postrider reads starts with ASCII.
    fn detect(start: &[u8]) -> Result<Self, InputError> {
        let refuse = |problem| Err(InputError::new(problem));
        match start {
            [0x1F, 0x8B, ..] => refuse("this is a gzip file, not text; unpack it first"),
            [b'P', b'K', 3, 4, ..] => refuse("this is a ZIP archive or an Excel file, not text"),
            [b'{', b'\\', b'r', b't', ..] => refuse("this is RTF; save it as plain text"),
            [0xFF, 0xFE, 0, 0, ..] | [1..=0x7F, 0, 0, 0, ..] => Ok(Self::Utf32(u32::from_le_bytes)),
            [0, 0, 0xFE, 0xFF, ..] | [0, 0, 0, 1..=0x7F, ..] => Ok(Self::Utf32(u32::from_be_bytes)),
            [0xFF, 0xFE, ..] | [1..=0x7F, 0, ..] => Ok(Self::Utf16(u16::from_le_bytes)),
            [0xFE, 0xFF, ..] | [0, 1..=0x7F, ..] => Ok(Self::Utf16(u16::from_be_bytes)),
            _ => Ok(Self::Utf8),
        }
    }
}

/// Decodes a stream whose chunks may end anywhere.
#[derive(Debug, Default)]
pub(super) struct Decoder {
    encoding: Option<Encoding>,
    /// The start of a character whose other bytes are still to come.
    pending: Vec<u8>,
    position: Position,
    is_after_cr: bool,
}

impl Decoder {
    /// Appends a chunk to `out`. After an error `out` has all text up to the invalid byte.
    pub(super) fn push(
        &mut self,
        chunk: &[u8],
        is_last: bool,
        out: &mut String,
    ) -> Result<(), InputError> {
        let joined = (!self.pending.is_empty()).then(|| [&self.pending, chunk].concat());
        let bytes = joined.as_deref().unwrap_or(chunk);
        if self.encoding.is_none() && (is_last || bytes.len() >= SIGNATURE_BYTES) {
            self.encoding = Some(Encoding::detect(bytes)?);
        }

        let used = match self.encoding {
            None => 0,
            Some(Encoding::Utf8) => self.utf8(bytes, out)?,
            Some(Encoding::Utf16(unit)) => {
                let mut units = bytes.as_chunks().0;
                // A high surrogate waits for the other half of its pair.
                if units.last().is_some_and(|last| (0xD800..0xDC00).contains(&unit(*last))) {
                    units = &units[..units.len() - 1];
                }
                char::decode_utf16(units.iter().copied().map(unit))
                    .try_for_each(|c| self.character(c.ok(), out))?;
                units.len() * 2
            }
            Some(Encoding::Utf32(unit)) => {
                let units = bytes.as_chunks().0;
                units.iter().try_for_each(|c| self.character(char::from_u32(unit(*c)), out))?;
                units.len() * 4
            }
        };

        self.pending = bytes[used..].to_vec();
        if is_last && !self.pending.is_empty() { self.invalid(CUT_OFF) } else { Ok(()) }
    }

    /// Returns how many bytes were used.
    fn utf8(&mut self, bytes: &[u8], out: &mut String) -> Result<usize, InputError> {
        let Some(chunk) = bytes.utf8_chunks().next() else { return Ok(0) };
        chunk.valid().chars().try_for_each(|c| self.character(Some(c), out))?;
        // Invalid bytes at the very end may be the start of a character.
        if chunk.valid().len() + chunk.invalid().len() < bytes.len() {
            self.invalid(CODE_PAGE)
        } else {
            Ok(chunk.valid().len())
        }
    }

    #[inline]
    fn character(&mut self, c: Option<char>, out: &mut String) -> Result<(), InputError> {
        let is_after_cr = std::mem::replace(&mut self.is_after_cr, c == Some('\r'));
        match c {
            None => return self.invalid(DAMAGED),
            Some('\0') => return self.invalid(NUL),
            // Concatenated files have a byte-order mark at the start of each part.
            Some('\u{FEFF}') if self.position.column == 1 => {}
            Some('\n') if is_after_cr => {}
            Some('\n' | '\r') => {
                out.push('\n');
                self.position = Position { line: self.position.line + 1, column: 1 };
            }
            Some(c) => {
                out.push(c);
                self.position.column += 1;
            }
        }
        Ok(())
    }

    fn invalid<T>(&self, problem: &str) -> Result<T, InputError> {
        Err(InputError::new(problem).at(self.position))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn encodings(text: &str) -> [Vec<u8>; 5] {
        [
            text.into(),
            text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
            text.chars().map(u32::from).flat_map(u32::to_le_bytes).collect(),
            text.chars().map(u32::from).flat_map(u32::to_be_bytes).collect(),
        ]
    }

    #[test]
    fn every_encoding_and_line_end_gives_the_same_text_wherever_chunks_end() {
        let text = "Zoë 😀\n\n\u{10A}\u{D0A} \u{FEFF}\n";
        for (mark, end) in [("", "\n"), ("\u{FEFF}", "\r\n"), ("", "\r"), ("", "\n\u{FEFF}")] {
            for bytes in encodings(&format!("{mark}{}", text.replace('\n', end))) {
                assert_eq!(decode(&bytes).unwrap(), text);
                for size in 1..8 {
                    let mut decoder = Decoder::default();
                    let mut out = String::new();
                    bytes.chunks(size).for_each(|c| decoder.push(c, false, &mut out).unwrap());
                    decoder.push(&[], true, &mut out).unwrap();
                    assert_eq!(out, text, "{bytes:?} in chunks of {size}");
                }
            }
        }

        for short in ["", "1"] {
            assert!(encodings(short).iter().all(|bytes| decode(bytes).unwrap() == short));
        }
    }

    #[test]
    fn other_bytes_are_rejected_with_the_cause_and_the_position() {
        for (bytes, cause, end) in [
            (&b"a\r\nZo\xeb M"[..], "code page", "(line 2, column 3)"),
            (b"caf\xc3", "cut off", "(line 1, column 4)"),
            (b"{}\n{\0}\0", "UTF-16 was appended", "(line 2, column 2)"),
            (b"\xff\xfe\0\xd8a\0", "invalid character", "(line 1, column 1)"),
            (b"\x1f\x8b\x08\0", "gzip", "first"),
            (b"PK\x03\x04", "Excel", "text"),
        ] {
            let message = decode(bytes).unwrap_err().to_string();
            assert!(message.contains(cause) && message.ends_with(end), "{message}");
        }
    }

    #[test]
    fn a_pem_bundle_may_mix_encodings() {
        let bundle = encodings("\u{FEFF}  -----BEGIN X----- \r\nAA==\r\n").concat();
        assert_eq!(decode_pem(&bundle), "-----BEGIN X-----\nAA==\n".repeat(5));
    }

    #[test]
    fn endless_input_is_rejected() {
        assert_eq!(read(io::repeat(b' ')).unwrap_err().kind(), io::ErrorKind::FileTooLarge);
    }
}
