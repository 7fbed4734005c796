-- Lists a page of the owed events, newest first. The part `event_page` declares the filters.
--
-- Index: owed_pkey, backwards to the watermark, up to which nothing is owed.
with {watermark_checkpoint},

-- The owed events, with the columns that the other lists of events have.
listed as (
  select e.seq, e.occurred_at, e.id, e.tenant, e.type, e.subject, e.key,
    null::timestamptz as fanned_out_at, 'owed' as state, null::integer as attempts,
    null::text as last_error
  from {schema}.owed o
  join {schema}.event e on e.seq = o.seq and e.occurred_at = o.occurred_at
  where o.seq > (select seq from watermark)
)

{event_page(events => listed)}
