//! Signed portal links, and the tenant sessions that they grant.
//!
//! Returns 403 for an expired, revoked or altered link. Invariants: a session can access only its
//! tenant's endpoints; every link expires, and is valid in one database.

use std::time::Duration;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use postrider::admin::Via;
use serde::{Deserialize, Serialize};
use time::OffsetDateTime;

use super::fleet::Scope;
use super::hashing::{Purpose, hex, unhex_text};
use super::{Keys, Path, Problem, RedactedAdmin, RedactedEndpoints, Web, check_tenant, mount};

/// The minimum and maximum lifetime of a link.
const LIFETIMES: (Duration, Duration) =
    (Duration::from_secs(60), Duration::from_secs(7 * 24 * 60 * 60));

/// The maximum number of endpoints that a tenant can create in the portal.
const ENDPOINTS_MAX: i64 = 50;

/// A tenant authenticated by a portal link.
pub struct PortalSession {
    tenant: String,
    token: String,
    until: OffsetDateTime,
    now: OffsetDateTime,
    admin: RedactedAdmin,
    web: Web,
}

/// A link to a tenant's portal.
#[derive(Debug, Serialize)]
#[cfg_attr(feature = "schemas", derive(utoipa::ToSchema))]
pub struct PortalLink {
    /// Anyone with this URL can manage the tenant's endpoints.
    pub url: String,
    /// When the link expires.
    #[serde(with = "time::serde::rfc3339")]
    pub expires_at: OffsetDateTime,
}

impl PortalLink {
    /// Creates a link under `address` to a `listed` database of a fleet, or else to the main
    /// database, and records that in the audit log. `admin` is for that database, and `keys` are
    /// always the main database's.
    pub(crate) async fn create(
        listed: Option<&str>,
        admin: &RedactedAdmin,
        keys: &Keys,
        address: &str,
        tenant: &str,
        lifetime: Duration,
    ) -> Result<Self, Problem> {
        if !(LIFETIMES.0..=LIFETIMES.1).contains(&lifetime) {
            return Err(Problem::invalid("lifetime", "lifetime: must be 1 minute to 7 days"));
        }
        check_tenant(tenant)?;

        let expires_at = admin.now().await? + lifetime;
        let expires_at = expires_at.replace_nanosecond(0).unwrap_or(expires_at);
        admin.note("portal.link", &format!("tenant/{tenant}")).await?;

        let generation = admin.portal_generation(tenant).await?;
        let until = expires_at.unix_timestamp();
        let claim = Claim { tenant: tenant.to_owned(), until, generation };
        let token = sign(&keys.of_database(listed), &claim);
        let database = mount::database_path(listed);
        let url = format!("{}{database}/portal/{token}/endpoints", address.trim_end_matches('/'));
        Ok(Self { url, expires_at })
    }
}

/// What a link says of itself.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Claim {
    tenant: String,
    /// The expiry, as Unix time.
    until: i64,
    /// The generation of the tenant's links, which each revocation raises.
    generation: i64,
}

/// Builds a link's token from its claim and a signature. The generation 0 is left out, so that
/// servers of version 0.3 accept the link too.
fn sign(keys: &Keys, Claim { tenant, until, generation }: &Claim) -> String {
    let tenant = hex(tenant.as_bytes());
    let text = match generation {
        0 => format!("{until}-{tenant}"),
        _ => format!("{until}-{tenant}-{generation}"),
    };

    let signature = hex(&keys.hash(Purpose::Portal, &text));
    format!("{text}-{signature}")
}

/// Returns a token's claim if its signature is valid.
fn verify(keys: &Keys, token: &str) -> Option<Claim> {
    let (text, signature) = token.rsplit_once('-')?;
    keys.is_hash(Purpose::Portal, text, signature).then_some(())?;

    let (until, rest) = text.split_once('-')?;
    let (tenant, generation) = rest.split_once('-').unwrap_or((rest, "0"));
    Some(Claim {
        tenant: unhex_text(tenant)?,
        until: until.parse().ok()?,
        generation: generation.parse().ok()?,
    })
}

/// Returns the path of the endpoint list, if `path` begins with a correctly signed link.
pub(super) fn base_of(keys: &Keys, path: &str) -> Option<String> {
    let token = path.strip_prefix("/portal/")?.split('/').next()?;
    verify(keys, token).map(|_| format!("/portal/{token}/endpoints"))
}

