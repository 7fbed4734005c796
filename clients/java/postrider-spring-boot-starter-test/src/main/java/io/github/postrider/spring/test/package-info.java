/** A test slice that shows what was recorded, and runs what is due. */
@NullMarked
package io.github.postrider.spring.test;

import org.jspecify.annotations.NullMarked;
