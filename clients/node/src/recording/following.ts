// Waiting for a job and reading its log, as a job kind offers them. The app does the work.

export interface ResultOptions {
  /** Without it, only a job without a tenant is found. */
  tenant?: string | undefined;
  /** Up to a day; 30 seconds by default. With 0, the job is checked once. */
  timeoutMs?: number | undefined;
  /** Ends the wait with the signal's reason. The job goes on. */
  signal?: AbortSignal | undefined;
  /** The URL of the job's database, if that is another one of a fleet. */
  database?: string | undefined;
}

export interface FollowOptions extends ResultOptions {
  /** The number of the last entry that the caller already has. */
  after?: number | undefined;
  /** How long to wait for each new entry, up to a day; 5 minutes by default. */
  timeoutMs?: number | undefined;
}

export type LogLevel = "debug" | "info" | "warning" | "error";

export interface LogEntry {
  /** Rises through all attempts of the job. Pass it as `after` to go on from here. */
  number: number;
  at: Date;
  attempt: number;
  /** That of a logger's line, whose value is a string. Null for a value from `job.log`. */
  level: LogLevel | null;
  value: unknown;
  /** If above 0, the entry has no value, and stands for this many that were dropped. */
  dropped: number;
}

export type LogEntryFields = Omit<LogEntry, "at"> & { at: string };

export function toLogEntry(fields: LogEntryFields): LogEntry {
  const { number, attempt, level, value, dropped } = fields;
  return { number, at: new Date(fields.at), attempt, level, value, dropped };
}

export interface Following {
  result(kind: string, id: number, options?: ResultOptions): Promise<unknown>;
  follow(kind: string, id: number, options?: FollowOptions): AsyncIterableIterator<LogEntry>;
}
