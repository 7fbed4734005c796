-- Keeps the event ids of different databases apart, although each numbers its outbox rows from 1.
--
-- An outbox row whose id is a UUID gives that id to its event. Any other row gets two ids:
--
-- - `adopt_decode` computes the *derived* id from the row and its table's name. It is stored in
--   `record_key`, by which this database recognizes a row that it has already recorded. That still
--   works after the database has got another name or scope.
-- - The event's id is a hash of the derived id and the database's *scope*: the setting
--   `installation`, and its name in a fleet. Both are data, so a restore keeps them. Without a
--   scope, the event has the derived id.
--
-- A database that was created from a template has the template's scope, until it joins the fleet
-- under its own name. Until then, its event ids also depend on its database's name and oid. To
-- recognize such a copy, the column `home` of `adoption` and of `fleet_join` stores three values:
-- the database's name, its oid, and the oid of one table. They are compared with the present ones:
--
-- | After                        | The database's name | Its oid | The oids of its tables |
-- |------------------------------|---------------------|---------|------------------------|
-- | A copy of a template         | other               | other   | same                   |
-- | A rename                     | other               | same    | same                   |
-- | A physical restore           | same                | same    | same                   |
-- | The restore of a dump        | any                 | any     | other                  |

-- Returns whether a row's id is a UUID, which its event keeps. The planner inlines this function.
create or replace function {schema}.adopt_is_uuid(row_id text) returns boolean
  language sql immutable as $$
  select row_id ~* '^[0-9a-f]{8}(-?[0-9a-f]{4}){3}-?[0-9a-f]{12}$'
$$;

-- Hashes a text to a UUIDv8, whose 13th digit is its version and 17th its variant. The planner
-- inlines this function.
create or replace function {schema}.adopt_hash(content text) returns uuid language sql stable as $$
  select overlay(overlay(left(encode(sha256(convert_to(content, 'UTF8')), 'hex'), 32)
    placing '8' from 13) placing '8' from 17)::uuid
$$;

-- Returns the event id for the id that `adopt_decode` has derived from a row.
create or replace function {schema}.adopt_scoped_id(adoption_id integer, derived uuid) returns uuid
  language plpgsql stable as $$
declare
  installation text;
  fleet_name text;
  home text[];
  here text[];
begin
  -- These two queries run for each row, and cost less than one join.
  select s.installation into installation from {schema}.setting s;
  {fleet_identity} into fleet_name, home;

  -- Which `home` applies depends on the scope:
  --
  -- - In a fleet, it is the one that was just read from `fleet_join`.
  -- - Without any scope, it is the adoption's.
  -- - With only an `installation`, it stays null, and the database is never taken for a copy. So
  --   setting an `installation` gives a copy ids that no longer depend on its name and oid.
  if installation = '' and fleet_name is null then
    select a.home into home from {schema}.adoption a where a.id = adoption_id;
  end if;

  -- A copy of a template has another name [1] and oid [2], but the same oids of its tables [3].
  if home[1] <> current_database() then
    here := {database_home};
    if here[2] <> home[2] and here[3] = home[3] then
      return {schema}.adopt_hash(
        format('%s/%s/%s/%s/%s', derived, installation, fleet_name, here[2], here[1]));
    end if;
  end if;

  if installation = '' and fleet_name is null then
    return derived;
  end if;
  return {schema}.adopt_hash(format('%s/%s/%s', derived, installation, fleet_name));
end
$$;

-- Notes this database as the `home` of rows that have none, or that came with the restore of a
-- dump. A copy of a template keeps the template's home, because its tables have the same oids.
create or replace function {schema}.adopt_note_home() returns void language plpgsql as $$
declare
  here text[] := {database_home};
begin
  update {schema}.adoption a set home = here where a.home[3] is distinct from here[3];
  {note_fleet_home(home => here)};
end
$$;
