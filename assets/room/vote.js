// Sends this phone's vote until it is counted, or its question closes. That is safe, because a vote replaces the previous one.
//
// Votes can arrive out of order. So each tap gets a higher *sequence number*, and the room refuses a vote with a lower one.

/**
 * @typedef {{question: number, wording?: string, option: number, sequence: number}} Vote
 * @typedef {{words: string, option: number, sequence: number}} Tap `words` identifies its question.
 */

/** @type {?Vote} The latest vote, until the host's computer has answered it. */
let pendingVote = null;
/** Whether the latest vote missed its question. */
let isVoteLost = false;
/** @type {?number} The round for which the latest vote was meant. */
let votedRound = null;
/** @type {?string} Why the room has refused the latest vote, until a poll shows whether that reason still matters. */
let refusal = null;
/** @type {?Tap} The latest tap, until it is counted, or another question or an answer appears. It outlasts a reload. */
let uncountedTap = storedTap();
/** The highest sequence number of this device, from its taps or from the room. */
let lastSequence = uncountedTap?.sequence ?? 0;
/** The number of votes that were answered. A poll that began before one of them is out of date. */
let answeredVotes = 0;
/** @type {?number | undefined} It is undefined until the buttons have been marked. */
let markedVote;

/** @type {(text: string) => void} */
const setStatus = (text) => { byId("status").textContent = text; };

/** @type {(reason: string) => void} */
const showRefusal = (reason) => setStatus(`Your vote was not counted: ${reason}.`);

/** @returns {?Tap} */
function storedTap() {
  try {
    return JSON.parse(sessionStorage.getItem("tap") ?? "null");
  } catch {
    return null;
  }
}

/** @param {?Tap} tap */
function setUncountedTap(tap) {
  uncountedTap = tap;
  try {
    sessionStorage.setItem("tap", JSON.stringify(tap));
  } catch {
    // The browser refuses storage, so a reload forgets the tap.
  }
}

/** @type {() => number} The clock puts a tap after those that this page cannot know, such as one in flight from another tab. */
function nextSequence() {
  lastSequence = Math.max(lastSequence + 1, Date.now());
  return lastSequence;
}

/** @param {?number} option */
function markVote(option) {
  markedVote = option;
  const buttons = [...byId("options").children];
  buttons.forEach((button, n) => button.setAttribute("aria-pressed", String(n === option)));
  const vote = option === null ? "Choose one." : `You voted for \u201c${buttons[option].textContent}\u201d.`;
  setStatus(`${vote} You can change your vote until the answer is shown.`);
}

/** @param {?Vote} vote */
function setPending(vote) {
  pendingVote = vote;
  byId("slow").hidden = true;
  [...byId("options").children].forEach((button, n) => button.classList.toggle("sending", n === vote?.option));
}

/** Forgets this page's tap, because the device has cast a later vote in another tab. That vote is marked instead. */
function dropOvertakenTap() {
  setUncountedTap(null);
  setPending(null);
  isVoteLost = false;
  markedVote = undefined;
}

/** @type {(vote: Vote) => Promise<void>} */
async function sendVote(vote) {
  setPending(vote);
  isVoteLost = true;
  votedRound = vote.question;
  refusal = null;
  setTimeout(() => { if (pendingVote === vote) byId("slow").hidden = false; }, SLOW_MS);

  for (let failures = 0; pendingVote === vote; failures += 1) {
    const response = await request("/vote", failures, JSON.stringify(vote)).catch(() => null);
    // A proxy's error page is not an answer.
    const reply = await response?.json().catch(() => null);
    if (pendingVote !== vote) return;
    if (!response || !reply || response.status === 429) {
      await sleep(500);
      continue;
    }
    setPending(null);
    answeredVotes += 1;
    isVoteLost = !response.ok;
    // The question on screen is out of date, and a poll that began while the phone was offline may hang for long.
    if (response.status === 409) {
      refusal = reply.said;
      return poll();
    }
    if (!response.ok) return showRefusal(reply.said);
    setUncountedTap(null);
    markVote(vote.option);
  }
}

