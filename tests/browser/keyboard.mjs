// Every kind of exported page works by keyboard alone. Nothing here sets the focus, and only the test of a clicker clicks or taps.
import { DESKTOP, SMALL_PHONE, check, isPlaying, open, same, shownId } from './browser.mjs';

/** @typedef {import('playwright-core').Page} Page */

/** The progress bar is left out, because the keys that turn pages do its job. */
const CONTROLS = 'a[href]:not(#progress a), button, input, summary';
const TABS_MAX = 60;

/** @type {(page: Page, selector: string) => Promise<boolean>} */
const hasFocus = (page, selector) => page.evaluate((selector) => document.activeElement.matches(selector), selector);

/** @type {(page: Page, selector: string, key: string) => Promise<void>} Presses Tab until a control has the focus, and then a key. */
async function operate(page, selector, key) {
  for (let tabs = 0; !(await hasFocus(page, selector)); tabs += 1) {
    if (tabs === TABS_MAX) throw new Error(`Tab does not reach ${selector}.`);
    await page.keyboard.press('Tab');
  }
  await page.keyboard.press(key);
}

/** @type {(name: string, page: Page) => Promise<void>} Tab reaches each visible control, and nothing then covers it. */
async function everyControlIsReached(name, page) {
  const unreached = await page.evaluateHandle((selector) => {
    const isVisible = (control) => control.checkVisibility({ visibilityProperty: true });
    return new Set([...document.querySelectorAll(selector)].filter(isVisible));
  }, CONTROLS);
  const noteFocus = (controls) => {
    const { x, y, width, height } = document.activeElement.getBoundingClientRect();
    if (document.activeElement.contains(document.elementFromPoint(x + width / 2, y + height / 2))) controls.delete(document.activeElement);
    return controls.size;
  };
  for (let tabs = 0; tabs < TABS_MAX && await unreached.evaluate(noteFocus) > 0; tabs += 1) await page.keyboard.press('Tab');
  const left = await unreached.evaluate((controls) => [...controls].map((control) => control.outerHTML.slice(0, 80)));
  check(`${name}: Tab reaches every control, and brings it into view`, left.length === 0, left);
}

/** @type {(page: Page) => Promise<void>} */
async function transcriptAndHelp(page) {
  const clock = await page.textContent('#clock');
  await operate(page, '#transcript summary', 'Enter');
  check('Enter opens the transcript', await page.locator('#transcript pre').first().isVisible());
  const before = await page.evaluate(() => scrollY);
  await page.keyboard.press('PageDown');
  await page.waitForFunction((before) => scrollY > before, before);
  same('the keys scroll it, and leave the clock alone', await page.textContent('#clock'), clock);
  await page.keyboard.press(' ');
  check('Space closes it', !(await page.locator('#transcript pre').first().isVisible()));

  await operate(page, '#help', 'Enter');
  await operate(page, '#shortcuts', ' ');
  await operate(page, '#keys button', 'Enter');
  check('the help turns the shortcuts off, and closes', !(await page.isChecked('#shortcuts')) && !(await page.isVisible('#keys')));
}

/** @type {(address: string) => Promise<void>} The page of one run, or of all sixteen. */
export async function runByKeyboard(address) {
  for (const size of [DESKTOP, SMALL_PHONE]) {
    const page = await open(address, size);
    await everyControlIsReached(`a run at ${size.width} px`, page);
    await operate(page, '#slider', 'Home');
    await operate(page, '#forward', 'Enter');
    check('a button steps the run', await page.textContent('#clock') !== '00:00');
    await operate(page, '#play', ' ');
    check('another plays it', await isPlaying(page));
    await page.keyboard.press('Home');
    await transcriptAndHelp(page);
    await page.close();
  }
}

/** @type {(address: string, sizes: object[]) => Promise<void>} */
export async function lessonByKeyboard(address, sizes) {
  for (const size of sizes) {
    const at = `at ${size.width}x${size.height}`;
    const page = await open(address, { ...size, reducedMotion: true });
    const turnTo = async (selector) => { while (!(await page.isVisible(selector))) await page.keyboard.press('PageDown'); };

    await turnTo('.shown.question');
    await everyControlIsReached(`a question ${at}`, page);
    await operate(page, '.shown .options button', 'Enter');
    await page.keyboard.press('Enter');
    check('Enter chooses an option, and then opens its answer', await page.isVisible('.shown .picked'));

    await turnTo('.shown .decisions');
    await operate(page, '.shown summary', 'Enter');
    check("Enter opens the recipe's code", await page.isVisible('.shown details pre'));

    await page.keyboard.press('End');
    const summary = await shownId(page);
    await everyControlIsReached(`the summary ${at}`, page);
    await operate(page, '.shown .outcomes a', 'Enter');
    await page.waitForSelector('.shown .return');
    await everyControlIsReached(`a run of the summary ${at}`, page);
    await operate(page, '.shown .return', 'Enter');
    await page.waitForSelector(`.shown[id="${summary}"]`);

    await operate(page, '.shown .ending a', 'Enter');
    await page.waitForSelector('#advanced-1.shown');
    await everyControlIsReached(`an advanced chapter ${at}`, page);
    await operate(page, '#appendix summary', 'Enter');
    await operate(page, '#appendix li:last-child a', 'Enter');
    await page.getByText('After a timeout, report "unknown", not "failed".').waitFor();
    await page.close();
  }
}

/** @type {(address: string) => Promise<void>} `↓` and `↑` move within a list that has the focus, and otherwise turn the page. */
export async function arrowsInLists(address) {
  const page = await open(address, { ...DESKTOP, reducedMotion: true });
  const turnToQuestion = async () => { do await page.keyboard.press('PageDown'); while (!(await page.isVisible('.shown.question'))); };
  /** @type {(name: string, entry: string) => Promise<void>} */
  const checkArrows = async (name, entry) => {
    const id = await shownId(page);
    await operate(page, `${entry}:first-child > *`, 'ArrowDown');
    check(`↓ moves to the next ${name}`, await hasFocus(page, `${entry}:nth-child(2) > *`));
    await page.keyboard.press('ArrowUp');
    await page.keyboard.press('ArrowUp');
    check(`↑ moves from the first ${name} to the last`, await hasFocus(page, `${entry}:last-child > *`));
    same(`the arrows on an ${name} turn no page`, await shownId(page), id);
  };

  await turnToQuestion();
  await checkArrows('option', '.shown .options li');
  for (const way of ['click', 'tap']) {
    await page[way]('.shown .options li:nth-child(2) button');
    await page.keyboard.press('ArrowDown');
    check(`after a ${way} on an option, ↓ opens the answer`, await page.isVisible('.shown.answer .picked'));
    await turnToQuestion();
  }

  await page.keyboard.press('End');
  await operate(page, '.shown .ending a', 'Enter');
  await page.waitForSelector('#advanced-1.shown');
  await operate(page, '#appendix summary', 'Enter');
  await checkArrows('entry of Contents', '#appendix li');
  await page.close();
}
