// Firefox and WebKit, through their WebDriver servers. Playwright drives only its own builds of them.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import WebSocket from 'ws';
import { TIMEOUT_MS, results } from './browser.mjs';
import { freePort } from './presenter.mjs';

/** @typedef {{width: number, height: number, theme: 'dark' | 'light'}} Size */

/** WebDriver's names for an element in JSON, and for keys. */
const ELEMENT = 'element-6066-11e4-a52e-4f735466cecf';
export const KEYS = { PageDown: '\ue00f', End: '\ue010', Escape: '\ue00c' };

/**
 * Calls `attempt` until it returns a true value. An error counts as a miss, because a page may be on its way to another.
 * @type {<T>(what: string, attempt: () => Promise<T>) => Promise<T>}
 */
async function eventually(what, attempt) {
  let cause;
  for (const deadline = Date.now() + TIMEOUT_MS; Date.now() < deadline; await sleep(100)) {
    const found = await attempt().catch((error) => { cause = error; });
    if (found) return found;
  }
  throw new Error(`Timed out waiting for ${what}.`, { cause });
}

/** One window of a browser, with a driver and a profile of its own. */
class Session {
  /** @type {(command: (port: number) => string[], env?: object) => Promise<Session>} */
  static async start(command, env = {}) {
    const port = await freePort();
    const [program, ...args] = command(port);
    const HOME = mkdtempSync(join(process.env.ROOM, 'home-'));
    // Its own process group lets `close` end the display and the browser too.
    const driver = spawn(program, args, { detached: true, stdio: 'ignore', env: { PATH: process.env.PATH, HOME, TMPDIR: HOME, ...env } });
    await once(driver, 'spawn');
    return Object.assign(new Session(), { driver, exited: once(driver, 'exit'), base: `http://127.0.0.1:${port}` });
  }

  /** @type {(wanted: object) => Promise<object>} Starts the browser, and returns its capabilities. */
  async launch(wanted) {
    await eventually('the driver', async () => (await fetch(`${this.base}/status`)).ok);
    const timeouts = { script: TIMEOUT_MS, pageLoad: TIMEOUT_MS };
    const { sessionId, capabilities } = await this.send('/session', { capabilities: { alwaysMatch: { timeouts, ...wanted } } });
    this.base += `/session/${sessionId}`;
    return capabilities;
  }

  /** @type {(path: string, body?: object, method?: string) => Promise<any>} */
  async send(path, body, method = body ? 'POST' : 'GET') {
    const response = await fetch(this.base + path, { method, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) });
    const { value } = await response.json();
    if (!response.ok) throw new Error(`${path}: ${value.error}: ${value.message}`);
    return value;
  }

  /** @type {(url: string) => Promise<void>} */
  goto(url) {
    return this.send('/url', { url });
  }

  /** @type {(script: Function, ...args: unknown[]) => Promise<any>} Runs a function in the page. */
  evaluate(script, ...args) {
    return this.send('/execute/sync', { script: `return (${script})(...arguments)`, args });
  }

  /** @type {(selector: string, text?: string) => Promise<object>} Waits for a displayed element that contains `text`. */
  find(selector, text = '') {
    const search = (selector, text) => [...document.querySelectorAll(selector)].find((one) => one.checkVisibility() && one.textContent.includes(text));
    return eventually(`${selector} ${text}`, () => this.evaluate(search, selector, text));
  }

  /** @type {(selector: string, text?: string) => Promise<void>} It fails if another element covers this one. */
  async click(selector, text) {
    await this.send(`/element/${(await this.find(selector, text))[ELEMENT]}/click`, {});
  }

  /** @type {(value: string) => Promise<void>} */
  press(value) {
    return this.send('/actions', { actions: [{ type: 'key', id: 'keys', actions: [{ type: 'keyDown', value }, { type: 'keyUp', value }] }] });
  }

  async close() {
    // The browser may never have started.
    await this.send('', undefined, 'DELETE').catch(() => {});
    if (this.driver.exitCode === null) process.kill(-this.driver.pid);
    await this.exited;
  }
}

/** @type {(session: Session, setUp: () => Promise<void>) => Promise<Session>} */
async function closingOnError(session, setUp) {
  try {
    await setUp();
    return session;
  } catch (error) {
    await session.close();
    throw error;
  }
}

/**
 * Its window is at least 500 px wide, so the viewport is set through WebDriver BiDi. That also reports the console.
 * @type {(size: Size) => Promise<Session>}
 */
export async function firefox({ width, height, theme }) {
  const socketPort = await freePort();
  const session = await Session.start((port) => ['geckodriver', '--port', port, '--websocket-port', socketPort].map(String));
  return closingOnError(session, async () => {
    const prefs = { 'ui.systemUsesDarkTheme': Number(theme === 'dark'), 'network.proxy.type': 0, 'network.dns.disabled': true };
    const { webSocketUrl } = await session.launch({ webSocketUrl: true, 'moz:firefoxOptions': { binary: process.env.FIREFOX, args: ['-headless'], prefs } });
    const socket = new WebSocket(webSocketUrl);
    await once(socket, 'open');
    socket.on('message', (data) => {
      const { method, params } = JSON.parse(data);
      if (method === 'log.entryAdded' && params.level === 'error') results.fail('console', params.text);
    });
    const command = async (method, params) => {
      socket.send(JSON.stringify({ id: 1, method, params }));
      const [data] = await once(socket, 'message');
      const reply = JSON.parse(data);
      if (reply.type === 'error') throw new Error(`${method}: ${reply.message}`);
    };
    await command('browsingContext.setViewport', { context: await session.send('/window'), viewport: { width, height } });
    await command('session.subscribe', { events: ['log.entryAdded'] });
  });
}

/**
 * WebKit's driver misses an element on a zoomed page. This too fails if another element covers it.
 * @type {(session: Session, selector: string, text?: string) => Promise<void>}
 */
async function clickByScript(session, selector, text) {
  await session.evaluate((element) => {
    element.scrollIntoView({ block: 'nearest' });
    const { x, y, width, height } = element.getClientRects()[0];
    if (!element.contains(document.elementFromPoint(x + width / 2, y + height / 2))) throw new Error(`${element.outerHTML} is covered.`);
    element.click();
  }, await session.find(selector, text));
}

/**
 * Its window is at least 447 px wide, so a page is zoomed to twice its size, in a window that is twice as large.
 * @type {(size: Size) => Promise<Session>}
 */
export async function webkit({ width, height, theme }) {
  const zoom = width < 447 ? 2 : 1;
  const env = { GTK_THEME: theme === 'dark' ? 'Adwaita:dark' : 'Adwaita', GDK_DPI_SCALE: String(zoom) };
  const session = await Session.start((port) => ['xvfb-run', '--auto-servernum', '--server-args=-screen 0 1920x1600x24', 'WebKitWebDriver', `--port=${port}`], env);
  return closingOnError(session, async () => {
    if (zoom > 1) session.click = (selector, text) => clickByScript(session, selector, text);
    await session.launch({ 'webkitgtk:browserOptions': { binary: process.env.MINIBROWSER, args: ['--automation'] } });
    await eventually('the size of the window', async () => {
      const window = await session.send('/window/rect');
      const [innerWidth, innerHeight] = await session.evaluate(() => [innerWidth, innerHeight]);
      if (innerWidth === width && innerHeight === height) return true;
      await session.send('/window/rect', { width: window.width + zoom * (width - innerWidth), height: window.height + zoom * (height - innerHeight) });
    });
  });
}
