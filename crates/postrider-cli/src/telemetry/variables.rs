//! The environment variables of OpenTelemetry, with the precedence that its specification gives.

use std::collections::BTreeMap;
use std::time::Duration;

use super::endpoint::check_url;

const TRACES_ENDPOINT: &str = "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT";
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(10);

/// The `OTEL_` variables that are set and not empty.
pub(crate) struct Variables(BTreeMap<String, String>);

impl Variables {
    pub(crate) fn from_environment() -> Self {
        Self::new(std::env::vars_os().filter_map(|(name, value)| {
            Some((name.into_string().ok()?, value.into_string().ok()?))
        }))
    }

    fn new(all: impl Iterator<Item = (String, String)>) -> Self {
        let set = all.filter(|(name, value)| name.starts_with("OTEL_") && !value.trim().is_empty());
        Self(set.collect())
    }

    fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(|value| value.trim())
    }

    /// The variable and the value of an exporter option. The variable for traces takes precedence.
    pub(super) fn option(&self, option: &str) -> Option<(String, &str)> {
        ["TRACES_", ""].into_iter().find_map(|signal| {
            let name = format!("OTEL_EXPORTER_OTLP_{signal}{option}");
            self.get(&name).map(|value| (name, value))
        })
    }

    /// The URL that spans are posted to, if any. `base` is the setting `otlp_endpoint`; given as a
    /// flag, it takes precedence over all variables.
    pub(crate) fn traces_url(&self, base: Option<&str>, is_flag: bool) -> Option<String> {
        let is = |name, word| self.get(name).is_some_and(|value| value.eq_ignore_ascii_case(word));
        if !is_flag {
            if is("OTEL_SDK_DISABLED", "true") || is("OTEL_TRACES_EXPORTER", "none") {
                return None;
            }
            if let Some(url) = self.get(TRACES_ENDPOINT).filter(|url| check_url(url).is_ok()) {
                return Some(url.to_owned());
            }
        }

        let base = base.map(str::trim).filter(|base| !base.is_empty())?;
        Some(format!("{}/v1/traces", base.trim_end_matches('/')))
    }

    pub(super) fn service_name(&self) -> &str {
        let attribute = || {
            let attributes = self.get("OTEL_RESOURCE_ATTRIBUTES")?.rsplit(',');
            let mut pairs = attributes.filter_map(|attribute| attribute.split_once('='));
            pairs.find(|(key, _)| key.trim() == "service.name").map(|(_, name)| name.trim())
        };
        self.get("OTEL_SERVICE_NAME").or_else(attribute).unwrap_or("postrider")
    }

    pub(super) fn timeout(&self) -> Duration {
        let millis = self.option("TIMEOUT").and_then(|(_, value)| value.parse().ok());
        millis.map_or(DEFAULT_TIMEOUT, Duration::from_millis)
    }

    /// A warning if the endpoint for traces is unusable. The value may contain a password.
    pub(crate) fn endpoint_warning(&self) -> Option<String> {
        let problem = "it is not a URL such as http://localhost:4318/v1/traces";
        let is_unusable = check_url(self.get(TRACES_ENDPOINT)?).is_err();
        is_unusable.then(|| format!("{TRACES_ENDPOINT} is ignored: {problem}"))
    }

    /// A warning for each option that is set but not supported.
    pub(crate) fn warnings(&self) -> impl Iterator<Item = String> {
        let unsupported = [
            ("PROTOCOL", "http/protobuf", "spans are sent as http/protobuf, usually to port 4318"),
            ("CLIENT_CERTIFICATE", "", "authenticate with OTEL_EXPORTER_OTLP_HEADERS instead"),
        ];
        unsupported.into_iter().filter_map(|(option, supported, advice)| {
            let (name, value) = self.option(option)?;
            (value != supported).then(|| format!("{name} is ignored: {advice}"))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn variables(text: &str) -> Variables {
        let pairs = text.split(' ').filter_map(|pair| pair.split_once('='));
        Variables::new(pairs.map(|(name, value)| (format!("OTEL_{name}"), value.to_owned())))
    }

    #[test]
    fn the_flag_precedes_the_endpoint_for_traces_which_precedes_the_general_one() {
        let traces = "EXPORTER_OTLP_TRACES_ENDPOINT=http://t/x";
        let base = Some("http://g/\n");
        let general = Some("http://g/v1/traces");
        for (set, base, is_flag, expected) in [
            ("", None, false, None),
            ("EXPORTER_OTLP_TRACES_ENDPOINT=", base, false, general),
            ("EXPORTER_OTLP_TRACES_ENDPOINT=t:4317", base, false, general),
            (traces, None, false, Some("http://t/x")),
            (traces, base, false, Some("http://t/x")),
            (traces, base, true, general),
            ("SDK_DISABLED=TRUE", base, false, None),
            ("TRACES_EXPORTER=none", base, false, None),
        ] {
            assert_eq!(variables(set).traces_url(base, is_flag).as_deref(), expected, "{set}");
        }
    }

    #[test]
    fn the_service_is_called_postrider_unless_it_is_named() {
        for (set, expected) in [
            ("SERVICE_NAME=", "postrider"),
            ("RESOURCE_ATTRIBUTES=a=b,service.name=shop", "shop"),
            ("RESOURCE_ATTRIBUTES=service.name=shop SERVICE_NAME=eu", "eu"),
        ] {
            assert_eq!(variables(set).service_name(), expected);
        }
    }

    #[test]
    fn the_timeout_for_traces_precedes_the_general_one() {
        for (set, millis) in [
            ("EXPORTER_OTLP_TIMEOUT=900 EXPORTER_OTLP_TRACES_TIMEOUT=250", 250),
            ("EXPORTER_OTLP_TIMEOUT=900", 900),
            ("EXPORTER_OTLP_TIMEOUT=soon", 10_000),
        ] {
            assert_eq!(variables(set).timeout().as_millis(), millis);
        }
    }

    #[test]
    fn an_unsupported_protocol_gets_a_warning() {
        assert_eq!(variables("EXPORTER_OTLP_PROTOCOL=grpc").warnings().count(), 1);
        assert_eq!(variables("EXPORTER_OTLP_PROTOCOL=http/protobuf").warnings().count(), 0);
    }
}
