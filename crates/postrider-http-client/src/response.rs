//! Reads a response, up to a size limit.
//!
//! The body is limited both before and after decompression. One that is interrupted or late is
//! returned as far as it came, because its status is still valid.

use std::io::Read;

use http::{HeaderMap, Response, header};
use http_body_util::BodyExt;
use hyper::body::Incoming;
use tokio::time::{Instant, timeout_at};

/// The maximum number of bytes read from a response body, unless the client sets another limit.
pub const KEPT_BYTES_MAX: usize = 16 * 1024;

/// An HTTP response.
#[derive(Debug, Clone)]
pub struct Answer {
    /// The status code.
    pub status: u16,
    /// The headers.
    pub headers: HeaderMap,
    /// The start of the body, decompressed if it was gzipped.
    pub body: Vec<u8>,
    /// Whether the body is incomplete: it was too long, interrupted, late or unreadable.
    pub is_cut: bool,
}

impl Answer {
    /// Creates the answer for a response of which only the status line could be read.
    pub(crate) fn of_status(status: u16) -> Self {
        Self { status, headers: HeaderMap::new(), body: Vec::new(), is_cut: true }
    }

    /// Reads the body up to the limit or until `end`, and leaves the rest unread.
    pub(crate) async fn read(response: Response<Incoming>, limit: usize, end: Instant) -> Self {
        let (parts, mut incoming) = response.into_parts();
        let mut body = Vec::new();
        let mut is_cut = loop {
            let frame = match timeout_at(end, incoming.frame()).await {
                Ok(Some(Ok(frame))) => frame,
                Ok(None) => break false,
                Ok(Some(Err(_))) | Err(_) => break true,
            };

            let Some(data) = frame.data_ref() else { continue };
            let remaining = limit - body.len();
            body.extend_from_slice(&data[..data.len().min(remaining)]);
            if data.len() > remaining {
                break true;
            }
        };

        let encoding = parts.headers.get(header::CONTENT_ENCODING);
        if encoding.is_some_and(|encoding| encoding.as_bytes().eq_ignore_ascii_case(b"gzip")) {
            (body, is_cut) = decompress(&body, is_cut, limit);
        }
        Self { status: parts.status.as_u16(), headers: parts.headers, body, is_cut }
    }
}

/// Decompresses up to the limit. Returns the input unchanged if it is not gzip.
fn decompress(compressed: &[u8], is_cut: bool, limit: usize) -> (Vec<u8>, bool) {
    let mut body = Vec::new();
    let beyond = (limit as u64).saturating_add(1);
    // On an error, keep the bytes decompressed so far.
    let is_complete =
        flate2::read::GzDecoder::new(compressed).take(beyond).read_to_end(&mut body).is_ok();
    if body.is_empty() && !is_complete {
        return (compressed.to_vec(), is_cut);
    }

    let is_cut = is_cut || !is_complete || body.len() > limit;
    body.truncate(limit);
    (body, is_cut)
}
