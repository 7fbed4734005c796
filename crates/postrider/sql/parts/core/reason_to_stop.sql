-- Why a running job was asked to stop. A skip, a deletion or an erasure stores its reason in the
-- job. A plain cancellation may not, so any other reason there is that of an earlier attempt.
--
-- Takes:
--   {job}  a row of `job`
--
-- Gives an expression of the type `end_reason`.
case
  when {job}.ended_because in ('skipped', 'deleted', 'erased') then {job}.ended_because
  else 'cancelled'
end
