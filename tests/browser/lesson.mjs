// The whole lesson: every page, every answer, the score.
import { readFileSync } from 'node:fs';
import { BYTES_MAX, SIZES, audit, check, make, open, overflows, same, walk } from './browser.mjs';
import { CODE, LINK, NOT_A_WEB_LINK, TITLE, ownLesson } from './talk.mjs';

export async function lessonPage() {
  const made = make('lesson.html', 'export', '--lesson', '--format', 'html');
  check('the lesson in 500 kB', made.bytes <= BYTES_MAX, made.bytes);
  const data = JSON.parse(readFileSync(made.file, 'utf8').match(/id="data">(.*?)<\/script>/s)[1]);
  const pages = data.strips[0].steps;
  check('questions are there', data.questions.length >= 5, data.questions.length);
  for (const correctly of [true, false]) await answered(made, data, pages, correctly);
  await unanswered(made, pages);
  await playedOut(made, pages);
  for (const [width, height] of [[1280, 720], [1280, 800], [1920, 1080]]) await fillsItsWindow(made, data, width, height);
  for (const width of [390, 1280]) await ownPages(width);
  for (const { width, theme } of SIZES) {
    await everyPage(made, pages, width, theme);
  }
}

const forward = (page) => page.keyboard.press('PageDown');

/** @type {(file: {address: string}, data: {questions: object[], strips: object[]}, pages: object[], correctly: boolean) => Promise<void>} */
async function answered({ address }, { questions, strips }, pages, correctly) {
  const page = await open(address, { width: 1280, height: 720, reducedMotion: true });
  let asked = 0;
  for (const [n, form] of pages.entries()) {
    if (form.asks !== undefined) {
      const options = questions[form.asks ?? form.answers].options;
      const pick = options.findIndex((option) => Boolean(option.right) === correctly);
      if (asked % 2) await page.keyboard.press(String(pick + 1));
      else await page.locator('#question button').nth(pick).click();
      asked += 1;
      same(`page ${n}: the answer is marked`, await page.locator('#question button').nth(pick).getAttribute('aria-pressed'), 'true');
    } else if (form.answers !== undefined) {
      const options = questions[form.asks ?? form.answers].options;
      const pick = options.findIndex((option) => Boolean(option.right) === correctly);
      const reply = await page.textContent('#reply');
      same(`page ${n}: the reply`, reply, (correctly ? 'Correct. ' : 'Not quite. ') + options[pick].why);
      check(`page ${n}: whose answer it is`, (await page.textContent('#question')).includes(options[pick].text + ' (your answer)'));
      same(`page ${n}: the score`, await page.textContent('#score'), `You predicted ${correctly ? asked : 0} of ${asked} correctly.`);
    } else {
      check(`page ${n}: nothing is asked`, !(await page.isVisible('#question')));
    }
    check(`page ${n}: its place`, (await page.textContent('#at')).startsWith(`Page ${n + 1} of ${pages.length}:`));
    const bottom = await page.$$eval('#caption, #question, #reply, #links, #controls', (all) => Math.max(...all.map((one) => one.getBoundingClientRect().bottom + scrollY)));
    check(`page ${n} fits 1280x720`, bottom <= 720, bottom);
    if (n === 2) {
      for (const key of '<<>') await page.keyboard.press(key);
      check('ticks step the clock', (await page.textContent('#at')).endsWith('00:02'));
    }
    if (n + 1 < pages.length) await forward(page);
  }
  same('all were asked', asked, pages.filter((form) => form.asks !== undefined).length);
  check('the last page', await page.isDisabled('#forward'));
  await page.click('#advanced');
  same('the advanced chapters', await page.textContent('#at'), strips[1].steps[0].at);
  await page.keyboard.press('PageUp');
  same('back to the summary', await page.textContent('#at'), `Page ${pages.length} of ${pages.length}: Summary`);
  await page.close();
}

const codeLines = (page) => page.$$eval('#code-lines > div', (all) => all.map((line) => line.textContent.trimEnd()));

/**
 * Every page shows all of its code, and the screen and the code together reach the window's edges.
 * @type {(file: {address: string}, data: {strips: object[], listings: object[]}, width: number, height: number) => Promise<void>}
 */
