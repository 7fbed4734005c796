//! The ARN of a queue or topic. Only its name may depend on the event.

use postrider_core::{Escape, Event, Invalid, Template};

use super::Api;
use crate::login::aws::{is_region, is_word};

/// The suffix of a FIFO destination, and the only part of a name that may have a dot.
const FIFO: &str = ".fifo";

/// Escapes the characters that a name cannot have.
const ESCAPE: Escape = Escape { allows: |c| c.is_ascii_alphanumeric() || c == '-', mark: '_' };

/// An ARN whose name is a template.
#[derive(Debug)]
pub(crate) struct Arn {
    pub(crate) partition: String,
    pub(super) service: &'static str,
    pub(crate) region: String,
    pub(crate) account: String,
    /// The name without [`FIFO`].
    name: Template,
    pub(super) is_fifo: bool,
}

impl Arn {
    pub(super) fn parse<A: Api>(text: &str) -> Result<Self, Invalid> {
        let setting = A::DESTINATION.name;
        let service = A::SERVICE;
        let malformed = |detail: &str| {
            let example = format!("arn:aws:{service}:eu-west-1:123456789012:orders");
            Invalid::new(setting, format!("must be an ARN such as {example}{detail}"))
        };

        let parts: Vec<&str> = text.trim().splitn(6, ':').collect();
        let ["arn", partition, named, region, account, name] = parts[..] else {
            return Err(malformed(""));
        };
        if !partition.split('-').all(is_word) || named != service {
            return Err(malformed(""));
        }
        if !is_region(region) {
            return Err(malformed(&format!("; `{region}` is not a region")));
        }
        if account.len() != 12 || !account.chars().all(|c| c.is_ascii_digit()) {
            return Err(malformed("; an account has 12 digits"));
        }

        let stem = name.strip_suffix(FIFO);
        let arn = Self {
            partition: partition.to_owned(),
            service,
            region: region.to_owned(),
            account: account.to_owned(),
            name: Template::parse(setting, stem.unwrap_or(name))?,
            is_fifo: stem.is_some(),
        };

        let checked = arn.checked::<A>(&arn.name.sample());
        checked.map_err(|problem| Invalid::new(setting, problem))?;
        Ok(arn)
    }

    /// Returns whether every event has the same destination.
    pub(super) fn is_fixed(&self) -> bool {
        self.name.fixed().is_some()
    }

    /// Returns the name, with `x` for each placeholder.
    pub(super) fn sample(&self) -> String {
        self.name.sample() + self.suffix()
    }

    /// Returns the name of an event's destination. The dots of its type become `-`.
    pub(super) fn name_for<A: Api>(&self, event: &Event) -> Result<String, String> {
        self.checked::<A>(&self.name.render(event, ESCAPE).replace('.', "-"))
    }

    fn suffix(&self) -> &'static str {
        if self.is_fifo { FIFO } else { "" }
    }

    /// Completes and validates a name.
    fn checked<A: Api>(&self, stem: &str) -> Result<String, String> {
        let name = format!("{stem}{}", self.suffix());
        if let Some(c) = stem.chars().find(|c| !c.is_ascii_alphanumeric() && !"-_".contains(*c)) {
            return Err(format!("the name `{name}` has {c:?}; use only letters, digits, - and _"));
        }

        let bytes = name.len();
        let most = A::NAME_BYTES_MAX;
        if bytes > most {
            Err(format!("the name `{name}` is {bytes} bytes long; the maximum is {most}"))
        } else {
            Ok(name)
        }
    }

    fn domain(&self) -> Option<&'static str> {
        match self.partition.as_str() {
            "aws" | "aws-us-gov" => Some("amazonaws.com"),
            "aws-cn" => Some("amazonaws.com.cn"),
            "aws-eusc" => Some("amazonaws.eu"),
            _ => None,
        }
    }

    /// Returns the region's endpoint, unless the partition is unknown.
    pub(super) fn endpoint(&self, needs_fips: bool) -> Option<String> {
        // The ordinary endpoints of GovCloud comply already.
        let fips = if needs_fips && !self.region.starts_with("us-gov-") { "-fips" } else { "" };
        Some(format!("https://{}{fips}.{}.{}", self.service, self.region, self.domain()?))
    }

    /// Returns whether the service runs at `host` in this region. The domain alone proves nothing,
    /// because customers of AWS run their own servers under it.
    pub(super) fn is_served_by(&self, host: &str) -> bool {
        let (Self { service, region, .. }, Some(domain)) = (self, self.domain()) else {
            return false;
        };

        let public = [
            format!("{service}.{region}.{domain}"),
            format!("{service}-fips.{region}.{domain}"),
            format!("{service}.{region}.api.aws"),
        ];
        let is_private = host
            .strip_suffix(&format!(".{service}.{region}.vpce.{domain}"))
            .is_some_and(|label| label.starts_with("vpce-") && !label.contains('.'));
        is_private || public.iter().any(|known| known == host)
    }
}
