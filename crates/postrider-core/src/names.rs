//! The names of enum variants in SQL, JSON and on the command line.

use crate::Invalid;

/// Names each variant of an enum once, and derives the conversions from that list.
///
/// Generates `as_str` with the given visibility and, for the enum's own crate, `VARIANTS` and
/// `from_name`. With `parsed as "FIELD"` it also implements `FromStr`, which ignores case and
/// reports an [`Invalid`] for that field. A list that omits a variant does not compile.
///
/// This macro is shared by Postrider's crates and is not part of their public interface.
#[doc(hidden)]
#[macro_export]
macro_rules! names {
    ($vis:vis $enum:ident $(parsed as $field:literal)? { $($variant:ident = $name:literal,)+ }) => {
        #[allow(dead_code, reason = "not every enum is listed or parsed")]
        impl $enum {
            /// Every variant.
            pub(crate) const VARIANTS: [Self; [$($name),+].len()] = [$(Self::$variant),+];

            /// Returns the name used in SQL, JSON, metrics and on the command line.
            #[must_use]
            $vis fn as_str(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)+
                }
            }

            /// Returns the variant with this name, ignoring case.
            pub(crate) fn from_name(name: &str) -> Option<Self> {
                Self::VARIANTS.into_iter().find(|known| known.as_str().eq_ignore_ascii_case(name))
            }
        }

        $(impl ::std::str::FromStr for $enum {
            type Err = $crate::Invalid;

            fn from_str(name: &str) -> Result<Self, $crate::Invalid> {
                Self::from_name(name).ok_or_else(|| {
                    $crate::unknown_name($field, name, &Self::VARIANTS.map(Self::as_str))
                })
            }
        })?
    };
}

/// Returns the error for a name that is not among the `known` names.
#[doc(hidden)]
#[must_use]
pub fn unknown_name(field: &'static str, name: &str, known: &[&str]) -> Invalid {
    Invalid::new(field, format!("`{name}` is not one of {}", known.join(", ")))
}

#[cfg(test)]
mod tests {
    use crate::Priority;

    #[test]
    fn names_are_parsed_in_any_case_and_an_error_lists_them() {
        for priority in Priority::VARIANTS {
            assert_eq!(priority.as_str().to_uppercase().parse::<Priority>().unwrap(), priority);
        }
        let error = "top".parse::<Priority>().unwrap_err().to_string();
        assert!(error.ends_with("priority: `top` is not one of high, normal, low, bulk"));
    }
}
