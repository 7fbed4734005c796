"""Creates the tables and Postrider's schema, and stores the declarations. Safe to repeat."""

from pathlib import Path

import psycopg

from .jobs import app
from .store import DATABASE_URL

if __name__ == "__main__":
    # The watch and the timer need their table, so it comes first.
    with psycopg.connect(DATABASE_URL) as db:
        db.execute(Path(__file__).with_name("schema.sql").read_bytes())

    app.declare()
    print("The booking service is installed.")
