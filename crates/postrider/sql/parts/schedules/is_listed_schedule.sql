-- Decides whether a schedule belongs on a page of the list. One without a `cron` is deleted.
--
-- Takes:
--   {schedule}  the alias of its row
--   {kind}      the kind to list, or null
--   {key}       the key to list, or null
--   {before}    the id before which the page begins, or null
--
-- Gives a condition.
({schedule}.cron is not null
  and {schedule}.id < coalesce({before}, 9223372036854775807)
  and ({kind} is null or {schedule}.kind = any((select {schema}.names_of_kind({kind}))::text[]))
  and ({key} is null or {schedule}.key = {key}))
