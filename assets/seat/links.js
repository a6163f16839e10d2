// The links above a seat: back to the talk, the lesson's file, and the advice as text.

const adviceText = /** @type {HTMLTextAreaElement} */ (byId("advice-text"));

/** @param {?string} advice */
function offerAdvice(advice) {
  byId("copy").hidden = !advice;
  if (advice && advice !== adviceText.value) adviceText.value = advice;
}

/** The Clipboard API needs HTTPS, which a room does not have. If the older command fails too, the text is there to select. */
function copyAdvice() {
  /** @type {HTMLDialogElement} */ (byId("advice")).showModal();
  adviceText.focus();
  adviceText.setSelectionRange(0, adviceText.value.length, "backward");
  setText(byId("copied"), document.execCommand("copy") ? "The advice has been copied." : "Select the advice, and copy it.");
  adviceText.scrollTop = 0;
}

/** This goes on if the seat is closed, or the room has none left. */
async function watchHost() {
  for (let failures = 0; ; await untilNextPoll()) {
    /** @type {?Directions} */
    const directions = await request("/room", failures).then((response) => (response.ok ? response.json() : null)).catch(() => null);
    failures = directions ? 0 : failures + 1;
    if (!directions) continue;
    await followHost(SEAT_PAGE, directions);
    byId("talk").hidden = directions.activity === "levels";
    byId("save").hidden = directions.lesson !== "ready";
  }
}

byId("copy").addEventListener("click", copyAdvice);
byId("talk").addEventListener("click", () => setPlayer(false));
watchHost();
