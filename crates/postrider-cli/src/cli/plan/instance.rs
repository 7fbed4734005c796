//! The instance that a plan file is compared with, and the resources that the file created there.
//!
//! Only those resources are ever candidates for deletion.

use postrider::admin::{Admin, Applied, Sources};
use postrider::fields::Values;
use postrider::webhook::Endpoints;

use super::step::Step;
use crate::cli::context::Context;
use crate::cli::endpoints::database_flag;
use crate::cli::failure::Failure;
use crate::cli::sources::redacted_fields;
use crate::cli::webhooks::WebhookArgs;

/// The instance, from the point of view of one plan file.
#[derive(Debug)]
pub(super) struct Instance {
    pub(super) admin: Admin,
    pub(super) endpoints: Endpoints,
    pub(super) sources: Sources,
    /// The name of the file.
    pub(super) file: String,
    pub(super) is_in_fleet: bool,
    pub(super) is_main_of_fleet: bool,
    /// The flag that a suggested command needs to reach this database, if any.
    pub(super) database_flag: String,
    /// What a server with the same configuration redacts.
    pub(super) redacted_fields: String,
    owned: Vec<Applied>,
}

impl Instance {
    pub(super) async fn load(
        file: &str,
        context: &Context,
        webhooks: &WebhookArgs,
    ) -> Result<Self, Failure> {
        let admin = context.admin().await?;
        let webhooks = webhooks.webhooks()?;
        let endpoints = admin.endpoints(&webhooks);
        let sources = admin.sources(&webhooks);
        let owned = admin.applied(file).await?;

        Ok(Self {
            admin,
            endpoints,
            sources,
            file: file.to_owned(),
            is_in_fleet: context.is_in_fleet(),
            is_main_of_fleet: context.is_in_fleet() && context.listed().is_none(),
            database_flag: database_flag(context),
            redacted_fields: redacted_fields(&context.config),
            owned,
        })
    }

    /// Returns the existing resources that the file created in a section.
    pub(super) fn owned(&self, section: &str) -> impl Iterator<Item = &Applied> {
        self.owned.iter().filter(move |owned| owned.section == section)
    }

    /// Returns deletion steps for the resources that the file created and no longer lists.
    pub(super) fn removed(
        &self,
        section: &'static str,
        has: impl Fn(&Applied) -> bool,
    ) -> Vec<Step> {
        let removed = self.owned(section).filter(|owned| !has(owned));
        removed.map(|owned| Step::delete(section, &owned.name, owned.id)).collect()
    }

    /// Records that the file created the resource of `step`.
    pub(super) async fn record_ownership(
        &self,
        step: &Step,
        id: Option<i64>,
    ) -> Result<(), Failure> {
        let owned = Applied { section: step.section.to_owned(), name: step.name.clone(), id };
        Ok(self.admin.note_applied(&self.file, &owned).await?)
    }

    /// Adopts PostgreSQL's spelling of an unchanged filter, which would otherwise be a difference.
    pub(super) async fn respell_filter(
        &self,
        desired: &mut Values,
        stored: Option<&str>,
    ) -> Result<(), Failure> {
        if let Some((filter, stored)) = desired.get("filter").as_str().zip(stored)
            && self.admin.is_same_filter(filter, stored).await?
        {
            desired.set("filter", stored);
        }
        Ok(())
    }
}
