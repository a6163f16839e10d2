// Gemini CLI places one order through its shell, and its session is then resumed. A script plays the model.
//
// Usage: gemini.mjs OUT. Needs `gemini` from @google/gemini-cli 0.72.0 on the PATH. Speaks to 127.0.0.1 only.
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { globSync, mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

// One server is both the shop and the model, which asks for the order until it has seen a result.
const server = createServer(async (request, response) => {
  const body = (await request.toArray()).join('');
  if (request.url === '/orders') {
    response.end('{"id":"ord_1"}');
    return;
  }
  const order = { name: 'run_shell_command', args: { command: `curl -sS -d item=tea ${url}/orders` } };
  const part = body.includes('ord_1') ? { text: 'The tea is ordered.' } : { functionCall: order };
  const candidate = { content: { role: 'model', parts: [part] }, finishReason: 'STOP' };
  response.setHeader('content-type', 'text/event-stream');
  response.end(`data: ${JSON.stringify({ candidates: [candidate] })}\n\n`);
}).listen(0, '127.0.0.1');
await once(server, 'listening');
const url = `http://127.0.0.1:${server.address().port}`;

using home = mkdtempDisposableSync(join(tmpdir(), 'gemini-'));
const project = join(home.path, 'shop');
mkdirSync(project);
mkdirSync(join(home.path, '.gemini'));
const settings = {
  general: { enableAutoUpdate: false, enableAutoUpdateNotification: false },
  privacy: { usageStatisticsEnabled: false },
  security: { auth: { selectedType: 'gemini-api-key' }, folderTrust: { enabled: false } },
  tools: { useRipgrep: false },
};
writeFileSync(join(home.path, '.gemini', 'settings.json'), JSON.stringify(settings));

const env = { PATH: process.env.PATH, HOME: home.path, GEMINI_API_KEY: 'none', GOOGLE_GEMINI_BASE_URL: url };
for (const prompt of [['--prompt', 'Order tea.'], ['--resume', 'latest', '--prompt', 'Is it ordered?']]) {
  const run = promisify(execFile)('gemini', ['--model', 'gemini-2.5-flash', '--yolo', ...prompt], { cwd: project, env });
  run.child.stdin.end();
  await run;
}
server.close();

const sessions = globSync(join(home.path, '.gemini/tmp/*/chats/*.jsonl')).map(file => readFileSync(file, 'utf8'));
writeFileSync(process.argv[2], sessions.find(session => session.includes('ord_1')).replaceAll(home.path, '/home/ann'));
