// The package's errors, and their translation from driver errors.

/** @inline */
interface Details extends ErrorOptions {
  /** The value of the error's `code`. */
  code?: string | undefined;

  /** The argument or option at fault. */
  field?: string | undefined;

  /** What to do about the error. It is appended to the message. */
  hint?: string | undefined;
}

/**
 * The base class of the errors with which Postrider refuses a call.
 *
 * An error from the database aborts your transaction. To keep your other writes, make the call in a
 * savepoint. Other errors of your driver, such as serialization failures, pass through unchanged.
 *
 * The errors that end a handler's run, such as {@link Retry} and {@link Suspended}, do not derive
 * from this class.
 * @category Errors
 */
export class PostriderError extends Error {
  /**
   * The name of the class and of its instances. Each class states it, because a minifier would
   * change it.
   */
  static override readonly name: string = "PostriderError";

  /**
   * The SQLSTATE if the database has refused the call, such as `PR002`. A {@link RejectedError} has
   * the HTTP status instead, and an {@link EngineError} the engine's exit code. An error of
   * `result` or `follow` may have a word, such as `not_found`. It is undefined if the library
   * itself has refused the call.
   */
  readonly code: string | undefined;

  /**
   * The argument or option at fault, if there is one. The database gives its name in SQL, such as
   * `unique_by` for `uniqueBy`. For a payload it can be a path, such as `arguments.orderId`.
   */
  readonly field: string | undefined;

  /** What to do about the error, if Postrider has advice. The message ends with it too. */
  readonly hint: string | undefined;

  /** Creates an error, for example for a test that stands in for Postrider. */
  constructor(message: string, details: Details = {}) {
    super(details.hint ? `${message}\nhint: ${details.hint}` : message, details);
    this.name = new.target.name;
    this.code = details.code;
    this.field = details.field;
    this.hint = details.hint;
  }
}

/**
 * An argument or option is invalid, or a payload does not fit its schema or cannot be written as
 * JSON. `field` names the place.
 *
 * If the database has refused the call, `code` is `PR002` or PostgreSQL's own SQLSTATE for the
 * invalid value, and the transaction is aborted. If the library has refused it, `code` is
 * undefined.
 * @category Errors
 */
export class InvalidError extends PostriderError {
  static override readonly name: string = "InvalidError";
}

/**
 * The event type is not declared in the database (`PR001`). An app stores its types when a worker
 * starts, or in {@link App.declare}. The hint suggests similar names.
 * @category Errors
 */
export class UndeclaredTypeError extends PostriderError {
  static override readonly name: string = "UndeclaredTypeError";
}

/**
 * The job kind is not declared in the database, or its name belongs to a subscription (`PR007`). An
 * app stores its kinds when a worker starts, or in {@link App.declare}.
 * @category Errors
 */
export class UndeclaredKindError extends PostriderError {
  static override readonly name: string = "UndeclaredKindError";
}

/**
 * A payload or output exceeds the database's setting `data_bytes_max`, which is 256 KiB by default
 * (`PR003`). Store the data elsewhere, and pass a reference to it.
 * @category Errors
 */
export class TooLargeError extends PostriderError {
  static override readonly name: string = "TooLargeError";
}

/**
 * An event with this {@link EventOptions.id} was already recorded with different content (`PR004`).
 * @category Errors
 */
export class IdTakenError extends PostriderError {
  static override readonly name: string = "IdTakenError";
}

/**
 * The event was refused, because the backlog of its tenant or type is at the limit that an operator
 * has set (`PR010`). Retry the whole transaction later.
 * @category Errors
 */
export class BackpressureError extends PostriderError {
  static override readonly name: string = "BackpressureError";
}

/**
 * {@link Inbox.firstTime} cannot tell whether an event was applied, because the event is older than
 * the inbox's retention, 30 days by default (`PR009`). You must decide whether to apply it.
 * @category Errors
 */
export class ForgottenError extends PostriderError {
  static override readonly name: string = "ForgottenError";
}

/**
 * Postrider's schema, or one of its functions, is missing from this database. Run
 * `postrider migrate` or {@link App.declare}, or check the option `schema`.
 * @category Errors
 */
export class SchemaError extends PostriderError {
  static override readonly name: string = "SchemaError";
}

/**
 * The server has rejected a pull of a {@link Worker}, for example for an expired token, and
 * repeating it would not help. `code` is the HTTP status, such as `"401"`.
 * @category Errors
 */
export class RejectedError extends PostriderError {
  static override readonly name: string = "RejectedError";
}

