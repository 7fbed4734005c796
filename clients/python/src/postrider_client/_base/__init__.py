"""Errors, outcomes, durations, threads and databases, which all other folders use."""
