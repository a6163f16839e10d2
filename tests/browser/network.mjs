// A phone on a slow network: its votes arrive late, out of order or not at all.
import { SMALL_PHONE, check, phone, same } from './browser.mjs';
import { HOME, NEXT_PAGE, RIGHT, pauseBeforeKey, present, turnToQuestion, vote, voter } from './presenter.mjs';
import { oneQuestion, questions } from './talk.mjs';

/** @typedef {import('playwright-core').Page} Page */

/** @type {(page: Page) => Promise<?number>} */
const countedVote = (page) => page.evaluate(async () => (await (await fetch('/question')).json()).mine);

/** @type {(page: Page, option: number) => Promise<unknown>} */
const untilMarked = (page, option) => page.waitForSelector(`#options button:nth-child(${option + 1})[aria-pressed="true"]`);

/**
 * Taps an option, and holds back its vote and every retry of it. The result delivers that vote, and returns the status.
 * @type {(page: Page, option: number) => Promise<() => Promise<number>>}
 */
async function tapAndHold(page, option) {
  let held;
  await page.route('**/vote', (route) => {
    held ??= route.request().postData();
    if (route.request().postData() !== held) return route.fallback();
  });
  const [request] = await Promise.all([page.waitForRequest('**/vote'), page.locator('#options button').nth(option).tap()]);
  return async () => (await page.request.post(request.url(), { data: request.postDataJSON() })).status();
}

/** @type {(name: string, page: Page, deliverFirst: () => Promise<number>, last: number) => Promise<void>} */
async function checkLastTapCounts(name, page, deliverFirst, last) {
  same(`${name}: the first vote is refused`, await deliverFirst(), 409);
  same(`${name}: the last tap counts`, await countedVote(page), last);
}

/** @type {(name: string, page: Page) => Promise<void>} */
async function checkWarningIsClear(name, page) {
  const [warning, heading] = await Promise.all(['.toast:visible', '#ask'].map((part) => page.locator(part).boundingBox()));
  check(`${name} is in view, below the question`, warning.y >= heading.y + heading.height && warning.y + warning.height <= SMALL_PHONE.height, { warning, heading });
}

/** @type {(page: Page, text: string) => Promise<unknown>} */
const untilStatusSays = (page, text) => page.locator('#status', { hasText: text }).waitFor();

async function overtakenAndLateVotes() {
  const host = await present(`--lesson "${oneQuestion('How many?')}"`);
  const page = await phone(host.address, { ...SMALL_PHONE, losesHost: true, missesVote: true });
  try {
    await turnToQuestion(host);
    await page.route('**/vote', (route) => route.abort());
    await page.locator('#options button').first().tap();
    const otherTab = await page.context().newPage();
    await otherTab.goto(host.address);
    await vote(otherTab, 1);
    await page.unroute('**/vote');
    await page.reload();
    await untilMarked(page, 1);
    await pauseBeforeKey();
    check('a tab whose vote another has overtaken names the vote that counts', (await page.textContent('#status')).startsWith('You voted for'), await page.textContent('#status'));

    await tapAndHold(page, 0);
    host.press(NEXT_PAGE);
    await untilStatusSays(page, 'Your last vote came too late');
    await otherTab.waitForSelector('#options .right');
    check('a vote in time gets no such remark', !(await otherTab.textContent('#status')).includes('late'));
  } finally {
    await page.context().close();
    await host.end();
  }
}

async function warningInQuiz() {
  const host = await present('quiz');
  const page = await phone(host.address, { ...SMALL_PHONE, losesHost: true });
  try {
    host.press(RIGHT);
    await pauseBeforeKey();
    host.press(NEXT_PAGE);
    await page.getByText('Question 2 of 6').waitFor();
    await tapAndHold(page, 0);
    await page.waitForSelector('#slow');
    const [warning, situation] = await Promise.all(['#slow', '#premise > p'].map((part) => page.locator(part).boundingBox()));
    check('in a quiz, the warning is above the situation and its options', warning.y >= 0 && warning.y + warning.height <= situation.y, { warning, situation });

    for (const [width, height] of [[320, 568], [320, 482], [390, 664], [568, 320]]) {
      await page.setViewportSize({ width, height });
      const found = await page.evaluate(() => {
        scrollTo(0, document.body.scrollHeight);
        const { top, bottom } = document.getElementById('slow').getBoundingClientRect();
        const options = [...document.querySelectorAll('#options button')].map((option) => option.getBoundingClientRect());
        return { scrollY, top, bottom, coversOption: options.some((option) => option.top < bottom && option.bottom > top) };
      });
      check(`at the end of the question at ${width}x${height}, the warning is in view and covers no option`, found.top >= 0 && found.bottom <= height && !found.coversOption, found);
    }
  } finally {
    await page.context().close();
    await host.end();
  }
}

