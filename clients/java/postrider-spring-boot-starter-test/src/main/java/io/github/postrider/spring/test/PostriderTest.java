package io.github.postrider.spring.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.autoconfigure.OverrideAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.core.annotation.AliasFor;

/**
 * A test slice with a {@link PostriderTester}, the application's database, migrations,
 * repositories and JSON mapper, and some of its components. Tests are not transactional,
 * because handlers see only what is committed.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Inherited
@SpringBootTest(webEnvironment = SpringBootTest.WebEnvironment.NONE)
@OverrideAutoConfiguration(enabled = false)
@ImportAutoConfiguration
@AutoConfigurePostriderTester
public @interface PostriderTest {

	/**
	 * The components and configuration classes to load, by default all that have a
	 * listener or job.
	 */
	Class<?>[] value() default {};

	/** Further properties, as {@code key=value}. */
	@AliasFor(annotation = SpringBootTest.class)
	String[] properties() default {};

}
