// Checks that the page's module and the native binary compute the same results: node hashes.js BINARY INPUT...
// An input is a session's link, or the path of a node's recording. JOURNEY_PAGE names another directory than target/page.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { startSession } from './driver.js';
import { Host } from './host.js';
import { Page } from './page.js';

/**
 * Replays `input` natively and in `page`, and throws unless the results agree.
 * @param {Page} page
 * @param {string} binary
 * @param {string} input
 * @returns {Promise<string>} Their hash.
 */
async function compare(page, binary, input) {
  const native = JSON.parse(execFileSync(binary, ['replay', input, '--json'], { encoding: 'utf8' }));

  if (existsSync(input)) {
    // The replay compares the hash after each input, and `why` describes the first difference.
    const { hash, inputs, why } = await page.evaluate(`lab.replay('${readFileSync(input, 'base64')}')`);
    assert.deepEqual({ hash, inputs, why }, { hash: native.hash, inputs: native.inputs, why: null });
  } else {
    const { hash, frames, violations } = await page.evaluate(`lab.bench(${JSON.stringify({ session: input })})`);
    assert.deepEqual({ hash, frames, violations }, { hash: native.hash, frames: native.frames, violations: [] });
  }
  return native.hash;
}

const [binary, ...inputs] = process.argv.slice(2);
assert(inputs.length > 0, 'Give the binary, and at least one link or recording.');

// A signal would otherwise skip the `exit` listener, which stops the browser.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => process.exit(1));

const host = new Host();
await host.start();
// The service worker would download every file.
host.files.delete('sw.js');

const { send } = await startSession('chromium');
const page = new Page('chromium', send);
await page.open(`${host.url}#scenario=one-broker,quiet`);
await page.until('Boolean(window.lab)');

for (const input of inputs) {
  try {
    console.log(`${await compare(page, binary, input)} natively and in WASM: ${input}`);
  } catch (error) {
    console.error(`FAILED: ${input}`, error);
    process.exitCode = 1;
  }
}

await send('DELETE', '');
process.exit();
