// Shows one section at a time, and plays its frames.

const root = document.documentElement;
const sections = all(document, "section");
/** The pages of a lesson. Its other sections are the runs that the cells of its summaries open. */
const pages = all(document, ".lesson section:not(.cell-run)");
const slider = /** @type {HTMLInputElement} */ (byId("slider"));
const keysDialog = /** @type {HTMLDialogElement} */ (byId("keys"));
const fullTitle = document.title;
const answers = new Answers();
const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

const SPEEDS = [0.25, 0.5, 1, 1.5, 2, 4];
/** The variation selectors keep phones from drawing emoji. */
const HURRIED = "▶\ufe0e▶\ufe0e";

/** @type {Film} */
let film;
let current = sections[0];
/** The index of the step on the stage. */
let position = 0;
/** The timer of the next step, or 0 while paused. */
let timer = 0;
/** An index into `SPEEDS`. */
let speed = SPEEDS.indexOf(1);
/** Whether the page has yet to reach its end, even if it is paused. Its conclusion is hidden until then. */
let isUnfinished = false;
/** The pages that have been open. A jump to any other page plays it. */
const seenPages = new Set(pages.slice(0, 1));

/** @type {() => boolean} Whether a page of a lesson is open. Otherwise a run is, and the controls move its clock. */
const isOnPage = () => pages.includes(current);

/** @type {(section?: HTMLElement) => Step[]} */
const stepsOf = (section = current) => film.clips[Number(section.dataset.clip ?? section.dataset.summary)] ?? [];

/** @type {() => number} The step from which the page plays. The steps before it repeat the page that it continues. */
const startIndex = () => Math.max(0, stepsOf().findIndex(({ startMs }) => startMs >= 0));

/** @type {() => number} The step at which the page waits for the speaker, or -1. */
const stopIndex = () => stepsOf().findIndex(({ isStop }) => isStop);

/** @type {() => boolean} */
const isAtStop = () => isUnfinished && !timer && position === stopIndex();

/** @type {(section: HTMLElement) => boolean} */
const isAdvanced = (section) => section.id.startsWith("advanced-");

/** @type {() => HTMLElement[]} The main lesson or the advanced chapters. */
const currentPart = () => pages.filter((section) => isAdvanced(section) === isAdvanced(current));

/** @type {(element: Element, text: string) => void} Screen readers announce every write to a live region. */
function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/** @type {(button: HTMLElement, label: string) => void} */
function setLabel(button, label) {
  button.title = label;
  button.setAttribute("aria-label", label);
}

const RIGHT_TO_LEFT = "[\\u0590-\\u08ff\\ufb1d-\\ufdff\\ufe70-\\ufefc]";
const rightToLeftNames = new RegExp(`${RIGHT_TO_LEFT}(?:[^\\w$#]*${RIGHT_TO_LEFT})*`, "g");
/** @type {(text: string) => string} Keeps a right-to-left name from reordering the English words around it. */
const isolateNames = (text) => text.replace(rightToLeftNames, "\u2068$&\u2069");

// ── Rendering ──

/** @type {(shown: HTMLElement) => void} */
function narrate(shown) {
  const hasReachedStop = stopIndex() >= 0 && position >= stopIndex();
  const captionAfterStop = isolateNames(stepsOf()[position]?.captionAfterStop ?? "");
  showNarration(shown, { isUnfinished: isUnfinished && shown === current, hasReachedStop, captionAfterStop });
}

function showSection() {
  // A question stays on screen while its answer plays.
  const isAnswer = current.classList.contains("answer");
  const shown = isAnswer && isUnfinished && !isAtStop() ? sections[sections.indexOf(current) - 1] : current;
  if (isAnswer && !isUnfinished) answers.reveal(current);
  if (shown.classList.contains("question")) answers.showOptions(shown, { isAnswerPlaying: shown !== current });
  narrate(shown);
  for (const section of sections) section.classList.toggle("shown", section === shown);
  for (const link of all(document, "#runs a")) link.setAttribute("aria-current", String(link.getAttribute("href") === `#${current.id}`));
  byId("stage").hidden = !current.dataset.clip;
  byId("playback").classList.toggle("still", stepsOf().length < 2);
  setLabel(byId("back"), isOnPage() ? "Previous page" : "Previous event");
  setLabel(byId("forward"), isOnPage() ? "Next page" : "Next event");
  if (pages.length === 0) return;
  document.body.className = isOnPage() ? "lesson" : "run";
  document.body.classList.toggle("advanced", isAdvanced(current));
  document.body.classList.toggle("at-stop", isAtStop());
  if (isAtStop()) setLabel(byId("forward"), "Go on");
  if (isOnPage()) return showProgress(shown);
  showTitle(`${fullTitle} · ${all(current, "h2")[0].textContent}`);
  byId("progress").replaceChildren();
}

