// A speaker's own lesson, with text and code pages whose content must stay text.
import { write } from './browser.mjs';

export const TITLE = '<img src=x> & Co';
export const SENTENCE = 'Not <b>bold</b>, but `code`.';
export const LINK = 'https://example.com/talk?a=1&b="2"';
export const NOT_A_WEB_LINK = 'docs/<i>fix</i>.md';
export const CODE = ['// </script><!-- a comment', 'for (let n = 0; n < 3; n++) {', '    await send<Order>(args, key);', '', '}'];

/** @type {() => string} Returns the path of the lesson file. */
export function ownLesson() {
  const beats = [
    { screen: 'text', title: TITLE, say: [SENTENCE] },
    { run: { strategy: 'naive-retry', fault: 'lost-ack' }, at: 'start', say: ['A run.'] },
    { screen: 'code', code: { title: 'retry.ts', language: 'TypeScript', lines: CODE, highlight: [3] }, say: ['My code.'] },
    { screen: 'text', link: NOT_A_WEB_LINK },
    { screen: 'text', title: 'Thank you', link: LINK },
  ];
  return lessonFile('own-lesson.json', beats);
}

/** @type {() => string} Returns the path of a lesson whose two pages are the same summary. */
export function twoSummaries() {
  const summary = { run: { strategy: 'naive-retry', fault: 'none' }, at: 'end', screen: 'summary', say: ['All runs.'] };
  return lessonFile('two-summaries.json', [summary, summary]);
}

/** @type {(ask: string, slides?: number) => string} Returns the path of a lesson with one question, after that many slides. */
export const oneQuestion = (ask, slides = 1) => questions([ask], slides);

/** @type {(asks: string[], slides?: number) => string} Like `oneQuestion`, with several questions. */
export function questions(asks, slides = 1) {
  const options = [{ text: 'One', why: 'No.' }, { text: 'Two', right: true, why: 'Yes.' }];
  const beats = asks.map((ask) => ({ run: { strategy: 'naive-retry', fault: 'lost-ack' }, at: 'start', question: { ask, options, reveal: { say: 'Two.' } } }));
  return lessonFile('questions.json', [...Array(slides).fill({ screen: 'text', title: 'Hello' }), ...beats]);
}

/** @type {(noun: string) => string} Returns the path of a lesson whose only page is a summary about this noun. */
export function summaryAbout(noun) {
  const task = { id: 'rx-1', tool: 'dispense', args: { patient: 'P-1' }, effect: { noun, plural: `${noun}s`, verb: 'makes', done: 'made' } };
  return lessonFile('own-summary.json', [{ run: { task, strategy: 'naive-retry', fault: 'none' }, at: 'end', screen: 'summary', say: ['All runs.'] }]);
}

/** @type {(name: string, beats: object[]) => string} */
function lessonFile(name, beats) {
  return write(name, JSON.stringify({ title: 'My talk', about: 'A test.', chapters: [{ title: 'One', beats }] })).file;
}
