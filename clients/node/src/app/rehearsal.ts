// The result of a rehearsal.

import { PostriderError } from "../base/errors.js";

/** Jobs that would do the same. */
export interface RehearsalFinding {
  /** That of their kind or subscription. */
  name: string;
  /** Their database in a fleet, unless that is the main one. */
  database: string | null;
  forecast: "differs" | "needs_higher_version" | "fails" | "unknown";
  /** What they would do, in words that follow "would". */
  action: string;
  jobs: number;
  /** Those of up to five. */
  jobIds: number[];
}

/** The result of `App.rehearse`. */
export interface Rehearsal {
  /** Whether no job is affected. */
  isSafe: boolean;
  /** The unfinished jobs with steps. */
  jobs: number;
  /** Those that would differ from their records, fail, or need a higher version. */
  affected: number;
  /** Those whose way depends on a step that has to run again. */
  unknown: number;
  findings: RehearsalFinding[];
  /** The report for people. */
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
