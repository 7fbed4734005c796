"""Uses the service in Chromium, with a real worker and the real panel."""

import json
import os
from datetime import date, datetime, timedelta
from pathlib import Path
from typing import Any
from urllib.error import HTTPError
from urllib.request import urlopen

import pytest
from browser import Browser
from processes import PATIENCE, Site, wait_until
from psycopg import Connection

# Shown as it is, unless a page forgets to escape it.
TITLE = '<i>Q3</i> "plans" & more'
PROGRESS = [
    f"Putting “{TITLE}” on the door sign",
    "Telling the front desk about your guests",
    "Sending your confirmation",
    "The confirmation is in your inbox",
]


def in_days(days: int) -> str:
    return str(date.today() + timedelta(days=days))


def book(browser: Browser, **changes: str) -> str:
    """Sends the form, and returns the path of the page that follows."""
    browser.open("/acme")
    browser.run("document.forms[0].noValidate = true")
    fields = {"title": TITLE, "room": "Library", "guests": "6", "day": in_days(5), "hour": "10"}
    browser.fill(**fields | changes)
    browser.click("Book")
    return str(browser.run("return location.pathname"))


def value(db: Connection, query: str, *parameters: object) -> Any:
    [(found,)] = db.execute(query, parameters).fetchall()
    return found


def job_id(db: Connection, kind: str, booking_path: str) -> int:
    key = f"booking:{booking_path.rpartition('/')[2]}"
    return int(value(db, "select postrider.find_job(%s, %s, 'acme')", kind, key))


def job(panel_url: str, job_id: int) -> Any:
    with urlopen(f"{panel_url}/v1/jobs/{job_id}", timeout=PATIENCE) as response:
        return json.load(response)


def advance_time(db: Connection, span: timedelta) -> None:
    db.execute("select postrider.advance_time(%s)", [span])


@pytest.mark.usefixtures("worker")
def test_the_page_awaits_a_quote_and_finds_it_again_by_its_key(browser: Browser) -> None:
    path = book(browser)
    browser.wait_for("#quote", "You have no quote yet.")

    browser.click("Ask for a quote")
    browser.wait_for("#quote", "Coffee and sandwiches: €75.00")

    browser.open(path)
    browser.wait_for("#quote", "Coffee and sandwiches: €75.00")


def test_a_quote_expires_if_no_worker_runs(browser: Browser, db: Connection) -> None:
    book(browser)
    browser.click("Ask for a quote")

    advance_time(db, timedelta(minutes=2))
    browser.wait_for("#quote", "Your request expired")


@pytest.mark.usefixtures("worker")
def test_each_customer_sets_changes_and_deletes_a_digest(browser: Browser, db: Connection) -> None:
    def schedules(tenant: str) -> list[tuple[Any, ...]]:
        query = "select cron, time_zone from postrider.list_schedules(%s)"
        return db.execute(query, [tenant]).fetchall()

    book(browser)
    for customer in ["globex", "acme"]:
        browser.open(f"/{customer}")
        browser.fill(days="MON", at="07:05")
        browser.click("Save digest")

    browser.fill(days="MON-FRI", at="17:30", time_zone="America/New_York")
    browser.click("Save digest")
    assert "Monday to Friday at 17:30, America/New_York" in browser.text("#digest")
    assert schedules("acme") == [("30 17 * * MON-FRI", "America/New_York")]

    next_tick = "select next_tick_at from postrider.list_schedules('acme')"
    wait_until(lambda: value(db, next_tick), lambda: "the schedule has no next tick")
    advance_time(db, timedelta(days=7))
    browser.wait_for("#inbox", f"Digest: {TITLE} in the Library", reloading=True)

    browser.click("Stop digest")
    assert "You get no digest" in browser.text("#digest")
    assert schedules("acme") == []
    assert schedules("globex") == [("5 7 * * MON", "Europe/Berlin")]


@pytest.mark.usefixtures("worker")
def test_the_reminder_moves_with_its_booking_and_is_sent_a_day_before(
    browser: Browser, db: Connection, panel_url: str
) -> None:
    def lead() -> timedelta:
        reminder = job(panel_url, job_id(db, "booking.remind", path))
        starts_at: datetime = value(db, "select starts_at from public.bookings")
        return starts_at - datetime.fromisoformat(reminder["due_at"])

    path = book(browser)
    assert "We will remind you" in browser.text("#reminder")
    assert lead() == timedelta(days=1)

    browser.fill(day=in_days(20), hour="15")
    browser.click("Move")
    assert "15:00" in browser.text("#summary")
    assert lead() == timedelta(days=1)

    advance_time(db, timedelta(days=21))
    browser.wait_for("#reminder", "Your reminder was sent.", reloading=True)
    browser.click("All bookings")
    assert browser.text("#inbox").count(f"Reminder: {TITLE} in the Library") == 1


def test_cancelling_a_booking_cancels_its_reminder(
    browser: Browser, db: Connection, panel_url: str
) -> None:
    reminder = job_id(db, "booking.remind", book(browser))

    browser.click("Cancel booking")
    assert "Nothing is booked" in browser.text("#bookings")
    assert job(panel_url, reminder)["state"] == "cancelled"


