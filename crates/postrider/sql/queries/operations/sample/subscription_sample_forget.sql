-- Deletes the samples that are a week old, and those of deleted subscriptions.
--
-- Parameters:
--   :rows_max  bigint  the most rows of either sort
--
-- Indexes: subscription_sample_age, subscription_sample_pkey. One row.
with gone as (
  delete from {schema}.subscription_sample s
  where s.ctid = any(
    -- Samples of that age have been merged into steps of 90 minutes.
    array(
      select o.ctid
      from {schema}.subscription_sample o
      where o.minutes = 90 and o.at < {now} - interval '168 hours'
      order by o.at limit :rows_max for update skip locked)
    -- The samples of the subscriptions that were deleted recently enough to have any.
    || array(
      select o.ctid
      from {schema}.subscription d,
        lateral (
          select o.ctid
          from {schema}.subscription_sample o
          where o.subscription_id = d.id
          order by o.at limit :rows_max for update skip locked) o
      where d.deleted_at > now() - interval '8 days'
      limit :rows_max))
  returning 1
)

select count(*) as looked_at from gone
