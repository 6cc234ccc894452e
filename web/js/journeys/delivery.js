// The journeys that test how the page's files reach a browser: the first visit, a deploy, and offline use.

import assert from 'node:assert/strict';
import { waitFor } from './wait.js';

/** @typedef {import('./main.js').Journey} Journey */

const TITLE = '.ls-place h1';

/**
 * Waits until the service worker has cached a whole release whose document contains `text`.
 * @param {import('./page.js').Page} page
 */
async function untilCached(page, text = '') {
  await page.until(`navigator.serviceWorker.controller?.state === 'activated'`);
  await page.until(`caches.match('./').then(async (cached) => (await cached.text()).includes('${text}'))`);
}

/** @type {Journey} */
export async function previewWhileLoading(page, host) {
  const release = host.holdModule();
  await page.open(`${host.url}#lesson=acks&step=kill`);
  await page.shows('h1', /^acks and min.insync.replicas$/);
  await page.shows('.ui-preview', /The leader crashes too soon.*Only the leader has them.*wake up\.$/);
  await page.screenshot('preview');

  release();
  await page.shows('.dr-opening', /The leader crashes too soon/);
  assert.equal(await page.evaluate(`document.querySelector('.ui-preview')`), null);
}

/** @type {Journey} */
export async function offlineAfterOneDownload(page, host) {
  await page.open(`${host.url}#course`);
  await untilCached(page);
  assert.equal(host.moduleDownloads, 1);

  host.stop();
  // WebDriver's own reload bypasses the service worker in Firefox.
  await page.evaluate('void (window.isStale = true, setTimeout(() => location.reload()))');
  await page.until(`!window.isStale && document.querySelector('main').textContent.includes('Core path')`);
  await page.follow('lesson=keys');
  await page.shows(TITLE, /Partitions, keys and ordering/);
}

/** @type {Journey} */
export async function deployWithTwoTabs(page, host) {
  await page.open(`${host.url}#course`);
  await untilCached(page);

  host.moduleDownloads = 0;
  for (const changed of [/^lesson-keys-|\.wasm$/, /^lesson-keys-/]) {
    const hash = host.deploy(changed);
    await page.inNewTab(async () => {
      await page.open(`${host.url}#course`);
      await page.shows('main', /Core path/);
      await untilCached(page, hash);
    });
  }

  // Without the new file, the tab can open the lesson only from the cache.
  for (const name of host.files.keys()) if (name.startsWith('lesson-keys-')) host.files.delete(name);
  await page.follow('lesson=keys');
  await page.shows(TITLE, /Partitions, keys and ordering/);
  assert.equal(host.moduleDownloads, 1);

  // Each load evicts, but the browser may still list a tab that has just been closed.
  await waitFor('the eviction of the earlier releases', async () => {
    await page.open(`${host.url}#course`);
    await page.shows('main', /Core path/);
    return page.evaluate(`caches.open('kafka-lab-page /lab/').then((cache) => cache.keys())
      .then((files) => files.filter(({ url }) => /lesson-keys-|wasm$/.test(url)).length === 2)`);
  });
}

/** @type {Journey} */
export async function deployWithoutServiceWorker(page, host) {
  host.files.delete('sw.js');
  await page.open(`${host.url}#course`);
  await page.shows('main', /Core path/);

  host.deploy(/^lesson-keys-|^challenge-/);
  await page.follow('lesson=keys');
  await page.shows(TITLE, /Partitions, keys and ordering/);
  await page.follow('challenge=first-producer');
  await page.shows('.cm-content', /kafkajs/);
}
