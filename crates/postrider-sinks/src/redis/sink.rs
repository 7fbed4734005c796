//! The Redis sink: one connection, and one pipeline per batch.
//!
//! If the connection breaks, the whole batch is retried, which duplicates entries whose response
//! was lost. A failed connection is never reused. A server that is unreachable or rejects all
//! writes counts as an outage.

use postrider_core::cloudevents::Envelope;
use postrider_core::{
    Answers, BoxFuture, Escape, HandlerError, Invalid, Outcome, Outgoing, Settings, Sink, Template,
};
use redis::{Cmd, RedisError, RedisResult, Value, cmd, pipe};
use tokio::sync::Mutex;

use super::groups;
use super::server::{Connection, Server, describe};

/// The default maximum value size, used if the server does not report its own.
const VALUE_BYTES_MAX: usize = 512 * 1024 * 1024;
/// How long the server waits for its replicas. Other batches on the connection wait meanwhile.
const REPLICAS_WAIT_MS: u64 = 2_000;
const NO_ID: &str = "the server answered without the id of an entry, so it may not be stored";
/// Escapes key separators and the braces of cluster hash tags.
const ESCAPE: Escape =
    Escape { allows: |c| !c.is_control() && !c.is_whitespace() && !".:{}".contains(c), mark: '%' };

/// A sink that appends to a Redis stream.
pub(super) struct Redis {
    server: Server,
    stream: Template,
    length_max: u64,
    replicas_needed: u64,
    envelope: Envelope,
    link: Mutex<Option<Link>>,
}

#[derive(Clone)]
struct Link {
    connection: Connection,
    value_bytes_max: usize,
}

impl Redis {
    pub(super) fn open(settings: &Settings) -> Result<Self, Invalid> {
        Ok(Self {
            server: Server::of(settings)?,
            stream: Template::parse("stream", settings.text("stream"))?,
            length_max: settings.number("length_max"),
            replicas_needed: settings.number("replicas_needed"),
            envelope: Envelope::of(settings)?,
            link: Mutex::new(None),
        })
    }

    /// Returns the connection, opening it if necessary.
    async fn link(&self) -> Result<Link, HandlerError> {
        let mut cached = self.link.lock().await;
        if let Some(link) = &*cached {
            return Ok(link.clone());
        }

        let mut connection = self.server.connect().await?;
        // If CONFIG is unavailable, assume the default; the server still enforces its limit.
        let limit: RedisResult<Vec<String>> = cmd("CONFIG")
            .arg("GET")
            .arg("proto-max-bulk-len")
            .query_async(&mut connection.commands)
            .await;
        if let Err(error) = &limit
            && error.code() == Some("NOAUTH")
        {
            return Err(describe(error).into());
        }

        let limit = limit.ok().and_then(|answer| answer.get(1)?.parse().ok());
        let link = Link { connection, value_bytes_max: limit.unwrap_or(VALUE_BYTES_MAX) };
        *cached = Some(link.clone());
        Ok(link)
    }

    async fn drop_link(&self) {
        *self.link.lock().await = None;
    }

    /// Rejects a cluster, in which the streams of a template belong to different nodes.
    async fn check_cluster(link: &mut Link) -> Result<(), HandlerError> {
        // A server that is not in a cluster refuses this command.
        let info: RedisResult<String> =
            cmd("CLUSTER").arg("INFO").query_async(&mut link.connection.commands).await;
        let info = info.unwrap_or_default();
        match info.lines().find_map(|line| line.strip_prefix("cluster_size:")) {
            None | Some("1") => Ok(()),
            Some(nodes) => Err(format!(
                "the server is in a cluster of {nodes} primaries, and has only some of the \
                 template's streams; use a fixed stream, and connect to its node"
            )
            .into()),
        }
    }

    /// Builds the command that returns how many replicas have all that the connection has written.
    fn wait_for_replicas(&self) -> Cmd {
        let mut wait = cmd("WAIT");
        wait.arg(self.replicas_needed).arg(REPLICAS_WAIT_MS);
        wait
    }

    /// Checks that the reply to [`Self::wait_for_replicas`] counts enough of them.
    fn check_replicas(&self, reply: Option<&RedisResult<Value>>) -> Result<(), String> {
        let needed = self.replicas_needed;
        let problem = match reply {
            _ if needed == 0 => return Ok(()),
            Some(Ok(Value::Int(count))) if u64::try_from(*count).is_ok_and(|n| n >= needed) => {
                return Ok(());
            }
            Some(Ok(Value::Int(count))) => format!("{count} answered in time"),
            Some(Err(error)) => format!("the server refused WAIT: {error}"),
            _ => "the server did not count them".to_owned(),
        };
        Err(format!("too few replicas: `replicas_needed` is {needed}, but {problem}"))
    }

    /// Returns whether an error leaves the sink's other streams usable: the stream's key has
    /// another type, or the user's permissions do not cover it.
    fn concerns_one_stream(&self, error: &RedisError) -> bool {
        match error.code() {
            Some("WRONGTYPE") => true,
            Some("NOPERM") => self.stream.fixed().is_none(),
            _ => false,
        }
    }

