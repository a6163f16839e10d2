// Sends keys and taps to this browser's seat, one turn at a time, and shows the frames that come back.
// Text is inserted as text, never as markup.

/**
 * @typedef {{key: string} | {tap: [number, number]} | {setting: number}} Input
 * @typedef {{classes: string, colour: string, path?: string, text?: string, x?: number, y?: number, length?: ?number}} Shape
 * @typedef {{columns: number, rows: number, width: number, height: number, fontSize: number, background: string,
 *   shapes: (Shape | number)[]}} Picture A number is the index of a shape in the previous picture.
 * @typedef {{column: number, row: number, columns: number, rows: number, label: string}} Target
 * @typedef {{caption: string, label: string, input: Input, isMain: boolean, isSuggested: boolean, isEnabled: boolean}} Button
 * @typedef {{picture: Picture, targets: Target[], buttons: Button[], announcement: Record<string, string>, isList: boolean,
 *   advice: ?string}} View
 * @typedef {{count: number, frame: number, wake: ?number, screen: ?View}} Reply
 */

const INPUTS_PER_TURN = 8;
const QUEUE_MAX = 64;
/** How often an idle page checks that the host is still there. */
const HEARTBEAT_MS = 3000;
/** The width of a cell in pixels. The type is five thirds of it. seat.css limits the stage to 132 by 48 of the largest. */
const CELL_WIDTH_MIN = 7.4;
const CELL_WIDTH_MAX = 10;

/** @type {Record<string, string>} The names that the program has for a browser's keys. */
const KEY_NAMES = {
  ArrowLeft: "\u2190", ArrowRight: "\u2192", ArrowUp: "\u2191", ArrowDown: "\u2193", " ": "space", Escape: "Esc", PageUp: "PgUp",
  PageDown: "PgDn", Delete: "Del", Home: "Home", End: "End", Enter: "Enter", Tab: "Tab", Backspace: "Backspace",
};

/** @type {(id: string) => HTMLElement} */
const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** @type {{count: ?number, frame: ?number}} What the page knows of its seat. */
let known = { count: null, frame: null };
/** @type {Input[]} */
const queue = [];
/** @type {SVGElement[]} */
let shapes = [];
let shown = { columns: 0, rows: 0 };
let isTapUnanswered = false;
/** The timer that reports an unanswered input, or 0. */
let slowTimer = 0;
/** Ends the pause between two turns. */
let interrupt = () => {};

/** @type {(ms: number) => Promise<void>} */
const pause = (ms) => new Promise((resolve) => {
  interrupt = resolve;
  setTimeout(resolve, ms);
});

/** The columns and rows that fill the stage with legible type, within the limits of a seat. */
function wantedSize() {
  const { width, height } = byId("stage").getBoundingClientRect();
  const cellWidth = Math.max(Math.min(width / 52, height / 50, CELL_WIDTH_MAX), CELL_WIDTH_MIN);
  /** @type {(value: number, least: number, most: number) => number} */
  const clamp = (value, least, most) => Math.min(Math.max(Math.round(value), least), most);
  return [clamp(width / cellWidth, 44, 132), clamp(height / Math.max(2 * cellWidth, 16.25), 16, 48)];
}

function awaitResponse() {
  slowTimer ||= setTimeout(() => { byId("slow").hidden = false; }, SLOW_MS);
}

function endWait() {
  clearTimeout(slowTimer);
  slowTimer = 0;
  byId("slow").hidden = true;
}

/** @param {Input} input */
function send(input) {
  if (!byId("notice").hidden || known.count === null || queue.length >= QUEUE_MAX) return;
  queue.push(input);
  setPlayer(true);
  awaitResponse();
  byId("seat").setAttribute("aria-busy", "true");
  interrupt();
}

/**
 * A second tap before the answer to the first is ignored, because it usually means "did that work?".
 * @type {(input: Input, button?: Element) => void}
 */
