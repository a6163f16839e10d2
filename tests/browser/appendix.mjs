// The advanced chapters of the exported lesson: their list, and the way back to the summary.
import { DESKTOP, PHONE, SMALL_PHONE, audit, check, open, same, shownId } from './browser.mjs';

/** @type {(address: string) => Promise<void>} */
export async function appendix(address) {
  for (const size of [SMALL_PHONE, PHONE, DESKTOP]) await links(address, size);
  await longTitle(address);
  await dismissal(address);
  await narrowest(address);
}

/** @type {(address: string, size: object) => Promise<void>} */
async function links(address, size) {
  const name = `the appendix at ${size.width} px`;
  const page = await open(address, { ...size, reducedMotion: true });
  await page.keyboard.press('End');
  const summary = await shownId(page);
  check(`${name}: the main lesson does not show its links`, !(await page.isVisible('#appendix')));
  const starts = await page.$$eval('section[id^=advanced]', (all) => all
    .filter((section) => section.dataset.chapter !== section.previousElementSibling.dataset.chapter).map(({ id }) => id));
  await page.tap('.shown .ending a');

  const entries = page.locator('#appendix li a');
  await page.tap('#appendix summary');
  same(`${name}: every chapter is listed`, await entries.count(), starts.length);
  await audit(name, page);
  await page.tap('#appendix summary');
  for (const [n, id] of starts.entries()) {
    await page.tap('#appendix summary');
    await entries.nth(n).tap();
    await page.waitForSelector(`.shown[id="${id}"]`);
    check(`${name}: the list closes on ${id}`, !(await entries.first().isVisible()));
  }

  await page.getByRole('link', { name: 'Back to the summary' }).tap();
  await page.waitForSelector('.shown .outcomes');
  same(`${name}: its link leads back`, await shownId(page), summary);
  await page.close();
}

/** @type {(address: string) => Promise<void>} On a phone, the title of an advanced chapter takes several lines. */
async function longTitle(address) {
  const page = await open(address, { ...SMALL_PHONE, reducedMotion: true });
  const id = await page.getAttribute('section[id^=advanced]:has(.cue.setup)', 'id');
  await page.evaluate((id) => { location.hash = id; }, id);
  await page.waitForSelector(`.shown[id="${id}"]`);
  const [title, cue] = await page.evaluate(() => {
    document.dispatchEvent(new KeyboardEvent('keydown', { key: 'r' }));
    return ['.place', '.cue.setup'].map((part) => document.querySelector(`.shown ${part}`).getBoundingClientRect().toJSON());
  });
  check('the sentence of a playing page starts below the title', cue.top >= title.bottom, { title, cue });
  await page.close();
}

/** @type {(address: string) => Promise<void>} */
async function dismissal(address) {
  const page = await open(`${address}#advanced-1`, { ...DESKTOP, reducedMotion: true });
  const ways = { Esc: () => page.keyboard.press('Escape'), 'a click on a button': () => page.click('#forward'), 'a click on the text': () => page.click('.shown h2', { position: { x: 2, y: 2 } }) };
  for (const [name, dismiss] of Object.entries(ways)) {
    await page.click('#appendix summary');
    await dismiss();
    check(`${name} closes the list`, !(await page.isVisible('#appendix ol')));
    same(`${name} does nothing else`, await shownId(page), 'advanced-1');
  }
  await page.keyboard.press('Escape');
  check('a second Esc leaves the appendix', await page.isVisible('.shown .outcomes'));
  await page.close();
}

/** @type {(address: string) => Promise<void>} */
async function narrowest(address) {
  const page = await open(address, { ...SMALL_PHONE, reducedMotion: true });
  /** @type {(id: ?string) => Promise<unknown>} */
  const show = async (id) => {
    await page.evaluate((id) => { location.hash = id; }, id);
    return page.waitForSelector(`.shown[id="${id}"]`);
  };
  await show(await page.locator('section[id^=advanced][data-clip]').last().getAttribute('id'));
  const { width } = await page.locator('#timeline').boundingBox();
  check('the timeline is wide enough for a finger', width >= 64, width);

  await show(await page.getAttribute('section:has(.decisions)', 'id'));
  const brokenParts = await page.$$eval('.shown dt b', (labels) => labels.flatMap((label) => [...label.childNodes]).filter((part) => {
    const range = new Range();
    range.selectNodeContents(part);
    return !part.textContent.includes(' ') && range.getClientRects().length > 1;
  }).map((part) => part.textContent));
  check('no status code of the recipe breaks in two', brokenParts.length === 0 && await page.locator('.shown wbr').count() > 0, brokenParts);
  await page.close();
}
