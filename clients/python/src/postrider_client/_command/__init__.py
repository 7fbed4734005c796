"""The worker command, and its processes."""