function tap(input, button) {
  if (isTapUnanswered || !byId("notice").hidden) return;
  isTapUnanswered = true;
  button?.classList.add("pressed");
  send(input);
}

async function play() {
  byId("loading").hidden = false;
  for (;;) {
    const size = wantedSize();
    const isLight = matchMedia("(prefers-color-scheme: light)").matches;
    const reply = await post(JSON.stringify({ ...known, size, isLight, inputs: queue.splice(0, INPUTS_PER_TURN) }));
    endWait();
    if (!reply) return;
    if (queue.length > 0) awaitResponse();
    known = { count: reply.count, frame: reply.frame };
    if (reply.screen) show(reply.screen);
    if (queue.length > 0 || String(size) !== String(wantedSize())) continue;

    isTapUnanswered = false;
    document.querySelector(".pressed")?.classList.remove("pressed");
    byId("seat").setAttribute("aria-busy", "false");
    await pause(document.hidden ? 5 * HEARTBEAT_MS : reply.wake ?? HEARTBEAT_MS);
  }
}

/**
 * Sends a turn until it is answered. That is safe, because the seat applies a turn only once.
 * @type {(body: string) => Promise<?Reply>} It is null if the seat is gone.
 */
async function post(body) {
  for (let failures = 0; ; failures += 1) {
    let reason = "The host has quit, or cannot be reached. Keep this page open, and it reconnects by itself.";
    try {
      const response = await request("/seat", failures, body);
      const reply = await response.json();
      if (response.ok) {
        notify("");
        return reply;
      }
      if ([400, 403, 404, 410].includes(response.status)) return leave(response.status, reply.said);
      reason = `${reply.said} This page keeps trying.`;
    } catch {
      // The reason above applies.
    }
    // One lost response is not worth a message.
    if (failures > 0) notify(reason);
    await sleep(Math.min(250 * 2 ** failures, 2000));
  }
}

/** @type {(status: number, reason: string) => null} */
function leave(status, reason) {
  // The host has started another room, such as one for voting.
  if (status === 404 || (status === 403 && known.count !== null)) {
    location.replace(TALK_PAGE);
  } else {
    notify(status === 403 ? "A seat needs cookies. Allow them for this page, and try again." : reason);
    byId("again").hidden = false;
    byId("again").focus();
  }
  return null;
}

/** @param {string} reason An empty one removes the notice. */
function notify(reason) {
  byId("notice").hidden = !reason;
  for (const id of ["stage", "buttons"]) byId(id).inert = Boolean(reason);
  setText(byId("reason"), reason);
  if (reason) byId("seat").setAttribute("aria-busy", "false");
}

/**
 * A screen reader announces every change, so equal text is left alone.
 * @type {(element: Element, text: string) => void}
 */
function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/** @param {View} view */
function show({ picture, targets, buttons, announcement, isList, advice }) {
  byId("loading").hidden = true;
  draw(picture);
  byId("stage").classList.toggle("list", isList);
  offerAdvice(advice);
  for (const topic of ["goal", "prompt", "result"]) setText(byId(topic), announcement[topic]);
  fill("targets", targets, showTarget);
  fill("main-buttons", buttons.filter(({ isMain }) => isMain), showButton);
  fill("other-buttons", buttons.filter(({ isMain }) => !isMain), showButton);
}

/** @param {Picture} picture */
function draw(picture) {
  shown = picture;
  shapes = picture.shapes.map((shape) => (typeof shape === "number" ? shapes[shape] : svgElement(shape)));
  byId("picture").setAttribute("viewBox", `0 0 ${picture.width} ${picture.height}`);
  byId("picture").setAttribute("font-size", String(picture.fontSize));
  byId("picture").replaceChildren(...shapes);
  document.documentElement.style.background = picture.background;
  document.documentElement.classList.toggle("light", Number.parseInt(picture.background.slice(3, 5), 16) > 128);
}

