// The whole lesson: every page, every answer, the links and the score.
import { appendix } from './appendix.mjs';
import { BYTES_MAX, DESKTOP, PHONE, SIZES, SMALL_PHONE, audit, check, isPlaying, make, open, openWithFakeClock, same, shownId, stageText, swipe, textWithoutScript, walk } from './browser.mjs';
import { clicker } from './clicker.mjs';
import { arrowsInLists, lessonByKeyboard } from './keyboard.mjs';
import { stepping } from './stepping.mjs';
import { summaryRuns } from './summary.mjs';
import { CODE, LINK, NOT_A_WEB_LINK, TITLE, oneQuestion, ownLesson } from './talk.mjs';

/** Windows that are too short for the whole summary, or nearly so. */
const SHORT_SIZES = [SMALL_PHONE, { width: 375, height: 553, theme: 'light' }, { width: 844, height: 390, theme: 'dark' }, { width: 1280, height: 600, theme: 'light' }];

export async function lessonPage() {
  const { address, bytes } = make('lesson.html', 'export', '--lesson', '--format', 'html');
  check('the lesson in 1 MB', bytes <= BYTES_MAX, bytes);
  await answerAll(address, DESKTOP, 'right');
  await answerAll(address, PHONE, 'wrong');
  const pages = await outline(address);
  await answerOne(address, pages);
  await reloads(address, pages);
  await skimThenAnswer(address, pages);
  await optionsWhileAnswerPlays(address, pages);
  await reasonsForNoScore(address, pages);
  for (const size of [...SHORT_SIZES, ...SIZES.filter(({ height }) => height >= 640)]) await endingInView(address, pages, size);
  await lessonByKeyboard(address, [DESKTOP, ...SHORT_SIZES]);
  await withoutStorage(address, pages);
  await otherLesson();
  await backToQuestion(address, pages);
  await stopBeforeQuestion(address);
  await playback(address, pages);
  await clicker(address);
  await stepping(address);
  await arrowsInLists(address);
  await statusRowOnSmallLaptop(address);
  for (const size of SIZES) await ignoredWords(address, pages, size);
  await navigation(address, pages);
  await appendix(address);
  for (const size of [SMALL_PHONE, ...SIZES]) await help(address, size);
  await summaryRuns(address);
  for (const size of SIZES) await everyPage(address, size);
  const text = await textWithoutScript(address);
  check('without a script, it is a document', pages.every(({ words }) => text.includes(words)) && text.includes('retryscope starter'), text.slice(0, 200));
  const own = make('own.html', 'export', '--lesson', ownLesson(), '--format', 'html');
  for (const size of [DESKTOP, PHONE]) await ownPages(own.address, size);
}

const TOO_FEW = 'No score: it needs answers to more than half of the questions.';
const NEEDS_RELOAD = 'No score: reload the page to reopen the questions you skipped.';

const forward = (page) => page.keyboard.press('ArrowRight');

/** @typedef {{id: string, chapter: string, kind: string, words: string, ticks: string[]}} Outline */

/** @type {(address: string) => Promise<Outline[]>} The main pages, so that no check depends on their numbers or their words. */
async function outline(address) {
  const page = await open(address);
  const pages = await page.evaluate(async () => {
    const bytes = Uint8Array.from(atob(document.getElementById('film').textContent), (character) => character.charCodeAt(0));
    const { clips } = await new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream('deflate'))).json();
    return [...document.querySelectorAll('section')].filter(({ id }) => /^\d+$/.test(id)).map((section) => ({
      id: section.id,
      chapter: section.dataset.chapter,
      kind: section.className.split(' ')[0],
      words: section.querySelector('[dir]').textContent,
      ticks: (clips[section.dataset.clip] ?? []).filter(({ isBetweenTicks, startMs }) => !isBetweenTicks && startMs >= 0).map(({ clock }) => clock),
    }));
  });
  await page.close();
  return pages;
}

/** The index of the first right or wrong option of the open question, from the hidden section after it. */
const optionThatIs = (page, kind) => page.$$eval('.shown + section .options li', (all, kind) => all.findIndex((one) => one.classList.contains(kind)), kind);

