-- A restore or a failover can set the sequence of lease tokens back. A result under an old token
-- would then settle the job that got the same id and token afterwards. A token is therefore the time
-- in milliseconds, followed by twelve bits of the sequence. A trigger covers older programs too.
create function {schema}.stamp_lease() returns trigger language plpgsql as $$
begin
  new.token := (date_part('epoch', clock_timestamp()) * 1000)::bigint * 4096 + new.token % 4096;
  return new;
end
$$;
revoke all on function {schema}.stamp_lease() from public;

-- A restored row keeps the token that it has.
create trigger stamp before insert on {schema}.lease
  for each row when (new.token < 1000000000000) execute function {schema}.stamp_lease();
