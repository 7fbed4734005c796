//! The released tests that fail today.

use super::Language::{self, Node, Python};

/// A released test that must fail.
pub(super) struct Exception {
    /// The release's schema, and the package.
    pub(super) suite: (i32, Language),
    /// The name that a failed run prints.
    pub(super) test: &'static str,
    /// A part of the failure's text, so that the entry hides no other failure.
    pub(super) fails_with: &'static str,
    pub(super) reason: &'static str,
}

/// Tests that demand a wrong result. Each reason names that result.
const CORRECTIONS: &[Exception] = &[
    Exception {
        suite: (43, Python),
        test: "test_recorder::test_each_refusal_has_its_own_error",
        fails_with: "test_recorder.py:47:",
        reason: "it demands that a set is refused as a payload, although JSON can hold it",
    },
    Exception {
        suite: (43, Python),
        test: "test_worker::test_a_handler_chooses_the_outcome",
        fails_with: r"At index 2 diff: 'ValueError: bad ?\n  File",
        reason: "it demands a stored error without the stack that shows where it came from",
    },
    Exception {
        suite: (43, Node),
        test: "a handler chooses the outcome",
        fails_with: "at TestContext.<anonymous>",
        reason: "it demands a stored error without the stack that shows where it came from",
    },
    Exception {
        suite: (43, Python),
        test: "test_worker::test_an_outage_ends_only_attempts_whose_lease_expires",
        fails_with: "test_worker.py:160:",
        reason: "it demands that an outage interrupts a job without order or limit, and so \
                 throws away work that could still be acknowledged",
    },
    Exception {
        suite: (43, Node),
        test: "an outage ends only attempts whose lease expires",
        fails_with: "false !== true",
        reason: "it demands that an outage interrupts a job without order or limit, and so \
                 throws away work that could still be acknowledged",
    },
    Exception {
        suite: (56, Python),
        test: "test_app::test_a_worker_whose_loop_stays_blocked_is_killed",
        fails_with: "assert 1 == -9",
        reason: "it demands that a stuck worker hangs until its engine kills it, instead of \
                 exiting with an error",
    },
    Exception {
        suite: (56, Python),
        test: "test_steps::test_a_result_that_cannot_be_stored_discards_its_job",
        fails_with: "'completed' != 'discarded'",
        reason: "it demands that NUL or half a surrogate pair in a step's result discards the job",
    },
    Exception {
        suite: (56, Node),
        test: "steps > discard their job if a result cannot be stored",
        fails_with: "actual: 'completed'",
        reason: "it demands that NUL or half a surrogate pair in a step's result discards the job",
    },
    Exception {
        suite: (56, Node),
        test: "steps > refuse mistakes, and the engine goes on",
        fails_with: "Missing expected rejection",
        reason: "it demands that a negative sleep is refused, which fails a handler that sleeps \
                 until a date once that has passed",
    },
    Exception {
        suite: (56, Node),
        test: "steps > that outlast their handler hold up its answer",
        fails_with: "0 !== 1",
        reason: "it demands that a sleep ends the run while a step beside it is still running",
    },
    Exception {
        suite: (80, Node),
        test: "the manual's migration changes a watched column, also without Postrider",
        fails_with: "Missing expected rejection",
        reason: "it demands that a watch keeps a migration from changing a column's type",
    },
];

const NEEDS_STRICT: &str =
    "it demands that a value is refused which right programs of 0.1.1 store; `strict` does that";

const STEP_NEEDS_STRICT: &str =
    "it demands that a step is refused which right programs of 0.1.1 have; `strict` does that";

const ONE_WAIT: &str = "it demands that a second open wait is refused, which now works";

