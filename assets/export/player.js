"use strict";
// Plays pre-rendered frames. All text is inserted as text, never as markup.

/**
 * A tick of a run or a page of a lesson. See `Step` in src/export/page.rs.
 * @typedef {{frame: number, at: string, caption: string, event?: boolean, tone?: string, asks?: number, answers?: number, play?: Step[],
 *   code?: {listing: number, current?: number, subject?: boolean}, slide?: {kind: "text" | "code", title?: string, link?: string}}} Step
 */

(async () => {
  const data = JSON.parse(document.getElementById("data").textContent);
  /** @type {(id: string) => HTMLElement} */
  const byId = (id) => document.getElementById(id);
  /** @type {(tag: string, text?: string, into?: Element) => HTMLElement} */
  const make = (tag, text, into) => {
    const element = document.createElement(tag);
    if (text !== undefined) element.textContent = text;
    if (into) into.append(element);
    return element;
  };
  // Screen readers announce every write to a live region, so skip unchanged text.
  /** @type {(id: string, text: string) => void} */
  const setText = (id, text) => { if (byId(id).textContent !== text) byId(id).textContent = text; };
  // Isolate right-to-left names so that they do not reorder their neighbors. A lesson may be entirely right-to-left.
  const RTL = "[\\u0590-\\u08ff\\ufb1d-\\ufdff\\ufe70-\\ufefc]";
  const isLesson = data.lesson;
  const names = new RegExp(`${RTL}(?:[^\\w$#]*${RTL})*`, "g");
  /** @type {(text: string) => string} */
  const isolateRtl = (text) => (isLesson ? text : text.replace(names, "\u2068$&\u2069"));
  document.querySelectorAll("h1, #story h2, #story pre").forEach((narration) => { narration.textContent = isolateRtl(narration.textContent); });
  document.body.classList.toggle("lesson", isLesson);
  const sideBySide = matchMedia("screen and (min-width: 1000px)");
  const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

  // Indexed by frame, size and row; each row is a list of segments. See src/export/film.rs.
  const packed = new Blob([Uint8Array.from(atob(data.film), (glyph) => glyph.charCodeAt(0))]);
  const film = await new Response(packed.stream().pipeThrough(new DecompressionStream("deflate"))).json();

  // ── The screen ──

  const screen = byId("screen");
  const caption = byId("caption");
  const phone = matchMedia("(max-width: 480px)");
  const longest = data.strips.flatMap((strip) => strip.steps).reduce((most, step) => (step.caption.length > most.length ? step.caption : most), "");
  // The line height, relative to the font size.
  const LINE = 1.16;
  // The share of a wide window that a lesson's screen and code may take, and the share of their height left to the code.
  const STAGE_SHARE = 0.67;
  const CODE_SHARE = 0.4;
  // Whether a lesson has its wide layout.
  let hasSidebar = false;
  let size = -1;
  let cell = 0;
  let irregular = new Map();
  // The width of a glyph, relative to the font size.
  let aspect = 0;
  // The font size that the window allows, and the current one, which is larger on a page with nothing but the screen.
  let usualPoints = 0;
  let currentPoints = 0;

  /** @type {() => number} */
  function measure() {
    const probe = make("span", "0".repeat(100), screen);
    const width = probe.getBoundingClientRect().width / 100;
    probe.remove();
    return width;
  }

  // Whether a glyph comes from a fallback font and so does not fill its cells exactly.
  /** @type {(glyph: string, cells: number) => boolean} */
  function isIrregular(glyph, cells) {
    if (glyph.length === 1 && glyph >= " " && glyph <= "~") return false;
    const key = glyph + cells;
    if (!irregular.has(key)) {
      const probe = make("span", glyph.repeat(20), screen);
      irregular.set(key, Math.abs(probe.getBoundingClientRect().width / 20 - cell * cells) > cell * 0.01);
      probe.remove();
    }
    return irregular.get(key);
  }

  // Reserves the height of the longest caption, so that the layout does not jump.
  function reserveCaption() {
    byId("narration").style.minHeight = "";
    if (hasSidebar) return;
    caption.textContent = longest;
    byId("narration").style.minHeight = byId("narration").offsetHeight + "px";
  }

  /** @type {(points: number) => void} */
  function setFontSize(points) {
    currentPoints = points;
    // A fractional line height would leave gaps in vertical lines.
    const line = Math.floor(points * LINE * devicePixelRatio) / devicePixelRatio;
    screen.style.lineHeight = line + "px";
    screen.style.fontSize = line / LINE + "px";
    screen.replaceChildren();
    cell = measure();
    irregular = new Map();
    screen.style.width = Math.ceil(cell * data.sizes[size][0]) + "px";
  }

  // In a wide window, gives a page without code or a question the whole width between its text and the controls.
  /** @type {(step: Step) => void} */
  function fitFigure(step) {
    const isFigure = hasSidebar && !step.code && !step.slide && (step.asks ?? step.answers) === undefined;
    const stage = byId("stage");
    // A hidden screen cannot be measured.
    document.body.classList.remove("text-page", "code-page");
    document.body.classList.toggle("figure-page", isFigure);
    stage.style.height = "";
    let points = usualPoints;
    if (isFigure) {
      const [columns, rows] = data.sizes[size];
      stage.style.height = "0";
      const used = byId("controls").getBoundingClientRect().bottom + scrollY;
      const tall = Math.max(innerHeight - used - 16, 280);
      stage.style.height = tall + "px";
      points = Math.min((stage.offsetWidth - 26) / columns / aspect, (tall - 22) / rows / LINE);
    }
    if (points !== currentPoints) setFontSize(points);
  }

  // Scales the screen to the window, or to the given paper width.
  /** @type {(paper?: number) => void} */
  function fit(paper) {
    hasSidebar = isLesson && sideBySide.matches && !paper;
    // Measure the usual layout. `show` restores these classes.
    document.body.classList.remove("text-page", "code-page", "figure-page");
    byId("stage").style.height = "";
    const windowWidth = hasSidebar ? screen.closest("main").offsetWidth * STAGE_SHARE - 26 : document.documentElement.clientWidth - (phone.matches ? 0 : 50);
    const width = paper ?? windowWidth;
    size = Math.max(data.sizes.findLastIndex(([columns]) => width >= columns * (paper || hasSidebar ? 6 : 7)), 0);
    const [columns, rows] = data.sizes[size];
    screen.replaceChildren();
    screen.style.fontSize = "100px";
    screen.style.width = "max-content";
    aspect = measure() / 100;
    reserveCaption();
    // Leave room below for the controls and a lesson's options.
    const above = (phone.matches ? screen.closest("main") : screen).getBoundingClientRect().top + scrollY;
    const stacked = innerHeight - above - byId("controls").offsetHeight - (isLesson ? 260 : 40);
    const tall = hasSidebar ? byId("stage").offsetHeight * (1 - CODE_SHARE) - 22 : stacked;
    const most = width / columns / aspect;
    usualPoints = Math.max(Math.min(most, tall / rows / LINE, hasSidebar ? Infinity : 24), Math.min(most, 12));
    setFontSize(usualPoints);
    document.documentElement.style.setProperty("--wide", Math.max(screen.offsetWidth, 760) + "px");
    document.documentElement.style.setProperty("--stage", screen.offsetWidth + "px");
    reserveCaption();
  }

  /** @type {(frame: number) => void} */
  function render(frame) {
    screen.replaceChildren(...film[frame][size].map((runs, y) => {
      const row = document.createElement("div");
      // Otherwise the next row's background would hide underscores.
      row.style.zIndex = -y;
      for (const [look, text, columns] of runs) {
        let last = null;
        for (const glyph of columns ? [text] : text) {
          const cells = columns || 1, alone = isIrregular(glyph, cells);
          if (last && !alone) { last.textContent += glyph; continue; }
          const one = make("span", glyph, row);
          one.className = (alone ? "cell i" : "i") + look;
          if (alone) one.style.width = cell * cells + "px";
          last = alone ? null : one;
        }
      }
      return row;
    }));
    screen.dataset.frame = frame;
  }

  // ── Code and slides ──

  const code = byId("code");
  const codeLines = byId("code-lines");
  const CODE_POINTS_MIN = 11;
  const MARKERS = { added: "+ ", removed: "- " };
  const TAGS = { added: "ins", removed: "del" };

  /** @type {(step: Step, isCodePage: boolean) => void} */
  function renderCode(step, isCodePage) {
    code.hidden = !step.code;
    if (!step.code) return;
    const { title, subtitle, lines } = data.listings[step.code.listing];
    const isDiff = lines.some((line) => line.change);
    setText("code-title", title);
    setText("code-subtitle", subtitle);
    code.classList.toggle("subject", Boolean(step.code.subject));
    codeLines.replaceChildren(...lines.map(({ text, change, marked, flaw }, n) => {
      const row = make("div", isDiff ? MARKERS[change] ?? "  " : "");
      const indent = text.match(/^ */)[0];
      row.append(indent);
      make(TAGS[change] ?? "span", text.slice(indent.length) || " ", row);
      if (flaw) make("em", `\u2717 ${flaw}`, row);
      row.className = [change, marked && "marked", flaw && "flawed", n === step.code.current && "current"].filter(Boolean).join(" ");
      return row;
    }));
    fitCode(isCodePage ? 1.6 : 1.35);
  }

  // Shrinks the code until it needs no scrolling, starting at `factor` times the size of the screen's text.
  /** @type {(factor: number) => void} */
  function fitCode(factor) {
    let points = Math.max(Math.floor(parseFloat(screen.style.fontSize) * factor), CODE_POINTS_MIN);
    const overflows = () => codeLines.scrollHeight > codeLines.clientHeight || codeLines.scrollWidth > codeLines.clientWidth;
    do code.style.fontSize = points + "px";
    while (overflows() && --points >= CODE_POINTS_MIN);
  }

  /** @type {(slide: Step["slide"]) => void} */
  function renderSlide(slide) {
    byId("heading").hidden = !slide?.title;
    setText("heading", slide?.title ?? "");
    const link = slide?.link ?? "";
    byId("link").hidden = !link;
    if (byId("link").textContent === link) return;
    // Any other scheme could run code or open a local file.
    const isWebAddress = /^https?:\/\//i.test(link);
    byId("link").replaceChildren(isWebAddress ? Object.assign(make("a", link), { href: link, rel: "noreferrer" }) : link);
  }

  // ── Current step ──

  const slider = byId("slider");
  const question = byId("question");
  const picked = new Map();
  const revealed = new Set();
  const left = data.strips.map(() => 0);
  let strip = 0;
  let position = 0;
  let timer = null;
  // The remaining frames of the current page's animation.
  let animation = [];
  // How many ticks the reader has stepped back from the current page's moment.
  let rewound = 0;

  /** @type {() => Step[]} */
  const steps = () => data.strips[strip].steps;
  slider.setAttribute("aria-label", isLesson ? "Page" : "Time");

  /** @param {string} text In a lesson, `backticks` mark code. */
  function setCaption(text) {
    const parts = text.split("`");
    if (!isLesson || parts.length % 2 === 0) return setText("caption", isolateRtl(text));
    if (caption.textContent === parts.join("")) return;
    caption.replaceChildren(...parts.map((part, n) => (n % 2 ? make("code", part) : part)));
  }

  function show() {
    const page = steps()[position];
    const end = steps().length - 1;
    const moment = animation[0] ?? (rewound ? page.play.at(-rewound) : page);
    // An answer stays hidden until its animation ends. Other pages show their text at once.
    const step = animation.length && page.answers !== undefined ? moment : page;
    if (step.answers !== undefined) revealed.add(step.answers);
    slider.max = end;
    slider.value = position;
    slider.setAttribute("aria-valuetext", steps()[position].at);
    setText("run", data.table ? data.strips[strip].name : "");
    setText("when", (data.table ? " \u00b7 " : "") + step.at + (rewound ? ` \u00b7 ${moment.at}` : ""));
    // Screen readers announce events, but not every tick.
    caption.setAttribute("aria-live", step.event ? "polite" : "off");
    setCaption(step.caption);
    byId("links").hidden = !isLesson || position < end;
    byId("advanced").hidden = strip + 1 === data.strips.length;
    caption.className = step.tone ?? "";
    // Use aria-disabled, because a disabled button loses keyboard focus.
    byId("back").ariaDisabled = byId("event-back").ariaDisabled = position === 0 && !(isLesson && strip > 0);
    byId("forward").ariaDisabled = byId("event").ariaDisabled = position === end && !animation.length;
    byId("play").setAttribute("aria-label", timer ? "Pause" : "Play");
    document.querySelectorAll("#runs button").forEach((b) => b.setAttribute("aria-current", String(Number(b.dataset.strip) === strip)));
    ask(step);
    renderSlide(page.slide);
    // The screen comes last, because it gets the room that the text leaves.
    fitFigure(page);
    for (const kind of ["text", "code"]) document.body.classList.toggle(`${kind}-page`, page.slide?.kind === kind);
    render(moment.frame);
    renderCode(moment, page.slide?.kind === "code");
  }

  // Marks the events on the slider.
  function mark() {
    byId("marks").replaceChildren();
    steps().forEach((step, n) => {
      if (isLesson || !step.event) return;
      const one = make("span", "", byId("marks"));
      one.className = step.tone ?? "";
      one.style.left = (100 * n) / (steps().length - 1) + "%";
    });
  }

  /** @type {(step: Step) => void} */
  function ask(step) {
    const number = step.asks ?? step.answers;
    const asked = data.questions[number];
    const own = picked.get(number);
    const focus = question.contains(document.activeElement) && document.activeElement.dataset.option;
    question.hidden = !asked;
    document.body.classList.toggle("asking", Boolean(asked));
    question.replaceChildren();
    score();
    if (!asked) return setText("reply", "");
    make("p", asked.ask, question).className = "ask";
    asked.options.forEach((option, n) => {
      if (step.asks === undefined) {
        make("p", option.text + (own === n ? " (your answer)" : ""), question).className = option.right ? "right" : "wrong";
        return;
      }
      const button = make("button", `${n + 1}  ${option.text}`, question);
      button.type = "button";
      button.dataset.option = n;
      button.setAttribute("aria-pressed", String(own === n));
      button.ariaDisabled = revealed.has(number);
      button.addEventListener("click", () => pick(n));
      if (focus === String(n)) button.focus();
    });
    const right = asked.options.findIndex((option) => option.right);
    const reply = asked.options[own ?? right].why;
    const verdict = own === undefined ? "" : own === right ? "Correct. " : "Not quite. ";
    const hint = revealed.has(number) ? "The answer has been revealed." : own === undefined ? "Pick an answer, then turn the page to see what happens." : "Turn the page to see what happens.";
    setText("reply", step.asks === undefined ? verdict + reply : hint);
  }

  function score() {
    const answered = [...picked].filter(([n]) => revealed.has(n));
    const right = answered.filter(([n, own]) => data.questions[n].options[own].right).length;
    setText("score", answered.length ? `You predicted ${right} of ${answered.length} correctly.` : "");
  }

  /** @type {(option: number) => void} */
  function pick(option) {
    const number = steps()[position].asks;
    if (number === undefined || revealed.has(number) || option >= data.questions[number].options.length) return;
    picked.set(number, option);
    show();
  }

  // ── Navigation ──

  function stop() {
    clearTimeout(timer);
    timer = null;
    animation = [];
    rewound = 0;
  }

  /** @type {(to: number) => void} */
  function go(to) {
    stop();
    position = Math.max(0, Math.min(steps().length - 1, to));
    show();
  }

  // How long autoplay shows a step, in milliseconds.
  /** @type {(step: Step) => number} */
  const wait = (step) => (step.event || isLesson ? 1000 + (isLesson ? 350 : 60) * step.caption.split(" ").length : 250);

  function forward() {
    const to = position + 1;
    const play = steps()[to]?.play ?? [];
    // A press during an animation only skips it.
    if (animation.length) return go(position);
    if (!play.length || reducedMotion.matches) return go(to);
    stop();
    position = to;
    animation = play.slice();
    const each = Math.min(250, (steps()[to].answers === undefined ? 1200 : 4000) / animation.length);
    const next = () => {
      animation.shift();
      timer = animation.length ? setTimeout(next, each) : null;
      // Leave the question's buttons alone while the clock moves, or a click on one could be lost.
      if (timer && steps()[position].asks !== undefined) render(animation[0].frame);
      else show();
    };
    timer = setTimeout(next, each);
    show();
  }

  const back = () => (isLesson && position === 0 && strip > 0 ? open(strip - 1) : go(position - 1));

  /** @param {number} by Steps the clock within the current page's animation. */
  function tick(by) {
    if (!isLesson) return go(position + by);
    const target = Math.max(0, Math.min(steps()[position].play?.length ?? 0, rewound - by));
    stop();
    rewound = target;
    show();
  }

  /** @type {(by: number) => void} */
  function event(by) {
    if (isLesson) return by > 0 ? forward() : back();
    let to = position + by;
    while (to > 0 && to < steps().length - 1 && !steps()[to].event) to += by;
    go(to);
  }

  function play() {
    if (timer) { stop(); return show(); }
    if (position === steps().length - 1) position = 0;
    const next = () => {
      const to = position + 1;
      go(to);
      // A question waits for its answer.
      if (to < steps().length - 1 && steps()[to].asks === undefined) timer = setTimeout(next, wait(steps()[to]));
      show();
    };
    timer = setTimeout(next, 250);
    show();
  }

  /** @type {(n: number) => void} */
  function open(n) {
    left[strip] = position;
    strip = n;
    go(left[n]);
    mark();
  }

  // ── Keys, buttons, touch ──

  const keys = {
    ArrowRight: forward, ArrowLeft: back,
    PageDown: () => event(1), "]": () => event(1), PageUp: () => event(-1), "[": () => event(-1),
    Home: () => go(0), End: () => go(Infinity),
    ">": () => tick(1), "<": () => tick(-1),
    " ": play, t: toggleTheme,
  };

  // As in the TUI, digits select the strategy, and f and F cycle the fault.
  /** @type {(strategy: ?number, fault: number) => void} */
  function turn(strategy, fault) {
    const across = data.table.strategies.length;
    const runs = data.strips.length;
    const column = strategy ?? strip % across;
    if (column < across) open((Math.floor(strip / across) * across + column + fault * across + runs) % runs);
  }

  // Dictation can trigger single-key shortcuts, so they can be turned off (WCAG 2.1.4).
  let shortcuts = true;
  byId("shortcuts").addEventListener("click", () => {
    shortcuts = !shortcuts;
    byId("shortcuts").textContent = `Turn ${shortcuts ? "off" : "on"} single-key shortcuts`;
  });

  document.addEventListener("keydown", (press) => {
    if (press.ctrlKey || press.altKey || press.metaKey || (press.key.length === 1 && !shortcuts)) return;
    if (press.key === " " && ["BUTTON", "SUMMARY"].includes(press.target.tagName)) return;
    const digit = /^[1-9]$/.test(press.key) ? Number(press.key) - 1 : null;
    if (animation.length && !keys[press.key]) go(position);
    if (keys[press.key]) keys[press.key]();
    else if (digit !== null && data.table) turn(digit, 0);
    else if (digit !== null) pick(digit);
    else if (/^f$/i.test(press.key) && data.table) turn(null, press.key === "f" ? 1 : -1);
    else return;
    press.preventDefault();
  });

  byId("back").addEventListener("click", back);
  byId("forward").addEventListener("click", forward);
  byId("event").addEventListener("click", () => event(1));
  byId("event-back").addEventListener("click", () => event(-1));
  byId("advanced").addEventListener("click", () => open(strip + 1));
  byId("play").addEventListener("click", play);
  slider.addEventListener("input", () => go(Number(slider.value)));

  let touch = null;
  /** @param {TouchEvent} start */
  const startSwipe = (start) => {
    touch = start.touches.length === 1 ? [start.touches[0].clientX, start.touches[0].clientY] : null;
  };
  /** @param {TouchEvent} end */
  const endSwipe = (end) => {
    if (!touch) return;
    const [x, y] = [end.changedTouches[0].clientX - touch[0], end.changedTouches[0].clientY - touch[1]];
    touch = null;
    if (Math.abs(x) >= 40 && Math.abs(x) >= 2 * Math.abs(y)) event(x < 0 ? 1 : -1);
  };
  // Some pages of a lesson have no screen. The code is left out, because it scrolls sideways.
  for (const area of [screen, byId("narration")]) {
    area.addEventListener("touchstart", startSwipe, { passive: true });
    area.addEventListener("touchend", endSwipe, { passive: true });
  }

  // ── Theme, printing, startup ──

  /** @type {(name: string) => void} */
  function setTheme(name) {
    document.documentElement.dataset.theme = name;
    byId("theme").textContent = name === "dark" ? "Light" : "Dark";
  }
  function toggleTheme() { setTheme(document.documentElement.dataset.theme === "dark" ? "light" : "dark"); }
  byId("theme").addEventListener("click", toggleTheme);
  setTheme(matchMedia("(prefers-color-scheme: light)").matches ? "light" : "dark");
  // Print in the light theme with the transcript open, at a width that fits both A4 and Letter.
  const text = document.querySelector("details");
  let before = null;
  const print = (theme, open, paper) => { setTheme(theme); text.open = open; fit(paper); show(); };
  addEventListener("beforeprint", () => {
    before = [document.documentElement.dataset.theme, text.open];
    print("light", true, 660);
  });
  addEventListener("afterprint", () => print(...before));

  function buildTable() {
    const table = make("table", undefined, byId("runs"));
    make("caption", data.table.caption, table);
    const head = make("tr", undefined, make("thead", undefined, table)), body = make("tbody", undefined, table);
    make("td", undefined, head);
    data.table.strategies.forEach((name) => { make("th", name, head).scope = "col"; });
    data.table.faults.forEach((name, y) => {
      const row = make("tr", undefined, body);
      make("th", name, row).scope = "row";
      data.table.strategies.forEach((strategy, x) => {
        const n = y * data.table.strategies.length + x, { charges, right, words } = data.table.outcomes[n];
        const button = make("button", undefined, make("td", undefined, row));
        button.dataset.strip = n;
        button.setAttribute("aria-label", `${strategy} under ${name}: ${words}`);
        button.addEventListener("click", () => open(n));
        make("span", `${right ? "\u2713" : "\u2717"} ${charges}`, button).className = right ? "good" : "bad";
        make("span", charges === 1 ? " charge" : " charges", button).className = "long";
      });
    });
    byId("runs").hidden = false;
    // Start on the first run with a wrong outcome.
    strip = Math.max(data.table.outcomes.findIndex((outcome) => !outcome.right), 0);
  }

  if (data.table) buildTable();
  byId("event").hidden = byId("event-back").hidden = isLesson;
  ["narration", "screen", "controls", "theme", "keys", "touch"].forEach((id) => { byId(id).hidden = false; });
  fit();
  let wide = innerWidth;
  // Ignore height changes on phones, where the address bar comes and goes while scrolling.
  addEventListener("resize", () => { if (innerWidth !== wide || !phone.matches) { wide = innerWidth; fit(); show(); } });
  mark();
  show();
})();
