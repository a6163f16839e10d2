"use strict";

/**
 * @typedef {{number: number, of: number}} Position
 * @typedef {{premise: string[], ask: string, options: string[], right: number, mine: ?number, why: string,
 *   quiz: ?Position}} Result
 * @typedef {{title: ?string, text: string[], link: ?string, code: string[], marked: number[]}} Slide
 * @typedef {{question: ?number, premise?: string[], ask?: string, options?: string[], second?: boolean, mine?: ?number,
 *   quiz?: ?Position, result?: Result, slide?: Slide, lesson?: "preparing" | "ready"}} State
 */

/** @type {(id: string) => HTMLElement} */
const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));
/** @type {(text: string) => void} */
const setStatus = (text) => { byId("status").textContent = text; };
/**
 * Has a timeout, because a request can hang forever if the network drops.
 * @type {(path: string, options?: RequestInit) => Promise<Response>}
 */
const request = (path, options) => fetch(path, { cache: "no-store", signal: AbortSignal.timeout?.(10000), ...options });

let rendered = "";
/** @type {?number | undefined} It is undefined until the buttons have been marked. */
let myVote = null;
// Incremented whenever the selection changes. Responses to older requests are ignored.
let generation = 0;

/** @param {State} state */
function render(state) {
  const content = JSON.stringify([state.question, state.premise, state.ask, state.options, state.result, state.slide, state.lesson]);
  if (content !== rendered) {
    rendered = content;
    generation += 1;
    myVote = undefined;
    byId("count").hidden = !state.second;
    renderNumber(state);
    byId("slide").replaceChildren();
    byId("premise").replaceChildren(...((state.result ?? state).premise ?? []).map(paragraphOf));
    if (state.result) renderResult(state.result);
    else if (state.question === null) renderPause(state);
    else renderQuestion(state.question, state);
    if (state.slide) renderSlide(state.slide);
    renderOffer(state);
  }
  if (state.question !== null && state.mine !== myVote) select(state.mine ?? null);
}

/** @param {State} state A question of a quiz has a number, and a layout that emphasises its situation. */
function renderNumber(state) {
  const { quiz } = state.result ?? state;
  const number = byId("number");
  const text = quiz ? `${state.result ? "Answer" : "Question"} ${quiz.number} of ${quiz.of}` : "";
  // Someone who has scrolled down to the options would not see that the question has changed.
  if (quiz && text !== number.textContent) scrollTo(0, 0);
  number.textContent = text;
  number.hidden = !quiz;
  number.parentElement?.classList.toggle("quiz", Boolean(quiz));
}

/** @param {string} sentence Its `backticks` mark code. */
function paragraphOf(sentence) {
  const parts = sentence.split("`");
  const paragraph = document.createElement("p");
  paragraph.append(...(parts.length % 2 ? parts : [sentence])
    .map((part, n) => Object.assign(document.createElement(n % 2 ? "code" : "span"), { textContent: part })));
  return paragraph;
}

/** @param {State} state */
function renderPause({ lesson }) {
  byId("ask").textContent = lesson ? "Thank you for taking part" : "Waiting for the next question";
  byId("options").replaceChildren();
  setStatus(lesson ? "" : "Keep this page open.");
}

/** @param {State} state The lesson as a file, once the talk has reached its summary. */
function renderOffer({ lesson }) {
  byId("lesson").hidden = !lesson;
  byId("preparing").hidden = lesson !== "preparing";
  byId("links").hidden = lesson !== "ready";
}

/** @type {(question: number, state: State) => void} */
function renderQuestion(question, { ask = "", options = [] }) {
  byId("ask").textContent = ask;
  byId("options").replaceChildren(...options.map((text, n) => {
    const button = document.createElement("button");
    button.type = "button";
    button.textContent = text;
    button.addEventListener("click", () => vote(question, n));
    return button;
  }));
}

/** @param {Slide} slide A text or code page of the lesson. */
function renderSlide({ title, text, link, code, marked }) {
  /** @type {(tag: string, content: string, into?: Element) => HTMLElement} */
  const add = (tag, content, into = byId("slide")) => into.appendChild(Object.assign(document.createElement(tag), { textContent: content }));
  byId("ask").textContent = title ?? "On the screen";
  byId("slide").append(...text.map(paragraphOf));
  if (code.length) {
    const listing = Object.assign(add("pre", ""), { tabIndex: 0 });
    code.forEach((line, n) => add("div", line || " ", listing).classList.toggle("marked", marked.includes(n)));
  }
  // Any other scheme could run code or open a local file. A new tab keeps this page open for the next question.
  if (link && /^https?:\/\//i.test(link)) Object.assign(add("a", link, add("p", "")), { href: link, target: "_blank", rel: "noreferrer" });
  else if (link) add("p", link);
}

/** @param {Result} result */
function renderResult({ ask, options, right, mine, why }) {
  byId("ask").textContent = ask;
  byId("options").replaceChildren(...options.map((text, n) => {
    const row = document.createElement("p");
    row.classList.toggle("right", n === right);
    row.textContent = `${n === right ? "\u2713" : "\u00d7"} ${text}${n === mine ? " (your answer)" : ""}`;
    // The feedback stands under the option that it is about.
    if (n === (mine ?? right)) row.append(Object.assign(document.createElement("span"), { textContent: why }));
    return row;
  }));
  const verdict = mine === right ? "Correct!" : "Not quite.";
  setStatus(mine === null ? "You did not vote." : verdict);
}

/** @param {?number} option */
function select(option) {
  myVote = option;
  [...byId("options").children].forEach((button, n) => button.setAttribute("aria-pressed", String(n === option)));
  const vote = option === null ? "Choose one." : `You voted for \u201c${byId("options").children[option].textContent}\u201d.`;
  setStatus(`${vote} You can change your vote until the answer is shown.`);
}

/** @param {string} advice */
function showOffline(advice) {
  setStatus(`No connection. ${advice}`);
  // Render everything again after reconnecting.
  rendered = "";
}

function rejoin() {
  if (navigator.cookieEnabled) location.reload();
  else setStatus("Voting needs cookies, which this browser blocks. You can raise your hand instead.");
}

/** @type {(question: number, option: number, started?: number) => Promise<void>} */
async function vote(question, option, started = (generation += 1)) {
  try {
    const response = await request("/vote", {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ question, option }),
    });
    if (started !== generation) return;
    if (response.ok) {
      generation += 1;
      select(option);
    } else if (response.status === 403) {
      rejoin();
    } else if (response.status === 429) {
      setStatus("One moment. Retrying your vote.");
      setTimeout(() => started === generation && vote(question, option, started), 1000 + Math.random() * 1000);
    } else {
      setStatus((await response.json()).said);
    }
  } catch {
    showOffline("Please vote again.");
  }
}

async function poll() {
  const started = generation;
  try {
    const response = await request("/question");
    if (response.status === 403) return rejoin();
    const state = response.ok ? await response.json() : null;
    if (state && started === generation) render(state);
  } catch {
    showOffline("Retrying.");
  }
  // Jitter spreads the load, and background tabs poll less often.
  setTimeout(poll, (document.hidden ? 5000 : 1000) + Math.random() * 250);
}

poll();
