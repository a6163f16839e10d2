// A speaker gives the exported lesson with two buttons. The page's clock is fake, so that a slow machine sees the same.
import { DESKTOP, PHONE, check, isPlaying, openWithFakeClock, same, shownId, stageText } from './browser.mjs';

/** Longer than any page plays. */
const WHOLE_PAGE_MS = 15_000;

/** @type {(address: string) => Promise<void>} */
export async function clicker(address) {
  for (const size of [DESKTOP, PHONE]) await wholeTalk(address, size);
  await strayEscape(address);
  await oneStop(address);
  await openingAndSummary(address);
}

/** @type {(page: import('playwright-core').Page, key: string, thenMs?: number) => Promise<void>} */
async function press(page, key, thenMs = 0) {
  await page.keyboard.press(key);
  await page.clock.fastForward(thenMs);
}

/** @type {(page: import('playwright-core').Page) => Promise<string>} Which of the page's large sentences are visible. */
const sentence = (page) => page.$$eval('.shown .text :is(h2, .cue)', (all) => all
  .filter((one) => one.checkVisibility({ visibilityProperty: true })).map((one) => one.classList[1] ?? 'headline').join());

/** @type {(page: import('playwright-core').Page) => Promise<string[]>} The main pages that have a stop. */
const stoppingPages = (page) => page.$$eval('section:has(.cue.stop):not([id^=advanced])', (all) => all.map(({ id }) => id));

/** @type {(address: string, size: object) => Promise<void>} */
async function wholeTalk(address, size) {
  const page = await openWithFakeClock(address, size);
  const expected = await stoppingPages(page);
  const presses = await page.locator('#progress a').count() - 1 + expected.length;
  const stopped = [];
  for (let n = 0; n < presses; n++) {
    await press(page, 'PageDown', WHOLE_PAGE_MS);
    if (await sentence(page) !== 'stop') continue;
    stopped.push(await shownId(page));
    const [cue, below] = await Promise.all(['.shown .cues', '.shown .outcomes, #stage'].map((part) => page.locator(part).first().boundingBox()));
    check(`the sentence of page ${stopped.at(-1)} ends above its picture`, cue.y + cue.height <= below.y, { cue, below });
  }
  same('every stop waits for one press', stopped.join(), expected.join());
  check('the talk is over', await page.isDisabled('#forward'));
  await page.close();
}

/**
 * A clicker's start button sends Esc. It also sends F5, which the player leaves to the browser.
 * @type {(address: string) => Promise<void>}
 */
async function strayEscape(address) {
  const page = await openWithFakeClock(address);
  const state = async () => [
    await shownId(page), await page.textContent('#clock'), await isPlaying(page), await sentence(page),
    await page.locator('[aria-pressed="true"]').allTextContents(),
  ].join();
  const tryEscape = async (/** @type {string} */ moment) => {
    const before = await state();
    await press(page, 'Escape');
    await press(page, 'Escape');
    same(`Esc leaves ${moment} page ${await shownId(page)} alone`, await state(), before);
  };

  await press(page, 'r');
  for (;;) {
    await page.clock.fastForward(500);
    await tryEscape('playing');
    await page.clock.fastForward(WHOLE_PAGE_MS);
    const isUnanswered = await page.locator('.shown [aria-pressed="true"]').count() === 0;
    if (isUnanswered && await page.locator('.shown [aria-pressed]:visible').count() > 0) await press(page, '1');
    await tryEscape('waiting');
    if (await page.isDisabled('#forward')) break;
    await press(page, 'PageDown');
  }
  same('every page has been tried', await shownId(page), String(await page.locator('#progress a').count()));
  await page.close();
}

/** @type {(address: string) => Promise<void>} */
async function oneStop(address) {
  const page = await openWithFakeClock(address);
  const [id] = await stoppingPages(page);
  const state = async () => `${await shownId(page) - id} ${await sentence(page)} ${await isPlaying(page) ? 'plays' : 'waits'}`;
  for (let n = 2; n < id; n++) await press(page, 'PageDown', WHOLE_PAGE_MS);
  await press(page, 'PageDown');
  same('a page plays when it is turned to', await state(), '0 setup plays');

  for (const [name, key, thenMs, right] of [
    ['a pause reveals nothing', ' ', WHOLE_PAGE_MS, '0 setup waits'],
    ['forward plays on after a pause', 'PageDown', 0, '0 setup plays'],
    ['forward jumps to the stop', 'PageDown', 0, '0 stop waits'],
    ['forward plays on', 'PageDown', 0, '0 stop plays'],
    ['forward jumps to the end', 'PageDown', 0, '0 headline waits'],
    ['back leaves a finished page', 'PageUp', 0, '-1 headline waits'],
    ['the page stops again', 'PageDown', WHOLE_PAGE_MS, '0 stop waits'],
    ['space plays on', ' ', WHOLE_PAGE_MS, '0 headline waits'],
    ['a replay starts with the setup', 'r', 0, '0 setup plays'],
    ['back opens the previous page, finished', 'PageUp', 0, '-1 headline waits'],
    ['space turns a finished page', ' ', WHOLE_PAGE_MS, '0 stop waits'],
  ]) {
    await press(page, key, thenMs);
    same(name, await state(), right);
  }

  const sentences = new Set();
  await press(page, ' ', 0);
  while (await isPlaying(page)) {
    sentences.add(await sentence(page));
    await page.clock.runFor(200);
  }
  same("the caption replaces the stop's sentence at the next charge", [...sentences].join(), 'stop,after-stop');
  await page.close();
}

/** @type {(address: string) => Promise<void>} */
async function openingAndSummary(address) {
  const page = await openWithFakeClock(address);
  await press(page, 'r', 1_000);
  check('the opening page plays', (await stageText(page)).includes('working'), await stageText(page));
  await press(page, 'PageDown');
  same('it turns at the first press', await shownId(page), '2');

  const count = await page.locator('#progress a').count();
  for (let n = 2; n < count && await shownId(page) !== String(count); n++) await press(page, '}');
  const state = async () => `${await page.textContent('#clock')} ${await page.locator('.shown .outcomes .bad:visible').count()} red`;
  same('a summary that is reached by a jump is finished', await state(), '01:32 7 red');
  await press(page, 'r');
  same('it plays again from the start', await state(), '00:00 0 red');
  await page.clock.fastForward(WHOLE_PAGE_MS);
  same('it stops once every agent has reported', await state(), '00:39 4 red');
  await press(page, 'PageDown', WHOLE_PAGE_MS);
  same('three more cells turn red', await state(), '01:32 7 red');
  await page.close();
}
