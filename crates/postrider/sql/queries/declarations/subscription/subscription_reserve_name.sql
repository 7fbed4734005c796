-- Lets a former name stand for a subscription that this database created under its new name, and so
-- has never renamed. Does nothing if a subscription that is not deleted has or had the former name.
-- The caller holds the routing lock.
--
-- Idempotency keys are made from the first of `former_names`. A new list therefore starts with the
-- current name, which keeps the keys as they are.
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
