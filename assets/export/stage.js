// Draws pre-rendered frames. Text is inserted as text, never as markup.

/**
 * @typedef {{width: number, height: number, fontSize: number}} Format
 * @typedef {{classes: string, path?: string, text?: string, x?: number, y?: number, length?: ?number}} Shape
 * @typedef {{tone: string, count: number, noun: string, status: string}} CellProgress
 * @typedef {{pictures: number[][], atMs: number, clock: string, startMs: number, caption: string, captionAtMs?: number,
 *   tone: string, isEvent?: boolean, isStop?: boolean, isHurried?: boolean, isBetweenTicks?: boolean, line?: number,
 *   isPageEvent?: boolean, captionAfterStop?: string, cells?: (CellProgress | null)[]}} Step
 * @typedef {{formats: Format[], shapes: Shape[], clips: Step[][]}} Film
 */

// The indices of the formats.
const WIDE = 0;
const NARROW = 1;
const SHORT = 2;

// The first query is also in the style sheets.
const narrow = matchMedia("(max-width: 639px), (max-height: 480px), (max-aspect-ratio: 9/10)");
const short = matchMedia("(max-height: 780px)");

function formatOfWindow() {
  if (!narrow.matches) return WIDE;
  return short.matches ? SHORT : NARROW;
}

/** @type {(id: string) => HTMLElement} */
const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** @type {(parent: ParentNode, selector: string) => HTMLElement[]} */
const all = (parent, selector) => /** @type {HTMLElement[]} */ ([...parent.querySelectorAll(selector)]);

/** @type {(name: string, attributes: Record<string, unknown>) => SVGElement} */
function svgElement(name, attributes) {
  const element = /** @type {SVGElement} */ (document.createElementNS(byId("picture").namespaceURI, name));
  for (const [key, value] of Object.entries(attributes)) {
    if (value !== undefined && value !== null) element.setAttribute(key, String(value));
  }
  return element;
}

/** @type {(picture: Element, film: Film, step: Step, format: number) => Format} */
function drawStep(picture, film, step, format) {
  const { width, height, fontSize } = film.formats[format];
  // Backgrounds reach a little beyond their cells.
  picture.setAttribute("viewBox", `-2 0 ${width + 4} ${height}`);
  picture.setAttribute("font-size", String(fontSize));
  picture.replaceChildren(...step.pictures[format].map((index) => {
    const { classes, path, text, x, y, length } = film.shapes[index];
    if (text === undefined) return svgElement("path", { class: classes, d: path });
    const label = svgElement("text", { class: classes, x, y, textLength: length, lengthAdjust: "spacingAndGlyphs" });
    label.textContent = text;
    return label;
  }));
  return film.formats[format];
}

