// The program with `--room`, in a pseudo-terminal of its own.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { TIMEOUT_MS, run } from './browser.mjs';

export const RIGHT = '\u001b[C';
/** Unlike `RIGHT`, it also turns a question that `FINISH_PAGE` has left paused. */
export const PAGE_DOWN = '\u001b[6~';
/** Steps through more events than any page has. F5 then clears the message that the page ends there. */
export const FINISH_PAGE = `${']'.repeat(30)}\u001b[15~`;
/** Turns the page, and finishes it. The keys in between also keep two quick presses from counting as a held key. */
export const NEXT_PAGE = PAGE_DOWN + FINISH_PAGE;
export const DOWN = '\u001b[B';
export const LEFT = '\u001b[D';
export const HOME = '\u001b[H';
export const END = '\u001b[F';

/** @type {() => Promise<void>} Outlasts the 700 ms in which a new question refuses forward keys, and a key may be held. */
export const pauseBeforeKey = () => sleep(1_500);

/** The state folder of each port. A port that is free again gets a new one, so that no earlier workshop resumes. */
const stateFolders = new Map();

/** @type {() => Promise<number>} */
export const freePort = () => new Promise((resolve) => {
  const server = createServer().listen(0, '127.0.0.1', () => {
    const { port } = server.address();
    server.close(() => resolve(port));
  });
});

/**
 * Starts the lesson, a quiz or the challenges, on a free port unless one is given. `end` resolves when the program has quit.
 * @type {(what?: string, givenPort?: string) => Promise<{address: string, press: (keys: string) => void, end: () => Promise<unknown>}>}
 */
export async function present(what = '', givenPort = '') {
  const port = givenPort || String(await freePort());
  if (!givenPort) stateFolders.set(port, mkdtempSync(join(process.env.ROOM, 'state-')));
  const command = `stty rows 34 cols 100; exec "${process.env.PROGRAM}" ${what} --room --bind 127.0.0.1 --port ${port}`;
  const terminal = spawn('script', ['-qfec', command, '/dev/null'], {
    stdio: ['pipe', 'ignore', 'inherit'], cwd: process.env.ROOM, env: { ...process.env, XDG_STATE_HOME: stateFolders.get(port) },
  });
  const address = `http://127.0.0.1:${port}/`;
  for (let tries = 0; tries < TIMEOUT_MS / 100; tries += 1) {
    try {
      if ((await fetch(address)).ok) break;
    } catch { await sleep(100); }
  }
  const exited = once(terminal, 'exit');
  const end = () => {
    if (!terminal.stdin.writableEnded) terminal.stdin.end('qq');
    return exited;
  };
  return { address, press: (keys) => terminal.stdin.write(keys), end };
}

/**
 * Turns pages until a question is open, and returns the state that a voter gets.
 * @type {(talk: {address: string, press: (keys: string) => void}) => Promise<{question: number}>}
 */
export async function turnToQuestion({ address, press }) {
  const { ask } = await voter(address);
  for (let turns = 0; turns < 100; turns += 1) {
    press(NEXT_PAGE);
    for (let looks = 0; looks < 10; looks += 1) {
      await sleep(100);
      const found = await ask();
      if (found.question !== null) return found;
    }
  }
  throw new Error('The lesson asks no question.');
}

/** @type {(form: string) => number[]} The right options, from the printed quiz. */
export const rightOptions = (form) => [...run('quiz', '--form', form, '--answers').matchAll(/([a-d])\) .*\(right\)/g)].map(([, letter]) => 'abcd'.indexOf(letter));

/** @type {(page: import('playwright-core').Page, option: number) => Promise<void>} */
export async function vote(page, option) {
  await page.locator('#options button').nth(option).tap();
  await page.waitForSelector(`#options button:nth-child(${option + 1})[aria-pressed="true"]`);
}

/**
 * Joins the room without a browser.
 * @type {(address: string) => Promise<{ask: () => Promise<object>, vote: (question: number, option: number) => Promise<number>}>}
 */
export async function voter(address) {
  const page = await fetch(address);
  await page.arrayBuffer();
  const headers = { cookie: page.headers.get('set-cookie').split(';')[0], 'content-type': 'application/json' };
  return {
    ask: async () => (await fetch(`${address}question`, { headers })).json(),
    vote: async (question, option) => (await fetch(`${address}vote`, { method: 'POST', headers, body: JSON.stringify({ question, option }) })).status,
  };
}
