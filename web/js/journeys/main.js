// Runs the main journeys through the page in one browser: node main.js BINARY BROWSER [JOURNEY]...
// JOURNEY_PAGE names another directory than target/page, and JOURNEY_TIMEOUT_MS sets how long a journey waits.

import * as delivery from './delivery.js';
import { startSession } from './driver.js';
import * as features from './features.js';
import { Host } from './host.js';
import { Page } from './page.js';

/** @typedef {(page: Page, host: Host, binary: string) => Promise<void>} Journey */

/** @type {Record<string, Journey>} */
const JOURNEYS = { ...delivery, ...features };

const [binary, browser, ...named] = process.argv.slice(2);
// The `browser` stage tests the features in Chromium.
const usual = Object.keys(browser === 'chromium' ? delivery : JOURNEYS);
// The `trunk` stage names this one.
const names = named.length > 0 ? named : usual.filter((name) => name !== 'wholeLesson');
const unknown = names.find((name) => !(name in JOURNEYS));
if (unknown) throw new Error(`Unknown journey ${unknown}. Choose from ${Object.keys(JOURNEYS).join(', ')}.`);

// A signal would otherwise skip the `exit` listeners, which stop the browser and the cluster.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => process.exit(1));

const { version, send } = await startSession(browser);
const page = new Page(browser, send);
await send('POST', '/window/rect', { width: 1366, height: 860 });

for (const name of names) {
  const started = Date.now();
  const host = new Host();
  await host.start();
  // Only the delivery journeys need the service worker, which downloads every file.
  if (name in features) host.files.delete('sw.js');

  try {
    await JOURNEYS[name](page, host, binary);
    console.log(`${browser} ${version}: ${name} passed in ${Math.round((Date.now() - started) / 1000)} s`);
  } catch (error) {
    console.error(`${browser} ${version}: ${name} FAILED`, error);
    process.exitCode = 1;
    await page.screenshot(`${name}-failed`);
  }
  host.stop();
}

await send('DELETE', '');
process.exit();
