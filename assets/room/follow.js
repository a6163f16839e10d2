"use strict";

// Moves a phone between the talk and its seat, as the host moves.
//
// Everyone goes to a vote, and to the levels. During the talk, a *player* stays in their seat, and returns there after a
// vote. Someone becomes a player with their first move, so nobody is left behind if the host opens the levels by mistake.

/** @typedef {{activity: "talk" | "vote" | "review" | "levels", hasSeats: boolean, lesson?: ?("preparing" | "ready")}} Directions */

const TALK_PAGE = "/";
const SEAT_PAGE = "/play";
/** After this long without a response, the page says that it is retrying. */
const SLOW_MS = 1000;

/** @type {(ms: number) => Promise<void>} Jitter spreads the load of many phones. */
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms * (1 + Math.random() / 4)));

/** @type {() => Promise<void>} A page in the background polls less often, and at once when it comes back. */
const untilNextPoll = () => new Promise((resolve) => {
  const end = () => {
    document.removeEventListener("visibilitychange", end);
    resolve();
  };
  document.addEventListener("visibilitychange", end);
  sleep(document.hidden ? 5000 : 1000).then(end);
});

/**
 * A request can hang forever if the network drops. The timeout grows with the failures, so that a slow network still works.
 * @type {(path: string, failures: number, body?: string) => Promise<Response>} With a body, it is a POST request.
 */
function request(path, failures, body) {
  const signal = AbortSignal.timeout?.(Math.min(2000 * 2 ** failures, 16000));
  return fetch(path, { cache: "no-store", signal, ...(body && { method: "POST", headers: { "content-type": "application/json" }, body }) });
}

/** @type {() => ?Storage} Reading it fails if the browser blocks cookies, and then there is no seat either. */
function storage() {
  try {
    return localStorage;
  } catch {
    return null;
  }
}

const isPlayer = () => storage()?.getItem("player") === "true";
/** @type {(value: boolean) => void} */
const setPlayer = (value) => storage()?.setItem("player", String(value));

/** @type {(page: string, directions: Directions) => string} The page on which this phone belongs, if it is on `page` now. */
function destination(page, { activity, hasSeats }) {
  if (!hasSeats || activity === "vote") return TALK_PAGE;
  if (activity === "levels") return SEAT_PAGE;
  if (!isPlayer()) return TALK_PAGE;
  return activity === "review" ? page : SEAT_PAGE;
}

/** @type {(page: string, directions: Directions) => Promise<void>} */
async function followHost(page, directions) {
  if (!directions.hasSeats) setPlayer(false);
  const target = destination(page, directions);
  if (target === page) return;
  location.replace(target);
  // If the other page has not arrived by then, the next poll asks for it again.
  await sleep(10000);
}

