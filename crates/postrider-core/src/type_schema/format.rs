//! The keyword `format`: regular expressions for the formats that the standard defines.
//!
//! A standard format that no regular expression can validate is `Format::Unchecked`. Unknown
//! formats are annotations.

/// How a format is validated.
pub(super) enum Format {
    /// Strings must match this regular expression.
    Pattern(String),
    /// Numbers must be in this inclusive range.
    Range(i64, i64),
    /// A standard format that cannot be checked.
    Unchecked,
    /// An annotation.
    Annotation,
}

/// A valid calendar date, including leap days.
const DATE: &str = "([0-9]{4}-((0[13578]|1[02])-(0[1-9]|[12][0-9]|3[01])\
    |(0[469]|11)-(0[1-9]|[12][0-9]|30)|02-(0[1-9]|1[0-9]|2[0-8]))\
    |([0-9]{2}(0[48]|[2468][048]|[13579][26])|([02468][048]|[13579][26])00)-02-29)";
const TIME: &str = "([01][0-9]|2[0-3]):[0-5][0-9]:([0-5][0-9]|60)([.][0-9]+)?\
    ([Zz]|[+-]([01][0-9]|2[0-3]):[0-5][0-9])";
const LABEL: &str = "[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?";
const MAILBOX: &str = "([A-Za-z0-9!#$%&'*+/=?^_`{|}~-]+([.][A-Za-z0-9!#$%&'*+/=?^_`{|}~-]+)*\
    |\"([^\"\\\\]|\\\\.)*\")";
/// Any number of literal or percent-encoded URI characters.
const URI_PART: &str = "([A-Za-z0-9._~:/?@!$&'()*+,;=-]|\\[|\\]|%[0-9A-Fa-f]{2})*";
const POINTER: &str = "(/([^~/]|~[01])*)*";
const DURATION: &str = "P([0-9]+W|([0-9]+Y([0-9]+M([0-9]+D)?)?|[0-9]+M([0-9]+D)?|[0-9]+D)\
    (T_)?|T_)";
const CLOCK: &str = "([0-9]+H([0-9]+M([0-9]+S)?)?|[0-9]+M([0-9]+S)?|[0-9]+S)";
const BYTE: &str = "(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])";

/// Looks up a format by name.
pub(super) fn look_up(name: &str) -> Format {
    let host = format!("{LABEL}([.]{LABEL})*");
    let pattern = match name {
        "date" => DATE.to_owned(),
        "time" => TIME.to_owned(),
        "date-time" => format!("{DATE}[Tt]{TIME}"),
        "duration" => DURATION.replace("T_", &format!("T{CLOCK}")),
        "email" => format!("{MAILBOX}@({host}|\\[[^]]+\\])"),
        "hostname" => host,
        "ipv4" => ipv4(),
        "ipv6" => ipv6(),
        "uuid" => "[0-9A-Fa-f]{8}(-[0-9A-Fa-f]{4}){3}-[0-9A-Fa-f]{12}".to_owned(),
        "uri" => format!("[A-Za-z][A-Za-z0-9+.-]*:{URI_PART}(#{URI_PART})?"),
        "uri-reference" => format!("{URI_PART}(#{URI_PART})?"),
        "json-pointer" => POINTER.to_owned(),
        "relative-json-pointer" => format!("(0|[1-9][0-9]*)(#|{POINTER})"),
        // OpenAPI formats that narrow their type.
        "int32" => return Format::Range(i32::MIN.into(), i32::MAX.into()),
        "int64" => return Format::Range(i64::MIN, i64::MAX),
        "idn-email" | "idn-hostname" | "iri" | "iri-reference" | "uri-template" | "regex" => {
            return Format::Unchecked;
        }
        _ => return Format::Annotation,
    };

    Format::Pattern(format!("^({pattern})$"))
}

fn ipv4() -> String {
    format!("({BYTE}[.]){{3}}{BYTE}")
}

/// Eight groups, or fewer around one `::`; an IPv4 address may stand for the last two.
fn ipv6() -> String {
    let group = "[0-9A-Fa-f]{1,4}";
    let last = ipv4();
    let mut forms = vec![format!("({group}:){{7}}{group}"), format!("({group}:){{6}}{last}")];
    for left in 0..=7_usize {
        let left_groups = if left == 0 { ":".to_owned() } else { format!("({group}:){{{left}}}") };
        // The number of groups that fit to the right of the `::`.
        let right = match 7 - left {
            0 => String::new(),
            1 => format!("({group})?"),
            room => {
                format!("(({group}:){{0,{}}}{group}|({group}:){{0,{}}}{last})?", room - 1, room - 2)
            }
        };
        forms.push(format!("{left_groups}:{right}"));
    }
    forms.join("|")
}
