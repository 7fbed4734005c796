"""Validates the metrics on standard input with the reference parser of OpenMetrics."""

import sys

from prometheus_client.openmetrics.parser import text_fd_to_metric_families

if not list(text_fd_to_metric_families(sys.stdin)):
    sys.exit("there are no metrics")
