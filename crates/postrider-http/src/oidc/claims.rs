//! What the provider says about a person, and the role that follows from it.
//!
//! Invariants: the ID token wins over the userinfo response; an email address counts only if the
//! same source calls it verified.

use postrider::admin::Role;
use serde_json::Value;

use super::OidcSettings;
use super::failure::quote;

/// The roles for people, highest first.
const ROLES: [Role; 3] = [Role::Admin, Role::Operator, Role::Viewer];
/// The longest name, in bytes. A token's name also needs room for a prefix and a suffix.
const NAME_BYTES_MAX: usize = 110;
const EMAIL: &str = "email";

/// The claims of a validated ID token, and of the userinfo response if one was needed.
pub(crate) struct Claims {
    pub(super) id_token: Value,
    pub(super) userinfo: Value,
}

impl Claims {
    pub(crate) fn subject(&self) -> &str {
        self.id_token["sub"].as_str().unwrap_or_default()
    }

    fn get(&self, name: &str) -> Option<&Value> {
        // Some providers send `email_verified` as a string.
        let is_verified = |flag: &Value| *flag == true || *flag == "true";
        [&self.id_token, &self.userinfo]
            .into_iter()
            .filter(|source| name != EMAIL || is_verified(&source["email_verified"]))
            .find_map(|source| find(source, name))
    }

    /// Returns whether a claim is `wanted`, or is a list that includes it.
    fn has(&self, name: &str, wanted: &str) -> bool {
        let is_wanted = |value: &Value| match value {
            Value::String(text) if name == EMAIL => text.eq_ignore_ascii_case(wanted),
            Value::String(text) => text == wanted,
            Value::Bool(flag) => wanted.parse() == Ok(*flag),
            Value::Number(number) => number.to_string() == wanted,
            _ => false,
        };
        self.get(name).is_some_and(|value| match value {
            Value::Array(values) => values.iter().any(is_wanted),
            value => is_wanted(value),
        })
    }

    /// Returns whether a claim that decides about access is missing.
    pub(super) fn is_incomplete(&self, settings: &OidcSettings) -> bool {
        let required = settings.required_claims.iter().map(|claim| &claim.name);
        settings.groups_claims.iter().chain(required).any(|name| self.get(name).is_none())
    }

    /// Returns the verified email address, or else the user name.
    pub(super) fn readable_name(&self) -> Option<&str> {
        let names = [EMAIL, "preferred_username"].into_iter();
        names.filter_map(|name| self.get(name)?.as_str()).find(|name| !name.trim().is_empty())
    }

    /// Returns the name for the audit log. It does not identify the person: the subject does.
    pub(crate) fn name(&self) -> String {
        let name = self.readable_name().unwrap_or(self.subject()).trim();
        name[..name.floor_char_boundary(NAME_BYTES_MAX)].replace(char::is_control, "?")
    }

    /// Returns the highest role of the person's groups, or the reason why there is none.
    pub(crate) fn role(&self, settings: &OidcSettings) -> Result<Role, String> {
        let mut required = settings.required_claims.iter();
        if let Some(claim) = required.find(|claim| !self.has(&claim.name, &claim.value)) {
            return Err(format!("the account's `{}` claim is not the required one", claim.name));
        }

        let names = &settings.groups_claims;
        let is_member = |group: &str| names.iter().any(|name| self.has(name, group));
        let has_role = |role: &Role| {
            settings.roles.iter().any(|(group, granted)| granted == role && is_member(group))
        };
        ROLES.into_iter().find(has_role).ok_or_else(|| self.why_no_role(names))
    }

    /// Returns the values of the groups claims, so that an operator can compare them.
    pub(crate) fn groups_for_log(&self, settings: &OidcSettings) -> String {
        let values = settings.groups_claims.iter().filter_map(|name| self.get(name));
        quote(&values.map(Value::to_string).collect::<Vec<_>>().join(" "))
    }

    fn why_no_role(&self, names: &[String]) -> String {
        if names.iter().any(|name| self.get(name).is_some()) {
            return "none of the account's groups has a role".to_owned();
        }

        // Entra ID replaces a long list with a link to its own API.
        if names.iter().any(|name| !self.id_token["_claim_names"][name].is_null()) {
            return "the account has too many groups for the provider to list".to_owned();
        }
        let verified = if names.iter().any(|name| name == EMAIL) { "verified " } else { "" };
        format!("the provider sent no {verified}`{}` claim", names.join("` or `"))
    }
}

/// Looks up a claim. A dot leads into a nested object, or is part of a name such as a URL.
fn find<'a>(claims: &'a Value, path: &str) -> Option<&'a Value> {
    claims.get(path).filter(|value| !value.is_null()).or_else(|| {
        path.match_indices('.').find_map(|(at, _)| find(claims.get(&path[..at])?, &path[at + 1..]))
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn role(claim: &str, id_token: Value, userinfo: Value) -> Option<Role> {
        let issuer = "https://id.example".parse().unwrap();
        let mut settings = OidcSettings::new(issuer, "panel".into(), crate::WebAddress::default());
        settings.groups_claims = vec![claim.to_owned()];
        settings.roles = vec![("all".into(), Role::Viewer), ("a@b.example".into(), Role::Admin)];
        Claims { id_token, userinfo }.role(&settings).ok()
    }

    #[test]
    fn groups_are_found_in_lists_strings_nested_objects_and_names_with_dots() {
        for (claim, token) in [
            ("groups", json!({ "groups": [null, "other", "all"] })),
            ("groups", json!({ "groups": "all" })),
            ("realm.roles", json!({ "realm": { "roles": ["all"] } })),
            ("https://a.example/groups", json!({ "https://a.example/groups": ["all"] })),
            ("access.my.app.roles", json!({ "access": { "my.app": { "roles": ["all"] } } })),
        ] {
            assert_eq!(role(claim, token, Value::Null), Some(Role::Viewer), "{claim}");
        }
        for groups in [json!("allies"), json!(["All"]), json!([["all"]]), json!({ "all": 1 })] {
            assert_eq!(role("groups", json!({ "groups": groups }), Value::Null), None);
        }
    }

    #[test]
    fn userinfo_cannot_override_the_token_or_verify_its_address() {
        assert_eq!(role("groups", json!({ "groups": [] }), json!({ "groups": ["all"] })), None);
        let other = json!({ "email": "c@b.example", "email_verified": true });
        assert_eq!(role(EMAIL, json!({ "email": "a@b.example" }), other), None);
        let verified = json!({ "email": "A@b.example", "email_verified": "true" });
        assert_eq!(role(EMAIL, json!({}), verified), Some(Role::Admin));
    }

    #[test]
    fn a_name_is_short_printable_and_never_an_unverified_address() {
        let name = |id_token| Claims { id_token, userinfo: Value::Null }.name();
        assert_eq!(name(json!({ "sub": "7", "email": "boss@b.example" })), "7");
        assert_eq!(name(json!({ "sub": "7", "preferred_username": "a\nb" })), "a?b");
        assert_eq!(name(json!({ "sub": "é".repeat(200) })).len(), NAME_BYTES_MAX);
    }
}
