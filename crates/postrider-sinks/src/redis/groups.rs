//! Detects entries that were trimmed before a consumer group read them.
//!
//! Nothing is reported when the count is unknown: before Redis 7, or for a group that was created
//! mid-stream and has not read yet.

use std::collections::HashMap;

use redis::aio::MultiplexedConnection;
use redis::{
    ErrorKind, FromRedisValue, RedisResult, ServerErrorKind, Value, cmd, from_redis_value,
};

type Fields = HashMap<String, Value>;

/// Describes a stream's length and any entries that its groups lost.
pub(super) async fn describe_stream(
    connection: &mut MultiplexedConnection,
    key: &str,
) -> RedisResult<String> {
    let stream: RedisResult<Fields> =
        cmd("XINFO").arg("STREAM").arg(key).query_async(connection).await;
    let stream = match stream {
        Err(error) if error.kind() == ErrorKind::Server(ServerErrorKind::ResponseError) => {
            return Ok(format!(
                "the stream `{key}` does not exist yet; the first event creates it"
            ));
        }
        stream => stream?,
    };

    let groups: Vec<Fields> = cmd("XINFO").arg("GROUPS").arg(key).query_async(connection).await?;
    let length: i64 = field(&stream, "length").unwrap_or(0);
    let mut report = format!("the stream `{key}` has {length} entries");
    for group in &groups {
        let name: String = field(group, "name").unwrap_or_default();
        if let Some(lost @ 1..) = lost(&stream, group) {
            report.push_str(&format!("; {lost} were trimmed before the group `{name}` read them"));
        }
    }
    Ok(report)
}

fn field<T: FromRedisValue>(fields: &Fields, name: &str) -> Option<T> {
    from_redis_value(fields.get(name)?.clone()).ok()
}

/// Counts the entries that were trimmed before the group read them.
fn lost(stream: &Fields, group: &Fields) -> Option<i64> {
    let length: i64 = field(stream, "length")?;
    let added: i64 = field(stream, "entries-added")?;
    let last_read = id(&field::<String>(group, "last-delivered-id")?)?;

    let first: Option<Vec<Value>> = field(stream, "first-entry");
    let first =
        first.and_then(|entry| id(&from_redis_value::<String>(entry.first()?.clone()).ok()?));
    if first.is_some_and(|first| last_read >= first) {
        return Some(0);
    }

    // A group at the start of the stream has no count until its first read.
    let read = if last_read == (0, 0) { 0 } else { field::<i64>(group, "entries-read")? };
    Some(added - length - read)
}

/// Parses an entry id, such as `1766000000000-0`, for comparison.
fn id(text: &str) -> Option<(u64, u64)> {
    let (ms, sequence) = text.split_once('-')?;
    Some((ms.parse().ok()?, sequence.parse().ok()?))
}