/** @type {(title: string) => void} */
function showTitle(title) {
  document.title = title;
  setText(all(document, "h1")[0], title);
}

/** @type {(shown: HTMLElement) => void} */
function showProgress(shown) {
  const part = currentPart();
  const index = part.indexOf(current);
  // The advanced chapters are numbered like an appendix.
  const prefix = isAdvanced(current) ? "A" : "";
  const number = `${prefix}${index + 1} / ${prefix}${part.length}`;
  // Even the lesson's title can give an answer away.
  showTitle(`${shown.classList.contains("question") ? "Question" : fullTitle} · ${number}`);
  byId("sections").setAttribute("aria-live", "polite");
  setText(byId("number"), number);
  byId("number").setAttribute("href", `#${current.id}`);
  byId("progress").replaceChildren(...part.map((section, n) => {
    const link = Object.assign(document.createElement("a"), { href: `#${section.id}`, title: `Page ${prefix}${n + 1}`, tabIndex: -1 });
    link.classList.toggle("read", n <= index);
    return link;
  }));
  for (const score of all(shown, ".score")) setText(score, scoreOf(part));
  setEnabled({ canGoBack: current !== sections[0], canGoForward: isUnfinished || index < part.length - 1 });
}

/** @type {(part: HTMLElement[]) => string} It is empty for a reader who has chosen no option. */
function scoreOf(part) {
  const questions = part.filter((section) => section.classList.contains("question"));
  // The advanced chapters lead back to the main lesson's summary, so a choice in one of them gets a remark there too.
  const hasChoice = answers.hasChoice(isAdvanced(current) ? questions : all(document, "section.question"));
  return hasChoice && questions.length > 0 ? answers.score(questions) : "";
}

/** Adds an estimate for the main lesson to its first page: the time to read its words, and to watch its runs. */
function showReadingTime() {
  const WORDS_PER_MINUTE = 200;
  /** @type {(page: HTMLElement) => number} */
  const minutesOf = (page) => (page.textContent ?? "").split(/\s+/).length / WORDS_PER_MINUTE + (stepsOf(page).at(-1)?.startMs ?? 0) / 60_000;
  const minutes = Math.round(pages.filter((page) => !isAdvanced(page)).reduce((sum, page) => sum + minutesOf(page), 0));
  if (minutes > 1) all(pages[0], ".place")[0].append(` · ${minutes}\u00a0min\u00a0read`);
}

/** @type {(ways: {canGoBack: boolean, canGoForward: boolean}) => void} A disabled button would lose the focus. */
function setEnabled({ canGoBack, canGoForward }) {
  byId("back").setAttribute("aria-disabled", String(!canGoBack));
  byId("forward").setAttribute("aria-disabled", String(!canGoForward));
}

/** @type {(step: Step) => void} */
function showPicture(step) {
  const { width, height } = drawStep(byId("picture"), film, step, formatOfWindow());
  byId("stage").style.setProperty("--aspect", String(height / width));
  byId("picture").setAttribute("aria-label", `Sequence diagram at ${step.clock}. ${step.caption}`);
}

function showStep() {
  const steps = stepsOf();
  const step = steps[position];
  if (!step) return;
  if (current.dataset.summary) showSummaryStep(current, step);
  else showPicture(step);
  setText(byId("speed"), `${SPEEDS[speed] === 1 ? "" : `${SPEEDS[speed]}× `}${timer && step.isHurried ? HURRIED : ""}`);
  byId("play").setAttribute("aria-label", timer ? "Pause" : "Play");
  all(current, ".code pre > *").forEach((line, index) => line.classList.toggle("current", index === step.line));
  showTimeline(steps, step);
  if (isOnPage()) return;
  // During playback an event's caption stays long enough to be read.
  const described = (timer && steps.find(({ atMs }) => atMs === step.captionAtMs)) || step;
  const [caption] = all(current, ".caption");
  // Screen readers announce events, but not every tick.
  byId("sections").setAttribute("aria-live", described.isEvent ? "polite" : "off");
  setText(caption, isolateNames(described.caption));
  caption.className = `caption ${described.tone}`;
  setEnabled({ canGoBack: position > 0, canGoForward: position < steps.length - 1 });
}

