"""A service that books meeting rooms."""
