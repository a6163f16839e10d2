// The whole lesson: every page, every answer, the links and the score.
import { BYTES_MAX, DESKTOP, PHONE, SIZES, audit, check, isPlaying, make, open, openWithFakeClock, same, shownId, stageText, swipe, textWithoutScript, walk } from './browser.mjs';
import { clicker } from './clicker.mjs';
import { stepping } from './stepping.mjs';
import { summaryRuns } from './summary.mjs';
import { CODE, LINK, NOT_A_WEB_LINK, TITLE, ownLesson } from './talk.mjs';

export async function lessonPage() {
  const { address, bytes } = make('lesson.html', 'export', '--lesson', '--format', 'html');
  check('the lesson in 1 MB', bytes <= BYTES_MAX, bytes);
  await answerAll(address, DESKTOP, 'right');
  await answerAll(address, PHONE, 'wrong');
  const pages = await outline(address);
  await answerOne(address, pages);
  await playback(address, pages);
  await clicker(address);
  await stepping(address);
  for (const size of SIZES) await ignoredWords(address, pages, size);
  await navigation(address, pages);
  await summaryRuns(address);
  for (const size of SIZES) await everyPage(address, size);
  const text = await textWithoutScript(address);
  check('without a script, it is a document', pages.every(({ words }) => text.includes(words)) && text.includes('retryscope starter'), text.slice(0, 200));
  const own = make('own.html', 'export', '--lesson', ownLesson(), '--format', 'html');
  for (const size of [DESKTOP, PHONE]) await ownPages(own.address, size);
}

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
  same('one answer gives no score', await page.textContent('.shown .score'), '');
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
