/** The Java adapters of the comparison. Each class with a main method is one system. */
@NullMarked
package compare;

import org.jspecify.annotations.NullMarked;
