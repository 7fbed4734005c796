"""The `Worker` that pulls jobs over HTTP."""
