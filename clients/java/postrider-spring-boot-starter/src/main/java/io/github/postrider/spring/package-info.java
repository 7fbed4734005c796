/**
 * Postrider for Spring Boot: recording in Spring's transactions, and handlers as
 * annotated methods.
 */
@NullMarked
package io.github.postrider.spring;

import org.jspecify.annotations.NullMarked;
