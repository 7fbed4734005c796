package com.example;

import java.util.List;

import io.github.postrider.spring.PostriderJob;
import org.junit.jupiter.api.Test;

import static com.example.Applications.SQL;
import static com.example.Applications.application;
import static com.example.Applications.clear;
import static org.assertj.core.api.Assertions.assertThat;

class RedeploymentTests {

	@Test
	void aScheduleFollowsItsRenamedJobAndPausesWhenItIsTurnedOffOrDropped() {
		clear();
		assertThat(deploy("name=purge", "cron=0 0/5 3 L-3 * ?")).containsExactly("purge runs");
		assertThat(deploy("name=purge", "cron=-")).containsExactly("purge is paused");
		assertThat(deploy("name=clean", "former=purge", "cron=0 0 3 * * *")).containsExactly("clean runs");

		// Only the application's name says that this is its next version.
		assertThat(deploy("name=other", "postrider.strict=false")).containsExactly("clean runs");
		assertThat(deploy("name=other", "postrider.strict=true")).containsExactly("clean is paused");
		clear();
	}

	private static List<String> deploy(String... properties) {
		application().withBean(Purger.class)
			.withPropertyValues("spring.application.name=redeployed")
			.withPropertyValues(properties)
			.run((context) -> assertThat(context).hasNotFailed());

		return SQL.queryForList("""
				select name || case when paused_at is null then ' runs' else ' is paused' end
				from postrider.periodic""", String.class);
	}

	static class Purger {

		@PostriderJob(value = "${name}", formerName = "${former:}", cron = "${cron:}")
		void purge() {
		}

	}

}
