package io.github.postrider;

import java.time.ZoneId;
import java.util.Map;

import org.jspecify.annotations.Nullable;

/**
 * A schedule for {@link Postrider#setSchedule}. Its tenant, kind and key name it, and its
 * jobs have them too. Each option returns a copy.
 */
public final class NewSchedule {

	private final Draft draft;

	private NewSchedule(Draft draft) {
		this.draft = draft;
	}

	/**
	 * Describes a schedule by its kind's name. {@code cron} has five fields, or is a name
	 * such as {@code @daily}. Null arguments stand for an empty object.
	 */
	public static NewSchedule of(String kind, String key, String cron, @Nullable Object arguments) {
		return of(kind, key, cron, arguments, Values.ANY);
	}

	static NewSchedule of(String kind, String key, String cron, @Nullable Object arguments, TypeRef<?> type) {
		JsonObject fields = JsonObject.EMPTY.with("kind", kind).with("key", key).with("cron", cron);
		return new NewSchedule(new Draft(fields, Map.of(), arguments, type)).tenant("")
			.timeZone(ZoneId.of("UTC"))
			.catchUp(Periodic.CatchUp.ONCE);
	}

	public NewSchedule tenant(String tenant) {
		return new NewSchedule(draft.with("tenant", tenant));
	}

	/** Sets a zone with an IANA name, by default UTC. */
	public NewSchedule timeZone(ZoneId zone) {
		return new NewSchedule(draft.with("time_zone", Periodic.nameOf(zone)));
	}

	/** Sets what missed ticks cause, by default one job in total. */
	public NewSchedule catchUp(Periodic.CatchUp catchUp) {
		return new NewSchedule(draft.with("catch_up", catchUp));
	}

	/** Returns the fields, with the checked arguments. */
	JsonFields write(Values values) {
		return new JsonFields(draft.write("arguments", values, Map.of()).toString());
	}

}
