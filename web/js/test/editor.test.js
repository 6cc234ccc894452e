// The editor's knowledge of KafkaJS: its tables, notes and completions.

import assert from 'node:assert/strict';
import { readFileSync, readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { test } from 'node:test';
import { javascriptLanguage } from '@codemirror/lang-javascript';
import { parse } from 'acorn';
import { full } from 'acorn-walk';
import library from 'kafkajs';
import { FOREIGN_METHODS, MEMBERS, OPTIONS } from '../src/editor/api.js';
import { namesAt } from '../src/editor/completion.js';
import { notes, syntaxError } from '../src/editor/notes.js';
import { Program } from '../src/editor/program.js';

const require = createRequire(import.meta.url);
const SETUP = `const { Kafka } = require('kafkajs');
const client = new Kafka({ brokers: [] });
const writer = client.producer();
const reader = client.consumer({ groupId: 'g' });
`;

/** @type {(code: string) => Program} */
const read = (code) => new Program(javascriptLanguage.parser.parse(code), code);
/** @type {(names: object) => string[]} */
const keys = (names) => Object.keys(names).sort();

/**
 * Returns the property names of every destructuring pattern in a file of KafkaJS, each as one sorted string.
 * @param {string} file
 */
function patterns(file) {
  /** @type {string[]} */
  const found = [];
  full(parse(readFileSync(require.resolve(`kafkajs/src/${file}`), 'utf8'), { ecmaVersion: 'latest' }), (node) => {
    if (node.type !== 'ObjectPattern') return;
    found.push(node.properties.map((it) => (it.type === 'Property' && it.key.type === 'Identifier' ? it.key.name : '')).sort().join());
  });
  return found;
}

test('the options are those that KafkaJS reads', () => {
  for (const [file, places] of Object.entries({
    'index.js': ['new Kafka()', 'producer()', 'consumer()', 'admin()'],
    'producer/messageProducer.js': ['send()', 'sendBatch()', 'topicMessages'],
    'producer/index.js': ['sendOffsets()'],
    'consumer/index.js': ['subscribe()', 'run()', 'seek()', 'commitOffsets()'],
  })) {
    const found = patterns(file);
    for (const place of places) assert.ok(found.includes(keys(OPTIONS[place]).join()), place);
  }
  assert.deepEqual(keys(OPTIONS.retry), keys({ ...require('kafkajs/src/retry/defaults.js'), restartOnFailure: true }));
});

test('the members are those that KafkaJS has', () => {
  const kafka = new library.Kafka({ brokers: [], logLevel: library.logLevel.NOTHING });
  const consumer = kafka.consumer({ groupId: 'g' });
  const { Partitioners, CompressionTypes, logLevel } = library;
  const objects = { producer: kafka.producer(), consumer, admin: kafka.admin(), 'consumer.events': consumer.events };
  for (const [kind, object] of Object.entries({ ...objects, Partitioners, CompressionTypes, logLevel })) {
    assert.deepEqual(keys(MEMBERS[kind]), keys(object), kind);
    for (const method of keys(FOREIGN_METHODS[kind] ?? {})) assert.ok(!(method in object), method);
  }
});

test("KafkaJS encodes acks: 'all' as 0, and still expects a response", async () => {
  const request = require('kafkajs/src/protocol/requests/produce/v7/request.js')({ acks: 'all', timeout: 1, topicData: [] });
  assert.equal((await request.encode()).buffer.readInt16BE(2), 0);
  assert.ok(request.expectResponse());
});

test('a note marks the mistake, and says what to write', () => {
  for (const [code, marked, advice] of [
    ["writer.send({ topic: 't', acks: 'all', messages: [] })", "'all'", 'Write `acks: -1`'],
    ["const acks = '0'; writer.send({ acks })", 'acks', 'Write `acks: 0`'],
    ['writer.send({ acks: 2 })', '2', 'Write `acks: -1`'],
    ["writer.send({ compression: 'gzip' })", "'gzip'", 'CompressionTypes.GZIP'],
    ['writer.send({ messages: [{ vaule: 1, key: 1 }] })', 'vaule', 'value'],
    ["client.producer({ 'enable.idempotence': true })", "'enable.idempotence'", 'Write `idempotent: true`'],
    ['client.producer({ enableIdempotence: true })', 'enableIdempotence', 'Write `idempotent: true`'],
    ['client.producer({ acks: -1 })', 'acks', 'in `send()`'],
    ['const shared = { idempotant: true }; client.producer({ ...shared })', 'idempotant', 'Did you mean `idempotent`?'],
    ['client.producer({ retry: { retrys: 9 } })', 'retrys', 'Did you mean `retries`?'],
    ['client.producer({ constructor: 1 })', 'constructor', 'Its options are'],
    ["client.consumer({ 'session.timeout.ms': 1 })", "'session.timeout.ms'", 'Write `sessionTimeout`.'],
    ['client.consumer({ fromBeginning: true })', 'fromBeginning', 'in `subscribe()`'],
    ['client.consumer({ kafkaJS: {} })', 'kafkaJS', 'Confluent'],
    ["reader.run({ autoCommit: 'false' })", "'false'", 'as true'],
    ['reader.run({ async eachMessage() {}, eachBatch() {} })', 'eachBatch', 'Keep one'],
    ['new Kafka({ brokers: process.env.KAFKA_BOOTSTRAP_SERVERS })', 'process.env.KAFKA_BOOTSTRAP_SERVERS', "split(',')"],
    ['const tx = await writer.transaction(); tx.sendOffsets({ groupId: 1 })', 'groupId', 'consumerGroupId'],
    ['await writer.flush()', 'flush', 'Await the promise'],
    ['reader.disconect()', 'disconect', 'Did you mean `disconnect`?'],
    ['const { env } = process; process.env.KAFKA_BROKERS', 'KAFKA_BROKERS', 'KAFKA_BOOTSTRAP_SERVERS'],
    ['reader.run({ eachMessage: ({ message }) => mesage.value })', 'mesage', 'Did you mean `message`?'],
  ]) {
    const program = read(SETUP + code);
    const found = notes(program);
    assert.deepEqual(found.map(({ from, to }) => program.code.slice(from, to)), [marked], code);
    assert.ok(found[0].message.includes(advice), found[0].message);
  }
});

test('correct programs get no notes', () => {
  const programs = [
    'const consumer = new Map(); consumer.get(1); const job = { run() {} }; job.run({ acks: "all" });',
    'let a = b, b = a; a.send({ x: 1 }); typeof window; outer: for (const [c, { d = 1, e: f, ...g }] of []) c(d, f, g);',
    'import h, { Kafka as K } from "kafkajs"; class I { j(k, ...l) { try { h(K, k, l, I) } catch (m) { m } } }',
  ];
  for (const path of ['../../../lessons/challenges/', '../../../xtask/challenges/']) {
    const directory = new URL(path, import.meta.url);
    const files = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((file) => /^[\w-]+\/(main|right-.*)\.js$/.test(file));
    assert.ok(files.length > 0, path);
    // This challenge has no editor, and more variables in its environment.
    for (const file of files) if (!file.startsWith('schema-change')) programs.push(readFileSync(new URL(file, directory), 'utf8'));
  }
  for (const code of programs) assert.deepEqual([syntaxError(read(code)), notes(read(code))], [null, []], code);
});

test('a syntax error is marked where the parser stopped', () => {
  for (const [code, marked, message] of [
    ['ship(String(value);\nnext();', ';', 'Unexpected token. Is a `)` missing?'],
    ['function main() {\n  run();\n\n', ';', 'Unexpected token. Is a `}` missing?'],
    ['let name; let name;', 'name', "Identifier 'name' has already been declared."],
  ]) {
    const error = syntaxError(read(code));
    assert.deepEqual([code.slice(error?.from, error?.to), error?.message], [marked, message]);
  }
});

test('completion offers the names that fit at the cursor', () => {
  for (const [code, offered, omitted] of [
    ['writer.|', 'sendBatch', 'subscribe'],
    ['await reader.com|', 'commitOffsets', 'send'],
    ['client.producer({ id| })', 'idempotent', 'acks'],
    ["writer.send({ topic: 't', | })", 'acks', 'topic'],
    ['writer.send({ messages: [{ k| }] })', 'key', 'acks'],
    ['reader.run({ eachMessage: async ({ m| }) => {} })', 'message', 'batch'],
    ['reader.run({ eachMessage: async ({ message }) => message.v| })', 'value', 'send'],
    ['reader.run({ eachBatch: async ({ batch, r| }) })', 'resolveOffset', 'message'],
    ['const env = process.env; env.K|', 'KAFKA_LAB_EFFECT_URL', 'exit'],
    ["const { P| } = require('kafkajs');", 'Partitioners', 'send'],
  ]) {
    const text = SETUP + code;
    const names = keys(namesAt(read(text.replace('|', '')), text.indexOf('|')) ?? {});
    assert.ok(names.includes(offered) && !names.includes(omitted), `${code}: ${names}`);
  }
  for (const code of ['writer.send({ topic: | })', "writer.send({ topic: 'a|' })", '// writer.|']) {
    const text = SETUP + code;
    assert.equal(namesAt(read(text.replace('|', '')), text.indexOf('|')), null, code);
  }
});
