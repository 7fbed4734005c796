-- The name of a custom sink. Older programs fail on an unknown name in `sink`, so such a
-- subscription has 'webhook' there: they route only external types to it and never claim its jobs.
-- They can change `sink` without clearing `custom_sink`, which therefore counts only beside 'webhook'.
alter table {schema}.subscription add column custom_sink text,
  add constraint custom_sink_is_well_formed check (custom_sink ~ '^[a-z][a-z0-9_-]{0,39}$');