    /// Builds an event's XADD command, or explains why it cannot be sent.
    fn entry(&self, outgoing: &Outgoing, value_bytes_max: usize) -> Result<Cmd, String> {
        let message = self.envelope.message(&outgoing.event, outgoing.is_replay);
        if message.body.len() > value_bytes_max {
            let bytes = message.body.len();
            return Err(format!(
                "the payload is {bytes} bytes long; the server's limit is {value_bytes_max}"
            ));
        }

        let mut entry = cmd("XADD");
        entry.arg(self.stream.render(&outgoing.event, ESCAPE));
        if self.length_max > 0 {
            entry.arg("MAXLEN").arg("~").arg(self.length_max);
        }
        entry.arg("*").arg("data").arg(message.body).arg("content-type").arg(message.content_type);

        for (name, value) in message.attributes {
            entry.arg(format!("ce-{name}")).arg(value);
        }
        for (name, value) in message.headers {
            entry.arg(format!("header-{name}")).arg(value);
        }
        Ok(entry)
    }
}

impl Sink for Redis {
    fn deliver<'a>(&'a self, batch: &'a [Outgoing], answers: &'a Answers) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            let Some(mut link) = answers.connected(self.link()).await else { return };

            let mut pipeline = pipe();
            let mut sent = Vec::with_capacity(batch.len());
            for (index, outgoing) in batch.iter().enumerate() {
                match self.entry(outgoing, link.value_bytes_max) {
                    Ok(entry) => {
                        pipeline.add_command(entry);
                        sent.push(index);
                    }
                    Err(problem) => answers.set(index, Outcome::Discard(problem)),
                }
            }
            if sent.is_empty() {
                return;
            }

            if self.replicas_needed > 0 {
                pipeline.add_command(self.wait_for_replicas());
            }

            answers.before_send().await;
            let replies: RedisResult<Vec<RedisResult<Value>>> =
                pipeline.ignore_errors().query_async(&mut link.connection.commands).await;
            let replies = match replies {
                Ok(replies) => replies,
                Err(error) => {
                    self.drop_link().await;
                    answers.lost(&error.to_string(), self.link()).await;
                    return;
                }
            };

            let too_few_replicas = self.check_replicas(replies.get(sent.len())).err();
            let mut outage = None;
            for (index, id) in sent.into_iter().zip(replies) {
                match id {
                    Ok(id) if !is_entry_id(&id) => answers.unreachable(index, NO_ID),
                    Ok(_) if too_few_replicas.is_some() => {}
                    Ok(_) => answers.set(index, Outcome::Done(None)),
                    Err(error) if self.concerns_one_stream(&error) => {
                        let stream = self.stream.render(&batch[index].event, ESCAPE);
                        let error = format!("the stream `{stream}` takes no entry: {error}");
                        answers.unreachable(index, error);
                    }
                    Err(error) if is_outage(&error) => outage = Some(error),
                    Err(error) => answers.set(index, Outcome::Retry(error.to_string())),
                }
            }

            if let Some(error) = outage.as_ref().map(describe).or(too_few_replicas) {
                answers.unreachable_all(error);
                self.drop_link().await;
            }
        })
    }

    fn is_portable(&self) -> bool {
        true
    }

    fn unchecked(&self) -> Option<&'static str> {
        Some("whether the user may add entries")
    }

    fn check(&self) -> BoxFuture<'_, Result<String, HandlerError>> {
        Box::pin(async move {
            let mut link = self.link().await?;
            let found = match self.stream.fixed() {
                Some(stream) => {
                    groups::describe_stream(&mut link.connection.commands, stream).await
                }
                None => cmd("PING").query_async(&mut link.connection.commands).await,
            };
            if found.is_err() {
                self.drop_link().await;
            }

            let found = found?;
            if self.replicas_needed > 0 {
                let wait = self.wait_for_replicas();
                self.check_replicas(Some(&wait.query_async(&mut link.connection.commands).await))?;
            }

            Ok(match self.stream.fixed() {
                Some(_) => found,
                None => {
                    Self::check_cluster(&mut link).await?;
                    format!("Redis responded with {found}")
                }
            })
        })
    }
}

/// Returns whether a reply is the id of an entry, such as `1700000000000-0`.
fn is_entry_id(reply: &Value) -> bool {
    let text = match reply {
        Value::BulkString(bytes) => std::str::from_utf8(bytes).unwrap_or_default(),
        Value::SimpleString(text) => text,
        _ => return false,
    };
    let is_number = |part: &str| part.parse::<u64>().is_ok();
    text.split_once('-').is_some_and(|(time, count)| is_number(time) && is_number(count))
}

/// Returns whether the server rejects all of our writes: after a failover, while loading or running
/// a script, without enough replicas, when out of memory or disk, when another node owns the
/// stream, or when the user lacks permission.
fn is_outage(error: &RedisError) -> bool {
    const CODES: [&str; 12] = [
        "BUSY",
        "CLUSTERDOWN",
        "LOADING",
        "MASTERDOWN",
        "MISCONF",
        "MOVED",
        "NOAUTH",
        "NOPERM",
        "NOREPLICAS",
        "OOM",
        "READONLY",
        "TRYAGAIN",
    ];
    error.code().is_some_and(|code| CODES.contains(&code))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_id_proves_an_entry() {
        let text = |text: &str| Value::BulkString(text.into());
        assert!(is_entry_id(&text("1700000000000-0")));
        for reply in [text(""), text("QUEUED"), text("1-"), Value::Okay, Value::Nil, Value::Int(1)]
        {
            assert!(!is_entry_id(&reply), "{reply:?}");
        }
    }
}