/** @type {(address: string, size: object, kind: 'right' | 'wrong') => Promise<void>} */
async function answerAll(address, size, kind) {
  const page = await open(address, { ...size, reducedMotion: true });
  const lessonTitle = (await page.title()).split(' · ')[0];
  let asked = 0;
  while (!(await page.isDisabled('#forward'))) {
    if (!(await page.isVisible('.shown.question'))) {
      await forward(page);
      continue;
    }
    const name = `page ${await shownId(page)} at ${size.width} px`;
    const visible = `${await page.title()} ${await page.locator('body').innerText()}`;
    check(`${name}: the lesson's title is not shown`, !visible.includes(lessonTitle), visible);
    const option = await optionThatIs(page, kind);
    const button = page.locator('.shown button').nth(option);
    const text = await button.locator('span').textContent();
    if (asked % 2) await page.keyboard.press(String(option + 1));
    else await button.click();
    same(`${name}: the choice is marked`, await button.getAttribute('aria-pressed'), 'true');
    if (asked === 0) await audit(name, page);
    await forward(page);
    same(`${name}: the choice is repeated`, await page.textContent(`.shown .${kind}.picked > span`), text);
    same(`${name}: only the choice gets feedback`, await page.locator('.shown .feedback:visible').count(), 1);
    const [own, feedback] = await Promise.all(['span', '.feedback'].map((part) => page.locator(`.shown .picked > ${part}`).boundingBox()));
    check(`${name}: the feedback stands under the choice`, feedback.x === own.x && Math.abs(feedback.y - own.y - own.height) < 8, { own, feedback });
    check(`${name}: the right option is shown`, await page.isVisible('.shown .right'));
    same(`${name}: the answer fits`, (await page.evaluate(() => measure())).hiddenBelow, 0);
    if (asked === 0) await audit(`the answer to ${name}`, page);
    asked += 1;
  }
  same('every question of the main lesson is asked', asked, 4);
  same('the score', await page.textContent('.shown .score'), `You predicted ${kind === 'right' ? asked : 0} of ${asked} correctly.`);
  await audit(`the summary at ${size.width} px`, page);
  await page.close();
}

/** @type {(address: string, pages: Outline[]) => Promise<void>} */
async function answerOne(address, pages) {
  const first = pages.findIndex(({ kind }) => kind === 'question');
  const page = await open(`${address}#${pages[first].id}`, { reducedMotion: true });
  await page.keyboard.press('1');
  await page.keyboard.press('1');
  same('choosing twice shows the answer', await shownId(page), pages[first + 1].id);
  await page.keyboard.press('ArrowLeft');
  await page.keyboard.press('2');
  same('a revealed answer is final', await page.textContent('.shown [aria-pressed=true] b'), '1');
  await page.keyboard.press('End');
  same('one answer gives no score', await page.textContent('.shown .score'), TOO_FEW);
  await page.close();
}

/** @type {(page: import('playwright-core').Page) => Promise<void>} */
async function reload(page) {
  await page.reload();
  await page.waitForSelector('.ready');
}

/** @type {(page: import('playwright-core').Page, id: string) => Promise<void>} */
async function jumpTo(page, id) {
  await page.evaluate((id) => { location.hash = id; }, id);
  await page.waitForSelector(`.shown[id="${id}"]`);
}

/** @type {(page: import('playwright-core').Page, id: string, kind: 'right' | 'wrong') => Promise<void>} */
async function choose(page, id, kind) {
  await jumpTo(page, id);
  await page.locator('.shown button').nth(await optionThatIs(page, kind)).click();
}

/** @type {(page: import('playwright-core').Page) => Promise<string>} */
async function score(page) {
  await page.keyboard.press('End');
  return page.textContent('.shown .score');
}

/** @type {(pages: Outline[]) => string[]} */
const questionIds = (pages) => pages.filter(({ kind }) => kind === 'question').map(({ id }) => id);

