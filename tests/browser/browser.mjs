// Shared helpers: one Chromium for all checks, in which any unexpected network request is a failure.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { chromium } from 'playwright-core';

const { CHROMIUM, PROGRAM, ROOM } = process.env;
const ARGS = ['--headless', '--no-sandbox', '--disable-gpu', '--disable-quic', '--no-first-run',
  '--disable-background-networking', '--disable-component-update', '--disable-sync'];

// Layout and theme are independent, so each width is tested with one theme.
export const SIZES = [360, 480, 768, 1280, 1920].map((width, n) => ({ width, theme: ['dark', 'light'][n % 2] }));
export const BYTES_MAX = 500_000;
// Generous, because a loaded machine can be ten times slower.
export const TIMEOUT_MS = 300_000;

export const results = {
  passed: 0,
  failed: 0,
  pass() { this.passed += 1; },
  fail(name, why) { this.failed += 1; console.error(`FAILED ${name}: ${why}`); },
};

/**
 * Records a check and prints it if it fails.
 * @type {(name: string, holds: boolean, found?: unknown) => void}
 */
export function check(name, holds, found = '') {
  if (holds) results.pass();
  else results.fail(name, `found ${JSON.stringify(found)}`);
}

export const same = (name, found, right) => check(name, found === right, { found, right });

let context;

/** Launches the browser with a temporary profile. */
export async function launch() {
  const profile = mkdtempSync(join(ROOM, 'profile-'));
  context = await chromium.launchPersistentContext(profile, { executablePath: CHROMIUM, headless: true, args: ARGS, hasTouch: true, timeout: TIMEOUT_MS });
  context.setDefaultTimeout(TIMEOUT_MS);
}

export const close = () => context.close();

export const run = (...args) => execFileSync(PROGRAM, args, { encoding: 'utf8', maxBuffer: 1 << 26 });

/**
 * Saves the program's output to a file.
 * @type {(name: string, ...args: string[]) => {file: string, address: string, bytes: number}}
 */
export function make(name, ...args) {
  const file = join(ROOM, name);
  writeFileSync(file, run(...args));
  return { file, address: pathToFileURL(file).href, bytes: statSync(file).size };
}

/** @type {(name: string, text: string) => {file: string, address: string}} */
export function write(name, text) {
  const file = join(ROOM, name);
  writeFileSync(file, text);
  return { file, address: pathToFileURL(file).href };
}

/**
 * Opens a page. Network requests and console errors count as failures.
 * @type {(address: string, options?: object) => Promise<import('playwright-core').Page>}
 */
export async function open(address, { width = 1280, height = 900, theme = 'dark', reducedMotion = false, allowConsoleErrors = false } = {}) {
  const page = await context.newPage();
  await page.setViewportSize({ width, height });
  await page.emulateMedia({ colorScheme: theme, reducedMotion: reducedMotion ? 'reduce' : 'no-preference' });
  page.on('console', (message) => { if (!allowConsoleErrors && ['error', 'warning'].includes(message.type())) results.fail('console', message.text()); });
  page.on('pageerror', (error) => results.fail('script', error.message));
  page.on('request', (request) => { if (request.url() !== address) results.fail('network', request.url()); });
  await page.addInitScript(installMeasurements);
  await page.goto(address);
  // The screens are unpacked once the rest of the page is there.
  await page.waitForFunction(() => !document.getElementById('screen') || document.getElementById('screen').dataset.frame);
  return page;
}

/**
 * Opens a page on an emulated phone with its own cookies. Same-origin requests are allowed.
 * @type {(address: string, options?: object) => Promise<import('playwright-core').Page>}
 */
