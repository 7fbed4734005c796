package io.github.postrider.spring.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Import;
import org.springframework.test.context.TestPropertySource;

/**
 * Adds a {@link PostriderTester} to a Spring Boot test. The worker does not start, and
 * all events and jobs are deleted before each test. A PostgreSQL database must have the
 * word {@code test} in its name.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Inherited
@ImportAutoConfiguration
@Import(PostriderTester.class)
@TestPropertySource(properties = "postrider.worker.auto-startup=false")
public @interface AutoConfigurePostriderTester {

}