/** @type {(address: string, pages: Outline[]) => Promise<void>} The answers last as long as the tab. */
async function reloads(address, pages) {
  const [skipped, wrong, ...right] = questionIds(pages);
  const page = await open(`${address}#${skipped}`, { reducedMotion: true });
  await forward(page);
  await jumpTo(page, skipped);
  await reload(page);
  for (const id of [skipped, wrong, ...right]) {
    await choose(page, id, id === wrong ? 'wrong' : 'right');
    await reload(page);
    same(`page ${id}: the choice survives a reload`, await page.locator('.shown [aria-pressed=true]').count(), 1);
    await forward(page);
  }
  await reload(page);
  await jumpTo(page, wrong);
  await page.keyboard.press(String(await optionThatIs(page, 'right') + 1));
  same('a reload forgets a skip, and keeps a revealed answer', await score(page), 'You predicted 3 of 4 correctly.');

  const otherTab = await open(address, { reducedMotion: true });
  same('another tab has no answers', await score(otherTab), '');
  await jumpTo(otherTab, skipped);
  await forward(otherTab);
  await jumpTo(otherTab, skipped);
  same('a skipped question says why it is closed', await otherTab.innerText('.shown .closed'), 'You have seen the answer. Reload the page to reopen this question.');
  await audit('a skipped question', otherTab);
  await otherTab.keyboard.press('1');
  await otherTab.locator('.shown .options button').nth(1).click({ force: true });
  same('it takes no choice', await otherTab.locator('.shown [aria-pressed=true]').count(), 0);
  for (const id of [wrong, ...right]) {
    await choose(otherTab, id, 'right');
    await forward(otherTab);
  }
  same('a skipped question does not count', await score(otherTab), 'You predicted 3 of 3 correctly.');
  await reload(otherTab);
  await jumpTo(otherTab, skipped);
  check('a reload reopens it, without a choice', !(await otherTab.isVisible('.shown .closed, .shown [aria-pressed=true], .shown [aria-disabled=true]')));
  same('a reload does not change the score', await score(otherTab), 'You predicted 3 of 3 correctly.');
  await jumpTo(otherTab, wrong);
  same('an answered question says that it is final', await otherTab.innerText('.shown .closed'), 'You have seen the answer, so your choice is final.');
  for (const tab of [page, otherTab]) await tab.close();
}

/** @type {(page: import('playwright-core').Page, pages: Outline[]) => Promise<void>} */
async function skim(page, pages) {
  for (const id of questionIds(pages)) {
    await jumpTo(page, id);
    await forward(page);
  }
}

/** @type {(page: import('playwright-core').Page, pages: Outline[]) => Promise<void>} */
async function answerRightly(page, pages) {
  for (const id of questionIds(pages)) {
    await choose(page, id, 'right');
    await forward(page);
  }
}

/** @type {(address: string, pages: Outline[]) => Promise<void>} */
async function skimThenAnswer(address, pages) {
  const page = await open(address, { reducedMotion: true });
  await skim(page, pages);
  same('a reader who only skims gets no remark', await score(page), '');
  await reload(page);
  await answerRightly(page, pages);
  same('after a reload, that reader can still get a score', await score(page), 'You predicted 4 of 4 correctly.');
  await page.close();
}

/** @type {(address: string, pages: Outline[]) => Promise<void>} */
async function reasonsForNoScore(address, pages) {
  const UNOPENED = 'No score: a choice counts once you open its answer.';
  for (const [steps, remark] of [
    ['answer answer skip skip', NEEDS_RELOAD],
    ['answer skip', TOO_FEW],
    ['answer answer', TOO_FEW],
    ['choose', TOO_FEW],
    ['choose choose choose choose', UNOPENED],
    ['answer answer choose skip', UNOPENED],
    ['answer answer answer choose', 'You predicted 3 of 3 correctly.'],
  ]) {
    const page = await open(address, { reducedMotion: true });
    for (const [n, step] of steps.split(' ').entries()) {
      const id = questionIds(pages)[n];
      await (step === 'skip' ? jumpTo(page, id) : choose(page, id, 'right'));
      if (step !== 'choose') await forward(page);
    }
    same(`the summary after "${steps}"`, await score(page), remark);
    await page.close();
  }

  const page = await open(address, { reducedMotion: true });
  await choose(page, await page.getAttribute('.question[id^=advanced]', 'id'), 'right');
  await forward(page);
  await page.keyboard.press('End');
  check('the last advanced page has no score', !(await page.innerText('.shown')).includes('predicted'), await page.innerText('.shown'));
  await page.keyboard.press('Escape');
  same('the summary after a choice in an advanced chapter', await score(page), TOO_FEW);
  await page.close();
}

