// The journeys through the page's main features.

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { waitFor } from './wait.js';

/** @typedef {import('./main.js').Journey} Journey */

const RIGHT_PROGRAM = new URL('../../../xtask/challenges/first-producer/right-await-batches.js', import.meta.url);
const THROWING_PROGRAM = `async function main() {
  throw new RangeError(['no', 'orders'].join(' '));
}
main().catch((error) => { console.error(error); process.exit(1); });`;

/** @type {Journey} */
export async function homeFailover(page, host) {
  await page.open(host.url);
  await page.press('Kill the leader');
  await page.shows('.hm-steps', /took over.*No acknowledged record was lost/);
  await page.screenshot('home');
}

/** @type {Journey} */
export async function lesson(page, host) {
  await page.open(`${host.url}#lesson=acks&step=kill`);
  await page.press('', '.dr-options label');
  await page.press('Lock in');
  await speedUp(page);
  await page.press('Crash the leader');
  await page.shows('.dr-after', /An acknowledged record can be lost/);
  await page.screenshot('lesson');

  await page.press('Next', '.ls-action > .is-primary');
  await page.shows('.dr-opening', /can mean one/);

  await page.follow('#lesson=first-record&step=read');
  await page.shows('.dr-opening .word', /broker/);
  assert.equal(await page.evaluate(`getComputedStyle(document.querySelector('.word')).textDecorationLine`), 'underline');
}

/** @type {Journey} */
export async function wholeLesson(page, host) {
  const primary = '.ls-action > .is-primary';
  const next = () => page.press('Next', primary);
  await page.open(`${host.url}#lesson=lost-answer`);
  await speedUp(page);

  for (const step of [1, 2]) {
    await page.shows('[aria-label=Lessons] span', new RegExp(`^Step ${step} `));
    await page.press('', '.dr-options label');
    await page.press('Lock in');
    await page.press('', `.dr-press, ${primary}`);
    await next();
  }

  await page.press('Send both records');
  await next();

  await page.press('Run try 1');
  await page.shows('.dr-status', /Not yet/);
  await page.evaluate(`document.querySelector('.dr-knob :checked').dispatchEvent(new Event('change', { bubbles: true }))`);
  await page.press('Hint');
  await page.press('Set it for me');
  await page.shows('.dr-status', /Target met/);
  await next();

  for (const step of [5, 6]) {
    await page.shows('[aria-label=Lessons] span', new RegExp(`^Step ${step} `));
    await page.press('', 'form[aria-label=Question] label');
    await page.press('Lock in');
    await next();
  }

  await page.shows('[aria-label=Lesson]', /Lesson complete/);
  await page.follow('#course');
  await page.shows('.co-head', /1 of 20 lessons/);
}

