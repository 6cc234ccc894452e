// The text that a link to a lesson shows while the module downloads.

import assert from 'node:assert/strict';
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { test } from 'node:test';
import { readPreview } from '../src/preview.js';

const COURSE = new URL('../../../lessons/course/', import.meta.url);
const WORDS = `# Title
Summary.

## step.kill: Crash
[Broker {leader}](broker:{leader}) leads.

It crashes.
- option: right | The answer

## step.kill.after: The answer
The answer.`;

test('a preview has only the opening of a step', () => {
  const lesson = { title: 'Title', summary: 'Summary.' };
  for (const step of [null, 'kill']) {
    const expected = { ...lesson, heading: 'Crash', paragraphs: ['Broker … leads.', 'It crashes.'] };
    assert.deepEqual(readPreview(WORDS.replaceAll('\n', '\r\n'), step), expected);
  }
  for (const step of ['kill.after', 'unknown']) assert.deepEqual(readPreview(WORDS, step), { ...lesson, heading: '', paragraphs: [] });
});

test('every step of the course has a preview without links or placeholders', () => {
  for (const lesson of readdirSync(COURSE).filter((name) => existsSync(new URL(`${name}/en.md`, COURSE)))) {
    const words = readFileSync(new URL(`${lesson}/en.md`, COURSE), 'utf8');
    const definition = readFileSync(new URL(`${lesson}/lesson.toml`, COURSE), 'utf8');
    const steps = Array.from(definition.matchAll(/^\[\[step\]\]\s+name = "(.*)"/gm), ([, name]) => name);
    assert.deepEqual(readPreview(words, null), readPreview(words, steps[0]), lesson);

    for (const step of steps) {
      const preview = readPreview(words, step);
      assert.ok(preview.title && preview.heading, `${lesson}/${step}`);
      assert.doesNotMatch(Object.values(preview).join(), /[{}]|\]\(| \| /);
    }
  }
});
