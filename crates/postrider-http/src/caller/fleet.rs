//! What depends on the caller's database, when the server has a fleet.

use std::time::Duration;

use postrider::Fleet;
use postrider::admin::WebhookSource;
use tokio::time::Instant;

use super::{As, RequiredRole};
use crate::fleet::Scope;
use crate::identity::actor;
use crate::{PortalLink, Problem, RedactedAdmin, check_tenant, idempotency, mount};

impl<R: RequiredRole> As<R> {
    /// Returns the name of the request's database, if the server has a fleet.
    pub fn database(&self) -> Option<&str> {
        self.web.fleet().map(|_| self.scope.as_ref().map_or(Fleet::MAIN, Scope::name))
    }

    /// Adds the request's database to the path of a source.
    pub fn with_own_path(&self, mut source: WebhookSource) -> WebhookSource {
        source.path.insert_str(0, &mount::database_path(self.listed().map(Scope::name)));
        source
    }

    /// Returns the request's database, if it is a listed one.
    pub(crate) fn listed(&self) -> Option<&Scope> {
        self.scope.as_ref().filter(|scope| scope.listed().is_some())
    }

    /// Returns the owner of idempotency keys in a listed database. That database has no table of
    /// tokens, so the owner includes the token's id, which tells tokens of one name apart.
    pub(super) fn listed_key_owner(&self) -> Option<String> {
        let token_id = self.credential.token_id().unwrap_or(0);
        Some(idempotency::owner(&self.name, token_id, Some(self.listed()?.name())))
    }

    /// Creates a link to a tenant's portal, which shows unredacted payloads. If the request names
    /// no database of a fleet, the link leads to the tenant's.
    pub(crate) async fn portal_link(
        &self,
        tenant: &str,
        lifetime: Duration,
    ) -> Result<PortalLink, Problem> {
        if self.is_from_application() {
            return Err(Problem::not_found("this application does not serve the portal")
                .hint("run `postrider serve` for the portal, and create the link with its API"));
        }
        if !self.admin.shows_everything() {
            let detail = "the portal shows unredacted payloads, which only admins may see";
            return Err(Problem::forbidden(detail).hint("ask an admin for the link"));
        }

        let settings = self.web.settings();
        let address = settings.portal.address.as_str();
        let (scope, admin) = self.portal_database(tenant).await?;
        let listed = scope.as_ref().and_then(Scope::listed);
        PortalLink::create(listed, &admin, self.web.keys(), address, tenant, lifetime).await
    }

    /// Revokes a tenant's portal links. If the request names no database of a fleet, it does so in
    /// all, because a link stays valid in a database that the tenant has left.
    pub(crate) async fn revoke_portal_links(&self, tenant: &str) -> Result<(), Problem> {
        check_tenant(tenant)?;
        let Some(fleet) = self.web.fleet().filter(|_| self.scope.is_none()) else {
            return Ok(self.admin.revoke_portal_links(tenant).await?);
        };

        let tenant = tenant.to_owned();
        let name = self.audited_name().to_owned();
        let via = self.via;
        let revoke = move |_: String, admin: RedactedAdmin| async move {
            Ok(admin.on_behalf_of(&name, via).revoke_portal_links(&tenant).await?)
        };
        fleet.change_everywhere(self.web.admin(), revoke).await
    }

    /// Returns the database of a tenant's portal if there is a fleet, and the caller's handle.
    async fn portal_database(
        &self,
        tenant: &str,
    ) -> Result<(Option<Scope>, RedactedAdmin), Problem> {
        let main = self.web.admin();
        let Some(fleet) = self.web.fleet() else { return Ok((None, self.admin.clone())) };

        let scope = match &self.scope {
            Some(named) => named.clone(),
            None => Scope::new(fleet, &fleet.find_tenant(main, tenant).await?),
        };

        let admin = scope.enter(main).await?.on_behalf_of(self.audited_name(), self.via);
        Ok((Some(scope), admin))
    }

    /// Returns the caller's name for the audit log.
    fn audited_name(&self) -> &str {
        if self.has_token() { actor(&self.name) } else { &self.name }
    }

    /// Repeats `check` in a listed database, whose engine may be in any process, until it returns
    /// a value. A failure only ends the wait, since the request has already had its effect.
    pub(crate) async fn poll<T, F: Future<Output = Result<Option<T>, Problem>>>(
        &self,
        timeout: Duration,
        check: impl Fn() -> F,
    ) -> Option<T> {
        let scope = self.listed()?;
        let until = Instant::now() + timeout;

        let polling = async move {
            while scope.pause(until).await.ok()? {
                if let Some(found) = check().await.ok()? {
                    return Some(found);
                }
            }
            None
        };
        self.wait(Box::pin(polling)).await.ok()?
    }
}
