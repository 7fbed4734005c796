//! The section `endpoints`: who gets webhooks, by a name that only the file knows.
//!
//! How it fails: [`Failure`] for a value that breaks a rule, a URL that may not be called, a
//! variable of the environment that is not set. Invariants: an endpoint that somebody else made is
//! never touched; no secret and no value of a header is shown, except a secret that was just made.

use std::collections::BTreeMap;

use postrider::webhook::{BodyFormat, Endpoint, EndpointSettings, Signing};
use postrider::{Globs, Rate};
use serde::Deserialize;
use serde_json::{Value, json};

use super::file::{File, Section, refused};
use super::instance::Instance;
use super::step::{Change, Step};
use crate::cli::fail::Failure;

pub(super) const SECTION: &str = "endpoints";

/// An endpoint as the file says it.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Declared {
    url: String,
    types: Globs,
    #[serde(default)]
    tenant: String,
    #[serde(default)]
    description: String,
    #[serde(default)]
    subjects: Vec<String>,
    filter: Option<String>,
    #[serde(default)]
    headers: BTreeMap<String, Text>,
    #[serde(default)]
    format: BodyFormat,
    #[serde(default)]
    permanent_statuses: Vec<i16>,
    #[serde(default = "one_at_once")]
    running_max: i32,
    rate: Option<Rate>,
    #[serde(default)]
    signing: Signing,
    /// The secret that a new endpoint signs with. Made here by default.
    secret: Option<FromEnvironment>,
}

fn one_at_once() -> i32 {
    1
}

/// A text that may be too secret for a file.
#[derive(Debug, Clone, Deserialize)]
#[serde(untagged)]
enum Text {
    Plain(String),
    Environment(FromEnvironment),
}

/// The name of a variable that holds a text.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
struct FromEnvironment {
    env: String,
}

impl FromEnvironment {
    fn read(&self) -> Result<String, String> {
        // Quotes stay: they can be part of a header's value.
        let value = std::env::var(&self.env).unwrap_or_default().trim().to_owned();
        match value.is_empty() {
            true => Err(format!("the environment has no {}, or it is empty", self.env)),
            false => Ok(value),
        }
    }
}

impl Text {
    fn read(&self) -> Result<String, String> {
        match self {
            Self::Plain(text) => Ok(text.clone()),
            Self::Environment(variable) => variable.read(),
        }
    }
}

impl Declared {
    fn settings(&self) -> Result<EndpointSettings, String> {
        let headers = self
            .headers
            .iter()
            .map(|(name, text)| text.read().map(|value| (name.to_ascii_lowercase(), value)));
        Ok(EndpointSettings {
            url: self.url.clone(),
            description: self.description.clone(),
            types: self.types.clone(),
            subjects: self.subjects.clone(),
            filter: self.filter.clone(),
            headers: headers.collect::<Result<_, _>>()?,
            format: self.format,
            permanent_statuses: self.permanent_statuses.clone(),
            running_max: self.running_max,
            rate: self.rate,
        })
    }
}

/// An endpoint of the file, beside the one that it made.
struct Compared<'a> {
    name: &'a str,
    declared: &'a Declared,
    /// The secret for a new one.
    secret: Option<String>,
    settings: EndpointSettings,
    now: Option<(Endpoint, EndpointSettings)>,
}

impl Compared<'_> {
    fn step(&self) -> Option<Step> {
        let stands = self.now.as_ref().map(|(_, settings)| settings);
        let then = shown(&self.declared.tenant, self.declared.signing, &self.settings, stands);
        let now = self
            .now
            .as_ref()
            .map(|(endpoint, settings)| shown(&endpoint.tenant, signing(endpoint), settings, None));
        Step::between(SECTION, self.name, now.as_ref(), &then)
    }
}

fn signing(endpoint: &Endpoint) -> Signing {
    if endpoint.public_key.is_some() { Signing::Ed25519 } else { Signing::Hmac }
}

/// Settings for people. Of headers it is told whether they stay as they are, not what they say.
fn shown(
    tenant: &str,
    signing: Signing,
    settings: &EndpointSettings,
    before: Option<&EndpointSettings>,
) -> Value {
    let header = |(name, value): (&String, &String)| {
        let before = before.and_then(|before| before.headers.get(name));
        let stays = before.is_none_or(|before| before == value);
        (name.clone(), Value::from(if stays { "(a value)" } else { "(another value)" }))
    };
    json!({
        "url": settings.url,
        "types": settings.types,
        "tenant": tenant,
        "description": settings.description,
        "subjects": settings.subjects,
        "filter": settings.filter,
        "headers": settings.headers.iter().map(header).collect::<serde_json::Map<_, _>>(),
        "format": settings.format,
        "permanent_statuses": settings.permanent_statuses,
        "running_max": settings.running_max,
        "rate": settings.rate,
        "signing": signing,
    })
}

async fn compared<'a>(
    section: &'a Section<Declared>,
    instance: &Instance,
) -> Result<Vec<Compared<'a>>, Failure> {
    let mut all = Vec::new();
    for (name, declared) in section {
        let refuse = |problem: String| refused(SECTION, name, problem);
        let settings = declared.settings().map_err(refuse)?;
        let settings =
            instance.endpoints.check(&settings).map_err(|error| refuse(error.to_string()))?;
        let made = instance.made(SECTION).find(|made| made.name == *name);
        let now = match made.and_then(|made| made.id) {
            None => None,
            Some(id) => {
                let endpoint = instance.endpoints.get(id).await?;
                if (&endpoint.tenant, signing(&endpoint)) != (&declared.tenant, declared.signing) {
                    let problem = "its tenant and its signing cannot be changed".to_owned();
                    return Err(refuse(problem).hint("give the new endpoint another name"));
                }
                let stands = instance.endpoints.settings(&endpoint).await?;
                Some((endpoint, stands))
            }
        };
        let secret = declared.secret.as_ref().filter(|_| now.is_none());
        let secret = secret.map(FromEnvironment::read).transpose().map_err(refuse)?;
        all.push(Compared { name, declared, secret, settings, now });
    }
    Ok(all)
}

pub(super) async fn plan(file: &File, instance: &Instance) -> Result<Vec<Step>, Failure> {
    let mut steps = instance.gone(SECTION, |made| file.endpoints.contains_key(&made.name));
    let compared = compared(&file.endpoints, instance).await?;
    steps.extend(compared.iter().filter_map(Compared::step));
    Ok(steps)
}

/// Makes and changes endpoints one by one; `secrets` gets what was made for new ones.
pub(super) async fn apply(
    section: &Section<Declared>,
    steps: &[Step],
    instance: &Instance,
    secrets: &mut BTreeMap<String, String>,
) -> Result<(), Failure> {
    for Compared { name, declared, secret, settings, now } in compared(section, instance).await? {
        let Some(step) = steps.iter().find(|step| step.is_about(SECTION, name)) else { continue };
        match now {
            Some((endpoint, _)) => {
                instance.endpoints.update(endpoint.id, |now| *now = settings).await?;
            }
            None if step.change == Change::Create => {
                let created = instance.endpoints.create_applied(
                    (&instance.file, name),
                    &declared.tenant,
                    &settings,
                    declared.signing,
                    secret.as_deref(),
                );
                let created = created.await?;
                if secret.is_none() || declared.signing == Signing::Ed25519 {
                    secrets.insert(name.to_owned(), created.secret);
                }
            }
            None => {}
        }
    }
    Ok(())
}
