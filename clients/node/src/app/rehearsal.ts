// The result of a rehearsal.

import { PostriderError } from "../base/errors.js";

/**
 * Jobs or schedules of one kind or subscription for which a {@link Rehearsal} has found the same
 * problem.
 * @category Workflows
 */
export interface RehearsalFinding {
  /** The name of the jobs' kind or subscription. */
  name: string;

  /** The name of the jobs' database in a fleet, or null for the main database. */
  database: string | null;

  /**
   * What would happen to the jobs:
   *
   * - `differs`: the code differs from the steps that they have stored, so a strict worker would
   *   hold them. Or they wait for other events than the code would.
   * - `needs_higher_version`: a higher workflow version has run them, so every worker with this
   *   code would hold them.
   * - `fails`: the handler fails before the next step, the code cannot read their arguments or
   *   payloads, or the app no longer has a handler for their kind or subscription.
   * - `unknown`: their way depends on a step that has to run again, so the rest could not be
   *   checked.
   */
  forecast: "differs" | "needs_higher_version" | "fails" | "unknown";

  /**
   * What the jobs would do, in words that follow "would", such as "skip `charge` and run `ship`".
   */
  action: string;

  /** How many jobs this finding covers. */
  jobs: number;

  /** The ids of up to five of these jobs. A finding for schedules has none. */
  jobIds: number[];
}

/**
 * What {@link App.rehearse} has found out about the unfinished jobs and the stored schedules.
 * @category Workflows
 */
export interface Rehearsal {
  /** Whether `affected` is 0. Jobs that could not be checked do not count. */
  isSafe: boolean;

  /** How many unfinished jobs have steps, so that their handlers were run. */
  jobs: number;

  /**
   * How many jobs would differ from their stored steps, would fail, or need a higher workflow
   * version. Jobs without steps count too, so this can be more than `jobs`.
   */
  affected: number;

  /**
   * How many jobs could not be checked, because their way depends on a step that has to run again.
   */
  unknown: number;

  /** The affected and the unchecked jobs, grouped by what they would do. */
  findings: RehearsalFinding[];

  /** The report as text for people, as `postrider-worker --rehearse` prints it. */
  text: string;
}

export interface RehearsalLine extends Omit<Rehearsal, "isSafe" | "findings"> {
  type: "rehearsal";
  findings: (Omit<RehearsalFinding, "jobIds"> & { job_ids: number[] })[];
}

export function toRehearsal(line: RehearsalLine | undefined): Rehearsal {
  if (!line) throw new PostriderError("the rehearsal was stopped before its end");

  const { jobs, affected, unknown, text } = line;
  const findings = line.findings.map(({ job_ids, ...finding }) => ({
    ...finding,
    jobIds: job_ids,
  }));
  return { isSafe: affected === 0, jobs, affected, unknown, findings, text };
}
