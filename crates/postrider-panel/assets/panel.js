// Keeps the parts of a page that are marked `data-live` up to date, by fetching the page again.
// The panel also works without this script. A part that has focus or a selection is skipped
// until a later refresh.
"use strict";
const EVERY_MS = 5000;
const controls = document.querySelector("#live");
let paused = sessionStorage.getItem("paused") === "yes";
let busy = false;
let stale = false;

function isInUse(part) {
  const selected = getSelection();
  return part.contains(document.activeElement)
    || part.querySelector(".selection :checked")
    || (selected && !selected.isCollapsed && part.contains(selected.anchorNode));
}

async function refresh() {
  if (paused || busy || document.hidden) return;
  busy = true;
  try {
    const response = await fetch(location.href, { headers: { accept: "text/html" } });
    stale = !response.ok || response.redirected;
    if (stale || paused) return;
    const fresh = new DOMParser().parseFromString(await response.text(), "text/html");
    for (const part of document.querySelectorAll("[data-live], #concerns")) {
      const next = fresh.getElementById(part.id);
      if (next && next.innerHTML !== part.innerHTML && !isInUse(part)) part.replaceWith(next);
    }
  } catch {
    // The server is unreachable. Keep the page and retry at the next refresh.
    stale = true;
  } finally {
    busy = false;
    show();
  }
}

function show() {
  const [status, button] = controls.children;
  const [text, tone] = paused ? ["Paused", "busy"] : stale ? ["Out of date", "bad"] : ["Live", "good"];
  // Screen readers announce every write.
  if (status.textContent !== text) status.textContent = text;
  status.className = `state ${tone}`;
  button.textContent = paused ? "Resume updates" : "Pause updates";
}

if (controls && document.querySelector("[data-live]")) {
  controls.hidden = false;
  controls.querySelector("button").addEventListener("click", () => {
    paused = !paused;
    sessionStorage.setItem("paused", paused ? "yes" : "no");
    show();
    refresh();
  });
  show();
  setInterval(refresh, EVERY_MS);
}

document.addEventListener("change", ({ target }) => {
  if (!target.matches("[data-select-all]")) return;
  for (const box of target.form.querySelectorAll("[name=id]")) box.checked = target.checked;
});

// On a phone, a long and unused filter form would push the list off the screen.
for (const form of document.querySelectorAll("form.sift:not(.unfolded)")) {
  const inputs = [...form.querySelectorAll("label input")];
  if (inputs.length < 4 || inputs.some((input) => input.value)) continue;
  const unfold = document.createElement("button");
  Object.assign(unfold, { type: "button", className: "unfold", textContent: "Show filters" });
  unfold.addEventListener("click", () => {
    form.classList.remove("folded");
    inputs[0].focus();
  });
  form.classList.add("folded");
  form.append(unfold);
}
