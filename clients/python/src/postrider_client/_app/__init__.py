"""The `App`, and the engine that it runs as a child process."""
