//! Tells the code of a SQL text from its comments and quoted text.

/// Returns `text` with each byte of its comments and quoted text replaced by a space, so that a
/// search finds only code, at its offset in `text`. The body of a function, in `$$`, is code.
#[must_use]
pub fn code_of(text: &str) -> String {
    let mut code = String::with_capacity(text.len());

    while let Some(next) = text[code.len()..].chars().next() {
        let rest = &text[code.len()..];
        let length = match next {
            '-' if rest.starts_with("--") => Some(rest.find('\n').unwrap_or(rest.len())),
            '/' if rest.starts_with("/*") => rest.find("*/").map(|end| end + 2),
            '\'' | '"' => Some(quoted_length(rest, next, starts_escape_string(&code))),
            '$' => tagged_length(rest),
            _ => None,
        };

        match length {
            Some(length) => code.extend(std::iter::repeat_n(' ', length)),
            None => code.push(next),
        }
    }
    code
}

/// Returns the name at the start of `text`, which is empty if there is none.
pub(crate) fn leading_name(text: &str) -> &str {
    if !text.starts_with(|first: char| first.is_ascii_lowercase()) {
        return "";
    }
    &text[..text.find(|next| !is_in_name(next)).unwrap_or(text.len())]
}

pub(crate) fn is_in_name(character: char) -> bool {
    character.is_ascii_alphanumeric() || character == '_'
}

/// Whether a quote after `code` begins a string like `E'\n'`.
fn starts_escape_string(code: &str) -> bool {
    code.strip_suffix(['E', 'e']).is_some_and(|before| !before.ends_with(is_in_name))
}

/// Returns the length of the quoted text that `text` begins with. A doubled quote needs no care:
/// it ends one such text and begins the next.
fn quoted_length(text: &str, quote: char, has_escapes: bool) -> usize {
    let mut characters = text.char_indices().skip(1);
    while let Some((offset, character)) = characters.next() {
        if character == quote {
            return offset + 1;
        }
        if character == '\\' && has_escapes {
            characters.next();
        }
    }
    text.len()
}

/// Returns the length of a string like `$tag$…$tag$`, if `text` begins with one.
fn tagged_length(text: &str) -> Option<usize> {
    let name = leading_name(&text[1..]);
    let tag = text.get(..name.len() + 2).filter(|tag| !name.is_empty() && tag.ends_with('$'))?;

    Some(text[tag.len()..].find(tag)? + 2 * tag.len())
}
