-- Why a running job was asked to stop. A plain cancellation may leave the reason of an earlier
-- attempt in place.
--
-- Takes:
--   {job}  a row of `job`
--
-- Gives an expression of the type `end_reason`.
case
  when {job}.ended_because in ('skipped', 'deleted', 'erased') then {job}.ended_because
  else 'cancelled'
end
