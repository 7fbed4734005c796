-- The jobs that a bulk action applies to. The action works through a range of ids in *chunks*: a
-- chunk is the jobs that one transaction looks at. `selected_unfinished` and `selected_finished`
-- scan a chunk, and apply this filter to it. The bulk statements share its parameters. A filter
-- that is null matches any job.
--
-- Takes:
--   {job}  a row with `subscription_id`, `tenant`, `last_error`, `created_at` and `shown`
--
-- Parameters:
--   :after_id        bigint       the chunk starts after this job
--   :up_to_id        bigint       the last job of the whole action
--   :jobs_max        bigint       the most jobs to scan
--   :subscription    text         only jobs of the subscription with this name
--   :tenant          text         only jobs of this tenant
--   :error           text         only jobs whose error contains this text, ignoring case
--   :created_before  timestamptz  only jobs created before this time
--   :states          text[]       only jobs in these displayed states
--
-- Gives conditions joined by `and`.
(:subscription is null
  or {job}.subscription_id in (
    select s.id
    from {schema}.subscription s
    where s.name = :subscription))
and (:tenant is null or {job}.tenant = :tenant)
and (:error is null or position(lower(:error) in lower({job}.last_error)) > 0)
and (:created_before is null or {job}.created_at < :created_before)
and (:states is null or {job}.shown = any(:states))
