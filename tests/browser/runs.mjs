// The page of one run: steps, controls, widths, themes and escaping.
import { BYTES_MAX, DESKTOP, PHONE, SIZES, SMALL_PHONE, audit, check, make, open, same, stageText, swipe, textWithoutScript, walk, write } from './browser.mjs';
import { runByKeyboard } from './keyboard.mjs';

const RUN = ['--strategy', 'verify-then-retry', '--fault', 'late-commit'];

export async function runPages() {
  const made = make('run.html', 'export', ...RUN, '--format', 'html');
  check('a run in 1 MB', made.bytes <= BYTES_MAX, made.bytes);
  await everyStep(made);
  await everySize(made);
  await everyControl(made);
  await transcript(made);
  await runByKeyboard(made.address);
  await withoutScript(made);
  await hostile();
  await fromRightToLeft();
}

const clock = (page) => page.getAttribute('#slider', 'aria-valuetext');

/**
 * Each step shows the state of the run at its time.
 * @type {(file: {address: string}) => Promise<void>}
 */
async function everyStep({ address }) {
  for (const size of [DESKTOP, PHONE]) {
    const page = await open(address, size);
    same('a run opens on its whole picture', await clock(page), '01:32');
    await page.keyboard.press('Home');
    for (let second = 0; second <= 92; second++) {
      const at = await clock(page);
      same(`step ${second} is a tick`, at, new Date(second * 1000).toISOString().slice(14, 19));
      const shown = await stageText(page);
      for (const [text, from] of [[at, at], ['In flight', '00:00'], ['ch_1', '00:37'], ['Reported: completed', '00:39'], ['2 charges', '01:30']]) {
        check(`"${text}" is shown from ${from}, at ${at}`, shown.includes(text) === (at >= from), shown);
      }
      await page.keyboard.press('ArrowRight');
    }
    check('the end', await page.isDisabled('#forward'));
    await page.close();
  }
}

/** @type {(file: {address: string}) => Promise<void>} The keys scroll an open transcript that has the focus, and otherwise step the run. */
async function transcript({ address }) {
  const page = await open(address, { ...SMALL_PHONE, reducedMotion: true });
  await page.keyboard.press('Home');
  await page.click('#transcript summary');
  for (const [part, key] of [['summary', 'PageDown'], ['summary', 'End'], ['pre', 'PageUp'], ['pre', 'Home']]) {
    if (part === 'pre') await page.click('#transcript pre');
    const before = await page.evaluate((toTop) => { scrollTo(0, toTop ? 0 : document.body.scrollHeight); return scrollY; }, part === 'summary');
    const scrolled = page.evaluate(() => new Promise((resolve) => { addEventListener('keydown', (press) => resolve(!press.defaultPrevented), { once: true }); }));
    await page.evaluate(() => {});
    await page.keyboard.press(key);
    check(`${key} in the transcript is left to the browser`, await scrolled);
    if (await scrolled) await page.waitForFunction((before) => scrollY !== before, before);
    same(`${key} in the transcript leaves the clock alone`, await clock(page), '00:00');
  }

  await page.click('#stage');
  await page.keyboard.press('End');
  same('outside the open transcript, End ends the run', await clock(page), '01:32');
  await page.click('#transcript summary');
  await page.keyboard.press('Home');
  same('a closed transcript keeps no key', await clock(page), '00:00');
  await page.close();
}

/** @type {(file: {address: string}) => Promise<void>} */
async function everySize({ address }) {
  for (const size of SIZES) {
    const name = `a run at ${size.width}x${size.height}`;
    const page = await open(address, size);
    await page.keyboard.press('Home');
    await walk(name, page, 'PageDown', 9);
    await page.click('summary');
    if ([DESKTOP, PHONE].includes(size)) await audit(name, page);
    await page.close();
  }
}

