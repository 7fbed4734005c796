//! One parameter of a connection string, as every dialect passes it on.

use percent_encoding::percent_decode_str;

/// A keyword and its value. Values are bytes because a password need not be UTF-8.
pub(crate) type Pair = (String, Vec<u8>);

/// Decodes percent escapes. A `%` that begins no escape stands for itself.
pub(crate) fn decode(text: &str) -> Vec<u8> {
    percent_decode_str(text).collect()
}
