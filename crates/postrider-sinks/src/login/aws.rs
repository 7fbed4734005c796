//! Finds AWS credentials: in the settings, or on the machine in the order of the AWS SDKs.
//!
//! The first source that is configured decides. If it fails, that is the error. The default chain
//! of `reqsign` would hide it and go on, perhaps to the more powerful role of the instance.

use postrider_core::{Invalid, Setting, SettingKind, Settings};
use reqsign_aws_v4::{
    AssumeRoleWithWebIdentityCredentialProvider, Credential, DefaultCredentialProvider,
    ECSCredentialProvider, EnvCredentialProvider, IMDSv2CredentialProvider,
    ProcessCredentialProvider,
};
use reqsign_core::{Context, ProvideCredentialDyn, SigningCredential as _};

use super::{Found, explain};

pub(crate) const ACCESS_KEY_ID: Setting = Setting::optional(
    "access_key_id",
    SettingKind::Text,
    "The id of an access key. Without one, the credentials of the sending machine are used.",
);
pub(crate) const ACCESS_KEY_SECRET: Setting =
    Setting::optional("access_key_secret", SettingKind::Secret, "The secret of that access key.");
pub(crate) const PROFILE: Setting = Setting::optional(
    "profile",
    SettingKind::Text,
    "A profile in the AWS configuration of the sending machine, to use instead of its default.",
);

const ADVICE: &str = "give the machine a role, or set `access_key_id` and `access_key_secret`";

/// A place to look for credentials, and its name in messages.
type Provider = (&'static str, Box<dyn ProvideCredentialDyn<Credential = Credential>>);

/// Where a subscription's credentials come from.
pub(crate) enum Source {
    Keys(Credential),
    Profile(String),
    Machine,
}

impl Source {
    pub(crate) fn of(settings: &Settings) -> Result<Self, Invalid> {
        let text = |setting: Setting| settings.text(setting.name).trim();
        let invalid = |setting: Setting, problem: &str| Err(Invalid::new(setting.name, problem));
        match (text(ACCESS_KEY_ID), text(ACCESS_KEY_SECRET), text(PROFILE)) {
            ("", "", "") => Ok(Self::Machine),
            ("", "", profile) => Ok(Self::Profile(profile.to_owned())),
            ("", ..) => invalid(ACCESS_KEY_ID, "is missing; `access_key_secret` needs it"),
            (_, "", _) => invalid(ACCESS_KEY_SECRET, "is missing; `access_key_id` needs it"),
            (id, ..) if !id.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c)) => {
                invalid(ACCESS_KEY_ID, "must have only letters, digits, - and _")
            }
            (id, secret, "") => Ok(Self::Keys(Credential {
                access_key_id: id.to_owned(),
                secret_access_key: secret.to_owned(),
                ..Credential::default()
            })),
            _ => invalid(PROFILE, "cannot be combined with `access_key_id`; remove one"),
        }
    }

    /// Loads the credentials. `region` is that of the destination.
    pub(crate) async fn load(
        &self,
        context: &Context,
        region: &str,
    ) -> Result<Found<Credential>, String> {
        self.load_or_advise(context, region, ADVICE).await
    }

    /// Loads the credentials, or gives `advice` if the machine has none.
    pub(crate) async fn load_or_advise(
        &self,
        context: &Context,
        region: &str,
        advice: &str,
    ) -> Result<Found<Credential>, String> {
        let chosen = context.env_var("AWS_PROFILE").filter(|name| !name.is_empty());
        let providers = match self {
            Self::Keys(keys) => {
                return Ok(Found { credential: keys.clone(), source: "`access_key_id`" });
            }
            Self::Profile(name) => profile(Some(name)).into(),
            // `reqsign` takes a misspelt profile or an unreadable file for an empty one.
            Self::Machine if chosen.is_some() => local().into(),
            Self::Machine => local().into_iter().chain(roles(context, region)).collect::<Vec<_>>(),
        };

        for (source, provider) in providers {
            match provider.provide_credential_dyn(context).await {
                // Empty variables count as unset.
                Ok(Some(credential))
                    if credential.expires_in.is_some() || credential.is_valid() =>
                {
                    return Ok(Found { credential, source });
                }
                Ok(_) => {}
                Err(error) if source == INSTANCE => {
                    return Err(format!("{}; {advice}", explain(source, &error)));
                }
                Err(error) => return Err(explain(source, &error)),
            }
        }

        Err(match (self, &chosen) {
            (Self::Profile(name), _) => format!("the AWS profile `{name}` has no credentials here"),
            (_, Some(name)) => format!(
                "the AWS profile `{name}` has no credentials here; correct AWS_PROFILE, or unset \
                 it to use the machine's role"
            ),
            _ => format!("this machine has no AWS credentials; {advice}"),
        })
    }
}

/// The last source, which is tried even where nothing is configured.
const INSTANCE: &str = "the instance's role";

/// Returns the providers for the environment and the machine's profile.
fn local() -> [Provider; 3] {
    let [files, process] = profile(None);
    [("the environment", Box::new(EnvCredentialProvider::new())), files, process]
}

/// Returns the providers for the roles that a machine can have.
fn roles(context: &Context, region: &str) -> [Provider; 3] {
    let variable = |name: &str, default: &str| {
        context.env_var(name).filter(|value| !value.is_empty()).unwrap_or(default.to_owned())
    };

    let web_identity = AssumeRoleWithWebIdentityCredentialProvider::new()
        .with_role_session_name(variable("AWS_ROLE_SESSION_NAME", "postrider"))
        .with_region(variable("AWS_REGION", region))
        .with_regional_sts_endpoint();
    [
        ("the web identity", Box::new(web_identity)),
        ("the container's role", Box::new(ECSCredentialProvider::new())),
        (INSTANCE, Box::new(IMDSv2CredentialProvider::new())),
    ]
}

/// Returns the providers for a profile: its keys, role or single sign-on, and its program.
fn profile(name: Option<&str>) -> [Provider; 2] {
    let files = DefaultCredentialProvider::builder();
    let mut files = files.no_env().no_web_identity().no_process().no_ecs().no_imds();
    let mut process = ProcessCredentialProvider::new();
    if let Some(name) = name {
        files = files.with_profile(name);
        process = process.with_profile(name);
    }
    [("the profile", Box::new(files.build())), ("`credential_process`", Box::new(process))]
}

/// Returns whether `text` is one or more lower-case letters.
pub(crate) fn is_word(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c.is_ascii_lowercase())
}

/// Returns whether `text` looks like `eu-west-1`. It becomes part of a host name, so it must not
/// be able to name another service, as `s3-eu-west-1` would.
pub(crate) fn is_region(text: &str) -> bool {
    let Some((words, number)) = text.rsplit_once('-') else { return false };
    let is_number = matches!(number.len(), 1 | 2) && number.chars().all(|c| c.is_ascii_digit());
    is_number && text.len() <= 32 && words.contains('-') && words.split('-').all(is_word)
}
