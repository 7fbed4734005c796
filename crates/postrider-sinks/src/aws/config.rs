//! The machine's choice of an endpoint, as the AWS SDKs read it from variables and `~/.aws/config`.

use std::path::PathBuf;

use ini::Ini;

use super::arn::Arn;

/// Returns the endpoint to use if neither `url` nor `AWS_ENDPOINT_URL` names one. `profile` is the
/// subscription's, or empty for the machine's. A file that cannot be read counts as empty.
pub(super) fn endpoint(arn: &Arn, profile: &str) -> Option<String> {
    let variable = |name: &str| std::env::var(name).ok().filter(|value| !value.is_empty());
    let path = variable("AWS_CONFIG_FILE").map(PathBuf::from);
    let path = path.or_else(|| Some(std::env::home_dir()?.join(".aws/config")));
    let file = path.and_then(|path| Ini::load_from_file(path).ok()).unwrap_or_default();

    let profile = Some(profile.to_owned()).filter(|name| !name.is_empty());
    let profile = profile.or_else(|| variable("AWS_PROFILE"));
    choose(arn, &file, profile.as_deref(), variable("AWS_USE_FIPS_ENDPOINT").as_deref())
}

fn choose(arn: &Arn, file: &Ini, profile: Option<&str>, fips: Option<&str>) -> Option<String> {
    let section = match profile {
        None | Some("default") => "default".to_owned(),
        Some(name) => format!("profile {name}"),
    };

    let setting = |key| file.get_from(Some(&*section), key).filter(|value| !value.is_empty());
    let fips = fips.or_else(|| setting("use_fips_endpoint"));
    let needs_fips = fips.is_some_and(|value| value.eq_ignore_ascii_case("true"));

    let of_service = setting("services").and_then(|name| service_endpoint(file, name, arn.service));
    let named = of_service.or_else(|| setting("endpoint_url"));
    named.map(str::to_owned).or_else(|| arn.endpoint(needs_fips))
}

/// Returns the `endpoint_url` of a service in the section `[services NAME]`. The settings of each
/// service are indented below its name, which the parser gives as a key without a value.
fn service_endpoint<'a>(file: &'a Ini, name: &str, service: &str) -> Option<&'a str> {
    let entries = file.section(Some(format!("services {name}")))?.iter();
    let below = entries.skip_while(|(key, _)| *key != service).skip(1);
    let mut own = below.take_while(|(_, value)| !value.is_empty());
    own.find_map(|(key, value)| (key == "endpoint_url").then_some(value))
}

#[cfg(test)]
#[cfg(feature = "sqs")]
mod tests {
    use super::*;

    #[test]
    fn a_profile_s_endpoint_and_a_demand_for_fips_are_followed() {
        let arn = Arn::parse::<crate::sqs::Sqs>("arn:aws:sqs:us-east-1:123456789012:a").unwrap();
        let text = "[profile local]\nendpoint_url = http://localhost:4566\n\
                    [profile strict]\nuse_fips_endpoint = true\n\
                    [profile both]\nservices = both\nendpoint_url = http://localhost:1\n\
                    [profile other]\nservices = other\nendpoint_url = http://localhost:1\n\
                    [services both]\nsns =\n  endpoint_url = http://localhost:2\n\
                    sqs = \n  endpoint_url = http://localhost:3\n\
                    [services other]\nsqs =\nsns =\n  endpoint_url = http://localhost:2";
        let file = Ini::load_from_str(text).unwrap();
        for (profile, fips, expected) in [
            (None, None, "https://sqs.us-east-1.amazonaws.com"),
            (None, Some("true"), "https://sqs-fips.us-east-1.amazonaws.com"),
            (Some("strict"), None, "https://sqs-fips.us-east-1.amazonaws.com"),
            (Some("local"), None, "http://localhost:4566"),
            (Some("both"), None, "http://localhost:3"),
            (Some("other"), None, "http://localhost:1"),
        ] {
            assert_eq!(choose(&arn, &file, profile, fips).as_deref(), Some(expected));
        }
    }
}