/** @type {(address: string, pages: Outline[]) => Promise<void>} */
async function optionsWhileAnswerPlays(address, pages) {
  const page = await openWithFakeClock(`${address}#${questionIds(pages)[0]}`);
  const disabled = async () => (await page.$$eval('.shown .options button', (all) => all.map((one) => [one.ariaDisabled, getComputedStyle(one).opacity < 1].join()))).join(' ');
  await forward(page);
  same('the options look and are disabled while a skipped answer plays', await disabled(), 'true,true true,true true,true');
  await page.keyboard.press('ArrowLeft');
  same('they work again on the question', await disabled(), 'false,false false,false false,false');
  await page.keyboard.press('2');
  await forward(page);
  same('a choice stays bright while its answer plays', await disabled(), 'true,true false,false true,true');
  await page.close();
}

/** @type {(address: string, pages: Outline[], size: object) => Promise<void>} With a score, and with the reason for having none. */
async function endingInView(address, pages, size) {
  for (const isSkimmed of [false, true]) {
    const name = `the summary at ${size.width}x${size.height}${isSkimmed ? ' without a score' : ''}`;
    const page = await open(address, { ...size, reducedMotion: true });
    await answerRightly(page, isSkimmed ? pages.filter(({ id }) => id === questionIds(pages)[0]) : pages);
    if (isSkimmed) await skim(page, pages);
    await score(page);
    const box = (part) => page.locator(part).boundingBox();
    const [words, link, controls] = await Promise.all(['.shown .score', '.shown .ending a', '#controls'].map(box));
    check(`${name}: the score and the link are in view`, [words, link].every(({ y, height }) => y >= 0 && y + height <= controls.y + 1), { words, link, controls });

    if (SHORT_SIZES.includes(size)) await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
    const [table, nextStep, result] = await Promise.all(['.shown .outcomes', '.shown .next-step', '.shown .result'].map(box));
    check(`${name}: they cover nothing of the table or the next step`, [table, nextStep].every(({ y, height }) => y + height <= result.y + 1), { table, nextStep, result });
    await page.close();
  }
}

/**
 * On every page with a stage, at its stop and at its end, and whichever option the reader has chosen or skipped.
 * @type {(address: string) => Promise<void>}
 */
async function statusRowOnSmallLaptop(address) {
  for (const choice of ['', '1', '2', '3']) {
    const page = await open(address, { width: 1280, height: 600, reducedMotion: true });
    const found = await page.evaluate(async (choice) => {
      const press = (key) => document.dispatchEvent(new KeyboardEvent('keydown', { key }));
      const rows = [];
      const note = (moment) => {
        const lowest = Math.max(...[...document.querySelectorAll('#picture text')].map((label) => label.getBoundingClientRect().bottom));
        const room = document.getElementById('controls').getBoundingClientRect().top - lowest;
        rows.push({ name: `page ${location.hash} ${moment}`, room, scrollY, fontPixels: measure().stage.fontPixels });
      };
      const show = (id) => new Promise((resolve) => {
        if (location.hash === `#${id}`) return resolve();
        addEventListener('hashchange', resolve, { once: true });
        location.hash = id;
      });
      for (const section of document.querySelectorAll('section[data-clip]')) {
        await show(section.id);
        if (section.querySelector('.cue.stop')) {
          press('r');
          press('PageDown');
          note('at its stop');
          press('PageDown');
          press('PageDown');
        }
        if (section.matches('.question')) press(choice);
        note('at its end');
        if (section.matches('.answer')) {
          press('PageUp');
          note('after its answer');
        }
      }
      return rows;
    }, choice);
    check('stops, ends and closed questions were measured', ['stop', 'end', 'answer'].every((moment) => found.some(({ name }) => name.endsWith(moment))));
    for (const row of found) {
      check(`${row.name}, with the choice "${choice}": the status row is in view at 1280x600`, row.room >= 0 && row.scrollY === 0 && row.fontPixels >= 12, row);
    }
    await page.close();
  }
}

/** @type {(address: string, pages: Outline[]) => Promise<void>} */
async function withoutStorage(address, pages) {
  const refusals = {
    blocked: () => Object.defineProperty(window, 'sessionStorage', { get() { throw new DOMException('', 'SecurityError'); } }),
    full: () => { Storage.prototype.setItem = () => { throw new DOMException('', 'QuotaExceededError'); }; },
  };
  for (const [name, refuse] of Object.entries(refusals)) {
    const page = await open(address, { reducedMotion: true });
    await page.addInitScript(refuse);
    await reload(page);
    await answerRightly(page, pages);
    same(`the answers count if the storage is ${name}`, await score(page), 'You predicted 4 of 4 correctly.');
    await page.close();
  }
}