async function fillsItsWindow({ address }, { strips, listings }, width, height) {
  const page = await open(address, { width, height, reducedMotion: true });
  const titles = new Set();
  for (const [part, { steps }] of strips.entries()) {
    if (part > 0) await page.click('#advanced');
    for (const step of steps) {
      const name = `${step.at} at ${width}x${height}`;
      const found = await page.evaluate(() => {
        scrollTo(0, 0);
        const box = (id) => document.getElementById(id).getBoundingClientRect();
        const lines = document.getElementById('code-lines');
        const scrolls = lines.scrollHeight > lines.clientHeight || lines.scrollWidth > lines.clientWidth;
        const bottom = Math.max(box('controls').bottom, box('code').bottom);
        return { top: box('screen').top, height: box('screen').height, right: box('screen').right, codeBottom: box('code').bottom, bottom, scrolls };
      });
      check(`${name} fits`, found.bottom <= height, found);
      same(`${name}: the code is visible`, await page.isVisible('#code'), Boolean(step.code));
      if (step.code) {
        const { title, lines } = listings[step.code.listing];
        const shown = await codeLines(page);
        titles.add(title);
        check(`${name}: all of the code`, !found.scrolls && lines.every(({ text }, n) => shown[n].includes(text)), shown);
        check(`${name} fills the window`, found.top < 70 && width - found.right < 45 && height - found.codeBottom < 30, found);
      } else if (!step.slide) {
        check(`${name}: the screen is large`, found.height > height / 2, found);
      }
      await forward(page);
    }
  }
  check('another service is named', strips[1].steps.some((step) => step.at.endsWith('(contract: check-then-act)')));
  check('both halves of the fix are shown', titles.has('Harness code') && titles.has('Service code'), [...titles]);
  await page.close();
}

/** @type {(width: number) => Promise<void>} */
async function ownPages(width) {
  const { address } = make('own.html', 'export', '--lesson', ownLesson(), '--format', 'html');
  const page = await open(address, { width, reducedMotion: true });
  same('a title stays text', await page.textContent('#heading'), TITLE);
  same('a sentence stays text', await page.textContent('#caption'), 'Not <b>bold</b>, but code.');
  check('a text page has no screen', !(await page.isVisible('#screen')));
  await audit('a text page', page);
  // The screen is measured again while it is hidden.
  await page.setViewportSize({ width: width + 10, height: 800 });
  await forward(page);
  check('a run follows', await page.isVisible('#screen') && !(await page.isVisible('#heading')));
  same('the run fits', JSON.stringify(await overflows(page)), '[]');
  await forward(page);
  same('code stays text', JSON.stringify(await codeLines(page)), JSON.stringify(CODE));
  same('the highlighted line', await page.textContent('#code-lines .marked'), CODE[2]);
  await audit('a code page', page);
  await forward(page);
  same('a path is shown', await page.textContent('#link'), NOT_A_WEB_LINK);
  same('a path is not a link', await page.locator('#link a').count(), 0);
  await forward(page);
  same('a web address is a link', await page.getAttribute('#link a', 'href'), LINK);
  await audit('a closing page', page);
  await page.close();
}

/** @type {(file: {address: string}, pages: object[]) => Promise<void>} */
async function unanswered({ address }, pages) {
  const page = await open(address, { width: 360, reducedMotion: true });
  for (let n = 1; n < pages.length; n++) await forward(page);
  same('no answers, no score', await page.textContent('#score'), '');
  for (let n = 1; n < pages.length; n++) await page.keyboard.press('PageUp');
  check('back at the first page', (await page.textContent('#at')).startsWith('Page 1 of'));
  await page.close();
}

/**
 * The answer is played out, and the next press skips to it.
 * @type {(file: {address: string}, pages: object[]) => Promise<void>}
 */
async function playedOut({ address }, pages) {
  const page = await open(address, { width: 1280 });
  const plays = async () => (await page.getAttribute('#play', 'aria-label')) === 'Pause';
  const first = pages.findIndex((form) => form.answers !== undefined);
  for (let n = 0; n < first; n++) {
    await forward(page);
    await page.keyboard.press('x');
  }
  check('the answer can be skipped to', await page.isVisible('#reply'));
  await audit('an answer', page);
  await page.keyboard.press('PageUp');
  await audit('a question', page);
  await forward(page);
  check('it is played out', await plays(), await page.textContent('#at'));
  check('no answer is shown meanwhile', !(await page.isVisible('#question')));
  await page.waitForFunction(() => document.getElementById('at').textContent.startsWith('Page'), null, { timeout: 10000 });
  check('then the answer is shown', await page.isVisible('#reply'));
  await page.close();
}

/** @type {(file: {address: string}, pages: object[], width: number, theme: string) => Promise<void>} */
async function everyPage({ address }, pages, width, theme) {
  const page = await open(address, { width, theme, reducedMotion: true });
  await walk(`the lesson at ${width} px, ${theme}`, page, 'PageDown', pages.length);
  await page.close();
}
