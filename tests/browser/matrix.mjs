// All sixteen runs in one page.
import { BYTES_MAX, SIZES, audit, check, make, open, rows, run, same, walk } from './browser.mjs';

export async function matrixPage() {
  const made = make('matrix.html', 'export', '--matrix', '--format', 'html');
  check('16 runs in 500 kB', made.bytes <= BYTES_MAX, made.bytes);
  const { runs } = JSON.parse(run('summary', '--format', 'json'));
  const page = await open(made.address, { width: 1280 });
  const cells = page.locator('#runs td button');
  same('sixteen cells', await cells.count(), 16);
  check('it opens on the first duplicate', (await title(page)).startsWith('naive retry under lost-ack'));
  for (const [n, right] of runs.entries()) {
    await cells.nth(n).click();
    await page.keyboard.press('Home');
    const steps = Number(await page.getAttribute('#slider', 'max'));
    for (let step = 0; step < steps; step++) await page.keyboard.press('ArrowRight');
    const shown = (await rows(page)).join('\n');
    const words = right.charges === 1 ? '1 charge' : `${right.charges} charges`;
    check(`run ${n} ends with ${words}`, shown.includes(words), shown);
    check(`run ${n} is ${right.strategy}`, (await title(page)).startsWith(`${right.strategy.replaceAll('-', ' ')} under ${right.fault}`));
    same(`run ${n} is marked`, await cells.nth(n).getAttribute('aria-current'), 'true');
    check(`cell ${n}`, (await cells.nth(n).getAttribute('aria-label')).includes(`${words}, `));
  }
  await keys(page);
  await audit('16 runs', page);
  await page.close();
  for (const { width, theme } of [SIZES[0], SIZES[3]]) {
    const page = await open(made.address, { width, theme });
    for (let n = 0; n < 16; n++) {
      await page.locator('#runs td button').nth(n).click();
      const steps = Number(await page.getAttribute('#slider', 'max')) + 1;
      await walk(`run ${n} at ${width} px, ${theme}`, page, 'ArrowRight', steps);
    }
    await page.close();
  }
}

const title = (page) => page.textContent('#at');

/** @type {(page: import('playwright-core').Page) => Promise<void>} */
async function keys(page) {
  const press = async (key, strategy, fault) => {
    await page.keyboard.press(key);
    const shown = await title(page);
    check(`${key} shows ${strategy} under ${fault}`, shown.includes(strategy) && shown.includes(fault), shown);
  };
  await page.locator('#runs td button').nth(0).click();
  await press('2', 'verify then retry', 'none');
  await press('f', 'verify then retry', 'lost-ack');
  await press('f', 'verify then retry', 'late-commit');
  await press('F', 'verify then retry', 'lost-ack');
  await press('4', 'pinned intent key', 'lost-ack');
  // Single-key shortcuts can be turned off (WCAG 2.1.4).
  // The button is hidden on this emulated touch screen, so dispatch the click directly.
  const turn = () => page.dispatchEvent('#shortcuts', 'click');
  await turn();
  await press('2', 'pinned intent key', 'lost-ack');
  await turn();
  await press('2', 'verify then retry', 'lost-ack');
  // The clock is kept in each run.
  await page.locator('#runs td button').nth(5).click();
  await page.keyboard.press('Home');
  await page.keyboard.press('PageDown');
  const at = await page.getAttribute('#slider', 'aria-valuetext');
  await page.keyboard.press('1');
  await page.keyboard.press('2');
  same('the clock is where it was left', await page.getAttribute('#slider', 'aria-valuetext'), at);
}
