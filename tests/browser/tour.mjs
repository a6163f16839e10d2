// A short tour in Firefox and in WebKit, on a phone and on a laptop: the exported lesson, a vote and the first level.
// It checks that each screen is legible. Chromium has the tests of behaviour.
import { check, make, same } from './browser.mjs';
import { inspectText } from './legibility.mjs';
import { NEXT_PAGE, pauseBeforeKey, present, turnToQuestion } from './presenter.mjs';
import { SOLUTIONS } from './seats.mjs';
import { KEYS, firefox, webkit } from './webdriver.mjs';

/** @typedef {{name: string, session: Awaited<ReturnType<typeof firefox>>}} Visit */

const PHONE = { width: 360, height: 640 };
const LAPTOP = { width: 1440, height: 900 };

export const firefoxTour = () => tour(firefox, [{ ...PHONE, theme: 'dark' }, { ...LAPTOP, theme: 'light' }]);
export const webkitTour = () => tour(webkit, [{ ...PHONE, theme: 'light' }, { ...LAPTOP, theme: 'dark' }]);

/** @type {(browser: typeof firefox, sizes: import('./webdriver.mjs').Size[]) => Promise<void>} */
async function tour(browser, sizes) {
  const lesson = make('tour-lesson.html', 'export', '--lesson', '--format', 'html').address;
  const matrix = make('tour-matrix.html', 'export', '--matrix', '--format', 'html').address;
  for (const size of sizes) {
    const visit = { name: `${browser.name} at ${size.width} px`, session: await browser(size) };
    try {
      await readLesson(visit, lesson, size);
      await visit.session.goto(matrix);
      await visit.session.find('.ready #runs');
      await checkLegible(visit, 'the 16 runs');
      await vote(visit);
      await winFirstLevel(visit);
    } finally {
      await visit.session.close();
    }
  }
}

/** Runs inside the page. Returns its errors since the last call, because WebKit's driver has no console. */
function takeErrors() {
  if (!window.tourErrors) {
    window.tourErrors = [];
    for (const type of ['error', 'unhandledrejection', 'securitypolicyviolation']) {
      addEventListener(type, (event) => window.tourErrors.push(`${type}: ${event.message ?? event.reason ?? event.blockedURI}`));
    }
  }
  return window.tourErrors.splice(0);
}

/** @type {(visit: Visit, screen: string, selector?: string) => Promise<void>} */
async function checkLegible({ name, session }, screen, selector = 'body') {
  const found = await session.evaluate(inspectText, selector);
  check(`${name}: ${screen} is legible`, found.texts > 0 && found.faults.length === 0, found);
  same(`${name}: ${screen} has no errors`, (await session.evaluate(takeErrors)).join(), '');
}

/** @type {(visit: Visit, address: string, size: import('./webdriver.mjs').Size) => Promise<void>} */
async function readLesson(visit, address, { width, theme }) {
  const { name, session } = visit;
  await session.goto(address);
  await session.find('.ready .shown .place', 'min\u00a0read');
  const window = await session.evaluate(() => `${innerWidth} ${document.documentElement.dataset.theme}`);
  same(`${name}: the window`, window, `${width} ${theme}`);

  await turnEveryPage(visit);
  same(`${name}: the summary has 16 runs`, await session.evaluate(() => document.querySelectorAll('.shown .outcomes a').length), 16);
  await checkCellsAreFilled(visit);
  await session.click('.shown .outcomes .bad');
  await session.find('.shown .return');
  await session.press(KEYS.End);
  await checkLegible(visit, 'a run of the summary');
  await session.press(KEYS.Escape);

  await session.click('.shown .ending a');
  await session.find('#number', 'A1 / A');
  await turnEveryPage(visit);

  await session.click('#help');
  await session.find('#keys');
  await checkLegible(visit, 'the help', '#keys');
  const help = await session.evaluate(() => {
    const dialog = document.getElementById('keys');
    return { scrolled: dialog.scrollTop, textShare: dialog.querySelector('dd').offsetWidth / dialog.offsetWidth };
  });
  check(`${name}: the help opens at its start, with room for its text`, help.scrolled === 0 && help.textShare > 0.5, help);
}

/** @param {Visit} visit Goes from the open page to the last of its part. Each is checked when it has finished. */
async function turnEveryPage(visit) {
  const { session } = visit;
  const count = await session.evaluate(() => document.querySelectorAll('#progress a').length);
  for (let number = 1; number <= count; number += 1) {
    // The end of the slider finishes a page. A second key would skip it, or not, depending on the machine's speed.
    await session.evaluate(() => {
      const slider = document.getElementById('slider');
      slider.value = slider.max;
      if (document.getElementById('play').ariaLabel === 'Pause') slider.dispatchEvent(new Event('input'));
    });
    await session.find('#number', `${number} / `);
    if (await session.evaluate(() => document.querySelector('.shown.question') !== null)) await session.click('.shown .options button');
    await checkLegible(visit, `page ${await session.evaluate(() => location.hash)}`);
    await session.press(KEYS.PageDown);
  }
}

/** @param {Visit} visit The whole cell is a link, and has the colour of its outcome. */
async function checkCellsAreFilled({ name, session }) {
  const gaps = await session.evaluate(() => [...document.querySelectorAll('.shown .outcomes a')].map((link) => link.parentElement.offsetHeight - link.offsetHeight));
  check(`${name}: each outcome fills its cell`, gaps.every((gap) => Math.abs(gap) <= 1), gaps);
}

/** @param {Visit} visit */
async function vote(visit) {
  const { session } = visit;
  const host = await present();
  try {
    await session.goto(host.address);
    await session.find('#ask', 'You have joined');
    await checkLegible(visit, 'the first page in the room');
    await turnToQuestion(host);
    await session.click('#options button');
    await session.find('#options [aria-pressed="true"]');
    await checkLegible(visit, 'a vote');
    await pauseBeforeKey();
    host.press(NEXT_PAGE);
    await session.find('#options .mine', 'your answer');
    await session.find('#page section');
    await checkLegible(visit, 'the answer in the room');
    await session.goto('about:blank');
  } finally {
    await host.end();
  }
}

/** @param {Visit} visit */
async function winFirstLevel(visit) {
  const { session } = visit;
  const host = await present('challenge --no-save');
  try {
    await session.goto(host.address);
    for (const button of SOLUTIONS[0].slice(0, -1)) {
      await session.find('#seat[aria-busy="false"] #buttons button', button);
      await checkLegible(visit, `level 1 before "${button}"`);
      await session.click('#buttons button', button);
    }
    await session.find('#seat[aria-busy="false"] #result', 'Solved');
    await checkLegible(visit, 'the solved level');
    await session.goto('about:blank');
  } finally {
    await host.end();
  }
}