/** @type {(steps: Step[], step: Step) => number} A step's place on the timeline, from 0 to 1. */
const shareOf = (steps, step) => (step.atMs - steps[0].atMs) / (steps[steps.length - 1].atMs - steps[0].atMs || 1);

/** @type {(steps: Step[], step: Step) => void} The timeline is to scale, and marks only the events so far. */
function showTimeline(steps, step) {
  slider.valueAsNumber = shareOf(steps, step) * Number(slider.max);
  slider.setAttribute("aria-valuetext", step.clock);
  setText(byId("clock"), step.clock);
  byId("marks").replaceChildren(...steps.slice(0, position + 1).filter(({ isEvent }) => isEvent).map((past) => {
    const mark = Object.assign(document.createElement("span"), { className: past.tone });
    mark.style.left = `${100 * shareOf(steps, past)}%`;
    return mark;
  }));
}

// ── The clock ──

/** @type {(to: number) => void} Pauses at a step. */
function seek(to) {
  clearTimeout(timer);
  timer = 0;
  position = Math.max(0, Math.min(to, stepsOf().length - 1));
  if (position >= stepsOf().length - 1) isUnfinished = false;
  showSection();
  showStep();
}

/** @type {() => number} The step at which playback will pause: the page's stop, or else the end. */
const nextPause = () => (isUnfinished && stopIndex() > position ? stopIndex() : stepsOf().length - 1);

/** Plays from the current step. A slow device skips steps, and so keeps the pace. */
function play() {
  const steps = stepsOf();
  const last = nextPause();
  if (position >= last) return seek(last);
  const fromMs = steps[position].startMs;
  const beganMs = performance.now();
  const showDueStep = () => {
    const playedMs = fromMs + (performance.now() - beganMs) * SPEEDS[speed];
    while (position < last && steps[position + 1].startMs <= playedMs) position += 1;
    if (position === last) return seek(last);
    timer = setTimeout(showDueStep, Math.ceil((steps[position + 1].startMs - playedMs) / SPEEDS[speed]));
    narrate(current);
    showStep();
  };
  clearTimeout(timer);
  showDueStep();
  showSection();
}

/** @type {(index: number) => void} */
function playFrom(index) {
  position = index;
  isUnfinished = isOnPage();
  play();
}

/** A page that has no motion of its own plays its run from 00:00. */
const replay = () => playFrom(startIndex() < stepsOf().length - 1 ? startIndex() : 0);

function playOrPause() {
  if (timer) seek(position);
  else if (position === stepsOf().length - 1) replay();
  else play();
}

/** @type {(by: number) => void} */
function changeSpeed(by) {
  speed = Math.max(0, Math.min(speed + by, SPEEDS.length - 1));
  if (timer) play();
  else showStep();
}

/** @type {(by: number, isWanted: (step: Step) => unknown) => void} Pauses at the nearest wanted step with another time. */
function stepClock(by, isWanted) {
  const steps = stepsOf();
  let to = position + by;
  while (steps[to] && (!isWanted(steps[to]) || steps[to].atMs === steps[position].atMs)) to += by;

  // Several steps can have the same time, but only one of them is the end, or has the stop's sentence.
  const sameTime = [steps.length - 1, stopIndex()].find((index) => index > to && steps[to] && steps[index].atMs === steps[to].atMs);
  seek(sameTime ?? to);
}

/** @type {(by: number) => void} */
const stepTick = (by) => stepClock(by, ({ isBetweenTicks }) => !isBetweenTicks);

/** @type {(by: number) => void} */
const stepEvent = (by) => stepClock(by, ({ isEvent, isPageEvent }) => (isOnPage() ? isPageEvent : isEvent));

function seekToSlider() {
  const steps = stepsOf();
  const value = slider.valueAsNumber;
  /** @type {(step: Step) => number} */
  const distance = (step) => Math.abs(shareOf(steps, step) * Number(slider.max) - value);
  const nearest = steps.reduce((best, step) => (distance(step) < distance(best) ? step : best));
  // Several steps can have the last time, and only the last of them finishes the page.
  seek(shareOf(steps, nearest) === 1 ? Infinity : steps.indexOf(nearest));
  // Snapping to the step would undo the small increments of a screen reader.
  slider.valueAsNumber = value;
}

