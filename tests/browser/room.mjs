// Phone voting end to end: two phones, and the lesson in a pseudo-terminal.
import { SMALL_PHONE, audit, check, phone, results, same } from './browser.mjs';
import { HOME, LEFT, NEXT_PAGE, PAGE_DOWN, RIGHT, pauseBeforeKey, present, rightOptions, turnToQuestion, vote } from './presenter.mjs';
import { CODE, LINK, NOT_A_WEB_LINK, TITLE, ownLesson } from './talk.mjs';

/** Clearing the answers resets a phone's vote, even if the same question stays open. */
async function cleared() {
  const { address, press, end } = await present('quiz');
  const page = await phone(address, { theme: 'light' });
  const status = (text) => page.waitForFunction((text) => document.getElementById('status').textContent.startsWith(text), text);
  try {
    await status('Keep this page open');
    press(RIGHT); // closes the join screen
    await status('Choose one.');
    check('the premise is shown', (await page.innerText('#premise')).includes('timed out'), await page.innerText('main'));
    await audit('a question with its premise', page);
    await page.tap('#options button');
    await status(`You voted for \u201c${await page.textContent('#options button')}\u201d.`);
    press(HOME + HOME);
    await status('Choose one.');
  } catch (error) {
    results.fail('a vote that was cleared', error.stack ?? String(error));
  } finally {
    await page.context().close();
    end();
  }
}

/** Runs inside the page, and describes the layout of a quiz's question. */
function quizLayout() {
  const situation = document.querySelector('#premise > p:last-child');
  const size = (element) => parseFloat(getComputedStyle(element).fontSize);
  const others = [...document.querySelectorAll('#number, #premise p, h1, button, #status')].filter((one) => one !== situation);
  const buttons = [...document.querySelectorAll('#options button')].map((button) => button.getBoundingClientRect());
  return {
    situation: situation.textContent,
    isLargest: others.every((other) => size(other) < size(situation)),
    fits: buttons.every(({ height, right, bottom }) => height >= 48 && right <= innerWidth && bottom <= innerHeight),
  };
}

/** @param {string} form Each of its questions has a number, and its situation in the largest type. */
async function numbered(form) {
  const { address, press, end } = await present(`quiz --form ${form}`);
  const upright = await phone(address, { width: 360, height: 640, theme: form === 'a' ? 'light' : 'dark' });
  const sideways = await phone(address, { width: 844, height: 390 });
  const turnTo = async (number) => {
    await pauseBeforeKey();
    press(NEXT_PAGE);
    for (const page of [upright, sideways]) await page.getByText(number, { exact: true }).waitFor();
  };
  try {
    const situations = new Set();
    for (let n = 1; n <= 6; n += 1) {
      await turnTo(`Question ${n} of 6`);
      const layout = await upright.evaluate(quizLayout);
      situations.add(layout.situation);
      same(`${form}${n}: only the first question spells out the rules`, (await upright.innerText('#premise')).includes('A key is an ID'), n === 1);
      check(`${form}${n}: the situation is the largest text, and all options are in view`, layout.isLargest && layout.fits, layout);
      same(`${form}${n}: a new question starts at the top`, await sideways.evaluate(() => scrollY), 0);
      await sideways.evaluate(() => scrollTo(0, document.body.scrollHeight));
    }
    same('every situation is different', situations.size, 6);
    await audit('a numbered question', upright);
    await pauseBeforeKey();
    press(RIGHT);
    await upright.waitForSelector('#number', { state: 'hidden' });
    await turnTo('Answer 1 of 6');
    await audit('a numbered answer', upright);
  } catch (error) {
    results.fail(`form ${form} on a phone`, error.stack ?? String(error));
  } finally {
    for (const page of [upright, sideways]) await page.context().close();
    end();
  }
}

