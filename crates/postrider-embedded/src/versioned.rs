//! Lists directories whose names contain a version, such as `postgresql-17`.

use std::cmp::Reverse;
use std::path::{Path, PathBuf};

/// Returns the existing directories that match `parent/PREFIX*/sub`, highest version first.
pub(crate) fn versioned(parent: impl AsRef<Path>, prefix: &str, sub: &str) -> Vec<PathBuf> {
    let Ok(entries) = std::fs::read_dir(parent) else {
        return Vec::new();
    };
    let mut found: Vec<_> = entries
        .flatten()
        .filter_map(|entry| {
            let name = entry.file_name().into_string().ok()?;
            let number = version_in(name.strip_prefix(prefix)?);
            Some((number, entry.path().join(sub)))
        })
        .filter(|(_, directory)| directory.is_dir())
        .collect();
    found.sort_by_key(|(number, directory)| (Reverse(*number), directory.clone()));
    found.into_iter().map(|(_, directory)| directory).collect()
}

/// Returns the first number in a name such as "15", "@16" or "9.6", or 0 if there is none.
fn version_in(name: &str) -> u32 {
    let digits: String =
        name.chars().skip_while(|c| !c.is_ascii_digit()).take_while(char::is_ascii_digit).collect();
    digits.parse().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_highest_version_comes_first() {
        let parent =
            std::env::temp_dir().join(format!("postrider-search-{}", crate::random::hex(6)));
        for name in ["9.6", "15", "18", "readme"] {
            std::fs::create_dir_all(parent.join(name).join("bin")).unwrap();
        }
        std::fs::create_dir_all(parent.join("17")).unwrap();
        let names: Vec<_> = versioned(&parent, "", "bin")
            .iter()
            .map(|found| found.strip_prefix(&parent).unwrap().to_owned())
            .collect();
        std::fs::remove_dir_all(&parent).unwrap();
        assert_eq!(names, ["18/bin", "15/bin", "9.6/bin", "readme/bin"].map(PathBuf::from));
    }

    #[test]
    fn numbers_are_found_in_the_names_that_packagers_choose() {
        assert_eq!(version_in("@16"), 16);
        assert_eq!(version_in("14"), 14);
        assert_eq!(version_in("latest"), 0);
    }
}
