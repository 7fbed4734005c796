package io.github.postrider;

import java.util.List;

import org.jspecify.annotations.Nullable;

/**
 * The result of {@link Worker.Builder#rehearse}: what the handlers would do with the
 * unfinished jobs and the stored schedules.
 *
 * @param jobs the number of unfinished jobs with steps, whose handlers were run
 * @param affected how many jobs would differ from their stored steps, fail, or need a
 * higher version. Jobs without steps count too, so this can be more than {@code jobs}
 * @param unknown how many could not be checked, because their way depends on a step that
 * has to run again
 * @param findings the affected and unchecked jobs in up to 100 groups, the largest first
 * @param text the report for people, which {@code toString} returns too
 */
public record Rehearsal(long jobs, long affected, long unknown, List<Finding> findings, String text) {

	static Rehearsal of(JsonFields line) {
		List<Finding> findings = JsonFields.objects(line.json("findings")).stream().map(Finding::of).toList();
		return new Rehearsal(line.number("jobs"), line.number("affected"), line.number("unknown"), findings,
				line.text("text"));
	}

	/**
	 * Returns whether no job is affected. Jobs that could not be checked do not count.
	 */
	public boolean isSafe() {
		return affected == 0;
	}

	@Override
	public String toString() {
		return text;
	}

	/** What a job would do, unless it simply goes on. */
	public enum Forecast {

		/**
		 * The job would skip a stored step, or ask for other children than it has
		 * started. Or it waits for other events than the code would.
		 */
		DIFFERS,

		/**
		 * A higher {@linkplain Policy#version version} of the code has already gone on
		 * with the job.
		 */
		NEEDS_HIGHER_VERSION,

		/**
		 * The handler would throw, for example because a stored result does not fit its
		 * class. Or the code cannot read the arguments or the payload, or the app no
		 * longer has a handler for the kind or subscription.
		 */
		FAILS,

		/** The job's way depends on a step that has to run again. */
		UNKNOWN

	}

	/**
	 * Jobs or schedules of one kind or subscription that would do the same.
	 *
	 * @param name the name of their kind or subscription
	 * @param database their database in a fleet, or null for the main one
	 * @param forecast what they would do
	 * @param action what they would do, in words that follow "would"
	 * @param jobs how many they are
	 * @param jobIds the ids of up to five of them. A finding for schedules has none
	 */
	public record Finding(String name, @Nullable String database, Forecast forecast, String action, long jobs,
			List<Long> jobIds) {

		static Finding of(JsonFields fields) {
			List<Long> ids = JsonFields.elements(fields.json("job_ids")).stream().map(Long::valueOf).toList();
			return new Finding(fields.text("name"), fields.textOrNull("database"),
					fields.constant("forecast", Forecast.class), fields.text("action"), fields.number("jobs"), ids);
		}

	}

}
