package io.github.postrider;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

import org.jspecify.annotations.Nullable;

/** The statements about the schedules that an application sets. */
record Schedules(Sql sql, Values values) {

	private static final String LIST = "select coalesce(json_agg(s order by id), '[]') from {schema}.list_schedules(?, ?, null, ?::bigint) s";

	private static final int PAGE = 1000;

	Schedule.Change set(Connection connection, NewSchedule schedule) throws SQLException {
		JsonFields fields = schedule.write(values);
		String change = sql.value(connection, "select {schema}.set_schedule(?, ?, ?, ?::jsonb, ?, ?, ?)",
				fields.text("kind"), fields.text("key"), fields.text("cron"), fields.json("arguments"),
				fields.text("time_zone"), fields.text("tenant"), fields.text("catch_up"));
		return Schedule.Change.valueOf(change.toUpperCase(Locale.ROOT));
	}

	boolean delete(Connection connection, String kind, String key, String tenant) throws SQLException {
		return sql.value(connection, "select {schema}.delete_schedule(?, ?, ?)::text", kind, key, tenant)
			.equals("true");
	}

	<A> List<Schedule<A>> list(Connection connection, @Nullable String kind, TypeRef<A> type, String tenant)
			throws SQLException {
		List<Schedule<A>> all = new ArrayList<>();
		String after = "0";

		while (true) {
			List<JsonFields> page = JsonFields.objects(sql.value(connection, LIST, tenant, kind, after));
			page.forEach((row) -> all.add(Listings.schedule(row, values, type)));
			if (page.size() < PAGE) {
				return List.copyOf(all);
			}
			after = page.getLast().text("id");
		}
	}

}
