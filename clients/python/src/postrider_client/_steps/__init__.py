"""Runs the steps, waits and children of a job, by asking the engine."""
