//! Parses a row as `test_decoding` prints it: `job: UPDATE: id[bigint]:7 key[text]:'it''s'`.

/// A changed row. Null and unchanged out-of-line values are absent.
#[derive(Debug)]
pub(super) struct Row<'a> {
    pub(super) table: &'a str,
    pub(super) operation: &'a str,
    /// Names and values, whose quotes are still doubled.
    columns: Vec<(&'a str, &'a str)>,
}

impl<'a> Row<'a> {
    /// Parses the text after the schema's name. A quoted value that is cut off is left out.
    pub(super) fn parse(text: &'a str) -> Option<Self> {
        let (table, rest) = text.split_once(": ")?;
        let (operation, mut rest) = rest.split_once(':')?;

        let mut columns = Vec::new();
        while let Some((name, value, after)) = column(rest) {
            // With a full replica identity, the old row comes first.
            if name.starts_with(" new-tuple:") {
                columns.clear();
            }
            let name = name.rsplit(' ').next()?.trim_matches('"');
            columns.extend(value.map(|value| (name, value)));
            rest = after;
        }
        Some(Self { table, operation, columns })
    }

    fn raw(&self, name: &str) -> Option<&'a str> {
        self.columns.iter().find(|column| column.0 == name).map(|column| column.1)
    }

    pub(super) fn text(&self, name: &str) -> Option<String> {
        Some(self.raw(name)?.replace("''", "'"))
    }

    pub(super) fn number(&self, name: &str) -> Option<i64> {
        self.raw(name)?.parse().ok()
    }

    pub(super) fn numbers(&self, name: &str) -> Option<Vec<i64>> {
        self.array(name, 0)
    }

    /// Returns one of the arrays of numbers in a value such as `("{1,2}","{7,8}")`.
    pub(super) fn array(&self, name: &str, index: usize) -> Option<Vec<i64>> {
        let (list, _) = self.raw(name)?.split('{').nth(index + 1)?.split_once('}')?;
        list.split_terminator(',').map(|number| number.parse().ok()).collect()
    }
}

/// Splits off the first column's name and value.
fn column(text: &str) -> Option<(&str, Option<&str>, &str)> {
    let (name, mut rest) = text.split_once('[')?;
    // Skips the quoted schema of the type, whose name may contain anything.
    if let Some(quoted) = rest.strip_prefix('"') {
        rest = until_quote(quoted, '"')?.1;
    }

    let (_, rest) = rest.split_once("]:")?;
    if let Some(quoted) = rest.strip_prefix('\'') {
        let (value, rest) = until_quote(quoted, '\'')?;
        return Some((name, Some(value), rest));
    }

    let (value, rest) = rest.split_at(rest.find(' ').unwrap_or(rest.len()));
    Some((name, (!matches!(value, "null" | "unchanged-toast-datum")).then_some(value), rest))
}

/// Splits at the first quote that is not doubled.
fn until_quote(text: &str, quote: char) -> Option<(&str, &str)> {
    let mut end = text.find(quote)?;
    while text[end + 1..].starts_with(quote) {
        end += 2 + text[end + 2..].find(quote)?;
    }
    Some((&text[..end], &text[end + 1..]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_value_can_pose_as_another_column_and_no_cut_breaks_the_parser() {
        let pieces = ["", "'", "\"", " id[bigint]:9", " new-tuple:", "null", "é\n", "]:"];
        for index in 0..512 {
            let value = [index / 64, index / 8 % 8, index % 8].map(|piece| pieces[piece]).concat();
            let text = format!(
                "job: UPDATE: old-key: id[bigint]:1 gone[bigint]:2 new-tuple: \
                 \"key\"[\"a]:'\"\"\".t]:'{}' gone[bigint]:null \
                 ids[bigint[]]:'{{3,4}}' id[bigint]:7",
                value.replace('\'', "''")
            );

            let row = Row::parse(&text).unwrap();
            assert_eq!((row.table, row.operation), ("job", "UPDATE"));
            assert_eq!(row.text("key"), Some(value));
            assert_eq!((row.number("id"), row.number("gone")), (Some(7), None));
            assert_eq!(row.numbers("ids"), Some(vec![3, 4]));
            for (end, _) in text.char_indices().skip(index % 7).step_by(7) {
                assert_ne!(Row::parse(&text[..end]).and_then(|row| row.number("id")), Some(9));
            }
        }
    }
}
