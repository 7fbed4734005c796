// The options of a worker.

export interface RunOptions {
  /** How many jobs of each queue run at once; 10 by default. */
  concurrency?: number;
  /** Runs only these queues, each with its own concurrency. */
  queues?: Readonly<Record<string, number>>;
  /** Whether to fan out events, enqueue periodic jobs and apply retention; true by default. */
  relay?: boolean;
  /** Whether to deliver to brokers and webhook endpoints too; false by default. */
  sinks?: boolean;
  /** Whether to install or upgrade the schema first; true by default. */
  migrate?: boolean;
  /** How long handlers may continue after a stop; 20 seconds by default. */
  graceMs?: number;
  /** How long an interrupted handler may continue before the worker ends; 10 minutes by default. */
  stuckAfterMs?: number;
  /** The worker's name in the panel; host and process id by default. */
  name?: string;
  /** Called when the declarations are stored, and the worker takes jobs. */
  onReady?: () => void;
  /** Called every second from then on, with what keeps the worker from working, if anything. */
  onHealth?: (troubles: string[]) => void;
}

export interface StartOptions extends RunOptions {
  /**
   * Whether an engine that ends, or cannot start for now, is started again; by default with
   * `strict`. Otherwise the process gets a SIGTERM, or `start` throws.
   */
  restart?: boolean | undefined;
}

export interface RunOnceOptions extends Omit<RunOptions, "onReady" | "onHealth"> {
  /** After this time no job starts, and those that run get the grace; 5 minutes by default. */
  deadlineMs?: number | undefined;
}
