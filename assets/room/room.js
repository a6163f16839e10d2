// Polls the room, and shows its question, its result or the projector's page.

/**
 * @typedef {{number: number, of: number}} Position
 * @typedef {{premise: string[], ask: string, options: string[], right: number, mine: ?number, why: string,
 *   uncounted: ?number, quiz: ?Position, rounds: number[]}} Result `uncounted` is a second vote in a quiz, which does not count.
 * @typedef {{title: ?string, text: string[], link: ?string, code: string[], marked: number[]}} Slide
 * @typedef {{right: number, answered: number, of: number}} Score
 * @typedef {{question: ?number, wording?: string, premise?: string[], ask?: string, options?: string[], second?: boolean,
 *   mine?: ?number, sequence?: number, quiz?: ?Position, result?: Result, slide?: Slide, lesson?: "preparing" | "ready",
 *   epoch?: string, room?: Directions, page?: ?string, scores?: ?{before: Score, after: Score}}} State
 */

let rendered = "";
/** @type {?number} The round for which a vote came too late. It lasts while answers are shown. */
let missedRound = null;
/** The number of the current polling loop. */
let currentLoop = 0;
/** @type {string | undefined} The epoch of the page on screen. It changes with the workshop, and when the host clears votes. */
let epoch;

/** @param {State} state */
function render(state) {
  lastSequence = Math.max(lastSequence, state.sequence ?? 0);
  if (pendingVote && (pendingVote.question !== state.question || pendingVote.wording !== state.wording)) setPending(null);
  if (uncountedTap && uncountedTap.sequence < (state.sequence ?? 0)) dropOvertakenTap();
  // A vote from another epoch was not late: it could never have counted in this one.
  if (state.epoch !== epoch) isVoteLost = false;
  if (state.epoch !== epoch || !state.result) missedRound = null;
  epoch = state.epoch;
  // The buttons of a question stay, even if its picture changes under a finger.
  const content = JSON.stringify(state.question === null ? state : [state.question, state.wording, state.premise, state.ask, state.options, state.quiz]);
  if (content !== rendered) {
    rendered = content;
    markedVote = undefined;
    byId("missed").hidden = true;
    byId("count").hidden = !state.second;
    byId("ask").classList.remove("unseen");
    document.body.classList.toggle("answer-page", Boolean(state.result && state.page));
    renderNumber(state);
    byId("slide").replaceChildren();
    renderPremise(state.result ?? state);
    if (state.result) renderResult(state.result);
    else if (state.question === null) renderPause(state);
    else renderQuestion(state.question, state);
    if (state.slide && !state.page) renderSlide(state.slide);
    renderScores(state);
    renderOffer(state);
  }
  // The vote has arrived, although its response has not.
  if (pendingVote && pendingVote.option === state.mine) isVoteLost = false;
  if (state.question !== null && state.mine !== markedVote) markVote(state.mine ?? null);
  // A new question, an answer and a later vote have all explained themselves above.
  if (refusal && isVoteLost && state.question !== null) showRefusal(refusal);
  refusal = null;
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

/** @param {State | Result} asked The questions of a quiz share their rules, which are folded away after the first. */
function renderPremise({ premise = [], quiz }) {
  const paragraphs = premise.map(paragraphOf);
  if (!quiz || quiz.number === 1 || paragraphs.length < 2) return byId("premise").replaceChildren(...paragraphs);

  const rules = document.createElement("details");
  rules.append(Object.assign(document.createElement("summary"), { textContent: "The rules" }), ...paragraphs.slice(0, -1));
  byId("premise").replaceChildren(rules, ...paragraphs.slice(-1));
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
function renderPause({ lesson, page, room, scores }) {
  let heading = "Waiting for the next question";
  if (page) heading = "On the screen";
  else if (scores?.after.answered) heading = "Your score";
  else if (room) heading = room.activity === "review" ? "Look at the screen" : "You have joined";
  else if (lesson) heading = "Thank you for taking part";
  byId("ask").textContent = heading;
  // In the lesson, the result follows, and says it.
  byId("missed").hidden = !isVoteLost || Boolean(page);
  isVoteLost &&= Boolean(page);
  byId("ask").classList.toggle("unseen", Boolean(page));
  byId("options").replaceChildren();
  setStatus(lesson || page || scores ? "" : "Keep this page open.");
}

/** @param {State} state */
function renderScores({ question, result, scores }) {
  byId("scores").hidden = question !== null || Boolean(result) || !scores?.after.answered;
  if (!scores) return;
  /** @type {(score: Score) => string} */
  const words = ({ right, answered, of }) => `${right} of ${of} right${answered < of ? `, and skipped ${of - answered}` : ""}`;
  byId("score-after").textContent = `You got ${words(scores.after)}.`;
  byId("score-before").textContent = scores.before.answered ? `In the first quiz, you got ${words(scores.before)}.` : "";
}

/** @param {State} state The seat, once the host has opened the levels, and the lesson as a file, from its summary on. */
function renderOffer({ lesson, question, room }) {
  byId("game").hidden = !room?.hasSeats || question !== null;
  byId("game").textContent = isPlayer() ? "Back to your game" : "Play the levels";
  byId("lesson").hidden = !lesson;
  byId("preparing").hidden = lesson !== "preparing";
  byId("links").hidden = lesson !== "ready";
}

/** @type {(question: number, state: State) => void} */
function renderQuestion(question, { wording, ask = "", options = [], second, quiz }) {
  // After a restart, a question of the lesson may have another number, or corrected words. Its `wording` stays the same.
  // In another epoch it differs. The questions of a quiz differ only in their numbers.
  const words = JSON.stringify([wording, second, quiz && question]);
  if (uncountedTap?.words !== words) setUncountedTap(null);
  byId("missed").hidden = !isVoteLost || Boolean(uncountedTap);
  isVoteLost = false;

  /** @param {Tap} tap */
  const send = (tap) => {
    setUncountedTap(tap);
    sendVote({ question, wording, option: tap.option, sequence: tap.sequence });
  };
  byId("ask").textContent = ask;
  byId("options").replaceChildren(...options.map((text, n) => {
    const button = document.createElement("button");
    button.type = "button";
    button.textContent = text;
    button.addEventListener("click", () => send({ words, option: n, sequence: nextSequence() }));
    return button;
  }));
  if (uncountedTap) send(uncountedTap);
}

/** @param {Slide} slide A text or code page, from a room that sends no stills. */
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
function renderResult(result) {
  const { ask, options, right, mine, uncounted, why, rounds } = result;
  /** @type {(option: number) => string} */
  const noteOn = (option) => {
    if (option === mine) return uncounted === null ? " (your answer)" : " (your first vote)";
    return option === uncounted ? " (your second vote)" : "";
  };
  byId("ask").textContent = ask;
  byId("options").replaceChildren(...options.map((text, n) => {
    const row = document.createElement("p");
    row.classList.toggle("right", n === right);
    row.classList.toggle("mine", n === mine);
    row.textContent = `${n === right ? "\u2713" : "\u00d7"} ${text}${noteOn(n)}`;
    // The feedback stands under the option that it is about.
    if (n === (mine ?? right)) row.append(Object.assign(document.createElement("span"), { textContent: why }));
    return row;
  }));
  // The vote may have arrived, although its response has not. It may also have been meant for an earlier question.
  const isLostHere = isVoteLost && votedRound !== null && rounds.includes(votedRound);
  if (isLostHere && uncountedTap?.option !== (uncounted ?? mine)) missedRound = votedRound;
  setStatus(verdictOn(result));
  setUncountedTap(null);
  isVoteLost = false;
}

/** @type {(result: Result) => string} */
function verdictOn({ options, right, mine, uncounted, rounds }) {
  const wasVoteLate = missedRound !== null && rounds.includes(missedRound);
  if (mine === null && uncounted !== null) return "Only the first vote counted, and you voted only in the second round.";
  if (mine === null) return wasVoteLate ? "Your vote did not arrive in time." : "You did not vote.";
  const verdict = mine === right ? "Correct!" : "Not quite.";
  if (wasVoteLate) return `${verdict} Your last vote came too late, so \u201c${options[mine]}\u201d counted.`;
  return uncounted === null ? verdict : `${verdict} Only your first vote counted, which was \u201c${options[mine]}\u201d.`;
}

function rejoin() {
  // The tap was meant for another workshop.
  setUncountedTap(null);
  if (navigator.cookieEnabled) location.replace(TALK_PAGE);
  else setStatus("Voting needs cookies, which this browser blocks. You can raise your hand instead.");
}

/**
 * Returns whether the room still knows this device. A response that a newer loop has overtaken is not shown.
 * @type {(failures: number, isCurrent: () => boolean) => Promise<boolean>}
 */
async function refresh(failures, isCurrent) {
  const votes = answeredVotes;
  const response = await request("/question", failures);
  if (!response.ok) return response.status !== 403;
  /** @type {State} */
  const state = await response.json();
  if (!isCurrent()) return true;
  // The second quiz ends the game, so that the last questions from the audience reach every phone.
  if (state.scores && !state.page && state.room?.activity === "review") setPlayer(false);
  if (state.room) await followHost(TALK_PAGE, state.room);

  // A ballot does not wait for its picture. Any other page appears at once with its text.
  const isAsking = state.question !== null;
  if (isAsking && state.page !== still?.id) showStill(null);
  if (isAsking && votes === answeredVotes) render(state);
  const fetched = await fetchStill(state.page, failures);
  if (!isCurrent()) return true;
  showStill(fetched);
  if (!isAsking) render(state);
  return true;
}

/** Polls at once, and then regularly. This replaces any earlier loop. */
async function poll() {
  currentLoop += 1;
  const loop = currentLoop;
  const isCurrent = () => loop === currentLoop;
  for (let failures = 0; isCurrent(); await untilNextPoll()) {
    try {
      if (!(await refresh(failures, isCurrent))) return rejoin();
      failures = 0;
    } catch {
      failures += 1;
    }
    // One lost response is not worth a message.
    if (isCurrent()) byId("offline").hidden = failures < 2;
  }
}

/** @param {KeyboardEvent} event A digit votes for the option with that number. Some layouts need Shift to type one. */
function voteByDigit({ key, ctrlKey, metaKey, altKey, repeat }) {
  if (ctrlKey || metaKey || altKey || repeat || !/^[1-9]$/.test(key)) return;
  byId("options").querySelectorAll("button")[Number(key) - 1]?.click();
}

addEventListener("keydown", voteByDigit);
byId("game").addEventListener("click", () => setPlayer(true));
poll();