/**
 * `complete`, or a step in a transaction, came after the job's lease was lost (`PR005`). Another
 * worker has the job or has finished it. The transaction cannot commit, so let the error end the
 * handler.
 * @category Errors
 */
export class StaleError extends PostriderError {
  static override readonly name: string = "StaleError";
}

/**
 * A commit has stored nothing, because an earlier call had failed and so aborted the transaction.
 * `cause` is that call's error, and `code` is `25P02`. Your driver's commit throws this error, and
 * an ORM may wrap it in one of its own.
 *
 * PostgreSQL itself would answer such a commit with a rollback and no error. To go on after a
 * refused call, make the call in a savepoint.
 * @category Errors
 */
export class RolledBackError extends PostriderError {
  static override readonly name: string = "RolledBackError";
}

/**
 * The engine, which is the program `postrider`, could not start or has failed. For example, the
 * program is not installed, the database cannot be reached, or a declaration is invalid. If the
 * engine has exited, `code` is its exit code, which is `"2"` for an invalid declaration or setting.
 * @category Errors
 */
export class EngineError extends PostriderError {
  static override readonly name: string = "EngineError";
}

/**
 * {@link JobKind.result} or {@link JobKind.follow} has found no job with this id. The job is not
 * committed yet, or has another kind or tenant. Or it is gone: past its retention, purged, erased
 * or moved with its tenant.
 * @category Errors
 */
export class JobNotFoundError extends PostriderError {
  static override readonly name: string = "JobNotFoundError";
}

/**
 * {@link JobKind.result} or {@link JobKind.follow} has timed out. The job goes on, and you can wait
 * again.
 * @category Errors
 */
export class WaitTimeoutError extends PostriderError {
  static override readonly name: string = "WaitTimeoutError";
}

/**
 * The job for which {@link JobKind.result} has waited has completed, but what its handler returned
 * is lost. The value was too large, was not JSON, or has been erased; the message says which. The
 * job's work is done.
 * @category Errors
 */
export class OutputLostError extends PostriderError {
  static override readonly name: string = "OutputLostError";
}

/**
 * Why an attempt or a job ended without completing. The first four are failures; the others are
 * ends that somebody has asked for. Later releases may add reasons.
 * @category Following jobs
 */
export type EndReason =
  | "failed"
  | "timed_out"
  | "crashed"
  | "unreachable"
  | "snoozed"
  | "suspended"
  | "held"
  | "stopped"
  | "cancelled"
  | "expired"
  | "skipped"
  | "replaced"
  | "obsolete"
  | "disabled"
  | "deleted"
  | "moved"
  | "erased";

/** Says how a job has ended, and gives its error as the cause only if it is that. */
function describeEnd(state: string, reason: EndReason | null, error: string | null): string {
  const end = reason === "skipped" ? reason : state;
  const [summary] = (error ?? "").split("\n");
  if (!summary) return end;

  const isCause = end === "discarded" || ["replaced", "obsolete", "moved"].includes(reason ?? "");
  return isCause ? `${end}: ${summary}` : `${end} (last error: ${summary})`;
}

/**
 * {@link JobKind.result} has no output to return, because the job was discarded or cancelled.
 * @category Errors
 */
export class JobFailedError extends PostriderError {
  static override readonly name: string = "JobFailedError";

  /** The id of the job that was awaited. */
  readonly jobId: number;

  /** How the job has ended. */
  readonly state: "discarded" | "cancelled";

  /** The job's last error, as its history shows it, or null if it has none. */
  readonly error: string | null;

  /** Why the job has ended, such as `failed` or `expired`. */
  readonly reason: EndReason | null;

  /** Creates an error, for example for a test that stands in for `result`. */
  constructor(
    kind: string,
    jobId: number,
    state: JobFailedError["state"],
    error: string | null,
    reason: EndReason | null = null,
  ) {
    super(`job ${jobId} of ${kind} was ${describeEnd(state, reason, error)}`);
    this.reason = reason;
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
  /** The SQLSTATE of Bun's driver, which has a name in `code`. A system error has a number here. */
  errno?: unknown;
  message?: string;
  column?: string;
  /** What postgres.js calls `column`. */
  column_name?: string;
  dataType?: string;
  /** What postgres.js calls `dataType`. */
  data_type_name?: string;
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
  const ofBun = typeof cause.errno === "string" ? cause.errno : undefined;
  return String(cause.originalCode ?? ofBun ?? cause.code);
}

/** Whether the database has marked a refusal as coming before any write of its transaction. */
export function losesNothing(error: unknown): boolean {
  const cause = innermost(Object(error));
  const mark = cause.dataType ?? cause.data_type_name;
  return error instanceof PostriderError && mark === "no_writes";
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
