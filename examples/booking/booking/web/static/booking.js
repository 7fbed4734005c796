// Fills in the parts of a booking's page that wait for a job. Text is never parsed as HTML.

function followConfirmation(list, outcome) {
  // After a lost connection, an EventSource reconnects and sends the id of its last event.
  const events = new EventSource(list.dataset.url);
  let shownAttempt;

  events.addEventListener("message", (event) => {
    const { attempt, text } = JSON.parse(event.data);

    // A retry appends to the same log, but starts its work again.
    if (attempt !== shownAttempt) list.replaceChildren();
    shownAttempt = attempt;

    const item = document.createElement("li");
    item.textContent = text;
    list.append(item);
  });

  events.addEventListener("end", (event) => {
    events.close();
    outcome.textContent = JSON.parse(event.data);
  });

  events.addEventListener("error", () => {
    if (events.readyState === EventSource.CLOSED) {
      outcome.textContent = "We lost track of this. Please reload the page.";
    }
  });
}

async function awaitQuote(quote) {
  try {
    // The server holds each request until the job has ended, or answers 202 after a while.
    let response;
    do {
      response = await fetch(quote.dataset.url);
    } while (response.status === 202);

    if (!response.ok) throw new Error(`status ${response.status}`);
    quote.textContent = await response.text();
  } catch {
    quote.textContent = "We could not load the quote. Please reload the page.";
  }
}

followConfirmation(document.querySelector("#progress"), document.querySelector("#outcome"));
awaitQuote(document.querySelector("#quote"));