// ── Sections ──

/** @type {(section: HTMLElement | undefined, options?: {isAnimated?: boolean}) => void} */
function openSection(section, { isAnimated = false } = {}) {
  if (!section) return;
  const previous = current;
  current = section;
  isUnfinished = false;
  seenPages.add(section);
  if (isAnimated && !reducedMotion.matches) playFrom(startIndex());
  // A run of the summary opens at its start, so that the reader can predict it.
  else seek(section.classList.contains("cell-run") ? 0 : Infinity);
  if (pages.length > 0) scrollTo(0, 0);
  closeContents();
  followCell(previous);
  try {
    if (sections.length > 1) history.replaceState(null, "", `#${section.id}`);
  } catch {
    // A sandboxed frame has no history of its own, and Safari limits how often it may change.
  }
}

/** The list of the advanced chapters, if it is open. It then covers the page. */
const openContents = () => document.querySelector("#appendix details[open]");

const closeContents = () => openContents()?.removeAttribute("open");

/** @type {(click: MouseEvent) => void} A click outside the open list only closes it, whatever is under the pointer. */
function dismissContents(click) {
  const contents = openContents();
  if (!contents || click.composedPath().includes(contents)) return;
  click.preventDefault();
  click.stopPropagation();
  closeContents();
}

function goBackFromAppendix() {
  const contents = openContents();
  if (contents) {
    closeContents();
    all(contents, "summary")[0].focus();
  } else if (isAdvanced(current)) {
    openSection(pages.findLast((page) => !isAdvanced(page)));
  }
}

/**
 * Several summaries can share a run, so its link leads back to the one that opened it. The focus moves to that link, and
 * afterwards back to the cell.
 * @type {(previous: HTMLElement) => void}
 */
function followCell(previous) {
  /** @type {(summary: HTMLElement, run: HTMLElement) => HTMLElement | undefined} */
  const cellOf = (summary, run) => all(summary, `.outcomes a[href="#${run.id}"]`)[0];
  if (cellOf(previous, current)) {
    const [link] = all(current, ".return");
    link.setAttribute("href", `#${previous.id}`);
    link.focus();
  }
  cellOf(current, previous)?.focus();
}

/** @type {(address: ?string | undefined) => HTMLElement | undefined} */
const sectionAt = (address) => sections.find((section) => `#${section.id}` === address);

/** @type {(by: number) => void} One press of a clicker in a lesson, or one event of a run. */
function advance(by) {
  if (!isOnPage()) stepEvent(by);
  else if (by > 0) goForward();
  else goBack();
}

function goForward() {
  if (isUnfinished && !timer) return play();
  if (isUnfinished && !current.classList.contains("opening")) return seek(nextPause());

  const next = pages[pages.indexOf(current) + 1];
  if (currentPart().includes(next)) openSection(next, { isAnimated: true });
  else seek(Infinity);
}

/** After a jump past a question, going back leads to that question, and not to its answer. */
function goBack() {
  const previous = pages[pages.indexOf(current) - 1];
  openSection(previous && answers.isHiddenAnswer(previous) ? questionOf(previous) : previous);
}

/** @type {(by: number) => void} Going back stops at the start of this chapter first. */
function turnChapter(by) {
  const starts = pages.filter((section, n) => section.dataset.chapter !== pages[n - 1]?.dataset.chapter);
  const index = sections.indexOf(current);
  const target = by > 0 ? starts.find((start) => sections.indexOf(start) > index) : starts.findLast((start) => sections.indexOf(start) < index);
  if (target) openSection(target, { isAnimated: !seenPages.has(target) && !target.dataset.summary });
}

/** @type {(option: number) => void} Choosing the same option again shows the answer. */
function pick(option) {
  if (current.classList.contains("question") && !isUnfinished && answers.pick(current, option)) advance(1);
}

/** @type {(strategy: ?number, faults: number) => void} Opens a run of the table, `faults` rows further down. */
function chooseRun(strategy, faults) {
  const rows = all(document, "#runs tbody tr").map((row) => all(row, "a"));
  const y = rows.findIndex((links) => links.some((link) => link.getAttribute("aria-current") === "true"));
  const x = strategy ?? rows[y]?.findIndex((link) => link.getAttribute("aria-current") === "true");
  openSection(sectionAt(rows.at((y + faults) % rows.length)?.[x]?.getAttribute("href")));
}

