// The package's errors, and their translation from driver errors.

interface Details extends ErrorOptions {
  code?: string | undefined;
  field?: string | undefined;
  hint?: string | undefined;
}

/** A refusal by Postrider. */
export class PostriderError extends Error {
  /** Each class states its name, because a minifier renames it. */
  static override readonly name: string = "PostriderError";

  /** The SQLSTATE, the HTTP status, an engine's exit code, or its word for a failed wait. */
  readonly code: string | undefined;
  /** The invalid argument. */
  readonly field: string | undefined;
  readonly hint: string | undefined;

  constructor(message: string, details: Details = {}) {
    super(details.hint ? `${message}\nhint: ${details.hint}` : message, details);
    this.name = new.target.name;
    this.code = details.code;
    this.field = details.field;
    this.hint = details.hint;
  }
}

/** An argument is invalid, or a payload violates its type's schema. */
export class InvalidError extends PostriderError {
  static override readonly name: string = "InvalidError";
}

/** The event type is not declared. */
export class UndeclaredTypeError extends PostriderError {
  static override readonly name: string = "UndeclaredTypeError";
}

/** The job kind is not declared. */
export class UndeclaredKindError extends PostriderError {
  static override readonly name: string = "UndeclaredKindError";
}

/** The payload exceeds the limit. */
export class TooLargeError extends PostriderError {
  static override readonly name: string = "TooLargeError";
}

/** The event id was recorded with different content. */
export class IdTakenError extends PostriderError {
  static override readonly name: string = "IdTakenError";
}

/** The backlog of the tenant or type is at its limit. Retry the transaction later. */
export class BackpressureError extends PostriderError {
  static override readonly name: string = "BackpressureError";
}

/** The event is older than the inbox's retention, so it may have been applied already. */
export class ForgottenError extends PostriderError {
  static override readonly name: string = "ForgottenError";
}

/** Postrider's schema is missing from this database. */
export class SchemaError extends PostriderError {
  static override readonly name: string = "SchemaError";
}

/** The server rejected a request, and repeating it would not help. */
export class RejectedError extends PostriderError {
  static override readonly name: string = "RejectedError";
}

/** The job's lease was lost, so another worker has the job or has settled it. */
export class StaleError extends PostriderError {
  static override readonly name: string = "StaleError";
}

/** A commit has stored nothing, because a call in its transaction had failed. That is the cause. */
export class RolledBackError extends PostriderError {
  static override readonly name: string = "RolledBackError";
}

/** The engine could not start, or ended with a failure. */
export class EngineError extends PostriderError {
  static override readonly name: string = "EngineError";
}

/** There is no job with this id, kind and tenant. It may be uncommitted, or past its retention. */
export class JobNotFoundError extends PostriderError {
  static override readonly name: string = "JobNotFoundError";
}

/** A wait for a job's result, or for the next entry of its log, has timed out. The job goes on. */
export class WaitTimeoutError extends PostriderError {
  static override readonly name: string = "WaitTimeoutError";
}

/** An awaited job has no result, because it was discarded or cancelled. */
export class JobFailedError extends PostriderError {
  static override readonly name: string = "JobFailedError";

  readonly jobId: number;
  readonly state: "discarded" | "cancelled";
  /** The job's last error, as its history shows it. */
  readonly error: string | null;

  constructor(kind: string, jobId: number, state: JobFailedError["state"], error: string | null) {
    const [summary] = (error ?? "").split("\n");
    super(`job ${jobId} of ${kind} was ${state}${summary && `: ${summary}`}`);
    this.jobId = jobId;
    this.state = state;
    this.error = error;
  }
}

/** By SQLSTATE, or else by its class: the first two characters. */
const BY_CODE: Record<string, typeof PostriderError> = {
  PR001: UndeclaredTypeError,
  PR002: InvalidError,
  PR003: TooLargeError,
  PR004: IdTakenError,
  PR005: StaleError,
  PR007: UndeclaredKindError,
  PR009: ForgottenError,
  PR010: BackpressureError,
  PR: PostriderError,
  "22": InvalidError,
  "54001": InvalidError,
  "3F000": SchemaError,
  "42883": SchemaError,
};

interface DriverError {
  code?: unknown;
  message?: string;
  column?: string;
  /** What postgres.js calls `column`. */
  column_name?: string;
  dataType?: string;
  hint?: string;
  // Drizzle
  cause?: DriverError;
  // Prisma
  meta?: DriverError & { driverAdapterError?: DriverError };
  originalCode?: string;
}

function innermost(outer: DriverError): DriverError {
  return outer.meta?.driverAdapterError?.cause ?? outer.meta ?? outer.cause ?? outer;
}

export function sqlStateOf(error: unknown): string {
  const cause = innermost(Object(error));
  return String(cause.originalCode ?? cause.code);
}

/** Whether the database has marked a refusal as coming before any write of its transaction. */
export function losesNothing(error: unknown): boolean {
  return error instanceof PostriderError && innermost(Object(error)).dataType === "no_writes";
}

/** Returns a typed error for a refusal by Postrider, and any other error unchanged. */
export function translate(error: unknown, isBatch: boolean): unknown {
  if (typeof error !== "object" || error === null) return error;
  const cause = innermost(error);
  const code = sqlStateOf(error);
  const Kind = code.length === 5 && (BY_CODE[code] ?? BY_CODE[code.slice(0, 2)]);
  if (!Kind) return error;
  // Knex prefixes the statement.
  let message = (cause.message ?? code).replace(/^select .*? as input - /s, "");
  if (!isBatch) message = message.replace(/\w+ 1 of the batch: /, "");
  const migrate = "Run `postrider migrate` on this database, or check the schema's name.";
  let hint = Kind === SchemaError ? migrate : cause.hint;
  if (Kind === UndeclaredKindError || Kind === UndeclaredTypeError) {
    hint = `${hint ?? ""} An \`App\` declares its own in \`run\` or \`declare\`.`.trim();
  }
  // Not the outer error, in which Drizzle quotes the payload.
  return new Kind(message, { code, field: cause.column ?? cause.column_name, hint, cause });
}

export function invalid(field: string, problem: string): InvalidError {
  return new InvalidError(`${field}: ${problem}`, { field });
}

export function rejectUnknown(rest: object): void {
  for (const name of Object.keys(rest)) throw invalid(name, "is no option here");
}
