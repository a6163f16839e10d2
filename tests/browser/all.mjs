// Runs every check, or those named as arguments, and says how many passed. See .ci/browser.
import { launch, results, close } from './browser.mjs';
import { runPages } from './runs.mjs';
import { matrixPage } from './matrix.mjs';
import { lessonPage } from './lesson.mjs';
import { pictures, diagrams } from './still.mjs';
import { room } from './room.mjs';
import { seats } from './seats.mjs';
import { handout } from './handout.mjs';
import { correction, freshStart, nextWorkshop, restart, workshop } from './workshop.mjs';
import { slowNetwork } from './network.mjs';
import { firefoxTour, webkitTour } from './tour.mjs';

const CHECKS = [runPages, matrixPage, lessonPage, pictures, diagrams, room, seats, handout, workshop, restart, freshStart, nextWorkshop, correction, slowNetwork, firefoxTour, webkitTour];
const names = process.argv.slice(2);

await launch();
for (const check of CHECKS.filter(({ name }) => names.length === 0 || names.includes(name))) {
  const began = Date.now();
  try {
    await check();
  } catch (error) {
    results.fail(check.name, error.stack ?? String(error));
  }
  console.log(`${check.name}: ${((Date.now() - began) / 1000).toFixed(1)} s`);
}
await close();
console.log(`${results.passed} passed, ${results.failed} failed`);
process.exit(results.failed === 0 && results.passed > 0 ? 0 : 1);
