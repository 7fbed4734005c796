//! Retention by type: the rules, and estimates of the storage that they need.
//!
//! A rule also applies to the events that are already stored, from the next round of maintenance.

use std::collections::BTreeMap;
use std::time::Duration;

use postrider_core::TypeName;

use super::Admin;
use crate::fields::format_millis;
use crate::migrate::PARTITION_DAYS_AHEAD;
use crate::model::duration::duration;
use crate::model::retention::{
    DAY_MS, DEFAULT_GLOB, Retention, RetentionRule, RetentionSet, rule_of,
};
use crate::{Error, ErrorKind, Glob, Invalid};

/// The maximum number of rules, besides the default.
const RULES_MAX: i64 = 100;
/// The longest retention, in days.
const DAYS_MAX: i64 = 3_650;
/// The locks that a search takes for each day: `event`, `fanout` and their indexes.
const LOCKS_PER_DAY: i64 = 5;
/// The most types that a warning names.
const TYPES_NAMED: usize = 5;

impl Admin {
    /// Returns the retention rules with estimates of their storage.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn retention(&self) -> Result<Retention, Error> {
        self.estimate_retention(&[]).await
    }

    /// Returns what [`Admin::retention`] would after setting these retentions, with their
    /// [losses](Admin::retention_losses) among the warnings. Changes nothing.
    ///
    /// # Errors
    /// Those of [`Admin::set_retention`].
    pub async fn estimate_retention(
        &self,
        changes: &[(Glob, Duration)],
    ) -> Result<Retention, Error> {
        let mut stored = self.store.retention_rules().await?;
        let mut rules = changed(stored.clone(), changes)?;

        let types = self.type_names().await?;
        for name in &types {
            if let Some(rule) = rule_of(&mut rules, name) {
                rule.types += 1;
            }
        }
        for growth in self.store.event_growth().await? {
            if let Some(rule) = rule_of(&mut rules, &growth.event_type) {
                rule.add(&growth);
            }
        }

        let (stored_bytes, inbox_ms) = self.store.event_storage().await?;
        let mut warnings = losses(&types, &mut stored, &mut rules);
        warnings.extend(self.lock_warning(&rules).await?);
        warnings.extend(rules.iter().filter_map(|rule| warning(rule, inbox_ms)));
        Ok(Retention {
            stored_bytes,
            projected_bytes: rules.iter().map(|rule| rule.projected_bytes).sum(),
            warnings,
            rules,
        })
    }

    /// Says which types would be kept for a shorter time after setting `changes` and deleting the
    /// rules `deleted`, in one sentence for each old and new retention. Changes nothing.
    ///
    /// # Errors
    /// Those of [`Admin::set_retention`] and [`Admin::delete_retention`].
    pub async fn retention_losses(
        &self,
        changes: &[(Glob, Duration)],
        deleted: &[Glob],
    ) -> Result<Vec<String>, Error> {
        let mut stored = self.store.retention_rules().await?;
        for glob in deleted {
            check_deletable(glob)?;
            if !stored.iter().any(|rule| rule.glob == *glob) {
                return Err(no_rule(glob));
            }
        }

        let kept = stored.iter().filter(|rule| !deleted.contains(&rule.glob));
        let mut rules = changed(kept.cloned().collect(), changes)?;
        Ok(losses(&self.type_names().await?, &mut stored, &mut rules))
    }

    async fn type_names(&self) -> Result<Vec<TypeName>, Error> {
        Ok(self.store.types().await?.into_iter().map(|declared| declared.name).collect())
    }

    /// Sets how long the events of matching types are kept. The glob `**` sets the default, and
    /// raises the inbox's retention if it would otherwise be too short.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a retention below a day or above ten years, and for more than 100
    /// rules.
    pub async fn set_retention(
        &self,
        glob: &Glob,
        retention: Duration,
    ) -> Result<RetentionSet, Error> {
        let retention_ms = check_retention(retention)?;
        let store = self.store.acting("retention.set", format_args!("retention/{glob}"));
        store.put_retention(glob, retention_ms, RULES_MAX).await?.ok_or_else(too_many_rules)
    }

    /// Deletes a rule, so that another rule or the default applies to its types.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] if no rule has this glob, [`ErrorKind::Invalid`] for the default.
    pub async fn delete_retention(&self, glob: &Glob) -> Result<(), Error> {
        check_deletable(glob)?;

        let store = self.store.acting("retention.delete", format_args!("retention/{glob}"));
        if store.delete_retention(glob).await? { Ok(()) } else { Err(no_rule(glob)) }
    }

    /// Returns a warning if a retention needs more locks than the server has room for.
    async fn lock_warning(&self, rules: &[RetentionRule]) -> Result<Option<String>, Error> {
        let partitions = self.store.locks().await?.capacity * 2 / 3 / LOCKS_PER_DAY;
        // The parent table, the default partition and today's partition are locked too.
        let days_max = partitions - i64::from(PARTITION_DAYS_AHEAD) - 3;
        Ok(rules.iter().find(|rule| rule.retention_ms / DAY_MS > days_max).map(|rule| {
            format!(
                "`{}` is kept longer than the {days_max} days that fit in the server's lock \
                 table, so raise max_locks_per_transaction before events reach that age",
                rule.glob
            )
        }))
    }
}

