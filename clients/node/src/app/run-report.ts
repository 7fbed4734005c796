// The result of a single run.

/** The result of `App.runOnce`. */
export interface RunReport {
  /** False if the deadline or a stop came before the end of the work. */
  isFinished: boolean;
  /** When the next such run has work, or null if nothing is scheduled. */
  nextDueAt: Date | null;
  fannedOut: number;
  completed: number;
  /** The attempts that failed, whether or not their jobs are retried. */
  failed: number;
}

export interface ReportLine {
  type: "report";
  is_finished: boolean;
  next_due_at: string | null;
  fanned_out: number;
  completed: number;
  failed: number;
}

/** An engine that a signal stops at its very start sends no line. */
export function toRunReport(line: ReportLine | undefined): RunReport {
  if (!line)
    return { isFinished: false, nextDueAt: new Date(), fannedOut: 0, completed: 0, failed: 0 };

  return {
    isFinished: line.is_finished,
    nextDueAt: line.next_due_at === null ? null : new Date(line.next_due_at),
    fannedOut: line.fanned_out,
    completed: line.completed,
    failed: line.failed,
  };
}

/** Writes a report with the fields of `postrider serve --once --json`. */
export function reportJson({ isFinished, nextDueAt, fannedOut, ...counts }: RunReport): string {
  const renamed = { is_finished: isFinished, next_due_at: nextDueAt, fanned_out: fannedOut };
  return JSON.stringify({ ...renamed, ...counts });
}
