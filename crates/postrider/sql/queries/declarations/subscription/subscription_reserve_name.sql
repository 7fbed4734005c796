-- Gives a subscription a former name that it never had in this database, unless some subscription
-- has or had that name. Idempotency keys are made from the first of `former_names`, so a new list
-- starts with the current name. The caller holds the routing lock.
--
-- Parameters:
--   :name    text  current or former
--   :former  text
update {schema}.subscription s
set former_names = array_append(coalesce(s.former_names, array[s.name collate "default"]), :former)
where s.name = (select {schema}.current_name(:name)) and s.deleted_at is null
  and not exists (
    select from {schema}.subscription o
    where o.deleted_at is null and (o.name = :former or :former = any(o.former_names))
  )