/** A file that is exported again with another question does not inherit the answer. */
async function otherLesson() {
  const exportWith = (ask) => make('edited.html', 'export', '--lesson', oneQuestion(ask), '--format', 'html');
  const page = await open(exportWith('How many?').address, { reducedMotion: true });
  await choose(page, '2', 'right');
  exportWith('Which one?');
  await reload(page);
  same('the new question is shown', await page.textContent('.shown h2'), 'Which one?');
  same('it has no choice yet', await page.locator('.shown [aria-pressed=true]').count(), 0);
  await page.close();
}

/** @type {(address: string, pages: Outline[]) => Promise<void>} */
async function backToQuestion(address, pages) {
  const index = pages.findIndex(({ kind }) => kind === 'question');
  const [question, answer, next] = pages.slice(index).map(({ id }) => id);
  const page = await open(`${address}#${next}`, { reducedMotion: true });
  await page.keyboard.press('PageUp');
  same('going back leads to a question that was never asked', await shownId(page), question);
  for (const key of ['PageDown', 'PageDown', 'PageUp']) await page.keyboard.press(key);
  same('and to its answer once that has been shown', await shownId(page), answer);
  await page.close();
}

/** @type {(address: string) => Promise<void>} A page that waits before its question says how to get there. */
async function stopBeforeQuestion(address) {
  const page = await openWithFakeClock(address, SMALL_PHONE);
  const prompts = () => page.$$eval('.shown .cues .hint, #forward span', (all) => all.filter((one) => one.checkVisibility()).map((one) => one.textContent).join(' | '));
  await jumpTo(page, await page.getAttribute('.question:has(.cue.stop)', 'id'));
  await page.keyboard.press('r');
  same('a playing page does not ask to go on', await prompts(), '');
  await page.clock.fastForward(60_000);
  same('its stop does', await prompts(), 'Go on to see the question. | Go on');
  await page.getByRole('button', { name: 'Go on' }).click();
  await page.clock.fastForward(60_000);
  check('then the question is asked', await page.isVisible('.shown .options') && await prompts() === '');
  await page.close();
}

/** @type {(address: string, size: object) => Promise<void>} */
async function help(address, size) {
  const page = await open(address, { ...size, reducedMotion: true });
  await page.click('#help');
  const [dialog, close] = await Promise.all(['#keys', '#keys button'].map((part) => page.locator(part).boundingBox()));
  check(`the help's Close button is in view at ${size.width}x${size.height}`, close.y + close.height <= dialog.y + dialog.height, { dialog, close });
  if (size === SMALL_PHONE) await audit('the help', page);
  await page.close();
}

/** @type {(address: string, pages: Outline[]) => Promise<void>} The page's clock is fake, so that a slow machine sees the same. */
async function playback(address, pages) {
  const first = pages.findIndex(({ kind }, n) => kind === 'question' && pages[n + 1].ticks.length > 1 && pages[n + 2]?.ticks.length > 1);
  const [asked, answer, next] = pages.slice(first).map(({ id }) => id);
  const page = await openWithFakeClock(`${address}#${asked}`);
  const question = await stageText(page);
  for (const key of ['>', '>', 'r']) await page.keyboard.press(key);
  check('a question appears only once its run has stopped', !(await page.isVisible('.shown .options')));
  await page.clock.runFor(60_000);
  same('playback stops at an open question', await stageText(page), question);
  await forward(page);
  check('the question stays while its answer plays', await isPlaying(page) && await shownId(page) === asked);
  await page.keyboard.press(' ');
  same('and while it is paused', await shownId(page), asked);
  await page.keyboard.press(' ');
  await page.clock.runFor(60_000);
  check('then the answer is shown', await shownId(page) === answer && (await stageText(page)) !== question);
  await page.keyboard.press('<');
  same('the clock steps back', await page.textContent('#clock'), pages[first + 1].ticks.at(-2));
  await forward(page);
  check('the next page plays', await isPlaying(page));
  await forward(page);
  check('a quick second press stays on that page', await shownId(page) === next && !(await isPlaying(page)));
  await page.close();
}