/// The path parameter that has a link's token.
#[derive(Deserialize)]
struct LinkPath {
    token: String,
}

impl FromRequestParts<Web> for PortalSession {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, web: &Web) -> Result<Self, Problem> {
        let Path(LinkPath { token }) = Path::from_request_parts(parts, web).await?;
        let reject = |detail: &str| {
            Problem::forbidden(detail).hint("ask whoever gave you the link for a new one")
        };

        let scope = parts.extensions.get::<Scope>();
        let keys = web.keys().of_database(scope.and_then(Scope::listed));
        let Claim { tenant, until, generation } =
            verify(&keys, &token).ok_or_else(|| reject("this link is incomplete or invalid"))?;

        let admin = match scope {
            Some(scope) => scope.enter(web.admin()).await?,
            None => web.admin().clone(),
        };

        let now = admin.now().await?;
        let until = OffsetDateTime::from_unix_timestamp(until).unwrap_or(now);
        if until <= now {
            return Err(reject("this link has expired"));
        }
        if generation != admin.portal_generation(&tenant).await? {
            return Err(reject("this link was revoked"));
        }

        let admin = admin.on_behalf_of(&format!("tenant {tenant}"), Via::Portal);
        Ok(Self { tenant, token, until, now, admin, web: web.clone() })
    }
}

impl PortalSession {
    /// Returns a handle restricted to the tenant's endpoints.
    pub fn redacted_endpoints(&self) -> RedactedEndpoints {
        self.admin.portal_endpoints(self.web.webhooks(), self, ENDPOINTS_MAX)
    }

    /// Returns the tenant.
    pub fn tenant(&self) -> &str {
        &self.tenant
    }

    /// Returns the path of the tenant's endpoint list.
    pub fn base(&self) -> String {
        format!("/portal/{}/endpoints", self.token)
    }

    /// Returns the database's time at the start of the request.
    pub fn now(&self) -> OffsetDateTime {
        self.now
    }

    /// Returns when the link expires.
    pub fn until(&self) -> OffsetDateTime {
        self.until
    }

    /// Returns the shared server state.
    pub fn web(&self) -> &Web {
        &self.web
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn claim_of(tenant: &str, generation: i64) -> Claim {
        Claim { tenant: tenant.to_owned(), until: 1_700_000_000, generation }
    }

    #[test]
    fn a_link_is_bound_to_its_tenant_expiry_generation_and_instance() {
        let keys = Keys::new(vec![1; 32]);
        for (tenant, generation) in [("", 0), ("", 3), ("acme", 0), ("a-b/c d", 12), ("ünï", 0)] {
            let signed = sign(&keys, &claim_of(tenant, generation));
            assert_eq!(verify(&keys, &signed), Some(claim_of(tenant, generation)), "{signed}");
            assert!(
                signed.bytes().all(|byte| byte.is_ascii_hexdigit() || byte == b'-'),
                "{signed}"
            );
            assert_eq!(verify(&Keys::new(vec![2; 32]), &signed), None);
        }

        let signed = sign(&keys, &claim_of("acme", 0));
        let other = sign(&keys, &claim_of("evil", 0));
        let (_, signature) = signed.rsplit_once('-').unwrap();
        let (claim, _) = other.rsplit_once('-').unwrap();
        let later = signed.replacen("17", "18", 1);
        let renewed = format!("1700000000-61636d65-1-{signature}");
        assert_eq!(signed, format!("1700000000-61636d65-{signature}"), "as version 0.3 signs");

        let swapped = format!("{claim}-{signature}");
        for invalid in [swapped, later, renewed, String::new(), "-".into(), "1-61-".into()] {
            assert_eq!(verify(&keys, &invalid), None, "{invalid}");
        }
    }

    #[test]
    fn fuzzed_links_grant_nothing_else() {
        let keys = Keys::new(vec![1; 32]);
        let signed = sign(&keys, &claim_of("acme", 0));
        let examples = [signed.as_str()];
        postrider_fuzz::text(&examples, &|text| {
            if let Some(granted) = verify(&keys, text) {
                assert_eq!(granted, claim_of("acme", 0));
            }
        });
    }
}
