// Pictures as a browser shows them, and diagrams as Mermaid reads them.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { check, make, open, run, same, write } from './browser.mjs';

const STRATEGIES = ['naive-retry', 'verify-then-retry', 'new-key-per-attempt', 'pinned-intent-key'];
const FAULTS = ['none', 'lost-ack', 'late-commit', 'redelivery'];

/** The animation shows each fact from the right moment on, and the last frame if motion is reduced. */
async function animation() {
  const made = make('run-animated.svg', 'export', '--strategy', 'verify-then-retry', '--fault', 'late-commit', '--format', 'svg', '--animate');
  const page = await open(made.address);
  const visibleAt = (share) => page.evaluate((share) => {
    for (const layer of document.getAnimations()) {
      layer.pause();
      layer.currentTime = layer.effect.getTiming().duration * share;
    }
    const texts = [...document.querySelectorAll('text')].filter((text) => getComputedStyle(text).visibility === 'visible');
    return ['In flight', 'nothing yet', 'ch_1', '2 charges'].filter((part) => texts.some((text) => text.textContent.includes(part))).join();
  }, share);
  same('the first frame', await visibleAt(0), 'In flight,nothing yet');
  same('after the report', await visibleAt(0.7), 'In flight,ch_1');
  same('the last frame', await visibleAt(0.99), 'In flight,ch_1,2 charges');
  await page.emulateMedia({ reducedMotion: 'reduce' });
  await page.reload();
  same('with reduced motion', await visibleAt(0), 'In flight,ch_1,2 charges');
  await page.close();
}

export async function pictures() {
  await animation();
  const screens = ['run', 'big', 'summary', 'why', 'what-if', 'compare', 'details', 'cases', 'search', 'map'];
  for (const screen of screens) {
    const made = make(`${screen}.svg`, 'export', '--format', 'svg', '--screen', screen, '--size', '80x24');
    const page = await open(made.address, { width: 900, height: 600 });
    const found = await page.evaluate(() => {
      const svg = document.documentElement;
      const wide = svg.viewBox.baseVal.width;
      const texts = [...svg.querySelectorAll('text')];
      // Each text segment is as wide as its cells, whatever the font.
      const off = texts.filter((text) => Math.abs(text.getComputedTextLength() - text.textLength.baseVal.value) > 1.5);
      return { name: svg.tagName, texts: texts.length, off: off.length, beyond: texts.filter((text) => text.getBBox().x + text.getBBox().width > wide + 2).length };
    });
    same(`${screen} is a picture`, found.name, 'svg');
    check(`${screen} has text`, found.texts > 10, found);
    same(`${screen} keeps to its cells`, found.off + found.beyond, 0);
    const fill = () => page.evaluate(() => getComputedStyle(document.querySelector('.ground')).fill);
    const dark = await fill();
    await page.emulateMedia({ colorScheme: 'light' });
    check(`${screen} follows the reader's theme`, (await fill()) !== dark, dark);
    await page.close();
  }
}

export async function diagrams() {
  const folder = join(process.env.ROOM, 'package');
  const { version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const page = await open(write('mermaid.html', '<!doctype html><title>diagrams</title><pre id="place"></pre>').address);
  await page.addScriptTag({ path: join(folder, 'dist/mermaid.min.js') });
  const all = [];
  for (const strategy of STRATEGIES) for (const fault of FAULTS) all.push(['--strategy', strategy, '--fault', fault]);
  for (let n = 1; n <= 21; n++) all.push(['--case', String(n)]);
  const hostile = write('diagram.json', JSON.stringify({
    task: { id: 'a;b#c%%{init}\nend', tool: 'note over A: x', args: { customer: '"><script>; end', amountCents: 1 } },
    strategy: 'pinned-intent-key', fault: 'redelivery',
  })).file;
  all.push(['--scenario', hostile]);
  for (const which of all) {
    const text = run('export', ...which, '--format', 'mermaid');
    const said = await page.evaluate(async (text) => {
      try {
        const { diagramType } = await mermaid.parse(text);
        const { svg } = await mermaid.render('drawn', text);
        return `${diagramType} ${svg.includes('syntax error') ? 'is not drawn' : 'is drawn'}`;
      } catch (error) {
        return String(error);
      }
    }, text);
    same(`Mermaid ${version} takes ${which.join(' ')}`, said, 'sequence is drawn');
  }
  await page.close();
}
