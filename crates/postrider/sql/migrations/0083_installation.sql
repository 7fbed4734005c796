-- What tells apart the ids that adoptions derive from row numbers; see `adopt_ids.sql`.
alter table {schema}.setting
  add column installation text not null default '',
  add constraint installation_is_a_name check (installation ~ '^[A-Za-z0-9_.-]{0,63}$');

-- The part `database_home` as it was when the row was written. A copy of the database has another.
alter table {schema}.adoption add column home text[];
alter table {schema}.fleet_join add column home text[];
