package guides;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

import io.github.postrider.EventType;
import io.github.postrider.SchemaCheck;

import static guides.Support.postrider;

/** The examples of docs/application/event-types.md. */
final class EventTypesGuide {

	static void declare() throws IOException {
		// [start declare]
		var placed = EventType.of("order.placed", Object.class)
			.description("A customer has placed an order.")
			.schema(Files.readString(Path.of("order.json")), SchemaCheck.ENFORCE)
			.version(2);

		postrider.worker().type(placed).declare();
		// [end declare]
	}

}
