-- Whether a watch follows columns that are added later. Null: the watch is older than this column,
-- and nothing tells whether its columns were listed or were all that the table had.
alter table {schema}.watch add column all_columns boolean;

-- The schema and name under which the table was last adopted. The first ones stay, because event ids
-- are derived from them.
alter table {schema}.adoption add column known_as text[];

-- All webhooks pass through these. A CHECK would also reject those that were deleted earlier, when
-- they are copied to another server.
create function {schema}.keep_reserved_subscription() returns trigger language plpgsql as $$
begin
  raise check_violation using message = format('%s is Postrider''s own: webhooks would stop without it', old.name);
end
$$;
revoke all on function {schema}.keep_reserved_subscription() from public;

create trigger keep_reserved before update on {schema}.subscription for each row
  when (old.name in ('webhook.alert', 'webhook.delivery', 'webhook.fanout') and old.deleted_at is null
    and (new.deleted_at is not null or new.name <> old.name or old.name = 'webhook.fanout'
      and (new.sink <> old.sink or new.declared_globs <> old.declared_globs or num_nonnulls(new.tenant, new.filter) > 0)))
  execute function {schema}.keep_reserved_subscription();
