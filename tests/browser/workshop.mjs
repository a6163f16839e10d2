// The 90-minute schedule with one command. Two phones of 360 px join once, by a link on another site, and follow the host.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { TIMEOUT_MS, audit, check, phone, run, same, stageText } from './browser.mjs';
import { DOWN, END, FINISH_PAGE, HOME, LEFT, NEXT_PAGE, RIGHT, pauseBeforeKey, present, rightOptions, turnToQuestion, vote, voter } from './presenter.mjs';
import { says, settled, tap, winLevels } from './seats.mjs';
import { oneQuestion, twoSummaries } from './talk.mjs';

/** @typedef {import('playwright-core').Page} Page */
/** @typedef {{host: Awaited<ReturnType<typeof present>>, player: Page, listener: Page, agenda: string}} Room */

const PARTS = ['quiz before', 'lesson', 'levels', 'quiz after'];
const CTRL_S = '\u0013';

/** @type {(part: string) => string} The keys that open a part from the menu, in which ← selects the first row. */
const menu = (part) => `m${LEFT}${DOWN.repeat(PARTS.indexOf(part))}\r`;

/** @type {(address: string) => Promise<number>} */
const statusOf = async (address) => (await fetch(address, { method: 'HEAD' })).status;

/** @type {(page: Page, agenda: string) => Promise<void>} */
async function followLink(page, agenda) {
  await page.goto(agenda);
  await page.getByText('Join').tap();
  await page.waitForSelector('main');
}

/** @type {(name: string, page: Page) => Promise<void>} */
async function checkLegible(name, page) {
  const found = await page.evaluate(() => {
    const hasText = (one) => one.checkVisibility() && [...one.childNodes].some((node) => node.nodeType === Node.TEXT_NODE && node.data.trim());
    const pixels = (one) => parseFloat(getComputedStyle(one).fontSize) * (one instanceof SVGElement ? Math.min(one.getScreenCTM().a, one.getScreenCTM().d) : 1);
    const small = [...document.querySelectorAll('body *')].filter((one) => hasText(one) && pixels(one) < 12);
    return { small: small.slice(0, 3).map((one) => [one.textContent, pixels(one)]), width: document.documentElement.scrollWidth };
  });
  check(`${name} fits, and its text has 12 px`, found.small.length === 0 && found.width <= 360, found);
}

/** @type {(room: Room, form: string, scores: number[]) => Promise<void>} Each phone gets its first answers right. */
async function takeQuiz({ host, player, listener }, form, scores) {
  for (const [index, right] of rightOptions(form).entries()) {
    for (const [n, page] of [player, listener].entries()) {
      await page.getByText(`Question ${index + 1} of 6`).waitFor();
      await vote(page, index < scores[n] ? right : (right + 1) % 4);
    }
    same('the lesson is not served during a quiz', await statusOf(`${host.address}lesson.html`), 404);
    await pauseBeforeKey();
    host.press(RIGHT);
  }
}

/** @param {Room} room A lost vote is sent again, and survives a second visit by the link and a reload. */
async function loseVote({ player, agenda }) {
  await player.waitForSelector('#options button');
  await player.route('**/vote', (route) => route.abort());
  await player.locator('#options button').nth(2).tap();
  await player.waitForSelector('#slow');
  await player.unroute('**/vote');
  await player.waitForSelector('#options [aria-pressed="true"]');
  check('the message goes once the vote has arrived', !(await player.isVisible('#slow')));
  await followLink(player, agenda);
  await player.reload();
  await player.waitForSelector('#options button:nth-child(3)[aria-pressed="true"]');
}

/** @param {Room} room */
async function giveTalk({ host, player, listener }) {
  const { ask } = await voter(host.address);
  let text = '';
  let pictures = 0;
  host.press(`${menu('lesson')}${FINISH_PAGE}`);
  for (let number = 1; ; number += 1) {
    await listener.waitForFunction((id) => still?.id === id, `${number}-end`);
    await checkLegible(`page ${number}`, listener);
    text += await listener.innerText('main');
    pictures += Number(await listener.isVisible('#picture'));
    const state = await ask();
    if (state.question !== null) await Promise.all([vote(player, 0), pauseBeforeKey()]);
    if (number % 5 === 1) await audit(`page ${number} on a phone`, listener);
    if (state.lesson) break;
    host.press(NEXT_PAGE);
  }
  check('most pages have a picture, and none says "Waiting"', pictures > 15 && !text.includes('Waiting'), pictures);
  check('the recipe has its verbs', /ask\s+a person if no response/i.test(text));
  same('the summary has 16 runs', await listener.locator('#page tbody td').count(), 16);
  same('there is no seat yet', await statusOf(`${host.address}seat`), 404);
}