/** @param {Shape} shape */
function svgElement({ classes, colour, path, text, x, y, length }) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", text === undefined ? "path" : "text");
  const attributes = { class: classes, color: colour, d: path, x, y, textLength: length, lengthAdjust: length && "spacingAndGlyphs" };
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== undefined && value !== null) element.setAttribute(name, String(value));
  }
  element.textContent = text ?? "";
  return element;
}

/**
 * Gives a group one button for each item. It reuses those that it has, so that the focus stays in place.
 * @type {<T>(id: string, items: T[], update: (button: HTMLButtonElement, item: T) => void) => void}
 */
function fill(id, items, update) {
  const group = byId(id);
  while (group.children.length > items.length) group.lastElementChild?.remove();
  while (group.children.length < items.length) group.append(Object.assign(document.createElement("button"), { type: "button" }));
  items.forEach((item, index) => update(/** @type {HTMLButtonElement} */ (group.children[index]), item));
}

/** @type {(button: HTMLButtonElement, item: Button) => void} */
function showButton(button, { caption, label, input, isSuggested, isEnabled }) {
  if (button.textContent !== `${caption} ${label}`) {
    button.replaceChildren(Object.assign(document.createElement("small"), { textContent: caption }), ` ${label}`);
  }
  button.classList.toggle("long", label.length > 20);
  button.classList.toggle("key", "key" in input);
  button.classList.toggle("suggested", isSuggested);
  button.disabled = !isEnabled;
  button.onclick = () => tap(input, button);
}

/** @type {(button: HTMLButtonElement, item: Target) => void} */
function showTarget(button, { column, row, columns, rows, label }) {
  /** @type {(part: number, whole: number) => string} */
  const percent = (part, whole) => `${(100 * part) / whole}%`;
  Object.assign(button.style, {
    left: percent(column, shown.columns), top: percent(row, shown.rows),
    width: percent(columns, shown.columns), height: percent(rows, shown.rows),
  });
  button.setAttribute("aria-label", label);
  button.onclick = () => tap({ tap: [column, row] });
}

/**
 * The program's name for a key, or null if the key stays with the browser.
 * @param {KeyboardEvent} event
 */
function nameOf(event) {
  const isCharacter = [...event.key].length === 1;
  // Some layouts need AltGr or Option to type a bracket.
  const isComposed = isCharacter && event.altKey && !/[a-z\d]/i.test(event.key);
  if ((event.ctrlKey || event.metaKey || event.altKey) && !isComposed) return null;
  // Shift-Tab moves the focus to the buttons. From there, the keyboard can press them or leave the page.
  const isOnButton = event.target instanceof HTMLButtonElement || event.target instanceof HTMLAnchorElement;
  if ((event.key === "Tab" && event.shiftKey) || (isOnButton && ["Tab", "Enter", " "].includes(event.key))) return null;
  const shift = event.shiftKey && ["ArrowLeft", "ArrowRight"].includes(event.key) ? "Shift-" : "";
  return Object.hasOwn(KEY_NAMES, event.key) ? shift + KEY_NAMES[event.key] : isCharacter ? event.key : null;
}

addEventListener("keydown", (event) => {
  const key = nameOf(event);
  if (key === null || document.querySelector("dialog[open]")) return;
  event.preventDefault();
  send({ key });
});
// A click must not focus a button, or the next Enter would press it again instead of delivering a message.
addEventListener("mousedown", (event) => {
  if (event.target instanceof Element && event.target.closest("button")) event.preventDefault();
});
byId("picture").addEventListener("click", ({ clientX, clientY }) => {
  const { left, top, width, height } = byId("picture").getBoundingClientRect();
  /** @type {(share: number, cells: number) => number} */
  const cell = (share, cells) => Math.max(Math.floor(share * cells), 0);
  if (known.count !== null) tap({ tap: [cell((clientX - left) / width, shown.columns), cell((clientY - top) / height, shown.rows)] });
});
byId("again").addEventListener("click", () => location.reload());
new ResizeObserver(() => interrupt()).observe(byId("stage"));
document.addEventListener("visibilitychange", () => interrupt());
play();

