-- True for the ended session of an engine that ran only what was due. The time until its next run
-- is no downtime.
alter table {schema}.session add column is_single_run boolean;
