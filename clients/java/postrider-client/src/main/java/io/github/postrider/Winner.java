package io.github.postrider;

import org.jspecify.annotations.Nullable;

/** The name of the branch that has won a race, and what it has returned. */
public record Winner<T extends @Nullable Object>(String branch, T value) {
}
