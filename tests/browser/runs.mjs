// The page of one run: steps, controls, widths, themes and escaping.
import { BYTES_MAX, SIZES, audit, check, make, overflows, open, rows, same, walk, write } from './browser.mjs';

const RUN = ['--strategy', 'verify-then-retry', '--fault', 'late-commit'];

export async function runPages() {
  const made = make('run.html', 'export', ...RUN, '--format', 'html');
  check('a run in 500 kB', made.bytes <= BYTES_MAX, made.bytes);
  await everyStep(made);
  await everyWidth(made);
  await everyControl(made);
  await withoutScript(made);
  await hostile();
  await fromRightToLeft();
  await longWait();
}

const clock = (page) => page.getAttribute('#slider', 'aria-valuetext');

/**
 * Each step shows the state of the run at its time.
 * @type {(file: {address: string}) => Promise<void>}
 */
async function everyStep({ address }) {
  for (const width of [1280, 360]) {
    const page = await open(address, { width });
    const steps = Number(await page.getAttribute('#slider', 'max')) + 1;
    check('a run has its stops', steps > 90, steps);
    for (let n = 0; n < steps; n++) {
      const at = await clock(page);
      const shown = await rows(page);
      same(`the clock of step ${n}`, await page.textContent('#at'), at);
      const screen = shown.join('\n');
      for (const [text, from] of [[at, at], ['In flight', '00:00'], ['ch_1 acme', '00:37'], ['Reported: completed', '00:39'], ['2 charges', '01:30']]) {
        check(`"${text}" is shown from ${from}, at ${at}`, screen.includes(text) === (at >= from), screen);
      }
      await page.keyboard.press('ArrowRight');
    }
    check('the end', await page.isDisabled('#forward'));
    for (let n = 0; n < steps; n++) await page.keyboard.press('ArrowLeft');
    same('back at the start', await clock(page), '00:00');
    await page.close();
  }
}

/** @type {(file: {address: string}) => Promise<void>} */
async function everyWidth({ address }) {
  for (const { width, theme } of SIZES) {
    const page = await open(address, { width, theme });
    await walk(`a run at ${width} px, ${theme}`, page, 'ArrowRight', 100);
    await page.click('summary');
    await audit(`a run at ${width} px, ${theme}`, page);
    await page.close();
  }
}

/** @type {(file: {address: string}) => Promise<void>} */
async function everyControl({ address }) {
  const page = await open(address, { width: 1280 });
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
  await page.focus('#event');
  await step('the end', press('End'), '01:32');
  same('a button that has nothing left to do keeps the focus', await page.evaluate(() => document.activeElement.id), 'event');
  await step('the start', press('Home'), '00:00');
  await step('a button forward', () => page.click('#forward'), '00:01');
  await step('a button to the next event', () => page.click('#event'), '00:30');
  await step('a button back', () => page.click('#back'), '00:29');
  await step('the slider', () => page.$eval('#slider', (slider) => {
    slider.value = 37;
    slider.dispatchEvent(new Event('input'));
  }), '00:37');
  const caption = await page.textContent('#caption');
  check('the caption', caption.startsWith('The service charges acme $49.00 for request 2: ch_1. Request 1 is still'), caption);
  same('events are announced', await page.getAttribute('#caption', 'aria-live'), 'polite');
  await page.keyboard.press('ArrowRight');
  same('ticks are not announced', await page.getAttribute('#caption', 'aria-live'), 'off');
  await swipe(page, -120);
  same('a swipe to the left', await clock(page), '00:39');
  await swipe(page, 120);
  same('a swipe to the right', await clock(page), '00:37');
  await swipe(page, -10);
  same('a touch is no swipe', await clock(page), '00:37');

  await page.click('#screen');
  await page.keyboard.press('Home');
  await page.keyboard.press(' ');
  same('playing', await page.getAttribute('#play', 'aria-label'), 'Pause');
  await page.waitForFunction(() => Number(document.getElementById('slider').value) >= 3);
  await page.click('#play');
  same('paused', await page.getAttribute('#play', 'aria-label'), 'Play');
  const paused = await clock(page);
  await page.waitForTimeout(700);
  same('nothing moves while it is paused', await clock(page), paused);
  await page.click('#screen');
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
  for (const name of ['button "Play"', 'slider "Time"', 'button "Back"', 'button "Forward"', 'status']) {
    check(`a screen reader finds ${name}`, tree.includes(name), tree.slice(0, 400));
  }
  check('the story is there as text', (await page.textContent('#story')).includes('Verdict: duplicate'));
  await page.emulateMedia({ media: 'print' });
  check('paper has no buttons', !(await page.isVisible('#controls')) && (await page.isVisible('#screen')));
  await page.emulateMedia({ media: 'screen' });
  const looks = () => page.evaluate(() => [document.documentElement.dataset.theme, document.querySelector('details').open, document.getElementById('screen').offsetHeight].join());
  const before = await looks();
  await page.pdf();
  same('printing restores the page', await looks(), before);
  await page.setViewportSize({ width: 1280, height: 600 });
  // The font size follows the window height.
  await page.waitForFunction((high) => document.getElementById('screen').offsetHeight < high, Number(before.split(',')[2]));
  await page.setViewportSize({ width: 360, height: 740 });
  await page.waitForFunction(() => document.querySelector('#screen > div').textContent.length === 60);
  check('a window that grows narrow', (await overflows(page)).length === 0);
  await page.close();
}