/** @type {(page: Page) => Promise<() => void>} Holds back the phone's polls. The result lets new ones through, but not the held ones. */
async function hangPolls(page) {
  let isHanging = true;
  await page.route('**/question', (route) => { if (!isHanging) route.fallback(); });
  // Without a timeout, the held poll never ends, so only a poll that the page starts at once can show anything new.
  await page.evaluate(() => { AbortSignal.timeout = undefined; });
  await page.waitForRequest('**/question');
  return () => { isHanging = false; };
}

async function tapFromBeforeClearedVotes() {
  const host = await present(`--lesson "${oneQuestion('How many?')}"`);
  const page = await phone(host.address, { ...SMALL_PHONE, losesHost: true, missesVote: true });
  try {
    const { epoch } = await turnToQuestion(host);
    const oldOption = await page.waitForSelector('#options button');
    const allowNewPolls = await hangPolls(page);
    await page.route('**/vote', (route) => route.abort());
    await page.locator('#options button').first().tap();
    const { ask } = await voter(host.address);
    while ((await ask()).epoch === epoch) {
      host.press(HOME);
      await pauseBeforeKey();
    }
    await turnToQuestion(host);

    allowNewPolls();
    await page.unroute('**/vote');

    await page.waitForFunction((option) => !option.isConnected, oldOption);
    check('after a refused tap, the phone shows the open question', (await page.textContent('#status')).startsWith('Choose one.'), await page.textContent('#status'));
    same('the old tap does not count', await countedVote(page), null);
    await vote(page, 1);
    same('a new tap counts at once', await countedVote(page), 1);
  } finally {
    await page.context().close();
    await host.end();
  }
}

async function tapForEarlierQuestion() {
  const host = await present(`--lesson "${questions(['How many?', 'And now?'])}"`);
  const page = await phone(host.address, { ...SMALL_PHONE, losesHost: true, missesVote: true });
  try {
    await turnToQuestion(host);
    await page.waitForSelector('#options button');
    await page.context().setOffline(true);
    await page.locator('#options button').first().tap();
    const { ask } = await voter(host.address);
    while ((await ask()).result?.ask !== 'And now?') {
      host.press(NEXT_PAGE);
      await pauseBeforeKey();
    }

    await page.context().setOffline(false);

    await page.waitForSelector('#options .right');
    same("a lost vote is not called late on another question's answer", await page.textContent('#status'), 'You did not vote.');
  } finally {
    await page.context().close();
    await host.end();
  }
}

export async function slowNetwork() {
  await tapFromBeforeClearedVotes();
  await tapForEarlierQuestion();
  await overtakenAndLateVotes();
  await warningInQuiz();
  const lesson = `--lesson "${oneQuestion('How many?')}"`;
  let host = await present(lesson);
  const { port } = new URL(host.address);
  const page = await phone(host.address, { ...SMALL_PHONE, losesHost: true, missesVote: true });
  const restart = async () => {
    await host.end();
    await page.waitForSelector('#offline');
    await checkWarningIsClear('the warning about the connection', page);
    host = await present(lesson, port);
    await page.waitForSelector('#offline', { state: 'hidden' });
  };
  try {
    await turnToQuestion(host);

    let deliver = await tapAndHold(page, 0);
    await page.waitForSelector('#slow');
    await checkWarningIsClear('the warning about the vote', page);
    await vote(page, 1);
    await checkLastTapCounts('out of order', page, deliver, 1);

    deliver = await tapAndHold(page, 1);
    await page.reload();
    await vote(page, 0);
    await checkLastTapCounts('with a reload between the taps', page, deliver, 0);

    deliver = await tapAndHold(page, 0);
    await vote(page, 1);
    await restart();
    await page.reload();
    await checkLastTapCounts('with a restart and a reload between the arrivals', page, deliver, 1);

    await page.route('**/vote', (route) => route.abort());
    await page.locator('#options button').first().tap();
    await page.reload();
    await page.waitForSelector('#slow');
    await page.unroute('**/vote');
    await untilMarked(page, 0);
    same('a tap that was lost before a reload is sent again', await countedVote(page), 0);

    deliver = await tapAndHold(page, 0);
    await page.addInitScript(() => { Date.now = () => 0; });
    await page.reload();
    await vote(page, 1);
    await checkLastTapCounts("with the phone's clock set back", page, deliver, 1);

    await page.addInitScript(() => Object.defineProperty(window, 'sessionStorage', { get() { throw new DOMException('', 'SecurityError'); } }));
    await page.reload();
    await vote(page, 0);
    same('a phone without storage or a clock can change its vote', await countedVote(page), 0);
  } finally {
    await page.context().close();
    await host.end();
  }
}