/** @param {Room} room */
async function playLevels({ host, player, listener, agenda }) {
  host.press(menu('levels'));
  for (const page of [player, listener]) await settled(page);
  await player.waitForSelector('#save');
  await winLevels(player, 5);
  const goal = await player.textContent('#goal');
  await followLink(player, agenda);
  await says(player, 'goal', goal);

  host.press(`l${HOME}`);
  await listener.waitForSelector('#page section');
  await player.waitForSelector('#talk');
  same('a slide does not interrupt a player', await player.textContent('#goal'), goal);
  await turnToQuestion(host);
  await vote(player, 1);
  await pauseBeforeKey();
  host.press(NEXT_PAGE);
  await player.getByText('Back to your game').waitFor();
  host.press(END);
  await says(player, 'goal', goal);
  host.press(menu('levels'));
}

/** @param {Room} room */
async function hangMove({ listener }) {
  await settled(listener);
  let isHung = false;
  await listener.route('**/seat', (route) => {
    if (isHung || !route.request().postData().includes('Enter')) return route.continue();
    isHung = true;
  });
  await Promise.all([listener.waitForSelector('#slow'), tap(listener, 'deliver')]);
  await says(listener, 'prompt', 'What happens to response 1?');
  await listener.unroute('**/seat');
}

/** @param {Room} room */
async function scrollLevels({ listener }) {
  await tap(listener, 'levels');
  const first = await stageText(listener);
  const touch = await listener.context().newCDPSession(listener);
  for (let swipes = 0; swipes < 2; swipes += 1) {
    await touch.send('Input.synthesizeScrollGesture', { x: 180, y: 400, yDistance: -300, gestureSourceType: 'touch' });
    await settled(listener);
  }
  same('a swipe scrolls the first level away', await listener.locator('#targets').getByRole('button', { name: 'Break naive retry' }).count(), 0);
  await listener.mouse.move(180, 300);
  for (let turns = 0; turns < 3; turns += 1) {
    await listener.mouse.wheel(0, -1000);
    await sleep(300);
    await settled(listener);
  }
  same('the wheel scrolls back', await stageText(listener), first);
}

/** @param {Room} room */
async function takeThingsHome({ listener }) {
  await tap(listener, 'advice');
  // Advice insists on one answer, the service's retention.
  for (const button of ['get advice', 'other answer', 'get advice']) await tap(listener, button);
  await listener.waitForSelector('#copy');
  await checkLegible('the advice', listener);
  await listener.tap('#copy');
  await audit('the copied advice', listener);
  await listener.context().grantPermissions(['clipboard-read']);
  const copied = await listener.evaluate(() => navigator.clipboard.readText());
  check('the advice is on the clipboard', /pin the key/i.test(copied), copied);
  await listener.getByText('Close', { exact: true }).tap();
  const [download] = await Promise.all([listener.waitForEvent('download'), listener.tap('#save')]);
  check('a seat saves the lesson', readFileSync(await download.path(), 'utf8').includes('id="film"'));
}

/** @param {Room} room During the break and the exercise, one seat is given away. */
async function closeSeat({ listener }) {
  await listener.route('**/seat', (route) => route.fulfill({ status: 410, json: { said: 'This seat is closed.' } }));
  await listener.waitForSelector('#again');
}

/** @param {Room} room */
async function finish({ host, player, listener }) {
  await player.getByText('You got 6 of 6 right.', { exact: true }).waitFor();
  same('the first score is shown too', await player.textContent('#score-before'), 'In the first quiz, you got 2 of 6 right.');
  await listener.getByText('You got 3 of 6 right.', { exact: true }).waitFor();
  check('the lesson is offered again', await player.isVisible('#links'));
  await audit('the scores', player);
  await pauseBeforeKey();
  host.press(RIGHT);
  await player.getByText('Answer 1 of 6').waitFor();
  host.press(`${END}q${CTRL_S}`);
  await Promise.race([host.end(), sleep(TIMEOUT_MS, null, { ref: false })]);
  const comparison = run('quiz', 'compare', ...['before', 'after'].map((name) => join(process.env.ROOM, `quiz-${name}.json`)));
  check('the saved files compare', /Total +25 % +75 %/.test(comparison), comparison);
}

