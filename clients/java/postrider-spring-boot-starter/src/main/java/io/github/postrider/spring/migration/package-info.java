/** Postrider's schema as a migration of Flyway or Liquibase. */
@NullMarked
package io.github.postrider.spring.migration;

import org.jspecify.annotations.NullMarked;
