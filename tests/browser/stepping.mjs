// The exported lesson's keys for time and for chapters, and keys that are held.
import { check, isPlaying, open, openWithFakeClock, same, shownId, stageText } from './browser.mjs';

/** @typedef {import('playwright-core').Page} Page */

/** @type {(address: string) => Promise<void>} */
export async function stepping(address) {
  await everyPage(address);
  await events(address);
  await chapters(address);
  await heldKeys(address);
}

/** @type {(page: Page, key: string) => Promise<number[]>} Presses a key until the clock stays, and returns its seconds. */
const stepToLimit = (page, key) => page.evaluate((key) => {
  const now = () => document.getElementById('clock').textContent.split(':').reduce((sum, part) => 60 * sum + Number(part), 0);
  const times = [];
  while (times.at(-1) !== now()) {
    times.push(now());
    document.dispatchEvent(new KeyboardEvent('keydown', { key }));
  }
  return times;
}, key);

/** @type {(page: Page, id: string) => Promise<void>} */
async function openById(page, id) {
  await page.evaluate((id) => { location.hash = id; }, id);
  await page.waitForSelector(`.shown[id="${id}"]`);
}

/** @type {(page: Page, text: string) => Promise<void>} */
const openByText = async (page, text) => openById(page, await page.locator('section', { hasText: text }).first().getAttribute('id'));

/** @type {(address: string) => Promise<void>} */
async function everyPage(address) {
  const page = await open(address, { reducedMotion: true });
  const ids = await page.$$eval('section:is([data-clip], [data-summary]):not(.cell-run)', (all) => all.map(({ id }) => id));
  for (const id of ids) {
    await openById(page, id);
    const finished = await stageText(page);
    for (const [backKey, forwardKey, longestStep] of [['<', '>', 1], ['[', ']', Infinity]]) {
      const name = `page ${id}, ${backKey} and ${forwardKey}`;
      const back = await stepToLimit(page, backKey);
      same(`${name}: the steps end at 00:00`, back.at(-1), 0);
      check(`${name}: no step is too long`, back.slice(1).every((time, n) => back[n] - time <= longestStep), back);
      same(`${name}: forward undoes back`, (await stepToLimit(page, forwardKey)).join(), back.reverse().join());
      same(`${name}: the page stays`, await shownId(page), id);
      same(`${name}: nothing beyond its end is shown`, await stageText(page), finished);
    }
  }
  await page.close();
}

/** @type {(address: string) => Promise<void>} */
async function events(address) {
  const page = await openWithFakeClock(address);
  await openByText(page, 'A lookup cannot see a request');
  same('a page that continues a run steps through all of it', (await stepToLimit(page, '[')).join(), '90,39,37,35,33,31,30,0');
  await page.keyboard.press('r');
  same('it still plays from its own start', await page.textContent('#clock'), '00:39');

  await openByText(page, 'What does the agent now know?');
  same('no step pauses at a hidden charge', (await stepToLimit(page, '[')).join(), '30,0');
  await page.close();
}

/** @type {(address: string) => Promise<void>} */
async function chapters(address) {
  const page = await openWithFakeClock(address);
  for (const [name, key, right] of [
    ['an unseen chapter plays', '}', '2 plays'],
    ['AltGr on Windows', 'Control+Alt+}', '3 plays'],
    ['a seen chapter is finished, also with Option on macOS', 'Alt+{', '2 waits'],
    ['a shortcut is left to the browser', 'Control+}', '2 waits'],
  ]) {
    await page.keyboard.press(key);
    same(name, `${await shownId(page)} ${await isPlaying(page) ? 'plays' : 'waits'}`, right);
  }
  await page.close();
}

/** @type {(address: string) => Promise<void>} */
async function heldKeys(address) {
  const page = await open(address, { reducedMotion: true });
  const hold = async (key) => {
    for (let repeats = 0; repeats < 5; repeats += 1) await page.keyboard.down(key);
    await page.keyboard.up(key);
  };
  for (const key of ['ArrowRight', 'ArrowDown', 'PageDown', 'Enter', ' ', '}']) {
    await hold(key);
    same(`a held "${key}" turns one page`, await shownId(page), '2');
    await page.keyboard.press('Home');
  }
  await page.focus('#forward');
  await hold('Enter');
  same('so does a held Enter on the button', await shownId(page), '2');

  await openByText(page, 'What does the agent now know?');
  await hold('1');
  check('a held digit shows no answer', await page.isVisible('.shown.question'));
  await page.close();
}