// ── Input ──

function toggleTheme() {
  root.dataset.theme = root.dataset.theme === "dark" ? "light" : "dark";
}

/** @typedef {Record<string, () => void>} Keys */

/** @type {(choose: (index: number) => void) => Keys} */
const digitKeys = (choose) => Object.fromEntries([0, 1, 2, 3].map((index) => [index + 1, () => choose(index)]));

/** @type {Keys} */
const COMMON_KEYS = {
  PageUp: () => advance(-1),
  PageDown: () => advance(1),
  "<": () => stepTick(-1),
  ">": () => stepTick(1),
  "[": () => stepEvent(-1),
  "]": () => stepEvent(1),
  " ": playOrPause,
  r: replay,
  "+": () => changeSpeed(1),
  "-": () => changeSpeed(-1),
  t: toggleTheme,
  "?": () => keysDialog.showModal(),
};

/** @type {Keys} */
const PAGE_KEYS = {
  ...COMMON_KEYS,
  ...digitKeys(pick),
  ArrowLeft: () => advance(-1),
  ArrowRight: () => advance(1),
  ArrowUp: () => advance(-1),
  ArrowDown: () => advance(1),
  Enter: () => advance(1),
  " ": () => (position < stepsOf().length - 1 ? playOrPause() : advance(1)),
  "{": () => turnChapter(-1),
  "}": () => turnChapter(1),
  Home: () => openSection(pages[0]),
  End: () => openSection(currentPart().at(-1)),
  Escape: goBackFromAppendix,
};

/** @type {Keys} */
const RUN_KEYS = {
  ...COMMON_KEYS,
  ...digitKeys((strategy) => chooseRun(strategy, 0)),
  ArrowLeft: () => stepTick(-1),
  ArrowRight: () => stepTick(1),
  Home: () => seek(0),
  End: () => seek(Infinity),
  f: () => chooseRun(null, 1),
  F: () => chooseRun(null, -1),
  Escape: () => all(current, ".return")[0]?.click(),
};

/** The keys that can turn a page forward. A digit does so if it repeats the reader's choice. */
const FORWARD_KEYS = ["ArrowRight", "ArrowDown", "PageDown", "Enter", " ", "}", "1", "2", "3", "4"];

/** An open transcript keeps these keys while it has the focus. */
const SCROLL_KEYS = ["PageUp", "PageDown", "Home", "End", " "];

/**
 * Many layouts type brackets with AltGr, which Windows can report as Ctrl and Alt, and macOS as Alt.
 * @type {(press: KeyboardEvent) => boolean}
 */
function isBrowserShortcut({ key, ctrlKey, altKey, metaKey }) {
  const isTypedWithAltGr = altKey && /^[[\]{}<>]$/.test(key);
  return metaKey || ((ctrlKey || altKey) && !isTypedWithAltGr);
}

/**
 * The arrows move the focus through a question's options, and through the open list of the advanced chapters.
 * @type {(press: KeyboardEvent) => boolean} Returns whether the key has done so.
 */
function moveFocusInList({ key, target }) {
  const by = { ArrowDown: 1, ArrowUp: -1 }[key];
  const list = target instanceof Element && target.closest(".shown .options, #appendix [open] ol");
  if (!by || !list) return false;
  const entries = all(list, "button, a");
  entries.at((entries.findIndex((entry) => entry === target) + by) % entries.length)?.focus();
  return true;
}

/** @type {(press: MouseEvent) => void} An option with the focus would keep the arrows of a clicker from turning the page. */
function keepFocusOffOptions(press) {
  press.preventDefault();
  if (document.activeElement instanceof HTMLElement) document.activeElement.blur();
}

/** @type {(press: KeyboardEvent) => void} */
function onKey(press) {
  const { key, target } = press;
  if (isBrowserShortcut(press) || keysDialog.open) return;
  // Dictation can trigger single-key shortcuts, so they can be turned off (WCAG 2.1.4).
  if (key.length === 1 && !(/** @type {HTMLInputElement} */ (byId("shortcuts")).checked)) return;
  const isActivation = target instanceof Element && target.matches(key === "Enter" ? "a, button, summary" : "button, summary");
  if (isActivation && [" ", "Enter"].includes(key)) {
    // A held Enter would click the focused button again and again.
    if (press.repeat && isOnPage()) press.preventDefault();
    return;
  }
  if (SCROLL_KEYS.includes(key) && target instanceof Element && target.closest("#transcript[open]")) return;
  if (moveFocusInList(press)) return press.preventDefault();
  // Some clickers send these keys, but a page that is taller than its window needs them for scrolling.
  if (["ArrowUp", "ArrowDown"].includes(key) && (root.scrollHeight > innerHeight || target === slider)) return;
  const name = (target === slider && { ArrowLeft: "<", ArrowRight: ">" }[key]) || key;
  const action = (isOnPage() ? PAGE_KEYS : RUN_KEYS)[name];
  if (!action) return;
  press.preventDefault();
  const isHeldForward = press.repeat && isOnPage() && FORWARD_KEYS.includes(name);
  if (!isHeldForward) action();
}

