package io.github.postrider.spring;

import java.util.Map;

import io.github.postrider.Postrider;
import io.github.postrider.Worker;
import org.junit.jupiter.api.Test;

import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.test.util.ReflectionTestUtils;

import static org.assertj.core.api.Assertions.assertThat;

/** The property with which workflows continue after a rollback. */
class RollbackTests {

	@Test
	void thePropertyReachesTheEngineAndWithoutItTheVariableDecides() {
		assertThat(settingsOf(Map.of("postrider.worker.continue-after-rollback", "true")))
			.contains("\"continue_after_rollback\":true");
		assertThat(settingsOf(Map.of())).doesNotContain("continue_after_rollback");
	}

	private static String settingsOf(Map<String, String> properties) {
		Binder binder = new Binder(new MapConfigurationPropertySource(properties));
		Worker.Builder worker = Postrider.builder().build().worker();

		binder.bindOrCreate("postrider", PostriderProperties.class).worker().applyTo(worker, 10);
		return String.valueOf(ReflectionTestUtils.getField(worker, "settings"));
	}

}
