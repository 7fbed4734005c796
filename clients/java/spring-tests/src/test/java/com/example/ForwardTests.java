package com.example;

import java.io.IOException;
import java.util.List;
import java.util.Map;

import com.forwarded.sql.Parcel;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.core.env.SystemEnvironmentPropertySource;

import static com.example.Applications.SQL;
import static com.example.Applications.application;
import static com.example.Applications.await;
import static com.example.Applications.clear;
import static com.example.Applications.ids;
import static com.example.Applications.inTransaction;
import static org.assertj.core.api.Assertions.assertThat;

class ForwardTests {

	@Test
	void theWorkerDeliversWhatAnAnnotationOrAPropertyForwards() {
		clear();
		SQL.execute("""
				create function public.note_parcel(event jsonb) returns void language sql
				as $$ insert into public.receipt values ((event #>> '{data,id}')::bigint) $$""");

		application()
			.withPropertyValues("postrider.event-packages=com.forwarded.sql", "postrider.worker.auto-startup=true",
					"postrider.forwards[parcels.late].types=parcel.*", "postrider.forwards[parcels.late].sink=sql",
					"postrider.forwards[parcels.late].filter=$.data.id > 1",
					"postrider.forwards[parcels.late].settings.function=public.note_parcel")
			.run((context) -> {
				inTransaction(context, () -> {
					context.publishEvent(new Parcel.Sent(1));
					context.publishEvent(new Parcel.Lost(2));
				});
				await("both forwards have delivered", () -> ids("receipt").equals(List.of(1L, 2L, 2L)));
			});
	}

	@Test
	void propertiesAndVariablesOverrideTheAnnotation() {
		Map<String, Object> variables = Map.of("POSTRIDER_FORWARDS_AUDIT_SETTINGS_RECORD_BYTES_MAX", "5000");
		application()
			.withInitializer((context) -> context.getEnvironment()
				.getPropertySources()
				.addFirst(new SystemEnvironmentPropertySource("test-systemEnvironment", variables)))
			.withPropertyValues("postrider.event-packages=com.forwarded.kafka", "kafka.url=kafka://localhost:9092",
					"postrider.forwards[orders.out].settings.topic=orders-eu", "postrider.forwards.audit.types=order.*",
					"postrider.forwards.audit.settings.url=${kafka.url}", "postrider.forwards.audit.settings.topic=all")
			.run((context) -> assertThat(context).hasNotFailed());

		assertThat(stored("orders.out")).isEqualTo("kafka {order.shipped} pipelined kafka://localhost:9092 orders-eu");
		assertThat(stored("audit")).isEqualTo("kafka {order.*} kafka://localhost:9092 all 5000");
	}

	@Test
	void thePropertiesOfTheManualAreValid() throws IOException {
		application().withPropertyValues(Manual.blocks(Manual.STARTER, "properties").getFirst().strip().split("\n"))
			.run((context) -> assertThat(context).hasNotFailed());
	}

	@ParameterizedTest
	@CsvSource({ "postrider.event-packages=com.forwarded.internal, external = true",
			"postrider.event-packages=com.forwarded.kafka, kafka.url",
			"postrider.forwards.orders.out.types=order.*, into brackets", "postrider.forwards.out.typse=a, typse",
			"postrider.forwards.out.sink=kafka, has no types", "postrider.forwards.out.types=a.b, url" })
	void aMistakeStopsTheStart(String property, String advice) {
		application().withPropertyValues(property)
			.run((context) -> assertThat(context).getFailure().hasMessageContaining(advice));
	}

	private static String stored(String name) {
		return SQL.queryForObject("""
				select concat_ws(' ', sink, globs, case when is_pipelined then 'pipelined' end,
				  settings ->> 'url', settings ->> 'topic', settings ->> 'record_bytes_max')
				from postrider.subscription where name = ?""", String.class, name);
	}

}
