package io.github.postrider.spring;

import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

import io.github.postrider.JobKind;
import io.github.postrider.Periodic;
import io.github.postrider.Postrider;
import io.github.postrider.Program;
import io.github.postrider.TestDatabase;
import io.github.postrider.Testing;
import io.github.postrider.Worker;
import org.junit.jupiter.api.Test;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.scheduling.support.CronExpression;
import org.springframework.util.StringUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** Compares the ticks that the engine enqueues with those of {@code @Scheduled}. */
class CronTests {

	private static final List<String> MONTHS = List.of("JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC".split(" "));

	private static final List<String> WEEKDAYS = List.of("SUN MON TUE WED THU FRI SAT sun".split(" "));

	private static final int EXPRESSIONS = (System.getenv("POSTRIDER_TEST_LONG") != null) ? 3000 : 150;

	/**
	 * The expressions in one database. Each {@code runDue} declares all of them, but
	 * fires only about a hundred.
	 */
	private static final int PART_SIZE = 300;

	private static final int CATCH_UP_MAX = 20;

	private final Random random = new Random(1);

	@Test
	void aZoneIsReadAsInSpring() {
		for (String id : List.of("GMT+8", "GMT+8:00", "GMT-0330", "Europe/Berlin")) {
			ZoneId expected = StringUtils.parseTimeZoneString(id).toZoneId();
			assertThat(SpringCron.zoneOf(id)).as(id).isEqualTo(expected);
		}
		assertThatThrownBy(() -> SpringCron.zoneOf("Europe/Berlim")).hasMessageContaining("Europe/Berlim");
	}

	@Test
	void generatedExpressionsTickAsInSpring() {
		List<String> crons = new ArrayList<>(
				List.of("0 0/5 * * * ?", "0 0 12 1/1 * MON", "0 0 0 L-3 * *", "0 0 0 * * */2", "0 0 9 1-7 * MON",
						"0 0 0 L,LW * ?", "0 0 0 * * SUN-SUN", "@midnight", "@weekly", "@annually"));
		Stream.generate(this::expression).filter(CronTests::ticksOften).limit(EXPRESSIONS).forEach(crons::add);

		crons.stream().gather(Gatherers.windowFixed(PART_SIZE)).forEach(CronTests::assertTicksAsInSpring);
	}

	@Test
	void withoutStrictEitherDayFieldMayMatchAndOtherTextsStay() {
		for (String cron : List.of("0 0 0 13 * FRI", "0  0 0 * * 1-5", "0 0 * * */2", "0 0 0 13 * +FRI", "nonsense")) {
			assertThat(SpringCron.forEngine(cron, false)).isEqualTo(cron);
		}
		assertThat(SpringCron.forEngine("0 0 0 1/1 * */2", false)).isEqualTo("0 0 0 1/1 * +MON,WED,FRI,SUN");
	}

	@Test
	void weekdaysThatAnEarlierVersionCountedFromSundayGetAWarningWithBothMeanings() {
		assertThat(SpringCron.warningOfWeekdays("0 0 0 * * */2").orElseThrow())
			.contains("are MON,WED,FRI,SUN, as in @Scheduled, but were TUE,THU,SAT,SUN in");

		for (String cron : List.of("0 0 0 * * */1", "0 0 0 */2 * 1-5/2", "0 0 * * */2", "nonsense")) {
			assertThat(SpringCron.warningOfWeekdays(cron)).isEmpty();
		}
	}

	private static void assertTicksAsInSpring(List<String> crons) {
		try (TestDatabase database = TestDatabase.create()) {
			SingleConnectionDataSource connection = new SingleConnectionDataSource(database.jdbcUrl(), true);
			JdbcTemplate sql = new JdbcTemplate(connection);
			enqueueMissedTicks(crons, database, sql);

			List<String> differing = new ArrayList<>();
			for (int index = 0; index < crons.size(); index++) {
				// Only the first catch-up. A later one may leave a gap in a schedule that
				// is ticking while this test runs.
				List<LocalDateTime> ticks = sql.queryForList("""
						select t.tick_at at time zone 'UTC'
						from postrider.periodic p join postrider.periodic_tick t on t.periodic_id = p.id
						where p.name = ? and t.tick_at > '2010-01-01 00:00:00.5Z' order by 1 limit ?""",
						LocalDateTime.class, "job" + index, CATCH_UP_MAX);
				assertThat(ticks).as(crons.get(index)).hasSizeGreaterThan(1);

				CronExpression spring = CronExpression.parse(crons.get(index));
				LocalDateTime first = spring.next(ticks.getFirst().minusSeconds(1));
				List<LocalDateTime> expected = Stream.iterate(first, spring::next).limit(ticks.size()).toList();
				if (!expected.equals(ticks)) {
					differing.add(crons.get(index) + " gave " + ticks + " instead of " + expected);
				}
			}
			connection.destroy();
			assertThat(differing).isEmpty();
		}
	}

