do $$
declare
  refusal record;
begin
  if to_regclass('{schema_in_literal}.session') is null then
    return;
  end if;
  for refusal in
{query}
  loop
    raise object_in_use using message = refusal.message, hint = refusal.hint;
  end loop;
end
$$;
