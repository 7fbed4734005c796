//! A viewer's searches, in its database or in all of a fleet.

use postrider::Fleet;
use postrider::admin::{PAGE_MAX, Role};

use super::{As, Viewer, main_admin};
use crate::fleet::no_fleet;
use crate::identity::LOCAL;
use crate::search::TextSearch;
use crate::{FleetMatches, FleetSearch, Matches, PERSON_PREFIX, Problem, split_id};

impl As<Viewer> {
    /// Searches the main database and all listed ones.
    ///
    /// # Errors
    /// 400 for an invalid search, and 404 if the server has no fleet.
    pub async fn search_fleet(&self, search: &FleetSearch) -> Result<FleetMatches, Problem> {
        let fleet = self.web.fleet().ok_or_else(no_fleet)?;
        let main = main_admin(&self.web, self.role).without_text();
        fleet.search(&main, search).await
    }

    /// Finds events and jobs in the request's database by an id, a subject, a key, or a JSON object
    /// with some of their arguments. `NAME:ID` is also looked up in that database of a fleet.
    ///
    /// # Errors
    /// 400 for a text that is too long, and 403 for arguments while they are redacted.
    pub async fn search(&self, text: &str) -> Result<Matches, Problem> {
        let search = self.text_search(text).await?;
        let here = self.database().unwrap_or(Fleet::MAIN);
        let mut found = Box::pin(search.run(here, &self.admin.without_text())).await?;

        if let (Some(fleet), (Some(name), _)) = (self.web.fleet(), split_id(text))
            && name != here
            && fleet.has(name)
        {
            let by_id = FleetSearch { id: Some(text.to_owned()), ..FleetSearch::default() };
            let there = Box::pin(self.search_fleet(&by_id));
            // The search gives up its turn in this database while it asks the other one. Otherwise
            // two searches could each wait for the other's turn.
            let there = match self.listed() {
                Some(scope) => scope.aside(there).await??,
                None => there.await?,
            };
            found.by_id.extend(there.items);
            found.unsearched = there.unsearched;
        }
        Ok(found)
    }

    /// Runs [`As::search`] in the main database and all listed ones.
    ///
    /// # Errors
    /// Those of [`As::search`], and 404 if the server has no fleet.
    pub async fn search_everywhere(&self, text: &str) -> Result<FleetMatches, Problem> {
        let fleet = self.web.fleet().ok_or_else(no_fleet)?;
        let main = main_admin(&self.web, self.role).without_text();
        self.text_search(text).await?.run_everywhere(fleet, &main).await
    }

    async fn text_search(&self, text: &str) -> Result<TextSearch, Problem> {
        let tokens = self.web.admin().tokens(None, PAGE_MAX).await?.items.into_iter();
        let producers = tokens
            .filter(|token| token.role.includes(Role::Producer))
            .filter(|token| !token.name.starts_with(PERSON_PREFIX))
            .map(|token| (token.name, token.id));

        let search =
            TextSearch::new(text, &self.web, producers.chain([(LOCAL.to_owned(), 0)]).collect())?;
        self.admin.check_search(search.arguments().is_some())?;
        Ok(search)
    }
}
