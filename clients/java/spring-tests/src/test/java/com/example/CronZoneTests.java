package com.example;

import java.util.TimeZone;

import ch.qos.logback.classic.Level;
import io.github.postrider.spring.PostriderJob;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import static com.example.Applications.SQL;
import static com.example.Applications.application;
import static org.assertj.core.api.Assertions.assertThat;

class CronZoneTests {

	@RegisterExtension
	final Logs logs = new Logs();

	@Test
	void aCronWithoutAZoneIsInUtcAndWarnsIfTheJvmsZoneWouldChangeItsTicks() {
		TimeZone before = TimeZone.getDefault();
		TimeZone.setDefault(TimeZone.getTimeZone("Europe/London"));
		try {
			application().withBean(Reports.class)
				.withPropertyValues("postrider.schema=zoned", "postrider.migrations=auto")
				.run((context) -> assertThat(context).hasNotFailed());
		}
		finally {
			TimeZone.setDefault(before);
		}

		assertThat(this.logs.text(Level.WARN)).containsOnlyOnce("is read in UTC")
			.contains("The cron of nightly is read in UTC, where @Scheduled would use Europe/London");
		assertThat(SQL.queryForList("select distinct time_zone from zoned.periodic", String.class))
			.containsExactly("UTC");
	}

	static class Reports {

		@PostriderJob(value = "nightly", cron = "0 0 3 * * *")
		void nightly() {
		}

		@PostriderJob(value = "chosen", cron = "0 0 3 * * *", zone = "UTC")
		void chosen() {
		}

		@PostriderJob(value = "hourly", cron = "0 0 * * * *")
		void hourly() {
		}

	}

}
