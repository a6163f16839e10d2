// Turns a swipe or a wheel over a list into the arrow keys, one for each row of the distance.

/** The distance in pixels that has not made a whole row yet. */
let scrolled = 0;
let fingerY = 0;

/** @param {number} pixels A positive distance leads down the list. */
function scrollList(pixels) {
  const stage = byId("stage");
  if (!stage.classList.contains("list")) return;
  const rowHeight = stage.clientHeight / shown.rows;
  scrolled += pixels;
  for (; Math.abs(scrolled) >= rowHeight; scrolled -= Math.sign(scrolled) * rowHeight) {
    // A fast wheel must not keep the list moving after it has stopped.
    if (queue.length < 2 * INPUTS_PER_TURN) send({ key: scrolled > 0 ? KEY_NAMES.ArrowDown : KEY_NAMES.ArrowUp });
  }
}

byId("stage").addEventListener("wheel", ({ ctrlKey, deltaY, deltaMode }) => {
  // With Ctrl, the wheel zooms. A notch is about 100 pixels or 3 lines, and moves two rows.
  if (!ctrlKey) scrollList(deltaMode === WheelEvent.DOM_DELTA_PIXEL ? deltaY * 0.4 : deltaY * 14);
}, { passive: true });

// Each frame replaces the shape under the finger, which would end touch events, but not those of a pointer.
byId("stage").addEventListener("pointerdown", ({ clientY }) => {
  scrolled = 0;
  fingerY = clientY;
});
byId("stage").addEventListener("pointermove", ({ pointerType, isPrimary, clientY }) => {
  if (pointerType !== "touch" || !isPrimary) return;
  scrollList(fingerY - clientY);
  fingerY = clientY;
});

