// Draws pre-rendered frames. Text is inserted as text, never as markup.

/**
 * @typedef {{width: number, height: number, fontSize: number}} Format
 * @typedef {{classes: string, path?: string, text?: string, x?: number, y?: number, length?: ?number}} Shape
 * @typedef {{tone: string, count: number, noun: string, status: string}} CellProgress
 * @typedef {{pictures: number[][], atMs: number, clock: string, startMs: number, caption: string, captionAtMs?: number,
 *   tone: string, isEvent?: boolean, isStop?: boolean, isHurried?: boolean, isBetweenTicks?: boolean, line?: number,
 *   cells?: (CellProgress | null)[]}} Step
 * @typedef {{formats: Format[], shapes: Shape[], clips: Step[][]}} Film
 */

// The indices of the formats.
const WIDE = 0;
const NARROW = 1;
const SHORT = 2;

/** @type {(id: string) => HTMLElement} */
const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** @type {(parent: ParentNode, selector: string) => HTMLElement[]} */
const all = (parent, selector) => /** @type {HTMLElement[]} */ ([...parent.querySelectorAll(selector)]);

/** @type {(name: string, attributes: Record<string, unknown>) => SVGElement} */
function svgElement(name, attributes) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) {
    if (value !== undefined && value !== null) element.setAttribute(key, String(value));
  }
  return element;
}

/** @type {() => Promise<Film>} */
function unpackFilm() {
  const bytes = Uint8Array.from(atob(byId("film").textContent ?? ""), (character) => character.charCodeAt(0));
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate"))).json();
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

