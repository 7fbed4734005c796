"""The process that runs the jobs."""

import logging

from postrider_client import JobLogHandler

from .jobs import app

if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO)
    # What any logger says during a job now also goes to that job's log.
    logging.getLogger().addHandler(JobLogHandler())

    app.run()