/** After a second round of a quiz, the answer's page says which vote counted. */
async function secondVote() {
  const { address, press, end } = await present('quiz --form a');
  const [twice, late] = [await phone(address, SMALL_PHONE), await phone(address)];
  const [right] = rightOptions('a');
  const wrong = (right + 1) % 4;
  try {
    press(RIGHT);
    await vote(twice, wrong);
    const texts = await options(twice);
    press('\t');
    for (const page of [twice, late]) {
      await page.waitForSelector('#count');
      await vote(page, right);
    }
    // Six turns lead to the results, and one more to the first answer.
    for (let turns = 0; turns < 7; turns += 1) {
      await pauseBeforeKey();
      press(NEXT_PAGE);
    }
    for (const page of [twice, late]) await page.getByText('Answer 1 of 6').waitFor();
    same('the first vote is judged', await twice.textContent('#status'), `Not quite. Only your first vote counted, which was \u201c${texts[wrong]}\u201d.`);
    check('the second vote is marked', (await twice.textContent('#options .right')).endsWith('(your second vote)'));
    same('a second vote alone does not count', await late.textContent('#status'), 'Only the first vote counted, and you voted only in the second round.');
  } finally {
    for (const page of [twice, late]) await page.context().close();
    end();
  }
}

const ask = (page) => page.textContent('#ask');
const options = (page) => page.$$eval('#options button', (all) => all.map((one) => one.textContent));
const pressed = (page) => page.$$eval('#options button', (all) => all.findIndex((one) => one.getAttribute('aria-pressed') === 'true'));

/** Runs inside the page. A pause that begins in the background lasts 5 s, unless the page comes back. */
function pollsOnWaking() {
  Object.defineProperty(document, 'hidden', { value: true, configurable: true });
  const pause = untilNextPoll().then(() => true);
  delete document.hidden;
  document.dispatchEvent(new Event('visibilitychange'));
  return Promise.race([pause, sleep(0).then(() => false)]);
}

