// The schedules that an application keeps at run time, as it writes and reads them.

export interface ScheduleOptions {
  /** A name such as `Europe/Berlin`; `UTC` by default. */
  timeZone?: string | undefined;
  tenant?: string | undefined;
  /** Which of the ticks that no engine was there for get a job; `once` by default. */
  catchUp?: "skip" | "once" | "all" | undefined;
}

export type ScheduleChange = "created" | "changed" | "unchanged";

export interface ScheduleFilter {
  /** Without it, only schedules without a tenant are found. */
  tenant?: string | undefined;
  kind?: string | undefined;
  key?: string | undefined;
}

export interface Schedule {
  id: number;
  kind: string;
  key: string;
  cron: string;
  timeZone: string;
  /** As they are stored, in JSON's types. */
  arguments: unknown;
  catchUp: "skip" | "once" | "all";
  /** Null until an engine has seen the schedule, about a second after the commit. */
  nextTickAt: Date | null;
  lastTickAt: Date | null;
  lastJobId: number | null;
  /** Why the schedule enqueues no jobs, if it does not. */
  problem: string | null;
}

export interface ScheduleRow
  extends Pick<Schedule, "id" | "kind" | "key" | "cron" | "arguments" | "problem"> {
  time_zone: string;
  catch_up: Schedule["catchUp"];
  next_tick_at: string | null;
  last_tick_at: string | null;
  last_job_id: number | null;
}

export function toSchedule(row: ScheduleRow): Schedule {
  const { id, kind, key, cron, problem } = row;

  return {
    id,
    kind,
    key,
    cron,
    timeZone: row.time_zone,
    arguments: row.arguments,
    catchUp: row.catch_up,
    nextTickAt: row.next_tick_at === null ? null : new Date(row.next_tick_at),
    lastTickAt: row.last_tick_at === null ? null : new Date(row.last_tick_at),
    lastJobId: row.last_job_id,
    problem,
  };
}