/** @type {(address: string, pages: Outline[]) => Promise<void>} */
async function navigation(address, pages) {
  // A page with a stage to swipe on, which is not the last of its chapter.
  const start = pages.findIndex(({ chapter, ticks }, n) => n > 0 && ticks.length > 0 && pages[n + 1]?.chapter === chapter);
  const chapterStart = pages.find(({ chapter }) => chapter === pages[start].chapter).id;
  const nextChapter = pages.slice(start).find(({ chapter }) => chapter !== pages[start].chapter).id;
  const page = await open(`${address}#${pages[start].id}`, { reducedMotion: true });
  const step = async (name, act, id) => {
    await act();
    await page.waitForSelector(`.shown[id="${id}"]`);
    check(name, page.url().endsWith(`#${id}`), page.url());
  };
  await step('a link opens its page', () => {}, pages[start].id);
  await step('a swipe', () => swipe(page, -120), pages[start + 1].id);
  await step('the next chapter', () => page.keyboard.press('}'), nextChapter);
  await step('the previous chapter', () => page.keyboard.press('{'), chapterStart);
  await step('the progress bar', () => page.locator('#progress a').nth(pages.length - 2).click(), pages.at(-2).id);
  await step("the browser's back button", () => page.goBack(), chapterStart);
  await page.keyboard.press('End');
  const last = await shownId(page);
  await step('paging stops before the advanced chapters', () => forward(page), last);
  await step('their link', () => page.click('.shown .ending a'), 'advanced-1');
  await step('back from them', () => page.keyboard.press('PageUp'), last);
  await step('their link again', () => page.click('.shown .ending a'), 'advanced-1');
  await step('their next page', () => forward(page), 'advanced-2');
  await step('one key leads back from any of them', () => page.keyboard.press('Escape'), last);
  await step('the first page', () => page.keyboard.press('Home'), '1');
  await page.close();
}

/** @type {(address: string, pages: Outline[], size: object) => Promise<void>} */
async function ignoredWords(address, pages, size) {
  const { id } = pages.find(({ words }) => words.startsWith('The model rewords. The harness resends'));
  const page = await open(`${address}#${id}`, { ...size, reducedMotion: true });
  const struckOut = await page.$$eval('#picture text', (labels) => labels
    .filter((label) => getComputedStyle(label).textDecorationLine === 'line-through').map((label) => label.textContent));
  const text = await stageText(page);
  same(`the new words are struck out at ${size.width}x${size.height}`, struckOut.join(), '"Bill for March"');
  check('a word says so too, and the saved words follow', /ignored.*resends.*"March invoice"/.test(text), text);
  await page.close();
}

/** @type {(address: string, size: object) => Promise<void>} */
async function everyPage(address, size) {
  for (const start of ['1', 'advanced-1']) {
    const name = `the lesson from page ${start} at ${size.width}x${size.height}`;
    const page = await open(`${address}#${start}`, { ...size, reducedMotion: true });
    const pages = await walk(name, page, 'PageDown', await page.locator('#progress a').count());
    for (const [n, { hiddenBelow, stage }] of size.height >= 720 ? pages.entries() : []) {
      same(`${name}, step ${n}: nothing scrolls`, hiddenBelow, 0);
      check(`${name}, step ${n}: the stage gets the room`, !stage || (stage.heightShare > 0.5 && stage.widthShare > 0.65), stage);
    }
    await page.close();
  }
}

/** @type {(address: string, size: object) => Promise<void>} */
async function ownPages(address, size) {
  const page = await open(address, { ...size, reducedMotion: true });
  same('a title stays text', await page.textContent('.shown h2'), TITLE);
  same('a sentence stays text', await page.textContent('.shown .slide p'), 'Not <b>bold</b>, but code.');
  check('a text page has no stage', !(await page.isVisible('#stage')));
  await audit('a text page', page);
  await forward(page);
  check('a run follows, without code', await page.isVisible('#stage') && await page.locator('.shown .code').count() === 0);
  await forward(page);
  same('code stays text', JSON.stringify(await page.locator('.shown pre > *').allTextContents()), JSON.stringify(CODE));
  same('the highlighted line', await page.textContent('.shown .marked'), CODE[2]);
  await audit('a code page', page);
  await forward(page);
  same('a path is shown', await page.textContent('.shown .link'), NOT_A_WEB_LINK);
  await forward(page);
  same('a web address is a link', await page.getAttribute('.shown .link a', 'href'), LINK);
  same('a phone gets no QR code', await page.isVisible('.shown .qr'), size === DESKTOP);
  check('a closing page promotes nothing', !(await page.innerText('.shown')).includes('retryscope'));
  await audit('a closing page', page);
  await page.close();
}