/// Tests that demand a refusal which broke programs of an earlier release.
const WITHDRAWN_REFUSALS: &[Exception] = &[
    Exception {
        suite: (69, Python),
        test: "test_values::test_these_are_refused[list-value1-arguments[0]: this Urgent would \
               arrive as Approve]",
        fails_with: "DID NOT RAISE",
        reason: NEEDS_STRICT,
    },
    Exception {
        suite: (69, Python),
        test: "test_values::test_these_are_refused[Note-value5-arguments.dya: would be lost]",
        fails_with: "DID NOT RAISE",
        reason: NEEDS_STRICT,
    },
    Exception {
        suite: (69, Python),
        test: "test_values::test_a_secret_that_would_be_masked_is_refused[Loose]",
        fails_with: "DID NOT RAISE",
        reason: NEEDS_STRICT,
    },
    Exception {
        suite: (69, Python),
        test: "test_values::test_a_secret_that_would_be_masked_is_refused[Any]",
        fails_with: "DID NOT RAISE",
        reason: NEEDS_STRICT,
    },
    Exception {
        suite: (69, Python),
        test: "test_values::test_a_secret_arrives_only_through_a_serializer",
        fails_with: "DID NOT RAISE",
        reason: NEEDS_STRICT,
    },
    Exception {
        suite: (69, Node),
        test: "JSON is read as it was written, or is not written",
        fails_with: "Property failed",
        reason: NEEDS_STRICT,
    },
    Exception {
        suite: (69, Node),
        test: "through a worker > arguments and payloads arrive as they were sent, or are refused",
        fails_with: "Missing expected rejection",
        reason: NEEDS_STRICT,
    },
    Exception {
        suite: (69, Python),
        test: "test_steps::test_groups_cancellation_and_discard_events",
        fails_with: "DID NOT RAISE",
        reason: "it demands that an empty group is refused which 0.1.1 closes; `strict` does that",
    },
    Exception {
        suite: (69, Python),
        test: "test_interruptions::test_a_second_wait_fails_whether_or_not_the_first_is_over",
        fails_with: "SECOND_WAIT_WITHIN",
        reason: ONE_WAIT,
    },
    Exception {
        suite: (69, Python),
        test: "test_interruptions::test_a_sleep_inside_a_step_fails",
        fails_with: "cannot sleep or wait inside the step",
        reason: STEP_NEEDS_STRICT,
    },
    Exception {
        suite: (69, Python),
        test: "test_interruptions::test_a_step_that_fails_unawaited_fails_the_attempt",
        fails_with: "ZeroDivisionError",
        reason: STEP_NEEDS_STRICT,
    },
    Exception {
        suite: (69, Python),
        test: "test_monitoring::test_only_a_failure_sets_the_status_of_its_span[app]",
        fails_with: "StepError",
        reason: STEP_NEEDS_STRICT,
    },
    Exception {
        suite: (69, Python),
        test: "test_monitoring::test_sentry_gets_each_failed_attempt_once_and_nothing_else[app]",
        fails_with: "StepError",
        reason: STEP_NEEDS_STRICT,
    },
    Exception {
        suite: (69, Node),
        test: "steps > fail at a sleep or wait that cannot work, even if that is caught",
        fails_with: "step-worker.js:47",
        reason: ONE_WAIT,
    },
    Exception {
        suite: (69, Node),
        test: "steps > fail their job if nothing awaits their failure",
        fails_with: "actual: 'completed'",
        reason: STEP_NEEDS_STRICT,
    },
];

const PRIVATE_MODULE: &str = "it demands that a stored error begins with the name of a private \
                              module, while the tests of 0.2.0 demand that it does not";

const RECORD_ROW: &str =
    "it takes every row of the internal table `job_step` for a step, but one is the job's record";

/// Tests that rely on something that was never promised. Each reason says what.
const DETAILS: &[Exception] = &[
    Exception {
        suite: (56, Python),
        test: "test_steps::test_no_step_begins_after_an_interruption_or_an_answer",
        fails_with: "'under way'",
        reason: RECORD_ROW,
    },
    Exception {
        suite: (69, Python),
        test: "test_steps::test_no_step_begins_after_an_interruption_or_an_answer",
        fails_with: "'under way'",
        reason: RECORD_ROW,
    },
    Exception {
        suite: (43, Python),
        test: "test_worker::test_a_lease_is_extended_until_the_job_is_cancelled_or_times_out",
        fails_with: "test_worker.py:111:",
        reason: "it looks for the name `pull long` in the internal table `session`",
    },
    Exception {
        suite: (43, Node),
        test: "a lease is extended until the job is cancelled or times out",
        fails_with: "+ []",
        reason: "it looks for the name `pull long` in the internal table `session`",
    },
    Exception {
        suite: (56, Node),
        test: "steps > suspend their job quietly, whatever the handler does then",
        fails_with: "gets the error Suspended",
        reason: "it demands an empty log, which now warns of each `catch` that gets a suspension",
    },
    Exception {
        suite: (69, Node),
        test: "steps > suspend their job, and leave nothing held",
        fails_with: "is deprecated",
        reason: "it demands one line of log, which now warns of every `catch` around a suspension",
    },
    Exception {
        suite: (69, Node),
        test: "the order process has each effect once, wherever it is killed",
        fails_with: "is deprecated",
        reason: "it demands no warning of its `catch`, although that is skipped for a suspension",
    },
    Exception {
        suite: (69, Node),
        test: "steps > with attempts share a transaction only one after another",
        fails_with: "cannot run beside",
        reason: "it demands the package's own words for a refusal, which has the engine's",
    },
    Exception {
        suite: (69, Node),
        test: "interruptions do not change the effects of generated handlers",
        fails_with: "the slow step won",
        reason: "it runs on a model of the engine, which lets the package order the results",
    },
    Exception {
        suite: (69, Python),
        test: "test_order_process::test_each_effect_happens_once",
        fails_with: "TimeoutError",
        reason: "it replaces a private method, through which the requests of steps do not go",
    },
    Exception {
        suite: (56, Python),
        test: "test_app::test_definitions_declare_type_and_parse",
        fails_with: "test_app.py:76:",
        reason: PRIVATE_MODULE,
    },
    Exception {
        suite: (56, Python),
        test: "test_batches::test_a_payload_that_does_not_fit_is_left_out",
        fails_with: "('discarded', 2, 'InvalidError: data.n: is missing') != ",
        reason: PRIVATE_MODULE,
    },
];