/** Phones follow the text and code pages of a speaker's own lesson. */
async function slides() {
  const { address, press, end } = await present(`--lesson "${ownLesson()}"`);
  const page = await phone(address);
  const turnTo = async (heading) => {
    press(NEXT_PAGE);
    await page.locator('#page', { hasText: heading }).waitFor();
  };
  try {
    await turnTo(TITLE); // closes the join screen
    same('a sentence stays text', await page.textContent('#page .slide p'), 'Not <b>bold</b>, but code.');
    press(NEXT_PAGE);
    await page.waitForSelector('#picture text');
    await turnTo('retry.ts');
    const lines = await page.$$eval('#page pre > *', (all) => all.map((line) => line.textContent.trimEnd()));
    same('code stays text', JSON.stringify(lines), JSON.stringify(CODE));
    same('the highlighted line', await page.textContent('#page .marked'), CODE[2]);
    check('the code fits a phone', await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
    await audit('code on a phone', page);
    await turnTo(NOT_A_WEB_LINK);
    same('a path is not a link', await page.locator('#page a').count(), 0);
    await turnTo('Thank you');
    same('a web address is a link', await page.getAttribute('#page a', 'href'), LINK);
    await audit('a closing page on a phone', page);
  } catch (error) {
    results.fail('slides', error.stack ?? String(error));
  } finally {
    await page.context().close();
    end();
  }
}

export async function room() {
  await cleared();
  for (const form of ['a', 'b']) await numbered(form);
  await secondVote();
  await slides();
  const { address, press, end } = await present();
  const [one, other] = [await phone(address, { theme: 'dark' }), await phone(address, { theme: 'light' })];
  try {
    await one.getByText('You have joined').waitFor();
    check('a phone that wakes polls at once', await one.evaluate(pollsOnWaking));
    await turnToQuestion({ address, press });
    await one.waitForSelector('#options button');
    await other.waitForSelector('#options button');
    const first = await ask(one);
    check('a lesson does not number its questions', !(await one.isVisible('#number')));
    check('a question is asked', first.endsWith('?'), first);
    same('both see the same', JSON.stringify([await ask(other), await options(other)]), JSON.stringify([first, await options(one)]));
    for (const page of [one, other]) {
      const fits = await page.evaluate(() => ({
        wide: document.documentElement.scrollWidth <= document.documentElement.clientWidth,
        low: [...document.querySelectorAll('#options button')].every((button) => button.getBoundingClientRect().height >= 48),
      }));
      check('it fits a phone, and fingers', fits.wide && fits.low, fits);
      await audit('a question on a phone', page);
      check('text stands out', await page.evaluate(() => contrast()) >= 4.5, await page.evaluate(() => contrast()));
    }
    await one.tap('#options button:nth-child(2)');
    await one.waitForSelector('#options button[aria-pressed="true"]');
    same('the vote is marked', await pressed(one), 1);
    same('another phone is not told of it', await pressed(other), -1);
    await one.reload();
    await one.waitForSelector('#options button[aria-pressed="true"]');
    same('the vote survives a reload', await pressed(one), 1);
    await one.focus('#options button:first-child');
    await one.keyboard.press('Enter');
    await one.waitForFunction(() => document.querySelector('#options button').getAttribute('aria-pressed') === 'true');
    same('a vote can be changed by keyboard', await pressed(one), 0);
    await one.keyboard.press('3');
    await one.waitForSelector('#options button:nth-child(3)[aria-pressed="true"]');
    for (const key of ['0', '9', 'Alt+2']) await one.keyboard.press(key);
    check('a shortcut, or a digit without an option, does not vote', await one.evaluate(() => pendingVote === null && markedVote === 2));
    await one.keyboard.press('1');
    await one.waitForSelector('#options button:nth-child(1)[aria-pressed="true"]');
    same('a digit votes', await one.evaluate(async () => (await (await fetch('/question')).json()).mine), 0);
    const status = () => one.textContent('#status');
    const voted = await status();
    await one.context().setOffline(true);
    await one.waitForSelector('#offline');
    await one.context().setOffline(false);
    await one.waitForSelector('#offline', { state: 'hidden' });
    same('the vote is shown again after reconnecting', await status(), voted);
    press('\t');
    await one.waitForSelector('#count:not([hidden])');
    same('the second round starts empty', await pressed(one), -1);
    await pauseBeforeKey();
    press(PAGE_DOWN);
    await one.waitForFunction(() => document.querySelectorAll('#options button').length === 0);
    for (const [page, verdict] of [[one, 'Not quite.'], [other, 'You did not vote.']]) {
      await page.waitForSelector('#options .right');
      check(`the phone shows "${verdict}"`, (await page.textContent('#status')).startsWith(verdict));
      await audit('a result on a phone', page);
      const explained = await page.textContent('#options p:has(span)');
      check('the feedback is under its option', explained.includes(page === one ? '(your answer)' : '\u2713'), explained);
    }
    press(LEFT);
    await one.waitForSelector('#options button');
    same('turning back reopens the question', await ask(one), first);
    // A device may send 10 votes in a burst; the page retries the rest.
    for (let n = 0; n < 14; n += 1) await one.tap(`#options button:nth-child(${1 + (n % 2)})`);
    await one.tap('#options button:nth-child(3)');
    await one.waitForFunction(() => document.querySelectorAll('#options button')[2].getAttribute('aria-pressed') === 'true');
    await one.reload();
    await one.waitForSelector('#options button[aria-pressed="true"]');
    same('the last choice counts', await pressed(one), 2);
    const cookies = await one.context().cookies();
    same('one cookie, for the vote', JSON.stringify(cookies.map(({ name, httpOnly, sameSite, expires }) => [name, httpOnly, sameSite, expires])), `[["device-${new URL(address).port}",true,"Lax",-1]]`);
  } catch (error) {
    results.fail('room', error.stack ?? String(error));
  } finally {
    for (const page of [one, other]) await page.context().close();
    end();
  }
}
