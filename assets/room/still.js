// Shows the projector's page, in the markup and the shapes of an exported lesson.

/** @typedef {{id: string, section: string, film: ?Film, colours: ?string[][]}} Still Each colour is given for dark and light. */

const light = matchMedia("(prefers-color-scheme: light)");

/** @type {?Still} */
let still = null;

/** @type {(id: ?string | undefined, failures: number) => Promise<?Still>} Asks only if the projector has moved on. */
async function fetchStill(id, failures) {
  if (!id) return null;
  if (id === still?.id) return still;
  const response = await request("/page", failures);
  return response.ok ? response.json() : still;
}

/** @param {?Still} next */
function showStill(next) {
  if (next === still) return;
  still = next;
  // The server has escaped the lesson's text, and the page's security policy would run no script in it.
  byId("page").innerHTML = still?.section ?? "";
  // A new tab keeps this page open for the next question.
  for (const link of all(byId("page"), "a")) link.setAttribute("target", "_blank");
  drawStill();
  scrollTo(0, 0);
}

function drawStill() {
  document.documentElement.dataset.theme = light.matches ? "light" : "dark";
  const picture = byId("picture");
  picture.toggleAttribute("hidden", !still?.film);
  if (!still?.film) return;

  const [[step]] = still.film.clips;
  drawStep(picture, still.film, step, formatOfWindow());
  picture.setAttribute("aria-label", `Sequence diagram at ${step.clock}. ${step.caption}`);
  still.colours?.forEach((colour, index) => {
    for (const shape of all(picture, `.c${index}`)) shape.setAttribute("color", colour[light.matches ? 1 : 0]);
  });
}

for (const query of [light, narrow, short]) query.addEventListener("change", drawStill);
drawStill();

