//! Counts statements in the bytes that PostgreSQL sends on one connection.

/// The messages that end a statement: `CommandComplete`, `ErrorResponse`, `EmptyQueryResponse`, and
/// `PortalSuspended`, which a driver gets that asks only for the first row.
const ENDINGS: &[u8] = b"CEIs";
/// The server refuses encryption with this single byte, before its first message.
const NO_ENCRYPTION: u8 = b'N';
/// The length of a message includes the bytes that state it.
const LENGTH_BYTES: usize = 4;

#[derive(Default)]
pub struct StatementCounter {
    has_seen_message: bool,
    /// The type and length of the next message, as far as they have arrived.
    header: Vec<u8>,
    body_bytes_left: usize,
}

impl StatementCounter {
    /// Reads the server's next bytes, and returns how many statements they end.
    pub fn count(&mut self, bytes: &[u8]) -> u32 {
        let mut statements = 0;
        for &byte in bytes {
            if self.body_bytes_left > 0 {
                self.body_bytes_left -= 1;
            } else if self.has_seen_message || byte != NO_ENCRYPTION {
                self.has_seen_message = true;
                self.header.push(byte);
            }

            if let Some(&[kind, ref length @ ..]) = self.header.first_chunk::<5>() {
                statements += u32::from(ENDINGS.contains(&kind));
                let length = u32::from_be_bytes(*length) as usize;
                self.body_bytes_left = length.saturating_sub(LENGTH_BYTES);
                self.header.clear();
            }
        }
        statements
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_statement_counts_once_wherever_the_bytes_are_split() {
        let messages = [
            (b'R', "\0\0\0\0"),
            (b'C', "BEGIN"),
            (b'N', "a notice"),
            (b'D', "C\0\0\0\x04"),
            (b's', ""),
            (b'E', "an error"),
            (b'A', "a notification"),
            (b'I', ""),
            (b'Z', "I"),
        ];
        for mut bytes in [vec![], vec![NO_ENCRYPTION]] {
            for (kind, body) in messages {
                bytes.push(kind);
                bytes.extend((body.len() as u32 + 4).to_be_bytes());
                bytes.extend(body.bytes());
            }

            for size in 1..=bytes.len() {
                let mut counter = StatementCounter::default();
                assert_eq!(bytes.chunks(size).map(|chunk| counter.count(chunk)).sum::<u32>(), 4);
            }
        }
    }
}