/// Returns the rules with these retentions set, in the order in which they are listed.
fn changed(
    mut rules: Vec<RetentionRule>,
    changes: &[(Glob, Duration)],
) -> Result<Vec<RetentionRule>, Error> {
    for (glob, retention) in changes {
        let new = RetentionRule::new(glob.clone(), check_retention(*retention)?);
        rules.retain(|rule| rule.glob != *glob);
        let before = |rule: &RetentionRule| !rule.is_default() && rule.glob < *glob;
        rules.insert(rules.partition_point(|rule| new.is_default() || before(rule)), new);
        if rules.len() as i64 > RULES_MAX + 1 {
            return Err(too_many_rules());
        }
    }
    Ok(rules)
}

/// Describes the types that the `new` rules keep for a shorter time than the `old` ones.
fn losses(types: &[TypeName], old: &mut [RetentionRule], new: &mut [RetentionRule]) -> Vec<String> {
    let mut shortened: BTreeMap<(i64, i64), Vec<&str>> = BTreeMap::new();
    for name in types {
        if let (Some(old), Some(new)) = (rule_of(old, name), rule_of(new, name))
            && new.retention_ms < old.retention_ms
        {
            shortened.entry((old.retention_ms, new.retention_ms)).or_default().push(name.as_str());
        }
    }

    let describe = |((old_ms, new_ms), names): ((i64, i64), Vec<&str>)| {
        let mut shown = names[..names.len().min(TYPES_NAMED)].join(", ");
        if names.len() > TYPES_NAMED {
            shown.push_str(&format!(" and {} more", names.len() - TYPES_NAMED));
        }

        let old = format_millis(old_ms);
        let new = format_millis(new_ms);
        format!(
            "the retention of {shown} drops from {old} to {new}, so engines delete the stored \
             events that are older than {new} within minutes, for good"
        )
    };
    shortened.into_iter().map(describe).collect()
}

fn check_deletable(glob: &Glob) -> Result<(), Error> {
    if glob.as_str() == DEFAULT_GLOB {
        let problem = "`**` is the default retention, which can be set but not deleted";
        return Err(Invalid::new("glob", problem).into());
    }
    Ok(())
}

fn no_rule(glob: &Glob) -> Error {
    Error::new(ErrorKind::NotFound, format!("there is no retention rule `{glob}`"))
        .with_hint("see: postrider retention list")
}

/// Checks a retention and returns it in milliseconds.
fn check_retention(retention: Duration) -> Result<i64, Error> {
    let ms = i64::try_from(retention.as_millis()).unwrap_or(i64::MAX);
    if !(DAY_MS..=DAYS_MAX * DAY_MS).contains(&ms) {
        let problem = format!("must be between 1 and {DAYS_MAX} days");
        return Err(Invalid::new("retention", problem).into());
    }
    Ok(ms)
}

fn too_many_rules() -> Error {
    Error::from(Invalid::new("glob", format!("there can be at most {RULES_MAX} retention rules")))
        .with_hint("cover several types with one glob, such as order.**")
}

fn warning(rule: &RetentionRule, inbox_ms: Option<i64>) -> Option<String> {
    let glob = &rule.glob;
    if rule.is_default() {
        return None;
    }
    if rule.types == 0 {
        return Some(format!("no declared type follows the rule `{glob}`"));
    }
    let inbox = duration(inbox_ms.filter(|ms| *ms < rule.retention_ms)?);
    Some(format!(
        "`{glob}` is kept longer than inbox_retention ({inbox}), so consumers that use the inbox \
         reject replays of its older events"
    ))
}
