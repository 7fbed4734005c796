-- Sends a probe, to test whether another connection receives notifications.
notify postrider_line
