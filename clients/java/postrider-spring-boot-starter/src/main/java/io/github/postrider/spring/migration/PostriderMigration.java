package io.github.postrider.spring.migration;

import java.sql.SQLException;

import io.github.postrider.Postrider;
import org.flywaydb.core.api.MigrationVersion;
import org.flywaydb.core.api.migration.Context;
import org.flywaydb.core.api.migration.JavaMigration;
import org.jspecify.annotations.Nullable;

/**
 * A repeatable migration of Flyway, which runs again whenever the program's schema has
 * changed.
 */
public final class PostriderMigration implements JavaMigration {

	private final String script;

	/** Takes the script from the client's program. */
	public PostriderMigration(Postrider postrider) {
		this.script = postrider.migrationSql();
	}

	@Override
	public @Nullable MigrationVersion getVersion() {
		return null;
	}

	@Override
	public String getDescription() {
		return "Postrider";
	}

	@Override
	public Integer getChecksum() {
		return this.script.hashCode();
	}

	@Override
	public boolean canExecuteInTransaction() {
		return true;
	}

	@Override
	public void migrate(Context context) throws SQLException {
		SchemaScript.run(context.getConnection(), this.script);
	}

}
