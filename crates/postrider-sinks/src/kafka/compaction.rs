//! Finds the compacted topics of a sink, and warns of settings that do not suit them.
//!
//! Compaction keeps only the last record of each key. The brokers report no error if that deletes
//! the record of another tenant, so only a check can show it.

use std::time::{Duration, Instant};

use postrider_core::{Feed, Settings};
use rdkafka::admin::OwnedResourceSpecifier::Topic;
use rdkafka::admin::{AdminOptions, ResourceSpecifier};
use tokio::runtime::Handle;

use super::layout::TOMBSTONES;
use super::record_key::{self, RecordKey};
use super::records::Administrator;

/// The most topics of a template whose settings are read.
const TOPICS_MAX: usize = 2_000;

/// What goes wrong if a topic is compacted.
pub(super) struct Risks {
    /// The topic's template.
    topic: String,
    /// Each continues a sentence that begins "the topic is compacted, and".
    problems: Vec<String>,
}

/// The existing topics of a template, by what is known of their `cleanup.policy`.
#[derive(Default)]
pub(super) struct Policies {
    compacted: Vec<String>,
    unread: Vec<String>,
}

impl Risks {
    /// Returns `None` if compaction would do no harm.
    pub(super) fn of(settings: &Settings, feed: &Feed) -> Option<Self> {
        let topic = settings.text("topic").to_owned();
        if matches!(RecordKey::of(settings), Ok(RecordKey::Absent)) {
            let problem = "refuses records without a key; change `record_key`".to_owned();
            return Some(Self { topic, problems: vec![problem] });
        }

        let key = record_key::text(settings);
        let lacks = |field: &&str| ![&topic, key].iter().any(|text| text.contains(field));
        let mut problems = Vec::new();

        let owners = [(feed.has_databases, "{database}"), (feed.has_tenants, "{tenant}")];
        let missing = owners.iter().filter(|(exist, _)| *exist).map(|(_, field)| *field);
        let missing = Vec::from_iter(missing.filter(lacks));
        if !missing.is_empty() && lacks(&"{id}") {
            let sharers =
                missing.iter().map(|field| format!("{}s", field.trim_matches(['{', '}'])));
            let sharers = Vec::from_iter(sharers).join(" or ");
            problems.push(format!(
                "{sharers} that share a key delete each other's records; \
                 set record_key={}/{key}",
                missing.join("/")
            ));
        }

        if settings.flag(TOMBSTONES.name) {
            problems.extend(feed.tables_without_tombstones.iter().map(|table| {
                format!("keeps the deleted rows of `{table}`; watch that table with --tombstones")
            }));
        }
        (!problems.is_empty()).then_some(Self { topic, problems })
    }

    /// Reads the policies of the topics that the sink may write to. Blocks the thread.
    pub(super) fn read(
        &self,
        admin: &Administrator,
        timeout: Duration,
    ) -> Result<Policies, String> {
        let begin = Instant::now();
        let fixed = Some(self.topic.as_str()).filter(|topic| !topic.contains('{'));
        let metadata = admin.inner().fetch_metadata(fixed, timeout);
        let metadata = metadata.map_err(|error| error.to_string())?;

        let names = metadata.topics().iter().map(|found| found.name().to_owned());
        let mut unread = Vec::from_iter(names.filter(|name| could_name(&self.topic, name)));
        unread.sort_unstable();
        if unread.is_empty() {
            return Ok(Policies::default());
        }
        if unread.len() > TOPICS_MAX {
            return Err(format!("it stands for more than {TOPICS_MAX} topics"));
        }

        let asked = Vec::from_iter(unread.iter().map(|name| ResourceSpecifier::Topic(name)));
        let left = timeout.saturating_sub(begin.elapsed());
        let options = AdminOptions::new().request_timeout(Some(left));
        let described = Handle::current().block_on(admin.describe_configs(&asked, &options));

        let mut compacted = Vec::new();
        for config in described.map_err(|error| error.to_string())?.into_iter().flatten() {
            // The client hides a refusal, and gives that topic no settings.
            let policy = config.get("cleanup.policy").and_then(|entry| entry.value.as_deref());
            let (Topic(name), Some(policy)) = (&config.specifier, policy) else { continue };

            unread.retain(|other| other != name);
            if policy.split(',').any(|word| word.trim() == "compact") {
                compacted.push(name.clone());
            }
        }
        Ok(Policies { compacted, unread })
    }

    /// Returns a warning for each problem of topics that are, or may be, compacted.
    pub(super) fn warnings(&self, policies: Result<Policies, String>) -> Vec<String> {
        let unknown = |topics: String, why: &str| {
            format!("cannot read the `cleanup.policy` of {topics} ({why}). Perhaps it")
        };
        let openings = match policies {
            Ok(Policies { compacted, unread }) => {
                let why = "that needs the permission `DescribeConfigs`";
                [named(&compacted), named(&unread).map(|topics| unknown(topics, why))]
            }
            Err(error) => [None, Some(unknown(format!("the topic `{}`", self.topic), &error))],
        };

        let of_opening = |opening: String| {
            self.problems
                .iter()
                .map(move |problem| format!("{opening} is compacted, and {problem}"))
        };
        openings.into_iter().flatten().flat_map(of_opening).collect()
    }
}

/// Returns the warnings for a sink that sends tombstones, which only a compacted topic needs.
pub(super) fn of_tombstones(settings: &Settings, feed: &Feed) -> Vec<String> {
    let risks = Risks::of(settings, feed).filter(|_| settings.flag(TOMBSTONES.name));
    let problems = risks.into_iter().flat_map(|risks| risks.problems);
    problems.map(|problem| format!("a topic with tombstones is compacted, and {problem}")).collect()
}

/// Names the first of some topics, and counts the others.
fn named(topics: &[String]) -> Option<String> {
    let (first, others) = topics.split_first()?;
    Some(match others.len() {
        0 => format!("the topic `{first}`"),
        count => format!("the topic `{first}` (and {count} more)"),
    })
}

/// Returns whether a template can have `topic` as its result.
fn could_name(template: &str, topic: &str) -> bool {
    let Some((before, rest)) = template.split_once('{') else { return template == topic };
    let after = rest.split_once('}').map_or("", |(_, after)| after);
    let Some(mut rest) = topic.strip_prefix(before) else { return false };

    // Every other piece is the name of a field. The last text must end the topic.
    let mut texts = after.split(['{', '}']).step_by(2).peekable();
    while let Some(text) = texts.next() {
        if texts.peek().is_none() {
            return rest.ends_with(text);
        }
        let Some((_, later)) = rest.split_once(text) else { return false };
        rest = later;
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_template_matches_only_the_topics_that_it_can_name() {
        for (template, topic, expected) in [
            ("orders", "orders", true),
            ("orders", "orders.old", false),
            ("events.{type}", "events.order.placed", true),
            ("events.{type}", "orders", false),
            ("{tenant}.rows.{type}.v1", "acme.rows.a.b.v1", true),
            ("{tenant}.rows.{type}.v1", "acme.rows.a.b.v2", false),
            ("{tenant}.rows.{type}.v1", "acme.logs.a.v1", false),
        ] {
            assert_eq!(could_name(template, topic), expected, "{template} {topic}");
        }
    }
}