/** @type {(file: {address: string}) => Promise<void>} */
async function everyControl({ address }) {
  const page = await open(address);
  await page.keyboard.press('Home');
  const step = async (name, act, right) => {
    await act();
    same(name, await clock(page), right);
  };
  const press = (key) => () => page.keyboard.press(key);
  await step('the right arrow', press('ArrowRight'), '00:01');
  await step('the left arrow', press('ArrowLeft'), '00:00');
  await step('a clicker forward', press('PageDown'), '00:30');
  await step('a clicker forward again', press('PageDown'), '00:31');
  await step('a clicker back', press('PageUp'), '00:30');
  await page.focus('#forward');
  await step('the end', press('End'), '01:32');
  same('a button that has nothing left to do keeps the focus', await page.evaluate(() => document.activeElement.id), 'forward');
  await step('the start', press('Home'), '00:00');
  await step('a button to the next event', () => page.click('#forward'), '00:30');
  await step('a button back', () => page.click('#back'), '00:00');
  await step('the timeline is to scale', () => page.fill('#slider', String(Math.round((37 / 92) * 1000))), '00:37');
  same('it marks only the events so far', await page.locator('#marks span').count(), 6);
  const caption = await page.textContent('.caption');
  check('the caption', caption.startsWith('The service charges acme $49.00 for request 2: ch_1. Request 1 is still'), caption);
  same('events are announced', await page.getAttribute('#sections', 'aria-live'), 'polite');
  await page.keyboard.press('ArrowRight');
  same('ticks are not announced', await page.getAttribute('#sections', 'aria-live'), 'off');
  await swipe(page, -120);
  same('a swipe to the left', await clock(page), '00:39');
  await swipe(page, 120);
  same('a swipe to the right', await clock(page), '00:37');
  await swipe(page, -10);
  same('a touch is no swipe', await clock(page), '00:37');

  await page.click('#stage');
  await page.keyboard.press('Home');
  await page.keyboard.press(' ');
  same('playing', await page.getAttribute('#play', 'aria-label'), 'Pause');
  await page.waitForFunction(() => document.getElementById('clock').textContent >= '00:03');
  await page.click('#play');
  same('paused', await page.getAttribute('#play', 'aria-label'), 'Play');
  const paused = await clock(page);
  await page.waitForTimeout(700);
  same('nothing moves while it is paused', await clock(page), paused);
  await page.click('#stage');
  await page.keyboard.press('End');
  await page.keyboard.press(' ');
  same('playing from the end restarts', await page.getAttribute('#play', 'aria-label'), 'Pause');
  await page.keyboard.press('ArrowLeft');
  same('a step pauses', await page.getAttribute('#play', 'aria-label'), 'Play');

  const ground = () => page.$eval('body', (body) => getComputedStyle(body).backgroundColor);
  const dark = await ground();
  await page.keyboard.press('t');
  check('the other theme', (await ground()) !== dark, dark);
  await page.click('#theme');
  same('and back', await ground(), dark);

  const tree = await page.locator('body').ariaSnapshot();
  for (const name of ['button "Play"', 'slider "Timeline"', 'button "Previous event"', 'button "Next event"', 'img "Sequence diagram at']) {
    check(`a screen reader finds ${name}`, tree.includes(name), tree.slice(0, 400));
  }
  check('the story is there as text', (await page.textContent('details')).includes('Verdict: duplicate'));
  const state = () => page.evaluate(() => [document.documentElement.dataset.theme, document.querySelector('details').open, document.querySelectorAll('.printed').length].join());
  await page.evaluate(() => dispatchEvent(new Event('beforeprint')));
  await page.emulateMedia({ media: 'print' });
  same('paper is light, with the transcript and the picture', await state(), 'light,true,1');
  check('paper has no buttons', !(await page.isVisible('#controls')));
  await page.emulateMedia({ media: 'screen' });
  await page.evaluate(() => dispatchEvent(new Event('afterprint')));
  same('printing restores the page', await state(), 'dark,false,0');
  await page.setViewportSize({ width: 360, height: 740 });
  await page.waitForFunction(() => document.getElementById('picture').viewBox.baseVal.width < 700);
  await walk('a window that grows narrow', page, 'End', 1);
  await page.close();
}

/** @type {(file: {address: string}) => Promise<void>} */
async function withoutScript({ address }) {
  const text = await textWithoutScript(address);
  check('without a script it says so', text.includes('need JavaScript') && text.includes('transcript'), text.slice(0, 200));
}

async function hostile() {
  const harm = '</script><script>window.harm=1</script><img src=x onerror=harm=1>{{data}}&amp;"\'\u2028\u202e東京e\u0301\u0301';
  const file = write('hostile.json', JSON.stringify({
    name: harm,
    task: { id: 'a<b>"&', tool: 'x</pre><script>harm=1</script>', args: { customer: harm, amountCents: 4900 } },
    strategy: 'naive-retry', fault: 'lost-ack',
  })).file;
  const page = await open(make('hostile.html', 'export', '--scenario', file, '--format', 'html').address, { width: 768, allowConsoleErrors: true });
  await page.keyboard.press('Home');
  await walk('a name with markup', page, 'PageDown', 6);
  check('a hostile name is text', (await page.textContent('h1')).includes('<script>window.harm=1</script>'));
  same('and does nothing', await page.evaluate(() => window.harm), undefined);
  same('and makes nothing', await page.locator('img').count(), 0);
  // The Content Security Policy would block anything that got past the escaping.
  const blocked = await page.evaluate(() => new Promise((resolve) => {
    document.addEventListener('securitypolicyviolation', (event) => resolve(event.effectiveDirective));
    const script = document.createElement('script');
    script.textContent = 'window.harm = 2';
    document.body.append(script);
  })).catch(String);
  check('the policy stops a script', blocked.startsWith('script-src'), blocked);
  same('which did nothing', await page.evaluate(() => window.harm), undefined);
  await page.close();
}

/** An Arabic name does not reorder the text around it. */
async function fromRightToLeft() {
  const file = write('arabic.json', JSON.stringify({
    task: { id: 'a', tool: 'b', args: { customer: 'شركة النور', amountCents: 4900 } }, strategy: 'naive-retry', fault: 'lost-ack',
  })).file;
  const page = await open(make('arabic.html', 'export', '--scenario', file, '--format', 'html').address);
  await page.keyboard.press('End');
  const [name, amount] = await page.$$eval('#picture text', (spans) => ['شركة', '$49'].map((text) => spans.find((span) => span.textContent.includes(text)).getBoundingClientRect().left));
  check('the amount follows the name', name < amount, { name, amount });
  await page.keyboard.press('PageUp');
  const caption = await page.textContent('.caption');
  check('in a sentence too', caption.includes('\u2068شركة النور\u2069 $49.00'), caption);
  await page.close();
}
