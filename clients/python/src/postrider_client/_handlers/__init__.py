"""Calls handlers, for an app and for a worker over HTTP alike."""