export async function workshop() {
  const host = await present();
  const site = createServer((_, response) => response.setHeader('content-type', 'text/html').end(`<a href="${host.address}">Join</a>`));
  await once(site.listen(0, '127.0.0.1'), 'listening');
  // For a browser, localhost and 127.0.0.1 are different sites.
  const agenda = `http://localhost:${site.address().port}/`;
  const open = (theme) => phone(host.address, { width: 360, height: 640, theme, start: agenda, losesHost: true });
  const room = { host, agenda, player: await open('dark'), listener: await open('light') };
  try {
    for (const page of [room.player, room.listener]) await followLink(page, agenda);
    host.press(menu('quiz before'));
    await loseVote(room);
    await takeQuiz(room, 'a', [2, 1]);
    for (const step of [giveTalk, playLevels, hangMove, scrollLevels, takeThingsHome, closeSeat]) await step(room);
    host.press(menu('quiz after'));
    await takeQuiz(room, 'b', [6, 3]);
    await finish(room);
  } finally {
    for (const page of [room.player, room.listener]) await page.context().close();
    site.close();
    await host.end();
  }
}

/** A tap while the program is down counts, even if the host first restarts it with another option. */
export async function restart() {
  const lesson = `--lesson "${twoSummaries()}"`;
  let host = await present(lesson);
  const { port } = new URL(host.address);
  const page = await phone(host.address, { losesHost: true, missesVote: true });
  const tapWhileDown = async (option) => {
    await host.end();
    await page.waitForSelector('#offline');
    await page.locator('#options button').nth(option).tap();
    await page.waitForSelector('#slow');
    same('a phone shows one warning at a time', await page.locator('[role=alert]:visible').count(), 1);
  };
  const resumeWith = async (option) => {
    host = await present(lesson, port);
    await page.waitForSelector(`#options button:nth-child(${option + 1})[aria-pressed="true"]`);
    same('the room has the vote', await page.evaluate(async () => (await (await fetch('/question')).json()).mine), option);
  };
  try {
    host.press(menu('quiz before'));
    await vote(page, 0);
    await tapWhileDown(1);
    await resumeWith(1);

    await tapWhileDown(2);
    host = await present(`${lesson} --short`, port);
    await page.getByText('You have joined').waitFor();
    await host.end();
    await resumeWith(2);
    check('the phone does not call that vote missed', !(await page.isVisible('#missed')));
  } finally {
    await page.context().close();
    await host.end();
  }
}

/** @type {(name: string, page: Page) => Promise<void>} The phone has just come back, and a question is open. */
async function checkTapIsVoid(name, page) {
  await page.waitForFunction(() => uncountedTap === null);
  same(`${name} does not count`, await page.evaluate(async () => (await (await fetch('/question')).json()).mine), null);
  check(`${name} is not called late`, !/late|in time/.test(await page.innerText('main')), await page.innerText('main'));
}

/** @type {(host: Room['host'], key: string) => Promise<void>} */
async function pressAndConfirm(host, key) {
  for (let presses = 0; presses < 2; presses += 1) {
    await pauseBeforeKey();
    host.press(key);
  }
}

