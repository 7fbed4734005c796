//! Random passwords, ports and directory names, from the operating system's generator.

use std::ops::Range;

/// Returns a random string of `bytes` × 2 hexadecimal digits.
pub(crate) fn hex(bytes: usize) -> String {
    let mut buffer = vec![0; bytes];
    // Without randomness there is no safe password, and nothing a caller could do about it.
    getrandom::fill(&mut buffer).expect("the operating system gives random bytes");
    buffer.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Returns a random number of the range.
pub(crate) fn within(range: Range<u16>) -> u16 {
    let mut two = [0; 2];
    getrandom::fill(&mut two).expect("the operating system gives random bytes");
    range.start + u16::from_ne_bytes(two) % (range.end - range.start)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hex_strings_have_the_requested_length_and_differ() {
        assert_eq!(hex(16).len(), 32);
        assert_ne!(hex(16), hex(16));
    }
}