@pytest.mark.usefixtures("worker")
def test_the_log_streams_to_the_page_and_resumes_after_the_web_process_is_killed(
    browser: Browser, db: Connection, database_url: str, site: Site, panel_url: str
) -> None:
    with Connection.connect(database_url) as blocker:
        # The job cannot send its message, so it is still running when the page shows its lines.
        blocker.execute("lock table public.messages in share mode")
        path = book(browser)
        browser.wait_for("#progress", PROGRESS[2])
        assert browser.text("#progress").splitlines() == PROGRESS[:3]
        site.kill()

    site.start()
    browser.wait_for("#outcome", "Your booking is confirmed.")
    assert browser.text("#progress").splitlines() == PROGRESS

    # Only operators see what the logger has said.
    browser.open(f"{panel_url}/jobs/{job_id(db, 'booking.confirm', path)}")
    assert "the system signs has accepted the order for Library" in browser.text("main")


@pytest.mark.usefixtures("worker")
def test_a_retry_replaces_the_lines_of_the_failed_attempt(
    browser: Browser, db: Connection, database_url: str
) -> None:
    fail_insert = """select count(pg_cancel_backend(pid)) from pg_stat_activity
                     where %s = any(pg_blocking_pids(pid)) and query like 'insert%%'"""

    with Connection.connect(database_url) as blocker:
        blocker.execute("lock table public.messages in share mode")
        book(browser)
        pid = blocker.info.backend_pid
        wait_until(lambda: value(db, fail_insert, pid), lambda: "the job has sent nothing")

    browser.wait_for("#outcome", "Your booking is confirmed.")
    assert browser.text("#progress").splitlines() == PROGRESS


@pytest.mark.usefixtures("worker")
def test_the_timeline_has_the_changes_and_the_jobs_of_a_booking(browser: Browser) -> None:
    book(browser)
    browser.wait_for("#outcome", "Your booking is confirmed.")
    browser.click("Ask for a quote")
    browser.fill(hour="11")
    browser.click("Move")
    browser.click("Cancel booking")

    browser.click("See its timeline")
    links = "[...document.querySelectorAll('#timeline tbody tr > :first-child a')]"
    jobs = ["booking.confirm", "booking.remind", "catering.quote"]
    expected = ["booking.changed"] * 3 + jobs

    def names() -> list[str]:
        browser.reload()
        return sorted(browser.run(f"return {links}.map(link => link.innerText)"))

    wait_until(lambda: names() == expected, lambda: f"the timeline has {names()}")


@pytest.mark.parametrize(
    ("field", "typed", "message"),
    [
        ("title", " ", "Enter a title of up to 60 characters."),
        ("title", "x" * 61, "Enter a title of up to 60 characters."),
        ("guests", "11", "The Library takes 1 to 10 guests."),
        ("day", "", "Enter a day, such as 2030-12-31."),
        ("day", "2020-01-01", "Choose a time in the next 365 days."),
    ],
)
def test_a_bad_booking_is_refused_at_its_field(
    browser: Browser, db: Connection, field: str, typed: str, message: str
) -> None:
    book(browser, **{field: typed})

    assert browser.text(f"#{field}[aria-invalid] + #problem") == message
    assert browser.run("return document.getElementById(arguments[0]).value", field) == typed
    assert value(db, "select count(*) from public.bookings") == 0


def test_a_room_is_not_booked_twice(browser: Browser) -> None:
    book(browser)
    book(browser)
    assert "The room is taken" in browser.text("#problem")

    book(browser, hour="11")
    browser.fill(hour="10")
    browser.click("Move")
    assert "The room is taken" in browser.text("#problem")


def test_an_unknown_time_zone_is_refused(browser: Browser) -> None:
    browser.open("/acme")
    browser.fill(time_zone="Mars/Olympus")
    browser.click("Save digest")

    assert "Enter a time zone" in browser.text("#time_zone + #problem")
    assert "You get no digest" in browser.text("#digest")


def test_a_null_character_is_refused(site: Site) -> None:
    with pytest.raises(HTTPError, match="400"):
        urlopen(f"{site.url}/acme/digest", b"days=MON&at=08:00&time_zone=%00", PATIENCE)


@pytest.mark.parametrize("part", ["", "/quote", "/confirmation"])
def test_a_customer_cannot_see_the_booking_of_another(
    browser: Browser, site: Site, part: str
) -> None:
    path = book(browser).replace("acme", "globex")

    with pytest.raises(HTTPError, match="404"):
        urlopen(site.url + path + part, timeout=PATIENCE)


@pytest.mark.skipif("AXE_CORE" not in os.environ, reason="set AXE_CORE to the path of axe.min.js")
@pytest.mark.usefixtures("worker")
def test_the_pages_are_accessible_narrow_and_wide_light_and_dark(browser: Browser) -> None:
    def check_page() -> None:
        for width, scheme in [(320, "dark"), (1280, "light")]:
            browser.emulate(width, scheme)
            assert browser.barriers(Path(os.environ["AXE_CORE"])) == []
            assert browser.run("return document.documentElement.scrollWidth") <= width

    book(browser, title="W" * 60)
    browser.wait_for("#outcome", "Your booking is confirmed.")
    check_page()

    book(browser, guests="0")
    check_page()

    browser.open("/acme/bookings/0")
    check_page()
