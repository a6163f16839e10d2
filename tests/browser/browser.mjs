// Shared helpers: one Chromium for all checks, in which any unexpected network request is a failure.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { chromium } from 'playwright-core';

const { CHROMIUM, PROGRAM, ROOM } = process.env;
const ARGS = ['--headless', '--no-sandbox', '--disable-gpu', '--disable-quic', '--no-first-run',
  '--disable-background-networking', '--disable-component-update', '--disable-sync'];

// Layout and theme are independent, so each size is tested with one theme.
export const PHONE = { width: 390, height: 844, theme: 'light' };
export const DESKTOP = { width: 1440, height: 900, theme: 'dark' };
export const SMALL_PHONE = { width: 320, height: 568, theme: 'dark' };
export const SIZES = [
  { width: 360, height: 640, theme: 'dark' }, { width: 390, height: 664, theme: 'dark' }, PHONE, { width: 844, height: 390, theme: 'dark' }, { width: 768, height: 1024, theme: 'light' },
  { width: 1280, height: 720, theme: 'light' }, DESKTOP,
];
export const BYTES_MAX = 1_000_000;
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
export async function open(address, { width = 1440, height = 900, theme = 'dark', reducedMotion = false, allowConsoleErrors = false, ownContext = false } = {}) {
  const page = await (ownContext ? context.browser() : context).newPage();
  page.setDefaultTimeout(TIMEOUT_MS);
  await page.setViewportSize({ width, height });
  await page.emulateMedia({ colorScheme: theme, reducedMotion: reducedMotion ? 'reduce' : 'no-preference' });
  page.on('console', (message) => { if (!allowConsoleErrors && ['error', 'warning'].includes(message.type())) results.fail('console', message.text()); });
  page.on('pageerror', (error) => results.fail('script', error.message));
  page.on('request', (request) => { if (request.url() !== address.split('#')[0]) results.fail('network', request.url()); });
  await page.addInitScript(installMeasurements);
  await page.goto(address);
  // The frames are unpacked once the rest of the page is there.
  await page.waitForFunction(() => !document.getElementById('film') || document.documentElement.classList.contains('ready'));
  return page;
}

/**
 * Opens a page whose time passes only through `page.clock`. That clock belongs to a whole context.
 * @type {(address: string, size?: object) => Promise<import('playwright-core').Page>}
 */
export async function openWithFakeClock(address, size) {
  // Nothing may start on the real clock.
  const page = await open(address, { ...size, ownContext: true, reducedMotion: true });
  await page.clock.install({ time: 0 });
  await page.clock.pauseAt(1e6);
  await page.emulateMedia({ reducedMotion: 'no-preference' });
  return page;
}

/** @type {(page: import('playwright-core').Page) => Promise<boolean>} */
export const isPlaying = async (page) => (await page.getAttribute('#play', 'aria-label')) === 'Pause';

/**
 * Opens a page with its own cookies, by default on an emulated phone. Same-origin requests are allowed.
 * @type {(address: string, options?: object) => Promise<import('playwright-core').Page>}
 */
export async function phone(address, { width = PHONE.width, height = PHONE.height, theme = 'dark', losesHost = false, missesVote = false, start = address } = {}) {
  const own = await context.browser().newContext({ viewport: { width, height }, hasTouch: true, isMobile: width < DESKTOP.width, colorScheme: theme });
  own.setDefaultTimeout(TIMEOUT_MS);
  const page = await own.newPage();
  // The browser logs 429 responses and lost connections, which the page handles.
  const isWait = (message) => /status of 429|ERR_INTERNET_DISCONNECTED/.test(message.text())
    || (missesVote && /status of 409/.test(message.text()))
    || (losesHost && /status of 4(0[34]|10)|net::ERR_/.test(message.text()));
  page.on('console', (message) => { if (['error', 'warning'].includes(message.type()) && !isWait(message)) results.fail('console', message.text()); });
  page.on('pageerror', (error) => results.fail('script', error.message));
  page.on('request', (request) => { if (![address, start].some((own) => request.url().startsWith(own))) results.fail('network', request.url()); });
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
  await page.goto(start);
  return page;
}

/** @type {(page: import('playwright-core').Page) => Promise<string>} */
export const shownId = (page) => page.getAttribute('.shown', 'id');

