// All sixteen runs in one page.
import { BYTES_MAX, DESKTOP, PHONE, audit, check, make, open, run, same, stageText, walk, strategyTitle } from './browser.mjs';
import { runByKeyboard } from './keyboard.mjs';

export async function matrixPage() {
  const made = make('matrix.html', 'export', '--matrix', '--format', 'html');
  check('16 runs in 500 kB', made.bytes <= BYTES_MAX, made.bytes);
  const { runs } = JSON.parse(run('summary', '--format', 'json'));
  for (const size of [DESKTOP, PHONE]) {
    const page = await open(made.address, size);
    const cells = page.locator('#runs a');
    same('sixteen cells', await cells.count(), 16);
    same('it opens on the first duplicate', await title(page), 'naive retry under lost-ack');
    for (const [n, { strategy, fault, charges }] of runs.entries()) {
      await choose(page, n);
      const shown = await stageText(page);
      check(`run ${n} ends with ${charges} charges`, shown.includes(`${charges} charge`) && !shown.includes('…'), shown);
      same(`the title of run ${n}`, await title(page), `${strategyTitle(strategy)} under ${fault}`);
      check(`run ${n} has its own link`, page.url().endsWith(`#${strategy}-${fault}`), page.url());
      check(`cell ${n}`, (await cells.nth(n).textContent()).includes(`${charges} charge`));
      await page.keyboard.press('Home');
      await walk(`run ${n} at ${size.width} px`, page, 'PageDown', 9);
    }
    await audit(`16 runs at ${size.width} px`, page);
    await keys(page);
    await page.close();
  }
  await runByKeyboard(made.address);
}

const title = (page) => page.textContent('.shown h2');

/** @type {(page: import('playwright-core').Page, n: number) => Promise<void>} */
async function choose(page, n) {
  const cell = page.locator('#runs a').nth(n);
  await cell.click();
  await cell.and(page.locator('[aria-current=true]')).waitFor();
}

/** @type {(page: import('playwright-core').Page) => Promise<void>} */
async function keys(page) {
  const press = async (key, strategy, fault) => {
    await page.keyboard.press(key);
    const shown = await title(page);
    check(`${key} shows ${strategy} under ${fault}`, shown.includes(strategy) && shown.includes(fault), shown);
  };
  await choose(page, 0);
  await press('2', 'verify then retry', 'none');
  await press('f', 'verify then retry', 'lost-ack');
  await press('f', 'verify then retry', 'late-commit');
  await press('F', 'verify then retry', 'lost-ack');
  await press('4', 'pinned key', 'lost-ack');
  // Single-key shortcuts can be turned off (WCAG 2.1.4).
  const turn = async () => {
    await page.click('#help');
    await page.click('#shortcuts');
    await page.keyboard.press('Escape');
  };
  await turn();
  await press('2', 'pinned key', 'lost-ack');
  await turn();
  await press('2', 'verify then retry', 'lost-ack');
}
