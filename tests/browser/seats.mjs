// Seats end to end: phones and a laptop play the challenges of a program in a pseudo-terminal.
import { DESKTOP, audit, check, phone, run, same, stageText, write } from './browser.mjs';
import { present } from './presenter.mjs';

const UPRIGHT = { width: 390, height: 664, theme: 'light' };
const SIDEWAYS = { width: 844, height: 390, theme: 'dark' };
const SMALL = { width: 360, height: 560, theme: 'dark' };

const KEY = 'Idempotency key';
const LIFETIME = 'Assumed lifetime';
/** A part of the text of each button that solves a level, and then leads to the next. */
export const SOLUTIONS = [
  ['deliver', 'lose', 'deliver', 'next'],
  ['hold', 'skip ahead', 'release', 'next'],
  ['deliver', 'lose', 'new words', 'next'],
  [KEY, 'submit', 'next'],
  ['deliver', 'crash', 'lose', 'next'],
  [LIFETIME, LIFETIME, LIFETIME, 'submit', 'next'],
  ['deliver', 'crash', 'Enter', 'next'],
  [KEY, KEY, KEY, 'If all fail', 'submit', 'next'],
  ['hold', 'let time pass', 'release', 'deliver', 'next'],
  ['lose', 'Enter', 'lose', 'Enter', 'Enter', 'next'],
  ['deliver', 'second operation', 'skip ahead', 'skip ahead', 'next'],
  ['hold', 'Enter', 'Enter', 'Enter', 'release', 'Enter', 'next'],
  ['start agent', 'hold', 'Enter', 'Enter', 'Enter', 'Enter', 'release', 'next'],
  ['deliver', 'lose', 'let time pass', 'new words', 'deliver', 'deliver', 'impossible', 'next'],
];

export const settled = (page) => page.waitForSelector('#seat[aria-busy="false"]');
export const says = (page, id, text) => page.waitForFunction(([id, text]) => document.getElementById(id)?.textContent.includes(text), [id, text]);

/** Opens a page, calls `play` once it has a seat, and closes it. */
async function withSeat(address, options, play) {
  const page = await phone(address, options);
  try {
    await settled(page);
    await play(page);
  } finally {
    await page.context().close();
  }
}

export async function tap(page, text) {
  await page.locator('#buttons button', { hasText: text }).tap();
  await settled(page);
}

async function press(page, ...keys) {
  for (const key of keys) await page.keyboard.press(key);
  await settled(page);
}

/** Every button is in the window, is large enough for a finger and shows its whole label, and the type is legible. */
async function checkLayout(name, page) {
  const found = await page.evaluate(() => {
    const isWrong = (button) => {
      const { width, height, right, bottom } = button.getBoundingClientRect();
      const isCut = button.scrollWidth > button.clientWidth || button.scrollHeight > button.clientHeight;
      return Math.min(width, height) < 44 || right > innerWidth || bottom > innerHeight || isCut;
    };
    const picture = document.getElementById('picture');
    return {
      wrong: [...document.querySelectorAll('#buttons button')].filter(isWrong).map((button) => button.textContent),
      overflow: document.documentElement.scrollWidth - innerWidth,
      fontPixels: Number(picture.getAttribute('font-size')) * picture.getScreenCTM().d,
    };
  });
  check(`${name}: it fits`, found.wrong.length === 0 && found.overflow <= 0 && found.fontPixels >= 12, found);
}

export async function winLevels(page, count) {
  for (const [index, buttons] of SOLUTIONS.slice(0, count).entries()) {
    const name = `level ${index + 1} at ${page.viewportSize().width} px`;
    await says(page, 'goal', `${index + 1} `);
    for (const button of buttons) {
      if (button === 'next') await says(page, 'result', 'Solved');
      await checkLayout(name, page);
      await tap(page, button);
    }
  }
}

async function winEveryLevel(page) {
  await winLevels(page, SOLUTIONS.length);
  await says(page, 'goal', '14 of 14 solved');
}

async function tapLists(page) {
  const item = async (name) => {
    await page.locator('#targets').getByRole('button', { name }).tap();
    await settled(page);
  };
  await audit('a game on a phone', page);
  await tap(page, 'levels');
  await audit('the list on a phone', page);
  await item('Break the hashed key');
  await item('Break the hashed key');
  await says(page, 'goal', '3 Break the hashed key. Goal:');

  await tap(page, 'levels');
  await tap(page, 'summary');
  await checkLayout('the summary', page);
  await page.locator('#picture text', { hasText: 'CHARGES' }).first().tap();
  await says(page, 'goal', 'naive retry');
  await tap(page, 'play');
  await says(page, 'prompt', 'so the agent retried');
  for (const screen of ['why', 'what if', 'compare']) {
    await tap(page, screen);
    await checkLayout(screen, page);
    await page.locator('#other-buttons button', { hasText: 'back' }).tap();
    await settled(page);
  }
  await checkLayout('a run', page);

  await tap(page, 'menu');
  await item('Advice');
  await item('no, or not sure');
  await tap(page, 'get advice');
  await says(page, 'goal', 'charge a customer twice');
  await says(page, 'result', 'send once');
  await checkLayout('the advice', page);
}