/** The labels of the stage as one text. */
export const stageText = (page) => page.$$eval('#picture text', (labels) => labels.map((label) => label.textContent).join(' '));

/** Runs inside the page and defines `window.measure`. */
function installMeasurements() {
  const luminance = (element) => {
    const channels = getComputedStyle(element).color.match(/[\d.]+/g).map((value) => value / 255);
    const [red, green, blue] = channels.map((value) => (value <= 0.03928 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4));
    return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
  };
  // The lowest WCAG contrast ratio between a label and what is behind it. The class c0 is the page's background.
  const contrast = (picture) => {
    const ground = picture.appendChild(document.createElementNS(picture.namespaceURI, 'g'));
    ground.setAttribute('class', 'c0');
    const fills = [...picture.querySelectorAll('.g, .k')];
    const ratios = [...picture.querySelectorAll('text')].map((label) => {
      const point = new DOMPoint(Number(label.getAttribute('x')) + 1, Number(label.getAttribute('y')) - 4);
      const [dark, light] = [label, fills.findLast((fill) => fill.isPointInFill(point)) ?? ground].map(luminance).sort((a, b) => a - b);
      return (light + 0.05) / (dark + 0.05);
    });
    ground.remove();
    return Math.min(21, ...ratios);
  };
  window.measure = () => {
    const picture = document.getElementById('picture');
    const scale = document.getElementById('stage').hidden ? null : picture.getScreenCTM().a;
    const bottomOf = (selector) => Math.max(0, ...[...document.querySelectorAll(selector)].map((one) => one.getBoundingClientRect().bottom));
    return {
      overflow: document.documentElement.scrollWidth - innerWidth,
      hiddenBelow: document.getElementById('deck').offsetHeight - innerHeight,
      areOptionsInView: bottomOf('.shown .options') <= document.getElementById('controls').getBoundingClientRect().top,
      stage: scale && {
        fontPixels: Number(picture.getAttribute('font-size')) * scale,
        widthShare: (picture.viewBox.baseVal.width * scale) / innerWidth,
        heightShare: (picture.viewBox.baseVal.height * scale) / innerHeight,
        contrast: contrast(picture),
      },
    };
  };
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

/**
 * Presses a key repeatedly, and checks at each step that the page fits its window and that the stage is legible.
 * @type {(name: string, page: import('playwright-core').Page, key: string, times: number) => Promise<object[]>}
 */
export async function walk(name, page, key, times) {
  const found = await page.evaluate(([key, times]) => Array.from({ length: times }, () => {
    const measured = measure();
    document.dispatchEvent(new KeyboardEvent('keydown', { key, bubbles: true }));
    return measured;
  }), [key, times]);
  for (const [n, { overflow, areOptionsInView, stage }] of found.entries()) {
    check(`${name}, step ${n}: it fits`, overflow <= 0 && areOptionsInView, found[n]);
    check(`${name}, step ${n}: the stage is legible`, !stage || (stage.contrast >= 4.5 && stage.fontPixels >= 11), stage);
  }
  return found;
}

/** @type {(page: import('playwright-core').Page, by: number) => Promise<void>} */
export async function swipe(page, by) {
  const box = await page.locator('#stage').boundingBox();
  const at = (x) => [{ x: box.x + box.width / 2 + x, y: box.y + 80 }];
  const session = await page.context().newCDPSession(page);
  await session.send('Input.dispatchTouchEvent', { type: 'touchStart', touchPoints: at(0) });
  await session.send('Input.dispatchTouchEvent', { type: 'touchMove', touchPoints: at(by) });
  await session.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] });
  await session.detach();
}

/** @type {(address: string) => Promise<string>} The visible text of a page without its script. */
export async function textWithoutScript(address) {
  const own = await context.browser().newContext({ javaScriptEnabled: false });
  const page = await own.newPage();
  await page.goto(address);
  await page.waitForSelector('#notice');
  const text = await page.locator('body').innerText();
  await own.close();
  return text;
}

/** A strategy as pages name it. `summary` prints the pinned key under its older name.
 * @type {(name: string) => string} */
export const strategyTitle = (name) => (name === 'pinned-intent-key' ? 'pinned key' : name.replaceAll('-', ' '));
