//! Restores a release's dump as if it had been taken within the last day.
//!
//! Retention, secret expiry and due times depend on the date, so an unmodified dump would behave
//! differently each day. Dates are shifted by whole days, because partitions are daily.

use std::fs::File;
use std::path::PathBuf;
use std::process::Stdio;

use flate2::read::GzDecoder;
use time::{Date, Duration, Month, OffsetDateTime};

/// After a rotation both secrets sign for a day, which may have passed by now.
const BOTH_SIGN: &str =
    "update postrider.endpoint_secret set expires_at = now() + interval '1 week'
    where expires_at is not null;";

/// A file of SQL from `pg_dump`, which may be compressed.
pub(crate) struct Dump {
    pub(crate) file: PathBuf,
    pub(crate) dumped_at: OffsetDateTime,
}

impl Dump {
    /// Restores the dump into an empty database, as if it were `days` days and some hours old.
    pub(crate) async fn restore(&self, url: &str, days: i64) {
        // At least an hour ago, so that retries scheduled within minutes are due.
        let age = OffsetDateTime::now_utc() - Duration::HOUR - self.dumped_at;
        let sql = shifted(&self.read(), age.whole_seconds().div_euclid(86_400) - days) + BOTH_SIGN;

        let mut psql = tokio::process::Command::new(postgres_binary("psql"))
            .args(["--no-psqlrc", "--quiet", "--set=ON_ERROR_STOP=1", "--dbname", url])
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .spawn()
            .unwrap();
        let mut input = psql.stdin.take().unwrap();
        // On failure psql exits early and prints the reason itself.
        let _ = tokio::io::AsyncWriteExt::write_all(&mut input, sql.as_bytes()).await;
        drop(input);
        assert!(psql.wait().await.unwrap().success(), "the dump cannot be restored");
    }

    fn read(&self) -> String {
        let file = File::open(&self.file).unwrap();
        if self.file.extension().is_some_and(|extension| extension == "gz") {
            std::io::read_to_string(GzDecoder::new(file)).unwrap()
        } else {
            std::io::read_to_string(file).unwrap()
        }
    }
}

/// Shifts a dump's dates, partition names and ID timestamps by `days`.
fn shifted(sql: &str, days: i64) -> String {
    let is_word_char = |c: char| c.is_ascii_alphanumeric() || "_-".contains(c);
    let mut result = String::with_capacity(sql.len());
    let mut rest = sql;
    while let Some(start) = rest.find(is_word_char) {
        let (between, word) = rest.split_at(start);
        let (word, after) = word.split_at(word.find(|c| !is_word_char(c)).unwrap_or(word.len()));
        result.push_str(between);
        result.push_str(&shifted_word(word, days).unwrap_or_else(|| word.to_owned()));
        rest = after;
    }
    result + rest
}

/// Shifts the date in `word`, or returns `None` if it contains none.
fn shifted_word(word: &str, days: i64) -> Option<String> {
    if word.len() == 36 && word.as_bytes()[14] == b'7' {
        let time = word[..13].replace('-', "");
        let rest = &word[13..];
        let time = i64::from_str_radix(&time, 16).ok()? + days * 86_400_000;
        let time = format!("{time:012x}");
        return Some(format!("{}-{}{rest}", &time[..8], &time[8..]));
    }
    if let Some((date, rest)) = word.split_at_checked(10)
        && let [year, month, day] = date.split('-').collect::<Vec<_>>()[..]
    {
        let date = date_of(year, month, day)? + Duration::days(days);
        return Some(format!("{date}{rest}"));
    }
    let part = word.split('_').find(|part| part.len() == 8)?;
    let date = date_of(&part[..4], &part[4..6], &part[6..])? + Duration::days(days);
    Some(word.replace(part, &date.to_string().replace('-', "")))
}

/// Parses a date from the data. Dates in function bodies are in other centuries and are ignored.
fn date_of(year: &str, month: &str, day: &str) -> Option<Date> {
    let year = year.parse().ok().filter(|year| (2025..2100).contains(year))?;
    let month = Month::try_from(month.parse::<u8>().ok()?).ok()?;
    Date::from_calendar_date(year, month, day.parse().ok()?).ok()
}

#[test]
fn shifting_a_dump_changes_only_dates_partitions_and_ids() {
    let dump = "event_20261221_pkey '2026-12-31 00:00:00+00' 01a298d4-57fb-7d26-abb4-5848feafa848
        7b0c2b9e-5d1a-4c58-9d0e-3f3a4c1d2e3f date '1970-01-01' 2026-12-21T13:39:42Z 12345678 Grüße";
    let later = "event_20261222_pkey '2027-01-01 00:00:00+00' 01a29dfa-b3fb-7d26-abb4-5848feafa848
        7b0c2b9e-5d1a-4c58-9d0e-3f3a4c1d2e3f date '1970-01-01' 2026-12-22T13:39:42Z 12345678 Grüße";
    assert_eq!(shifted(dump, 1), later);
    assert_eq!(shifted(later, -1), dump);
}

/// Finds a PostgreSQL client binary, preferring the server's directory.
fn postgres_binary(name: &str) -> PathBuf {
    let beside = postrider_embedded::find_binaries().unwrap().directory().join(name);
    if beside.is_file() { beside } else { name.into() }
}