async function readRecipe(page) {
  // Advice insists on one answer, the service's retention.
  for (const button of ['levels', 'advice', 'get advice', 'other answer', 'get advice']) await tap(page, button);
  await page.waitForSelector('#copy');
  while (!(await stageText(page)).includes('def ')) await tap(page, 'next page');

  let text = await stageText(page);
  while ((await stageText(page)).includes('continues the recipe')) {
    await tap(page, 'next page');
    text += await stageText(page);
  }
  const isWhole = ['op.outcome or ask_person(op)', 'a person if no response', 'retryscope starter'].every((part) => text.replaceAll(' ', '').includes(part.replaceAll(' ', '')));
  check(`the whole recipe can be read at ${page.viewportSize().width} px`, isWhole && !text.includes('hidden'), text);
}

async function useKeys(page) {
  await checkLayout('a laptop', page);
  await audit('a game on a laptop', page);
  await press(page, 'Enter');
  await page.locator('#buttons button', { hasText: 'lose' }).click();
  await settled(page);
  await press(page, 'Enter');
  check('after a click, Enter still delivers', (await page.textContent('#result')).startsWith('Solved with 1 trick'));
  await press(page, 'u', 'U', 'ArrowRight', '2', ']', '3');
  check('keys in quick succession all count', (await page.textContent('#result')).includes('release request 1'));
  await press(page, 'q');
  same('a seat cannot quit', await page.textContent('#prompt'), 'That works only in the installed program.');
  await press(page, 'Shift+Tab');
  same('Shift-Tab reaches the buttons', await page.evaluate(() => document.activeElement.tagName), 'BUTTON');
  await page.locator('#buttons button', { hasText: 'levels' }).focus();
  await press(page, 'Enter');
  await says(page, 'goal', '2 of 14 solved');
}

async function loseResponse(page) {
  let isLost = false;
  await page.route('**/seat', async (route) => {
    if (isLost || !route.request().postData().includes('Enter')) return route.continue();
    isLost = true;
    await route.fetch();
    return route.abort();
  });
  await tap(page, 'deliver');
  const prompt = await page.textContent('#prompt');
  check('a lost response does not repeat its move', isLost && prompt.includes('What happens to response 1?'), prompt);
  await page.reload();
  await settled(page);
  same('a reload keeps the game', await page.textContent('#prompt'), prompt);
}

async function loadSlowly(page) {
  let release;
  const released = new Promise((resolve) => { release = resolve; });
  await page.route('**/seat', (route) => released.then(() => route.continue()));
  await page.reload();
  check('a seat says that it is loading', await page.getByText('Loading your seat').isVisible());
  await audit('a seat that is loading', page);
  release();
  await settled(page);
  check('the first picture replaces that message', !(await page.isVisible('#loading')));
}

async function moveSlowly(page) {
  await page.route('**/seat', (route) => route.request().postData().includes('Enter') || route.continue());
  await page.locator('#buttons button', { hasText: 'deliver' }).tap();
  await page.waitForSelector('#slow');
  const [warning, stage] = await Promise.all(['#slow', '#stage'].map((part) => page.locator(part).boundingBox()));
  check('the warning about a move leaves the picture free', warning.y >= stage.y + stage.height, { warning, stage });
  same('a waiting button keeps its colours', await page.$eval('.pressed', (button) => getComputedStyle(button).filter), 'none');
}

async function moveWithoutHost(page) {
  await page.route('**/seat', (route) => (route.request().postData().includes('Enter') ? route.abort() : route.continue()));
  await tap(page, 'deliver');
  await page.waitForSelector('#slow:not([hidden])', { state: 'attached' });
  await says(page, 'reason', 'cannot be reached');
  same('a seat shows one warning at a time', await page.locator('[role=alert]:visible').count(), 1);
}

/** A page follows the host from a quiz to the seats and back. The challenge's text has markup. */
async function followHost() {
  const markup = '<img src=x onerror="document.title=1"> </script>&amp;';
  const { file } = write('markup.json', JSON.stringify({ ...JSON.parse(run('challenge', 'new')), name: '<b>Mine</b>', ask: markup }));
  let host = await present('quiz');
  const { port } = new URL(host.address);
  const page = await phone(host.address, { ...UPRIGHT, losesHost: true });
  try {
    await host.end();
    host = await present(`challenge --no-save "${file}"`, port);
    await says(page, 'goal', markup);
    check('a file\'s text stays text', (await stageText(page)).includes('<img') && await page.locator('img, b').count() === 0);
    await host.end();
    await says(page, 'reason', 'The host has quit');
    await audit('the notice', page);
    host = await present('quiz', port);
    await says(page, 'ask', 'Waiting for the next question');
  } finally {
    await page.context().close();
    await host.end();
  }
}

export async function seats() {
  const { address, end } = await present('challenge --no-save');
  try {
    for (const size of [SMALL, SIDEWAYS]) await withSeat(address, size, winEveryLevel);
    for (const size of [UPRIGHT, SIDEWAYS]) await withSeat(address, size, tapLists);
    for (const size of [{ width: 320, height: 454 }, { width: 568, height: 320 }]) await withSeat(address, size, readRecipe);
    await withSeat(address, DESKTOP, useKeys);
    await withSeat(address, { ...SMALL, theme: 'light', losesHost: true }, moveSlowly);
    for (const mishap of [loseResponse, loadSlowly, moveWithoutHost]) await withSeat(address, { ...UPRIGHT, losesHost: true }, mishap);
  } finally {
    await end();
  }
  await followHost();
}
