-- Which of these subscriptions have lanes, and which of those are about to get others: the last job that
-- may still be elsewhere, or null. $1 subscriptions. Of those that no handler works for, each that is about
-- to get others comes too: any worker moves their jobs. Index: subscription_pkey; there are few.
select s.id, s.lanes_change_up_to from {schema}.subscription s
where s.lane_by is not null
  and (s.id = any($1) or s.lanes_change_up_to is not null and s.sink <> 'handler' and s.deleted_at is null)
