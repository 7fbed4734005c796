//! The portal's logo.
//!
//! It is a file that this server serves, not a URL: a portal page requests nothing from another
//! site, which could learn its link.

use std::fmt;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::io::Read as _;

use axum::body::Bytes;
use axum::http::header::{CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use axum::response::{IntoResponse, Response};

const BYTES_MAX: usize = 256 * 1024;
/// An SVG file that is opened by itself is a document, and must not run scripts in this origin.
const POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; img-src data:; sandbox";

/// An image in a format that browsers show. Cheap to clone.
#[derive(Clone)]
pub struct Logo {
    bytes: Bytes,
    content_type: &'static str,
    version: u64,
}

impl Logo {
    /// Reads an SVG, PNG, JPEG or WebP file of at most 256 KiB.
    ///
    /// # Errors
    /// A message that says what is wrong with the file.
    pub fn read(path: &str) -> Result<Self, String> {
        if path.contains("://") {
            return Err("expected the path of a file, not a URL; download the image".to_owned());
        }

        let mut bytes = Vec::new();
        std::fs::File::open(path)
            .and_then(|file| file.take(BYTES_MAX as u64 + 1).read_to_end(&mut bytes))
            .map_err(|error| format!("cannot read the file: {error}"))?;
        if bytes.len() > BYTES_MAX {
            return Err("the file is larger than 256 KiB; a height of 64 pixels is enough".into());
        }

        let content_type = content_type(&bytes)
            .ok_or("expected a PNG, JPEG or WebP image, or SVG with `xmlns`")?;

        let mut hasher = DefaultHasher::new();
        bytes.hash(&mut hasher);
        Ok(Self { bytes: bytes.into(), content_type, version: hasher.finish() })
    }

    /// Returns a hash of the image, which gives a new logo a new URL.
    pub fn version(&self) -> u64 {
        self.version
    }
}

fn content_type(bytes: &[u8]) -> Option<&'static str> {
    match bytes {
        [0x89, b'P', b'N', b'G', ..] => Some("image/png"),
        [0xff, 0xd8, 0xff, ..] => Some("image/jpeg"),
        [b'R', b'I', b'F', b'F', _, _, _, _, b'W', b'E', b'B', b'P', ..] => Some("image/webp"),
        _ => {
            let text = String::from_utf8_lossy(bytes);
            let (before, _) = text.split_once("<svg")?;
            let is_svg = !before.contains("<html") && text.contains("www.w3.org/2000/svg");
            is_svg.then_some("image/svg+xml")
        }
    }
}

impl IntoResponse for Logo {
    fn into_response(self) -> Response {
        let headers = [
            (CONTENT_TYPE, self.content_type),
            (CONTENT_SECURITY_POLICY, POLICY),
            (CACHE_CONTROL, "max-age=3600"),
        ];
        (headers, self.bytes).into_response()
    }
}

impl fmt::Debug for Logo {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Logo({}, {} bytes)", self.content_type, self.bytes.len())
    }
}
