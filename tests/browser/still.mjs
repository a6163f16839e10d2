// Pictures as a browser shows them, and diagrams as Mermaid reads them.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { check, make, open, run, same, write } from './browser.mjs';

const STRATEGIES = ['naive-retry', 'verify-then-retry', 'new-key-per-attempt', 'pinned-intent-key'];
const FAULTS = ['none', 'lost-ack', 'late-commit', 'redelivery'];

/** The animation shows each fact from the right moment on, and the last frame if motion is reduced. */
async function animation() {
  const made = make('run-animated.svg', 'export', '--strategy', 'verify-then-retry', '--fault', 'late-commit', '--format', 'svg', '--animate', '--size', '100x34');
  const page = await open(made.address);
  // The visible labels and arrowheads, at times that never fall exactly between two frames.
  const sample = () => page.evaluate(() => {
    const layers = document.getAnimations();
    const loopMs = layers[0]?.effect.getTiming().duration ?? 1;
    const visible = (selector) => [...document.querySelectorAll(selector)].filter((one) => getComputedStyle(one).visibility === 'visible');
    return Array.from({ length: Math.ceil(loopMs / 100) }, (_, n) => {
      for (const layer of layers) {
        layer.pause();
        layer.currentTime = n * 100 + 0.5;
      }
      const text = visible('text').map((label) => label.textContent).join(' ');
      const corners = visible('.f').flatMap((path) => path.getAttribute('d').split('M')).map((data) => data.match(/-?\d+/g)?.map(Number));
      // The sign for playing, at the left edge, is a triangle too.
      const heads = corners.filter((numbers) => numbers?.length === 6 && numbers[0] > 100).map(([baseX, baseY, x, y]) => ({ x, y, isDown: y - baseY === 16, isRight: x - baseX === 16 }));
      const facts = ['In flight', 'nothing yet', 'ch_1', 'Reported: completed', '2 charges'].filter((part) => text.includes(part)).join();
      return { facts, down: heads.find(({ isDown }) => isDown)?.y, right: heads.find(({ isRight }) => isRight)?.x };
    });
  });
  const changes = (values) => values.filter((value, n) => value !== values[n - 1]);
  const rises = (values) => values.every((value, n) => n === 0 || value > values[n - 1]);
  const end = 'In flight,ch_1,Reported: completed,2 charges';
  const frames = await sample();
  const story = [end, 'In flight,nothing yet', 'In flight,nothing yet,ch_1', 'In flight,ch_1,Reported: completed', end];
  same('it starts on the whole run, then plays it', changes(frames.map(({ facts }) => facts)).join('; '), story.join('; '));
  const playing = frames.filter(({ facts }) => facts !== end);
  const descent = changes(playing.map(({ down }) => down).filter(Boolean));
  check('the delayed request creeps down', descent.length > 8 && rises(descent), descent);
  const growth = changes(playing.filter(({ facts }) => !facts.includes('ch_1')).map(({ right }) => right).filter(Boolean)).slice(0, 5);
  check('the first arrow grows', growth.length === 5 && rises(growth), growth);
  await page.emulateMedia({ reducedMotion: 'reduce' });
  await page.reload();
  same('with reduced motion', (await sample()).map(({ facts }) => facts).join('; '), end);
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
      const wide = svg.viewBox.baseVal.x + svg.viewBox.baseVal.width;
      const texts = [...svg.querySelectorAll('text')];
      // Each text segment is as wide as its cells, whatever the font.
      const off = texts.filter((text) => text.hasAttribute('textLength') && Math.abs(text.getBBox().width - text.textLength.baseVal.value) > 4);
      return { name: svg.tagName, texts: texts.length, off: off.length, beyond: texts.filter((text) => text.getBBox().x + text.getBBox().width > wide + 2).length };
    });
    same(`${screen} is a picture`, found.name, 'svg');
    check(`${screen} has text`, found.texts > 10, found);
    same(`${screen} keeps to its cells`, found.off + found.beyond, 0);
    const fill = () => page.evaluate(() => getComputedStyle(document.querySelector('rect')).fill);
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