export async function phone(address, { theme = 'dark' } = {}) {
  const own = await context.browser().newContext({ viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true, colorScheme: theme });
  own.setDefaultTimeout(TIMEOUT_MS);
  const page = await own.newPage();
  // The browser logs 429 responses and lost connections, which the page handles.
  const isWait = (message) => /status of 429|ERR_INTERNET_DISCONNECTED/.test(message.text());
  page.on('console', (message) => { if (['error', 'warning'].includes(message.type()) && !isWait(message)) results.fail('console', message.text()); });
  page.on('pageerror', (error) => results.fail('script', error.message));
  page.on('request', (request) => { if (!request.url().startsWith(address)) results.fail('network', request.url()); });
  await page.addInitScript(() => {
    const parts = (color) => color.match(/[\d.]+/g).map(Number);
    const light = (color) => {
      const [x, y, z] = parts(color).map((c) => (c / 255 <= 0.03928 ? c / 255 / 12.92 : ((c / 255 + 0.055) / 1.055) ** 2.4));
      return 0.2126 * x + 0.7152 * y + 0.0722 * z;
    };
    // The lowest contrast between any text and the background.
    globalThis.contrast = () => {
      const ground = light(getComputedStyle(document.body).backgroundColor);
      return Math.min(...[...document.querySelectorAll('h1, button, #status')].map((one) => {
        const text = light(getComputedStyle(one).color);
        return (Math.max(text, ground) + 0.05) / (Math.min(text, ground) + 0.05);
      }));
    };
  });
  await page.goto(address);
  return page;
}

/** The rows of the screen as text. */
export const rows = (page) => page.$$eval('#screen > div', (rows) => rows.map((row) => row.textContent));

/** Runs inside the page and defines `window.looks`, which measures layout and contrast. */
function installMeasurements() {
  // A page wider than its window, a row wider or narrower than the screen.
  const overflows = () => {
    const found = [];
    const wide = document.documentElement.clientWidth;
    if (document.documentElement.scrollWidth > wide) found.push('the page is ' + document.documentElement.scrollWidth + ' wide');
    for (const id of ['screen', 'theme', 'slider', 'forward', 'caption']) {
      const box = document.getElementById(id).getBoundingClientRect();
      if (box.width > 0 && (box.left < 0 || box.right > wide + 0.5)) found.push(id + ' ends at ' + box.right);
    }
    for (const row of document.querySelectorAll('#screen > div')) {
      const [last, whole] = [row.lastElementChild.getBoundingClientRect(), row.getBoundingClientRect()];
      if (Math.abs(last.right - whole.right) > 2) found.push('a row ends at ' + last.right + ', the screen at ' + whole.right + ': ' + row.textContent);
    }
    return found;
  };
  // The lowest WCAG contrast ratio on the screen.
  const parts = (color) => color.match(/[\d.]+/g).map(Number);
  const light = (color) => {
    const [x, y, z] = parts(color).map((c) => (c / 255 <= 0.03928 ? c / 255 / 12.92 : ((c / 255 + 0.055) / 1.055) ** 2.4));
    return 0.2126 * x + 0.7152 * y + 0.0722 * z;
  };
  const known = new Map();
  const contrast = () => {
    let least = 21;
    for (const span of document.querySelectorAll('#screen span')) {
      const name = span.className.split(' ').pop();
      if (!span.textContent.trim()) continue;
      if (!known.has(name)) {
        const style = getComputedStyle(span);
        const [a, b] = [light(style.color), light(style.backgroundColor)].sort((x, y) => y - x);
        known.set(name, (a + 0.05) / (b + 0.05));
      }
      least = Math.min(least, known.get(name));
    }
    return least;
  };
  window.looks = () => ({ overflows: overflows(), contrast: contrast() });
}

/**
 * Runs the axe accessibility audit.
 * @type {(name: string, page: import('playwright-core').Page) => Promise<void>}
 */
export async function audit(name, page) {
  await page.evaluate(readFileSync(join(ROOM, 'node_modules/axe-core/axe.min.js'), 'utf8'));
  const found = await page.evaluate(async () => (await axe.run()).violations.map(({ help, nodes }) => [help, nodes[0].html]));
  check(`${name}: accessibility`, found.length === 0, found);
}

export const overflows = async (page) => (await page.evaluate(() => looks())).overflows;

/**
 * Presses a key repeatedly, checking layout and contrast at each step.
 * @type {(name: string, page: import('playwright-core').Page, key: string, times: number) => Promise<void>}
 */
export async function walk(name, page, key, times) {
  const found = await page.evaluate(([key, times]) => Array.from({ length: times }, () => {
    const look = looks();
    document.dispatchEvent(new KeyboardEvent('keydown', { key, bubbles: true }));
    return look;
  }), [key, times]);
  for (const [n, look] of found.entries()) {
    check(`${name}, step ${n}`, look.overflows.length === 0, look.overflows);
    check(`contrast of ${name}, step ${n}`, look.contrast > 4.5, look.contrast);
  }
}
