-- Passes the rename of a subscription on to the access tokens of the area operations. A token that
-- may handle the subscription under its former name may then do so under the new one too.
--
-- Takes:
--   {former_name}
--   {new_name}
--
-- Gives an update.
update {schema}.access_token t
set handles = array_append(t.handles, {new_name})
where {former_name} = any(t.handles) and {new_name} <> all(t.handles)