/** @type {(page: import('playwright-core').Page, by: number) => Promise<void>} */
async function swipe(page, by) {
  const box = await page.locator('#screen').boundingBox();
  const at = (x) => [{ x: box.x + box.width / 2 + x, y: box.y + 80 }];
  const session = await page.context().newCDPSession(page);
  await session.send('Input.dispatchTouchEvent', { type: 'touchStart', touchPoints: at(0) });
  await session.send('Input.dispatchTouchEvent', { type: 'touchMove', touchPoints: at(by) });
  await session.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] });
  await session.detach();
}

/** @type {(file: {address: string}) => Promise<void>} */
async function withoutScript({ address }) {
  const page = await open(address);
  const session = await page.context().newCDPSession(page);
  await session.send('Emulation.setScriptExecutionDisabled', { value: true });
  await page.reload();
  const text = await page.locator('body').innerText();
  check('without a script it says so', text.includes('needs JavaScript'), text.slice(0, 200));
  check('and hides the controls', !(await page.isVisible('#controls')));
  await page.close();
}

async function hostile() {
  const harm = '</script><script>window.harm=1</script><img src=x onerror=harm=1>{{data}}&amp;"\'\u2028\u202e東京e\u0301\u0301';
  const file = write('hostile.json', JSON.stringify({
    name: harm,
    task: { id: 'a<b>"&', tool: 'x</pre><script>harm=1</script>', args: { customer: harm, amountCents: 4900 } },
    strategy: 'naive-retry', fault: 'lost-ack',
  })).file;
  const page = await open(make('hostile.html', 'export', '--scenario', file, '--format', 'html').address, { width: 768, allowConsoleErrors: true });
  for (let n = 0; n < 8; n++) {
    const found = await overflows(page);
    check(`a hostile name at event ${n}`, found.length === 0, found);
    await page.keyboard.press('PageDown');
  }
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
  const [name, amount] = await page.$$eval('#screen span', (spans) => ['شركة', '$49.00'].map((text) => spans.find((span) => span.textContent.includes(text)).getBoundingClientRect().left));
  check('the amount follows the name', name < amount, { name, amount });
  await page.keyboard.press('PageUp');
  const caption = await page.textContent('#caption');
  check('in a sentence too', caption.includes('\u2068شركة النور\u2069 $49.00'), caption);
  await page.close();
}

/** A case of a day and more is shown in few steps. */
async function longWait() {
  for (const n of [14, 16]) {
    const made = make(`case-${n}.html`, 'export', '--case', String(n), '--format', 'html');
    check(`case ${n} in 500 kB`, made.bytes <= BYTES_MAX, made.bytes);
    const page = await open(made.address, { width: 1280 });
    await page.keyboard.press('End');
    check(`case ${n} ends`, (await rows(page)).length === 26);
    await page.close();
  }
}
