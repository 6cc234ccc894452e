// The journeys that test how the page's files reach a browser: the first visit, a deploy, offline use, and an export.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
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
export async function missingCatalog(page, host) {
  host.files.set('index.html', Buffer.from(String(host.files.get('index.html')).replace('id="catalog"', '')));
  host.files.delete('sw.js');

  await page.open(`${host.url}#course`);
  await page.shows('#page > [role=alert]', /built without its catalog/);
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

/** @type {Journey} */
export async function exportedCourse(page, host, binary) {
  const root = mkdtempSync(join(tmpdir(), 'course-'));
  const lessons = ['9-first', '10-second'];
  for (const name of lessons) {
    execFileSync(binary, ['lesson', 'new', `team/${name}`], { cwd: root });
    appendFileSync(join(root, 'team', name, 'en.md'), `\n- In ${name}\n- ![A dot](dot.svg)\n`);
    writeFileSync(join(root, 'team', name, 'dot.svg'), '<svg xmlns="http://www.w3.org/2000/svg" width="7" height="7"/>');
  }
  execFileSync(binary, ['lesson', 'export', 'team', '--out', 'site'], { cwd: root });
  for (const name of readdirSync(join(root, 'site'))) {
    for (const path of ['ours', 'theirs']) host.files.set(`${path}/${name}`, readFileSync(join(root, 'site', name)));
  }
  rmSync(root, { recursive: true });

  await page.open(`${host.url}ours/`);
  await page.press('Start', '.co-resume a');
  for (const name of lessons) {
    await page.press('Send two orders');
    await page.shows('.dr-after', /caught up/);
    await page.press('Next', '.ls-action > .is-primary');
    await page.shows('.ls-takeaway li', new RegExp(name));
    await page.until(`document.querySelector('.ls-takeaway img').naturalWidth === 7`);
    await page.press('', '.ls-action > .is-primary');
  }

  for (const [path, done] of [['ours', 2], ['theirs', 0]]) {
    await page.open(`${host.url}${path}/`);
    await page.shows('.co-head', new RegExp(`team${done} of 2 lessons`));
  }
  await page.open(`${host.url}ours/embed.html#lesson=10-second&step=send`);
  await page.press('Start');
  await page.shows('.em-text', /A consumer follows the log/);
}
