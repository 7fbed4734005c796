package io.github.postrider;

import java.util.List;

import org.jspecify.annotations.Nullable;

/**
 * The result of {@link Worker.Builder#rehearse}.
 *
 * @param jobs the unfinished jobs with steps
 * @param affected those that would differ from their records, fail, or need a higher
 * version
 * @param unknown those whose way depends on a step that has to run again
 * @param findings up to 100 groups of those jobs, the largest first
 * @param text the report for people
 */
public record Rehearsal(long jobs, long affected, long unknown, List<Finding> findings, String text) {

	static Rehearsal of(JsonFields line) {
		List<Finding> findings = JsonFields.objects(line.json("findings")).stream().map(Finding::of).toList();
		return new Rehearsal(line.number("jobs"), line.number("affected"), line.number("unknown"), findings,
				line.text("text"));
	}

	/** Returns whether no job is affected. */
	public boolean isSafe() {
		return affected == 0;
	}

	@Override
	public String toString() {
		return text;
	}

	/** What a job would do, unless it simply goes on. */
	public enum Forecast {

		DIFFERS, NEEDS_HIGHER_VERSION, FAILS, UNKNOWN

	}

	/**
	 * Jobs that would do the same.
	 *
	 * @param name that of their kind or subscription
	 * @param database their database in a fleet, unless that is the main one
	 * @param forecast what they would do
	 * @param action the same, in words that follow "would"
	 * @param jobs how many they are
	 * @param jobIds those of up to five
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
