// The voting page offers the lesson as a file, and 200 downloads do not disturb a vote.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { BYTES_MAX, DESKTOP, PHONE, audit, check, open, phone, same, stageText } from './browser.mjs';
import { END, HOME, NEXT_PAGE, PAGE_DOWN, pauseBeforeKey, present, turnToQuestion, voter } from './presenter.mjs';

const DOWNLOADS = 200;
const VOTERS = 100;

export async function handout() {
  await quiz();
  const talk = await present();
  const pages = [await phone(talk.address, PHONE), await phone(talk.address, DESKTOP)];
  try {
    await turnToQuestion(talk);
    await pages[0].waitForSelector('#options button');
    check('nothing is offered before the summary', !(await pages[0].isVisible('#lesson')));
    same('or served', await statusOfFile(talk.address), 404);
    // Leaving an open question takes a second press, after the key has been released.
    talk.press(END);
    await pauseBeforeKey();
    talk.press(END);
    for (const page of pages) await openAndSave(page);
    talk.press(HOME);
    const { question } = await turnToQuestion(talk);
    await pages[0].waitForSelector('#options button');
    check('an open question hides the offer', !(await pages[0].isVisible('#lesson')));
    await crowd(talk, question);
  } finally {
    for (const page of pages) await page.context().close();
    talk.end();
  }
}

/** @type {(address: string) => Promise<number>} */
const statusOfFile = async (address) => (await fetch(`${address}lesson.html`, { method: 'HEAD' })).status;

const SAVED = join(process.env.ROOM, 'saved.html');

/** @type {(page: import('playwright-core').Page) => Promise<void>} */
async function openAndSave(page) {
  const name = `the offer at ${page.viewportSize().width} px`;
  await page.waitForSelector('#links a');
  check(`${name}: nobody is told to wait`, !/waiting|prepared/i.test(await page.innerText('main')), await page.innerText('main'));
  const fits = await page.$$eval('#links a', (links) => links.map((link) => link.getBoundingClientRect())
    .every(({ height, right, bottom }) => height >= 48 && right <= innerWidth && bottom <= innerHeight));
  check(`${name}: it fits the window, and fingers`, fits);
  await audit(name, page);

  const [tab] = await Promise.all([page.context().waitForEvent('page'), page.getByText('Open the lesson').tap()]);
  await tab.waitForSelector('html.ready');
  await checkRunOpens(`${name}: the opened lesson`, tab);

  const [download] = await Promise.all([page.waitForEvent('download'), page.getByText('Save it as a file').tap()]);
  same(`${name}: the file's name`, download.suggestedFilename(), 'retryscope-lesson.html');
  await download.saveAs(SAVED);
  check(`${name}: the file is under 500 kB`, readFileSync(SAVED).length <= BYTES_MAX, readFileSync(SAVED).length);
  await checkRunOpens(`${name}: the saved file`, await open(pathToFileURL(SAVED).href, page.viewportSize()));
}

/** @type {(name: string, lesson: import('playwright-core').Page) => Promise<void>} Closes the page. */
async function checkRunOpens(name, lesson) {
  await lesson.keyboard.press('End');
  await lesson.locator('.shown .outcomes a.bad').first().tap();
  await lesson.waitForSelector('.shown .return');
  await lesson.keyboard.press('End');
  check(`${name} opens a run`, (await stageText(lesson)).includes('2 charges'), await stageText(lesson));
  await lesson.close();
}

/**
 * Downloads and votes all at once, and then turns the page. The times are printed, but not checked.
 * @type {(talk: {address: string, press: Function}, question: number) => Promise<void>}
 */
async function crowd({ address, press }, question) {
  const file = readFileSync(SAVED);
  const voters = await Promise.all(Array.from({ length: VOTERS }, () => voter(address)));
  const began = performance.now();
  const timed = async (request) => ({ value: await request, ms: performance.now() - began });
  const download = async () => file.equals(Buffer.from(await (await fetch(`${address}lesson.html`)).arrayBuffer()));
  const [downloads, votes] = await Promise.all([
    Promise.all(Array.from({ length: DOWNLOADS }, () => timed(download()))),
    Promise.all(voters.map(({ vote }, n) => timed(vote(question, n % 2)))),
  ]);
  same('every download is the whole file', downloads.filter(({ value }) => value).length, DOWNLOADS);
  same('every vote is accepted', votes.filter(({ value }) => value === 200).length, VOTERS);
  const mine = await Promise.all(voters.map(async ({ ask }) => (await ask()).mine));
  check('every vote is kept', mine.every((option, n) => option === n % 2), mine);
  const slowest = (all) => Math.round(Math.max(...all.map(({ ms }) => ms)));
  console.log(`${DOWNLOADS} downloads of ${file.length} bytes in ${slowest(downloads)} ms, and ${VOTERS} votes in ${slowest(votes)} ms`);
  const page = await phone(address);
  await pauseBeforeKey();
  press(PAGE_DOWN);
  await page.waitForSelector('#options .right');
  check('the talk goes on, and the offer returns below the answer', await page.isVisible('#links'));
  await audit('the offer below an answer', page);
  await page.context().close();
}

async function quiz() {
  const { address, press, end } = await present('quiz');
  const page = await phone(address);
  try {
    // More than the quiz has pages, so this ends on its last answer.
    for (let turns = 0; turns < 20; turns += 1) {
      press(NEXT_PAGE);
      await pauseBeforeKey();
    }
    await page.getByText('Answer 6 of 6').waitFor();
    check('a quiz offers nothing', !(await page.isVisible('#lesson')));
    same('and serves nothing', await statusOfFile(address), 404);
  } finally {
    await page.context().close();
    end();
  }
}
