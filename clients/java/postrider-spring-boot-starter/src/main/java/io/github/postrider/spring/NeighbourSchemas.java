package io.github.postrider.spring;

import javax.sql.DataSource;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Notices an application in a schema of its own. Its database may contain further copies
 * of it, which would all share Postrider's default schema.
 */
final class NeighbourSchemas {

	private static final Log logger = LogFactory.getLog(NeighbourSchemas.class);

	private NeighbourSchemas() {
	}

	static void warn(DataSource dataSource) {
		String schema;
		try {
			schema = new JdbcTemplate(dataSource).queryForObject("select current_schema()", String.class);
		}
		catch (RuntimeException ex) {
			// A routing data source has no connection outside a request.
			logger.debug("Postrider cannot ask for the application's schema", ex);
			return;
		}

		if (schema != null && !schema.equals("public") && !schema.equals("postrider")) {
			logger.warn(("The application's schema is %s, but its events and jobs are shared by all applications in "
					+ "this database. Set postrider.schema: to postrider if that is meant, or else to a name of its own")
				.formatted(schema));
		}
	}

}
