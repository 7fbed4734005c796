-- The body comes from `functions/children.sql`.
create function {schema}.orphan_children() returns trigger language plpgsql as 'begin return null; end';
revoke all on function {schema}.orphan_children() from public;

create trigger orphan_children after delete on {schema}.job_step for each row
  when (old.kind = 'children') execute function {schema}.orphan_children();

-- A move would also lose a cancellation that comes after its copy of the group.
create or replace trigger refuse_moving after insert or update of closed_at, cancelled_at on {schema}.job_group
  for each row execute function {schema}.refuse_change_in_move();
