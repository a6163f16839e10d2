// The summary of the exported lesson: each cell opens its run, and a link leads back.
import { DESKTOP, PHONE, SIZES, SMALL_PHONE, audit, check, make, open, run, same, shownId, stageText, walk, strategyTitle } from './browser.mjs';
import { summaryAbout, twoSummaries } from './talk.mjs';

/** @type {(address: string) => Promise<void>} */
export async function summaryRuns(address) {
  const { runs } = JSON.parse(run('summary', '--format', 'json'));
  for (const size of [DESKTOP, PHONE]) await everyCell(address, size, runs);
  for (const size of [SMALL_PHONE, ...SIZES]) await wholeWords(address, size);
  for (const size of SIZES) await oneRun(address, size);
  await keysAndHistory(address);
  await sharedRuns();
  await nouns();
}

const CELLS = '.shown .outcomes a';
const clock = (page) => page.getAttribute('#slider', 'aria-valuetext');

/** @type {(address: string, size?: object) => Promise<import('playwright-core').Page>} */
async function openSummary(address, size) {
  const page = await open(address, { ...size, reducedMotion: true });
  await page.keyboard.press('End');
  return page;
}

/** @type {(page: import('playwright-core').Page, n: number) => Promise<void>} */
async function openCell(page, n) {
  await page.locator(CELLS).nth(n).tap();
  await page.waitForSelector('.shown .return');
}

/** @type {(page: import('playwright-core').Page, act: () => Promise<unknown>) => Promise<string>} Returns the summary's ID. */
async function leaveRun(page, act) {
  await act();
  await page.waitForSelector(CELLS);
  return shownId(page);
}

/** @type {(address: string, size: object, runs: object[]) => Promise<void>} */
async function everyCell(address, size, runs) {
  const page = await openSummary(address, size);
  const summary = await shownId(page);
  const number = await page.textContent('#number');
  same('every run has a cell', await page.locator(CELLS).count(), runs.length);
  for (const [n, { strategy, fault, charges }] of runs.entries()) {
    const name = `cell ${n} at ${size.width} px`;
    await openCell(page, n);
    same(`${name}: its run`, await page.textContent('.shown h2'), `${strategyTitle(strategy)} under ${fault}`);
    same(`${name}: it opens at its start`, await clock(page), '00:00');
    await page.keyboard.press('End');
    check(`${name}: the run ends as the cell says`, (await stageText(page)).includes(`${charges} charge`), await stageText(page));
    await page.keyboard.press('Home');
    check(`${name}: it starts with an empty ledger`, !(await stageText(page)).includes('ch_1'), await stageText(page));
    await page.keyboard.press('ArrowRight');
    same(`${name}: an arrow steps the clock`, await clock(page), '00:01');
    await page.tap('#forward');
    check(`${name}: the button goes to the next event`, (await clock(page)) > '00:01', await clock(page));
    same(`${name}: the link leads back`, await leaveRun(page, () => page.tap('.shown .return')), summary);
  }
  same('the runs are not counted as pages', await page.textContent('#number'), number);
  same('the buttons turn pages again', await page.getAttribute('#back', 'aria-label'), 'Previous page');
  await page.close();
}

/** @type {(address: string, size: object) => Promise<void>} */
async function wholeWords(address, size) {
  const page = await openSummary(address, size);
  const broken = await page.$$eval('.shown .outcomes :is(th, span, small)', (labels) => labels.flatMap((label) => [...label.childNodes]).filter((node) => node instanceof Text).flatMap((text) => {
    const isBroken = ({ 0: word, index }) => {
      const range = document.createRange();
      range.setStart(text, index);
      range.setEnd(text, index + word.length);
      return new Set([...range.getClientRects()].map(({ top }) => top)).size > 1;
    };
    return [...text.data.matchAll(/\w+/g)].filter(isBroken).map(([word]) => word);
  }));
  check(`no word of the table is broken at ${size.width}x${size.height}`, broken.length === 0, broken);
  check(`the table fits at ${size.width}x${size.height}`, (await page.evaluate(() => measure())).overflow <= 0);
  await page.close();
}