/** A phone is offline while the host clears the votes, or starts afresh. Later it sleeps in its seat through a fresh start. */
export async function freshStart() {
  const lesson = `--lesson "${oneQuestion('How many?')}"`;
  let host = await present(lesson);
  const { port } = new URL(host.address);
  const page = await phone(host.address, { losesHost: true, missesVote: true });
  const other = await voter(host.address);
  const until = async (holds) => {
    const deadline = AbortSignal.timeout(TIMEOUT_MS);
    while (!holds(await other.ask())) await sleep(100, null, { signal: deadline });
  };
  const tapOffline = async () => {
    await page.waitForSelector('#options button');
    await page.context().setOffline(true);
    await page.locator('#options button').nth(1).tap();
    await page.waitForSelector('#slow');
  };
  const startAfresh = async () => {
    await host.end();
    host = await present(lesson, port);
    await pressAndConfirm(host, 'r');
  };
  try {
    host.press(menu('quiz before'));
    await tapOffline();
    const { epoch } = await other.ask();
    await pressAndConfirm(host, HOME);
    await until((state) => state.epoch !== epoch);
    await page.context().setOffline(false);
    await checkTapIsVoid('a tap from before Home Home', page);

    await tapOffline();
    await startAfresh();
    host.press(menu('quiz before'));
    await until((state) => state.epoch !== epoch && state.room.activity === 'vote');
    await pauseBeforeKey();
    await page.context().setOffline(false);
    await checkTapIsVoid('a tap from before a fresh start', page);

    await tapOffline();
    await startAfresh();
    host.press(RIGHT);
    await turnToQuestion(host);
    await pauseBeforeKey();
    host.press(NEXT_PAGE);
    await until((state) => state.result);
    await page.context().setOffline(false);
    await page.waitForSelector('#options .right');
    same('nor is it late for an answer of the fresh workshop', await page.textContent('#status'), 'You did not vote.');

    host.press(menu('levels'));
    await settled(page);
    await tap(page, 'deliver');
    await page.context().setOffline(true);
    await startAfresh();
    await until((state) => !state.room.hasSeats);
    host.press(menu('levels'));
    await until((state) => state.room.hasSeats);
    await page.context().setOffline(false);
    await says(page, 'prompt', 'Request 1 is on its way to the service.');
    check('a phone that has slept takes a seat by itself', !(await page.isVisible('#notice')));
  } finally {
    await page.context().close();
    await host.end();
  }
}

/** The workshop after one that has ended knows its phones, but takes no tap that was meant for the earlier one. */
export async function nextWorkshop() {
  const lesson = `--lesson "${oneQuestion('How many?')}"`;
  let host = await present(lesson);
  const { port } = new URL(host.address);
  const page = await phone(host.address, { losesHost: true, missesVote: true });
  const other = await voter(host.address);
  const countedVote = () => page.evaluate(async () => (await (await fetch('/question')).json()).mine);
  const untilAsked = async (number) => { while ((await other.ask()).quiz?.number !== number) await sleep(100); };
  try {
    host.press(menu('quiz after'));
    await page.getByText('Question 1 of 6').waitFor();
    const [cookie] = await page.context().cookies();
    await page.context().setOffline(true);
    await page.locator('#options button').nth(2).tap();
    for (let number = 1; number <= 6; number += 1) {
      await untilAsked(number);
      await other.vote((await other.ask()).question, 0);
      await pauseBeforeKey();
      host.press(RIGHT);
    }
    await pauseBeforeKey();
    host.press(`${RIGHT}${END}${CTRL_S}`);
    await host.end();

    host = await present(lesson, port);
    host.press(menu('quiz after'));
    await untilAsked(1);
    await page.context().setOffline(false);
    await checkTapIsVoid('the tap for the earlier workshop', page);
    await vote(page, 1);
    same('a new tap on the same question does', await countedVote(), 1);
    same('the phone has kept its cookie', (await page.context().cookies())[0].value, cookie.value);
  } finally {
    await page.context().close();
    await host.end();
  }
}

/** A corrected question keeps its votes, and takes the one that a phone was still sending, even on another page. */
export async function correction() {
  const lesson = `--lesson "${oneQuestion('How mnay?')}"`;
  let host = await present(lesson);
  const { port } = new URL(host.address);
  const [early, late] = await Promise.all([0, 1].map(() => phone(host.address, { losesHost: true, missesVote: true })));
  const savedVote = (page) => page.evaluate(async () => (await (await fetch('/question')).json()).mine);
  try {
    await turnToQuestion(host);
    await vote(early, 1);
    await late.waitForSelector('#options button');
    for (const [ask, slides, option] of [['How many?', 1, 0], ['How many are there?', 2, 1]]) {
      await host.end();
      await late.locator('#options button').nth(option).tap();
      await late.waitForSelector('#slow');
      oneQuestion(ask, slides);
      host = await present(lesson, port);

      for (const page of [early, late]) await page.getByText(ask).waitFor();
      await late.waitForSelector(`#options button:nth-child(${option + 1})[aria-pressed="true"]`);
      same('the room has kept the early vote', await savedVote(early), 1);
      same('the room has the late vote', await savedVote(late), option);
      check('the phone does not call that vote missed', !(await late.isVisible('#missed')));
    }
  } finally {
    for (const page of [early, late]) await page.context().close();
    await host.end();
  }
}
