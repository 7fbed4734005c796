"""Records events and enqueues jobs on the application's connections."""
