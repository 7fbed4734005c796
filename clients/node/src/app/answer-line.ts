// The line with which an app answers a job.

import { Snooze } from "../base/outcomes.js";
import type { Ending } from "../handlers/verdict.js";
import {
  BATCH_HAS_NO_OUTPUT,
  cut,
  type Failure,
  failure,
  type Logger,
  outputJson,
  warnOfDroppedOutput,
} from "../values/report.js";
import type { Run } from "./run.js";

/** For all errors of a batch. A line may have 16 MiB, and JSON writes a byte as up to six. */
const ERRORS_BYTES_MAX = 2_500_000;

/** Without an ending, the job is given back and uses no attempt. */
export function answerLine(run: Run, ending: Ending | undefined, logger: Logger): string {
  const isGivenBack = !ending || run.isSuspended;
  const hasOnlyReturned = !isGivenBack && "output" in ending && ending.output === undefined;
  if (hasOnlyReturned && !run.batch && !run.isInTransaction) {
    return `{"type":"done","id":${JSON.stringify(run.id)}}`;
  }

  const fields = commonFields(run, logger);
  const renew = run.mayRenew || undefined;
  if (isGivenBack) return JSON.stringify({ type: "snoozed", ...fields, renew });

  if ("thrown" in ending) {
    return JSON.stringify({
      ...unfinished(run, ending.thrown, `${run}`, logger),
      ...fields,
      renew,
    });
  }

  const head = JSON.stringify({ type: "done", ...fields });
  if (run.batch) {
    warnOfDroppedOutput(run.name, ending.output, BATCH_HAS_NO_OUTPUT, run.rules);
    return head;
  }

  if (ending.output === undefined || ending.output === run.givenOutput) return head;
  return `${head.slice(0, -1)},"output":${outputJson(`${run}`, ending.output, logger, run.rules)}}`;
}

function commonFields(run: Run, logger: Logger): object {
  const { batch } = run;
  const fields = { id: run.id, in_transaction: run.isInTransaction };
  if (!batch?.failures.size) return fields;

  const bytesMax = Math.floor(ERRORS_BYTES_MAX / batch.failures.size);
  const except = [...batch.failures].map(([delivery, thrown]) => {
    const id = batch.idOf(delivery);
    const answer = unfinished(run, thrown, `job ${id} of ${run.name}`, logger);
    return { ...answer, id, error: answer.error && cut(answer.error, bytesMax) };
  });

  return { ...fields, except };
}

/** Returns the answer for an error of the call, or of one of its deliveries. */
function unfinished(
  run: Run,
  thrown: unknown,
  name: string,
  logger: Logger,
): { type: string } & Partial<Failure> {
  if (thrown instanceof Snooze) return { type: "snoozed", delay_ms: thrown.delayMs };

  const details = failure(thrown);
  const step = run.checkpoints?.runner.failedSteps.get(thrown);
  if (step !== undefined && !details.error.startsWith("step `")) {
    // Lists show the first line, which stays the error's own.
    details.error = details.error.replace(/$/m, () => `\n    in the step \`${step}\``);
  }

  const isUnexpected = !run.interruption || thrown === run.fault;
  if (isUnexpected) logger.error(`${name} failed: ${details.error}`);

  return { type: "failed", ...details };
}
