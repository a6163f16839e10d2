// The whole lesson: every page, every answer, the score.
import { readFileSync } from 'node:fs';
import { BYTES_MAX, SIZES, audit, check, make, open, same, walk } from './browser.mjs';

export async function lessonPage() {
  const made = make('lesson.html', 'export', '--lesson', '--format', 'html');
  check('the lesson in 500 kB', made.bytes <= BYTES_MAX, made.bytes);
  const data = JSON.parse(readFileSync(made.file, 'utf8').match(/id="data">(.*?)<\/script>/s)[1]);
  const pages = data.strips[0].steps;
  check('questions are there', data.questions.length >= 5, data.questions.length);
  for (const correctly of [true, false]) await answered(made, data, pages, correctly);
  await unanswered(made, pages);
  await playedOut(made, pages);
  for (const { width, theme } of SIZES) {
    await everyPage(made, pages, width, theme);
  }
}

const forward = (page) => page.keyboard.press('PageDown');

/** @type {(file: {address: string}, data: {questions: object[]}, pages: object[], correctly: boolean) => Promise<void>} */
async function answered({ address }, { questions }, pages, correctly) {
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
      check('ticks step the clock', (await page.textContent('#at')).endsWith('00:03'));
    }
    if (n + 1 < pages.length) await forward(page);
  }
  same('all were asked', asked, 5);
  check('the last page', await page.isDisabled('#forward'));
  await page.click('#advanced');
  same('the advanced chapters', await page.textContent('#at'), 'Page 1 of 12: Key expiry');
  await page.keyboard.press('PageUp');
  same('back to the summary', await page.textContent('#at'), 'Page 22 of 22: Summary');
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
