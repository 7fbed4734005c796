package com.example;

import java.util.Optional;

import com.example.Applications.Numbered;
import io.github.postrider.StandIn;
import io.github.postrider.spring.PostriderTemplate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static com.example.Applications.application;
import static com.example.Applications.inTransaction;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/**
 * These contexts are no tests to Spring, although the test starter is on their class
 * path.
 */
class DisabledTests {

	@RegisterExtension
	final Logs logs = new Logs();

	private final ApplicationContextRunner shipped = application("PostriderDisabled", "WithoutPostgres");

	@Test
	void aDisabledApplicationStartsButLosesNothingInSilence() {
		this.shipped.withPropertyValues("postrider.enabled=false").withBean(Requiring.class).run((context) -> {
			assertThat(context).doesNotHaveBean(StandIn.class);
			assertThatThrownBy(() -> context.getBean(Requiring.class).template().enqueue("mail", 1))
				.hasMessageContainingAll("mail", "postrider.enabled");
			assertThatThrownBy(() -> context.getBean(Requiring.class).template().job("mail", 1))
				.hasMessageContainingAll("awaited", "postrider.enabled");

			context.publishEvent(new Numbered(1L));
			context.publishEvent(new Numbered(2L));
			assertThat(this.logs.takeRefusals()).singleElement().asString().contains("Numbered is not recorded");
		});

		this.shipped.withPropertyValues("postrider.enabled=false", "postrider.strict=true")
			.run((context) -> assertThatThrownBy(
					() -> inTransaction(context, () -> context.publishEvent(new Numbered(1L))))
				.hasMessageContaining("is disabled"));
	}

	@Test
	void codeThatCanDoWithoutTheTemplateGetsNone() {
		this.shipped.withPropertyValues("postrider.enabled=false")
			.withBean(Requiring.class)
			.withBean(Asking.class)
			.run((context) -> {
				Asking asking = context.getBean(Asking.class);

				assertThat(asking.optional).isEmpty();
				assertThat(asking.field).isNull();
				assertThat(asking.provider.getIfAvailable()).isNull();
				assertThat(asking.provider.stream()).isEmpty();
				assertThat(context.getBeanProvider(PostriderTemplate.class).getIfAvailable()).isNull();
				assertThat(asking.required).isSameAs(context.getBean(Requiring.class).template());
			});
	}

	@Test
	void anotherDatabaseStopsTheStart() {
		this.shipped.withPropertyValues("spring.datasource.url=jdbc:h2:mem:shipped")
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("not one of PostgreSQL"));
	}

	record Requiring(PostriderTemplate template) {
	}

	static class Asking {

		@Autowired
		Optional<PostriderTemplate> optional;

		@Autowired
		ObjectProvider<PostriderTemplate> provider;

		@Autowired(required = false)
		PostriderTemplate field;

		@Autowired
		PostriderTemplate required;

	}

}
