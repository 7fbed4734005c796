-- Lists the sessions that matter to the doctor, up to 1,000 in each `state`, so that no state hides
-- another:
--
--   lives  it has neither ended nor expired
--   late   it has expired, but no engine has ended it yet
--   holds  it has ended, but still has leases, whose jobs await their rescue
--   lost   it ended as lost within the last hour, and has no lease left
--
-- `over_ms` is the time since the session ended or expired, and is negative while it lives.
--
-- Indexes: session_live, lease_of_session. Ended sessions are kept for two weeks and are few.
with known as (
  select s.id, s.name,
    coalesce(s.client, s.version) as version,
    s.version <> 'pull' as is_engine, s.runs_relay, s.started_at,
    case
      when s.ended_at is null and s.expires_at >= clock_timestamp() then 'lives'
      when s.ended_at is null then 'late'
      when exists (select from {schema}.lease l where l.session_id = s.id) then 'holds'
      when s.end_reason = 'lost' and s.ended_at > clock_timestamp() - interval '1 hour' then 'lost'
    end as state,
    (extract(epoch from clock_timestamp() - coalesce(s.ended_at, s.expires_at)) * 1000)::bigint
      as over_ms
  from {schema}.session s
  -- A pull worker is listed once, by the session whose id is its `worker_id`.
  where (s.worker_id is null or s.worker_id = s.id)
    -- Lists a fleet process once: the session by which it owns the database is shown only while the
    -- process has no other session here.
    and not (
      s.id in (select l.session_id from {schema}.fleet_lease l)
        and exists (
          select from {schema}.session o
          where o.ended_at is null and o.name = s.name and o.id <> s.id
        )
    )
)

select *
from (
  select k.*, row_number() over (partition by k.state order by k.started_at desc) as nth
  from known k
  where k.state is not null
) listed
where listed.nth <= 1000
order by listed.state = 'lost', listed.started_at desc