/** @type {(address: string, size: object) => Promise<void>} */
async function oneRun(address, size) {
  const name = `a run of the summary at ${size.width}x${size.height}`;
  const page = await openSummary(address, size);
  await openCell(page, 9);
  const link = await page.locator('.shown .return').boundingBox();
  check(`${name}: the link back is in view, and fits a finger`, link.y >= 0 && link.y + link.height <= size.height && link.height >= 40, link);
  await page.keyboard.press('Home');
  const steps = await walk(name, page, 'PageDown', 9);
  if (size.height >= 720) check(`${name}: nothing scrolls`, steps.every(({ hiddenBelow }) => hiddenBelow === 0), steps);
  if ([DESKTOP, PHONE].includes(size)) await audit(name, page);
  await page.close();
}

/** @type {(address: string) => Promise<void>} */
async function keysAndHistory(address) {
  const page = await openSummary(address);
  const summary = await shownId(page);
  const cell = page.locator(CELLS).nth(5);
  const link = await cell.getAttribute('href');
  await cell.focus();
  await page.keyboard.press('Enter');
  await page.waitForSelector('.shown .return');
  const ring = await page.$eval('.shown .return span', (label) => ({ style: getComputedStyle(label).outlineStyle, bottom: label.getBoundingClientRect().bottom + 3 }));
  const title = await page.$eval('.shown h2', (heading) => {
    const range = document.createRange();
    range.selectNodeContents(heading);
    return range.getBoundingClientRect().top;
  });
  check('the focus ring ends above the title', ring.style === 'solid' && ring.bottom <= title, [ring, title]);
  for (const key of ['End', 'PageDown', ']', '1', 'f', 'Home', 'PageUp', 'ArrowLeft', '[']) await page.keyboard.press(key);
  same('the keys of a run stay within it', `#${await shownId(page)}`, link);
  same('Esc leads back', await leaveRun(page, () => page.keyboard.press('Escape')), summary);
  same('the cell has the focus again', await page.evaluate(() => document.activeElement.getAttribute('href')), link);
  await openCell(page, 5);
  same("the browser's back button leads back", await leaveRun(page, () => page.goBack()), summary);
  await page.evaluate(() => dispatchEvent(new Event('beforeprint')));
  await page.emulateMedia({ media: 'print' });
  same('paper has the pages, and not the runs', await page.locator('section:visible').count(), await page.locator('section:not(.cell-run)').count());
  await page.close();

  const direct = await open(address + link);
  check('a run has its own address', await direct.isVisible('#stage') && (await direct.title()).includes('verify then retry'), await direct.title());
  same('and leads to the summary from there', await leaveRun(direct, () => direct.click('.shown .return')), summary);
  await direct.close();
}

async function sharedRuns() {
  const page = await open(make('summaries.html', 'export', '--lesson', twoSummaries(), '--format', 'html').address);
  for (const [key, summary] of [['End', '2'], ['Home', '1']]) {
    await page.keyboard.press(key);
    await openCell(page, 0);
    same('a shared run leads back to the summary that opened it', await leaveRun(page, () => page.click('.shown .return')), summary);
  }
  await page.close();
}

/** A cell shows its noun whole, or not at all. */
async function nouns() {
  for (const [noun, onPhone] of [['order', 'whole'], ['prescription', 'hidden'], ['support ticket', 'hidden']]) {
    const { address } = make('nouns.html', 'export', '--lesson', summaryAbout(noun), '--format', 'html');
    for (const size of SIZES) {
      const page = await openSummary(address, size);
      const states = await page.$$eval(`${CELLS} span`, (labels) => labels.map((label) => {
        const range = document.createRange();
        range.selectNodeContents(label);
        const [text, box, cell] = [range, label, label.parentElement].map((part) => part.getBoundingClientRect());
        if (text.top > box.bottom - 2) return 'hidden';
        return text.left >= cell.left && text.right <= cell.right && text.bottom < box.bottom + 2 ? 'whole' : 'cut';
      }));
      const allowed = new Map([[PHONE, [onPhone]], [DESKTOP, ['whole']]]).get(size) ?? ['whole', 'hidden'];
      check(`"${noun}" at ${size.width} px is ${allowed.join(' or ')}`, states.length === 16 && states.every((state) => allowed.includes(state)), states);
      await page.close();
    }
  }
}