function listenForSwipes() {
  const DISTANCE_MIN = 40;
  /** @type {?Touch} */
  let start = null;
  byId("deck").addEventListener("touchstart", ({ touches, target }) => {
    // These have their own use for a sideways drag, and so does a zoomed page.
    const isTaken = (target instanceof Element && target.closest("#controls, pre")) || (visualViewport?.scale ?? 1) > 1;
    start = touches.length === 1 && !isTaken ? touches[0] : null;
  }, { passive: true });
  byId("deck").addEventListener("touchend", ({ changedTouches: [end] }) => {
    if (!start) return;
    const across = end.clientX - start.clientX;
    if (Math.abs(across) >= Math.max(DISTANCE_MIN, 2 * Math.abs(end.clientY - start.clientY))) advance(across < 0 ? 1 : -1);
  }, { passive: true });
}

/** Paper gets the light theme, the transcript, and every page of a lesson with its picture. */
function listenForPrinting() {
  addEventListener("beforeprint", () => {
    const { theme } = root.dataset;
    const closed = all(document, "details:not([open])");
    const pictures = (isOnPage() ? pages : [current]).filter((section) => section.dataset.clip).map((section) => {
      const steps = stepsOf(section);
      const picture = section.appendChild(svgElement("svg", { class: "printed" }));
      drawStep(picture, film, steps[isOnPage() ? steps.length - 1 : position], WIDE);
      return picture;
    });
    root.dataset.theme = "light";
    closed.forEach((details) => details.toggleAttribute("open", true));
    addEventListener("afterprint", () => {
      root.dataset.theme = theme;
      closed.forEach((details) => details.toggleAttribute("open", false));
      pictures.forEach((picture) => picture.remove());
    }, { once: true });
  });
}

function listen() {
  byId("back").addEventListener("click", () => advance(-1));
  byId("forward").addEventListener("click", () => advance(1));
  byId("play").addEventListener("click", playOrPause);
  byId("theme").addEventListener("click", toggleTheme);
  byId("help").addEventListener("click", () => keysDialog.showModal());
  for (const section of sections) {
    all(section, ".options button").forEach((button, option) => button.addEventListener("click", () => pick(option)));
  }
  for (const options of all(document, ".question .options")) options.addEventListener("mousedown", keepFocusOffOptions);
  // A link to the open page changes no address, so nothing else would close the list.
  for (const link of all(document, "#appendix a")) link.addEventListener("click", closeContents);
  document.addEventListener("click", dismissContents, { capture: true });
  slider.addEventListener("input", seekToSlider);
  // After a drag, the arrow keys turn the page again.
  slider.addEventListener("pointerup", () => slider.blur());
  document.addEventListener("keydown", onKey);
  addEventListener("hashchange", () => openSection(sectionAt(location.hash)));
  for (const query of [narrow, short]) query.addEventListener("change", showStep);
  listenForSwipes();
  listenForPrinting();
}

/** @type {() => Promise<Film>} */
function unpackFilm() {
  const bytes = Uint8Array.from(atob(byId("film").textContent ?? ""), (character) => character.charCodeAt(0));
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate"))).json();
}

async function main() {
  root.dataset.theme = matchMedia("(prefers-color-scheme: light)").matches ? "light" : "dark";
  film = await unpackFilm();
  all(document, "body:not(.lesson) h2, .cell-run h2, details pre").forEach((text) => setText(text, isolateNames(text.textContent ?? "")));
  showReadingTime();
  root.classList.add("ready");
  listen();
  const first = sectionAt(location.hash) ?? sections.find((section) => section.classList.contains("start")) ?? sections[0];
  openSection(first, { isAnimated: first === pages[0] && !first.dataset.summary });
}

main();