const DEEP_JSON: &str = "it demands that JSON with 3,000 levels fails, which Python now parses";

const DEFAULT_FORK: &str = "it expects `multiprocessing` to fork, which is no longer the default";

const REFUSED_THREADS: &str = "it imitates Python 3.12.1, which the package no longer supports";

/// Tests that rely on how an older Python behaved.
const OLDER_PYTHON: &[Exception] = &[
    Exception {
        suite: (56, Python),
        test: "test_app::test_a_forked_child_obeys_sigterm",
        fails_with: "Can't pickle local object",
        reason: DEFAULT_FORK,
    },
    Exception {
        suite: (56, Python),
        test: "test_app::test_a_payload_that_python_cannot_parse_fails_alone",
        fails_with: "TimeoutError",
        reason: DEEP_JSON,
    },
    Exception {
        suite: (56, Python),
        test: "test_batches::test_a_payload_that_python_cannot_parse_spares_its_batch",
        fails_with: "('completed', 1, None) != ",
        reason: DEEP_JSON,
    },
    Exception {
        suite: (56, Python),
        test: "test_steps::test_mistakes_fail_the_call_and_not_the_engine",
        fails_with: "DID NOT RAISE",
        reason: DEEP_JSON,
    },
    Exception {
        suite: (69, Python),
        test: "test_app::test_a_forked_child_obeys_sigterm",
        fails_with: "Can't pickle local object",
        reason: DEFAULT_FORK,
    },
    Exception {
        suite: (69, Python),
        test: "test_app::test_a_payload_that_python_cannot_parse_fails_alone",
        fails_with: "TimeoutError",
        reason: DEEP_JSON,
    },
    Exception {
        suite: (69, Python),
        test: "test_batches::test_a_payload_that_python_cannot_parse_spares_its_batch",
        fails_with: "('completed', 1, None) != ",
        reason: DEEP_JSON,
    },
    Exception {
        suite: (69, Python),
        test: "test_steps::test_mistakes_fail_the_call_and_not_the_engine",
        fails_with: "DID NOT RAISE",
        reason: DEEP_JSON,
    },
    Exception {
        suite: (69, Python),
        test: "test_stopping::test_a_worker_in_a_daemon_thread_drains_at_the_exit\
               [gunicorn_on_python_3_12_1]",
        fails_with: "'Traceback' is contained here",
        reason: REFUSED_THREADS,
    },
    Exception {
        suite: (80, Python),
        test: "test_app::test_a_forked_child_obeys_sigterm",
        fails_with: "Can't pickle local object",
        reason: DEFAULT_FORK,
    },
    Exception {
        suite: (80, Python),
        test: "test_app::test_a_payload_that_python_cannot_parse_fails_alone",
        fails_with: "TimeoutError",
        reason: DEEP_JSON,
    },
    Exception {
        suite: (80, Python),
        test: "test_batches::test_a_payload_that_python_cannot_parse_spares_its_batch",
        fails_with: "('completed', 1, None) != ",
        reason: DEEP_JSON,
    },
    Exception {
        suite: (80, Python),
        test: "test_steps::test_mistakes_fail_the_call_and_not_the_engine",
        fails_with: "DID NOT RAISE",
        reason: DEEP_JSON,
    },
    Exception {
        suite: (80, Python),
        test: "test_stopping::test_a_worker_in_a_daemon_thread_drains_at_the_exit\
               [gunicorn_on_python_3_12_1]",
        fails_with: "'Traceback' is contained here",
        reason: REFUSED_THREADS,
    },
    Exception {
        suite: (80, Python),
        test: "test_results::test_a_fork_gets_its_own_engine_and_both_exit[]",
        fails_with: "is multi-threaded",
        reason: "it demands no output, but Python now warns of its fork beside its threads",
    },
];

pub(super) fn all() -> impl Iterator<Item = &'static Exception> {
    [CORRECTIONS, WITHDRAWN_REFUSALS, DETAILS, OLDER_PYTHON].into_iter().flatten()
}
