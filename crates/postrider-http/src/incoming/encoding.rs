//! The `Content-Encoding` of a request, and decoding within a limit.

use std::io::{self, Read};

use axum::http::HeaderMap;
use axum::http::header::CONTENT_ENCODING;
use flate2::bufread::{DeflateDecoder, MultiGzDecoder, ZlibDecoder};

use super::buffer;

/// How a body is compressed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Encoding {
    Identity,
    Gzip,
    Deflate,
    /// Another name, or several encodings on top of each other.
    Unknown,
}

impl Encoding {
    pub(super) fn of(headers: &HeaderMap) -> Self {
        let mut found = Self::Identity;
        for value in headers.get_all(CONTENT_ENCODING) {
            let Ok(names) = value.to_str() else { return Self::Unknown };
            for name in names.to_ascii_lowercase().split(',') {
                found = match (name.trim(), found) {
                    // Some HTTP clients put the character set here.
                    ("" | "identity" | "utf-8" | "utf8", _) => found,
                    ("gzip" | "x-gzip", Self::Identity) => Self::Gzip,
                    ("deflate", Self::Identity) => Self::Deflate,
                    _ => return Self::Unknown,
                };
            }
        }
        found
    }

    /// Decompresses a body. Stops and returns `None` once it is longer than `bytes_max`.
    pub(super) fn decode(self, sent: &[u8], bytes_max: usize) -> io::Result<Option<Vec<u8>>> {
        let decoder: Box<dyn Read> = match self {
            Self::Identity => Box::new(sent),
            Self::Gzip => Box::new(MultiGzDecoder::new(sent)),
            Self::Deflate if has_zlib_header(sent) => Box::new(ZlibDecoder::new(sent)),
            // Against the standard, some senders leave out the zlib header.
            Self::Deflate => Box::new(DeflateDecoder::new(sent)),
            Self::Unknown => return Err(io::ErrorKind::Unsupported.into()),
        };

        let mut plain = buffer::for_up_to(bytes_max);
        decoder.take(bytes_max as u64 + 1).read_to_end(&mut plain)?;
        Ok(Some(plain).filter(|plain| plain.len() <= bytes_max))
    }
}

/// Returns whether a body is readable as it is, whatever its header says. Senders name a character
/// set or `none` there, and a proxy may have decompressed the body.
pub(super) fn is_plain_text(sent: &[u8]) -> bool {
    let is_binary = |letter: char| letter.is_ascii_control() && !letter.is_ascii_whitespace();
    str::from_utf8(sent).is_ok_and(|text| !text.contains(is_binary))
}

fn has_zlib_header(sent: &[u8]) -> bool {
    let is_header =
        |header: &[u8; 2]| header[0] & 0x0f == 8 && u16::from_be_bytes(*header).is_multiple_of(31);
    sent.first_chunk().is_some_and(is_header)
}

#[cfg(test)]
mod tests {
    use flate2::Compression;
    use flate2::read::{DeflateEncoder, GzEncoder, ZlibEncoder};

    use super::*;

    #[test]
    fn only_one_known_encoding_is_accepted() {
        for (values, expected) in [
            (&[][..], Encoding::Identity),
            (&["UTF-8"], Encoding::Identity),
            (&["identity, X-Gzip"], Encoding::Gzip),
            (&["deflate"], Encoding::Deflate),
            (&["br"], Encoding::Unknown),
            (&["gzip, gzip"], Encoding::Unknown),
            (&["gzip", "deflate"], Encoding::Unknown),
        ] {
            let headers = values.iter().map(|value| (CONTENT_ENCODING, value.parse().unwrap()));
            assert_eq!(Encoding::of(&headers.collect()), expected, "{values:?}");
        }
    }

    #[test]
    fn decoding_stops_at_the_limit_and_notices_a_cut() {
        let plain = &[b'x'; 1000][..];
        let level = Compression::default();
        let gzip = || GzEncoder::new(&plain[..500], level);
        let encoders: [(Encoding, Box<dyn Read>); 3] = [
            (Encoding::Gzip, Box::new(gzip().chain(gzip()))),
            (Encoding::Deflate, Box::new(ZlibEncoder::new(plain, level))),
            (Encoding::Deflate, Box::new(DeflateEncoder::new(plain, level))),
        ];

        for (encoding, mut encoder) in encoders {
            let mut sent = Vec::new();
            encoder.read_to_end(&mut sent).unwrap();
            assert_eq!(encoding.decode(&sent, 1000).unwrap().as_deref(), Some(plain));
            assert_eq!(encoding.decode(&sent, 999).unwrap(), None);
            assert!(encoding.decode(&sent[..sent.len() - 2], 1000).is_err(), "{encoding:?}");
        }
    }
}
