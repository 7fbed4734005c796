"""Headless Chromium, driven through chromedriver with the few WebDriver commands that we need."""

import json
import os
from pathlib import Path
from typing import Any
from urllib.error import HTTPError
from urllib.parse import urljoin
from urllib.request import Request, urlopen

from processes import PATIENCE, wait_until

# Under this name WebDriver tells the id of an element.
ELEMENT = "element-6066-11e4-a52e-4f735466cecf"

ARGUMENTS = [
    "--headless",
    "--disable-gpu",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--window-size=1280,900",
]


class Browser:
    def __init__(self, driver_url: str, site_url: str) -> None:
        self._site_url = site_url
        self._session = f"{driver_url}/session"

        # Root cannot have a sandbox.
        arguments = ARGUMENTS + (["--no-sandbox"] if os.geteuid() == 0 else [])
        options = {"goog:chromeOptions": {"args": arguments}, "timeouts": {"script": None}}
        opened = self._tell("", capabilities={"alwaysMatch": options})
        self._session += f"/{opened['sessionId']}"

    def close(self) -> None:
        urlopen(Request(self._session, method="DELETE"), timeout=PATIENCE).close()

    def open(self, address: str) -> None:
        self._tell("/url", url=urljoin(self._site_url, address))

    def reload(self) -> None:
        self._tell("/refresh")

    def run(self, script: str, *arguments: object) -> Any:
        return self._tell("/execute/sync", script=script, args=arguments)

    def text(self, css: str) -> str:
        return str(self.run("return document.querySelector(arguments[0])?.innerText ?? ''", css))

    def wait_for(self, css: str, words: str, *, reloading: bool = False) -> None:
        def is_shown() -> bool:
            if reloading:
                self.reload()
            return words in self.text(css)

        wait_until(is_shown, lambda: f"{css} does not show {words!r}, but {self.text(css)!r}")

    def fill(self, **values: str) -> None:
        """Sets the values, because the keys that enter a date depend on the browser's language."""
        for name, value in values.items():
            self.run("document.getElementById(arguments[0]).value = arguments[1]", name, value)

    def click(self, words: str) -> None:
        """Clicks the first button or link with these words, and waits for the next page."""
        xpath = f"(//button | //a)[normalize-space(.)='{words}']"
        element = self._tell("/element", using="xpath", value=xpath)[ELEMENT]

        self.run("window.isOld = true")
        self._tell(f"/element/{element}/click")
        is_new = "return !window.isOld && document.readyState === 'complete'"
        wait_until(lambda: self.run(is_new), lambda: f"no page has followed {words!r}")

    def emulate(self, width: int, scheme: str) -> None:
        size = {"width": width, "height": 900, "deviceScaleFactor": 1, "mobile": False}
        media = {"features": [{"name": "prefers-color-scheme", "value": scheme}]}
        self._tell("/goog/cdp/execute", cmd="Emulation.setDeviceMetricsOverride", params=size)
        self._tell("/goog/cdp/execute", cmd="Emulation.setEmulatedMedia", params=media)

    def barriers(self, axe_core: Path) -> list[str]:
        """Returns what axe-core finds wrong with the open page."""
        if self.run("return !window.axe"):
            self.run(axe_core.read_text())

        violations = self.run("return axe.run().then(results => results.violations)")
        return [f"{each['id']}: {node['html']}" for each in violations for node in each["nodes"]]

    def _tell(self, command: str, **body: object) -> Any:
        headers = {"Content-Type": "application/json"}
        request = Request(self._session + command, json.dumps(body).encode(), headers)
        try:
            with urlopen(request, timeout=PATIENCE) as response:
                return json.load(response)["value"]
        except HTTPError as error:
            raise AssertionError(f"{command}: {json.load(error)['value']['message']}") from None