	/** Lets each schedule catch up with its latest ticks since 2010. */
	private static void enqueueMissedTicks(List<String> crons, TestDatabase database, JdbcTemplate sql) {
		JobKind<Object> kind = JobKind.of("tick", Object.class);
		Postrider postrider = Postrider.builder().program(Program.create().database(database.jdbcUrl())).build();
		Worker.Builder worker = postrider.worker().job(kind, (job) -> {
		});
		for (int index = 0; index < crons.size(); index++) {
			Periodic periodic = Periodic.of("job" + index, kind, SpringCron.forEngine(crons.get(index), true));
			worker.periodic(periodic.catchUp(Periodic.CatchUp.ALL).catchUpMax(CATCH_UP_MAX));
		}

		Testing testing = new Testing(worker);
		testing.reset();
		sql.execute("""
				update postrider.subscription set paused_at = now();
				update postrider.periodic set next_due_at = '2010-01-01 00:00:00.5Z'""");

		String late = "select exists (select from postrider.periodic where next_due_at < '2011-01-01')";
		while (sql.queryForObject(late, Boolean.class)) {
			testing.runDue();
		}
	}

	private static boolean ticksOften(String cron) {
		if (!CronExpression.isValidExpression(cron)) {
			return false;
		}

		CronExpression spring = CronExpression.parse(cron);
		LocalDateTime tick = LocalDateTime.of(2011, 1, 1, 0, 0);
		for (int count = 0; count < 3 && tick != null; count++) {
			tick = spring.next(tick);
		}
		return tick != null && tick.getYear() < 2020;
	}

	private String expression() {
		// With a single time of day, the ticks reach over months.
		String time = oneOf(() -> number(0, 59) + " " + number(0, 59) + " " + number(0, 23),
				() -> field(0, 59, String::valueOf) + " " + field(0, 59, String::valueOf) + " "
						+ field(0, 23, String::valueOf),
				() -> "0 0 0");
		String days = oneOf(() -> "*", () -> "?", () -> field(1, 31, String::valueOf), () -> list(this::specialDay));
		String months = oneOf(() -> "*", () -> field(1, 12, (month) -> named(month, MONTHS.get(month - 1))));
		String weekdays = oneOf(() -> "*", () -> "?", () -> field(0, 7, this::weekday),
				() -> list(this::specialWeekday));
		return String.join(" ", time, days, months, weekdays);
	}

	/** Leaves out the forms with which Spring's ticks can slip into the next month. */
	private String specialDay() {
		return oneOf(() -> "L", () -> "LW", () -> "L-" + number(1, 27), () -> number(1, 27) + "W",
				() -> String.valueOf(number(1, 31)));
	}

	private String specialWeekday() {
		return weekday(number(0, 7)) + oneOf(() -> "L", () -> "#" + number(1, 4), () -> "");
	}

	private String weekday(int day) {
		return named(day, WEEKDAYS.get(day));
	}

	private String field(int lowest, int highest, IntFunction<String> text) {
		Supplier<String> value = () -> text.apply(number(lowest, highest));
		Supplier<String> range = () -> value.get() + "-" + value.get();
		Supplier<String> step = () -> "/" + number(1, highest);
		return list(() -> oneOf(value, range, () -> "*" + step.get(), () -> value.get() + step.get(),
				() -> range.get() + step.get()));
	}

	private String list(Supplier<String> item) {
		return Stream.generate(item).limit(Math.max(1, number(-1, 3))).collect(Collectors.joining(","));
	}

	private String named(int number, String name) {
		return this.random.nextBoolean() ? name : String.valueOf(number);
	}

	private int number(int lowest, int highest) {
		return this.random.nextInt(lowest, highest + 1);
	}

	@SafeVarargs
	private String oneOf(Supplier<String>... choices) {
		return choices[this.random.nextInt(choices.length)].get();
	}

}