/** @type {Journey} */
export async function sandboxQuizAndShare(page, host) {
  const isDown = `lab.view().nodes.find(({ id }) => id === 1).process === 'down'`;
  await page.open(`${host.url}#sandbox`);
  await page.press('Kill broker 1');
  await page.until(isDown);
  await page.until('document.documentElement.scrollHeight <= innerHeight');

  await page.press('Quiz me');
  await page.press('', '.qz-panel form label');
  await page.screenshot('quiz');
  await page.press('Lock in');
  await skipToResult(page, '.qz-screen', /of 1 correct/);
  await page.screenshot('quiz-result');
  await page.press('Back to the Sandbox');

  await page.press('Share');
  await page.open(await page.shows('.dialog code', /^http.*#s=/));
  await page.until(isDown);
}

/** @type {Journey} */
export async function interviewQuestion(page, host) {
  await page.open(`${host.url}#question=kill-the-leader/changes`);
  await page.press('', 'form label:has([type=checkbox])');
  await page.press('Lock in');
  await skipToResult(page, 'form .qz-verdict', /^(Correct|Not quite)/);
}

/** @type {Journey} */
export async function interviewReport(page, host) {
  await page.open(`${host.url}#interview`);
  await page.press('Begin');
  await page.press('Skip question');
  await page.press('End interview');
  await page.press('Try it again', 'a');
  await page.press('Back to your review');
  await page.press('Practise this topic (5 questions)');
  await page.shows('.iv-place', /^Question 1 of 5/);
}

/** @type {Journey} */
export async function challengeSolved(page, host) {
  await runProgram(page, host, readFileSync(RIGHT_PROGRAM, 'utf8'));
  await page.shows('.ch-status', /rounds passed/);
}

/** @type {Journey} */
export async function challengeThatThrows(page, host) {
  await runProgram(page, host, THROWING_PROGRAM);
  await page.shows('.ch-status', /Line 2 threw RangeError: no orders/);
  const output = await page.shows('.vd-output pre', /RangeError: no orders/);
  assert.doesNotMatch(output, /blob:/);
  await page.screenshot('challenge');

  // WebKit has no position for an error that the runtime creates.
  await runProgram(page, host, `require('node:' + 'http');`);
  await page.shows('.ch-status', /(It|Line 1) threw Error: The module 'node:http'/);
}

/** @type {Journey} */
export async function embeddedView(page, host) {
  const release = host.holdModule();
  await page.open(`${host.url}embed.html#lesson=acks&step=zero`);
  await page.press('Start');
  await page.shows('.ui-preview', /How long should a producer wait/);
  await page.screenshot('embed');

  release();
  await speedUp(page);
  await page.shows('.em-stage', /Acked after 3 copies/);
}

/** @type {Journey} */
export async function projectLinks(page, host) {
  await page.open(host.url);
  await page.shows('.hm-real', /Kafka clients\.$/);

  await page.evaluate(`document.head.insertAdjacentHTML('beforeend', '<template id="project-links"><a href="#">Downloads</a></template>')`);
  await page.follow('challenge=worker-pool');
  await page.shows('.ch-commands a', /^Downloads$/);
}

/** @type {Journey} */
export async function realCluster(page, _host, binary) {
  const args = ['dev', '--port', '0', '--http', '127.0.0.1:0', '--topic', 'parcels:1'];
  const cluster = spawn(binary, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  const ended = once(cluster, 'exit');
  process.once('exit', () => cluster.kill());
  let output = '';
  for (const stream of [cluster.stdout, cluster.stderr]) stream.on('data', (chunk) => (output += chunk));

  try {
    const [, bootstrap] = await waitFor('the cluster', () => output.match(/bootstrap=(\S+)\s/));
    const [url] = await waitFor("the cluster's page", () => output.match(/http:\/\/127\.0\.0\.1:\d+\//));
    execFileSync(binary, ['produce', 'parcels', '--bootstrap', bootstrap], { input: 'first parcel\n', stdio: 'pipe' });

    await page.open(`${url}#topic=parcels`);
    await page.shows('table[aria-label=Records]', /first parcel/);
    await page.follow('live');
    await page.shows('#cluster', /parcels/);
    await page.screenshot('live');
  } finally {
    cluster.kill();
    await ended;
  }
}

/**
 * @param {import('./page.js').Page} page
 * @param {import('./host.js').Host} host
 * @param {string} code
 */
async function runProgram(page, host, code) {
  await page.open(`${host.url}#course`);
  await page.shows('main', /Core path/);
  await page.evaluate(`localStorage.setItem('kafka-lab.code first-producer', ${JSON.stringify(code)})`);
  await page.follow('challenge=first-producer');
  await page.shows('.cm-content', /./);
  await page.press('Run');
}

/**
 * Waits for the result of a question. Only some results are played first, so the button that skips them is optional.
 * @param {import('./page.js').Page} page
 * @param {string} selector
 * @param {RegExp} pattern
 */
function skipToResult(page, selector, pattern) {
  const skip = `Array.from(document.querySelectorAll('button:not(.skip)')).find((button) => button.textContent.includes('Skip to'))?.click()`;
  return page.until(`(${skip}, ${pattern}.test(document.querySelector('${selector}').textContent))`);
}

/** @param {import('./page.js').Page} page */
function speedUp(page) {
  const menu = `document.querySelector('select[aria-label=Speed]')`;
  return page.until(`Object.assign(${menu}, { value: '16' }).dispatchEvent(new Event('change', { bubbles: true }))`);
}
