// The worker's subset of Node.js, through the messages of the grader.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { EFFECT_URL, start } from './support.js';

test('callbacks, input and output match Node.js', async (t) => {
  const code = `
    const lines = require('node:readline').createInterface({ input: process.stdin });
    process.on('exit', (code) => console.log('exit', code, new Map([[1, Buffer.from('é')]])));
    setTimeout(() => console.log('never'), 1e6).unref();
    (async () => {
      for await (const line of lines) console.log('%j', line);
      await require('timers/promises').setTimeout(1);
      setImmediate(() => console.log('immediate'));
      clearTimeout(setTimeout(() => console.log('cleared')));
      process.exitCode = 4;
    })();
    Promise.resolve().then(() => console.log('promise'));
    process.nextTick(console.log, 'tick');`;
  const stdin = 'a 1\r\n\nb 2';
  const program = await (await start(t, code, { stdin })).advance();
  const node = spawnSync(process.execPath, ['-e', code], { input: stdin, encoding: 'utf8' });
  assert.deepEqual([program.text, program.exitCode], [node.stdout, node.status]);
});

test('loops of timers and immediates advance simulated time', async (t) => {
  const program = await start(t, `
    import { setTimeout as sleep, setImmediate } from 'node:timers/promises';
    await sleep(60_000);
    while (performance.now() < 60_010) await sleep(0);
    while (performance.now() < 60_020) await setImmediate();
    console.log(new Date(), process.hrtime());`);
  await program.advance();
  assert.deepEqual([program.text, program.exitCode], ['2026-01-01T00:01:00.020Z [ 60, 20000000 ]\n', 0]);
});

test('random values depend on the seed and the run', async (t) => {
  const code = 'console.log(Math.random(), crypto.randomUUID())';
  const runs = await Promise.all([{}, {}, { seed: 2 }, { run: 2 }].map((options) => start(t, code, options)));
  assert.equal(runs[0].text, runs[1].text);
  assert.equal(new Set(runs.map(({ text }) => text)).size, 3);
});

test('an error exits with 1 and names its line', async (t) => {
  for (const [line, message] of [
    ['let = = 1', 'SyntaxError'],
    ['setTimeout(() => null.value, 5)', 'TypeError'],
    ['Promise.reject(new RangeError("late"))', 'RangeError: late'],
    ['import http from "node:http"', "'node:http' is outside the browser's subset.*kafka-lab challenge run"],
    ['require("fs").writeFileSync("a", "")', 'fs.writeFileSync is outside'],
    ['new (require("kafkajs").Kafka)({ brokers: [], ssl: true })', 'ssl is outside'],
    ['await fetch("http://other/", { method: "POST" })', 'not KAFKA_LAB_EFFECT_URL'],
  ]) {
    const program = await (await start(t, `\n\n${line}`)).advance();
    assert.equal(program.exitCode, 1, line);
    assert.match(program.text, new RegExp(`${message}[^]*main\\.js:3\\b`));
    // The editor finds a syntax error itself.
    assert.equal(program.errors.at(-1)?.line, message === 'SyntaxError' ? undefined : 3, line);
  }
});

test('fetch posts an effect, and a signal times it out', async (t) => {
  const program = await start(t, `
    const post = (body) => fetch(process.env.KAFKA_LAB_EFFECT_URL, {
      method: 'POST', body, headers: { 'Idempotency-Key': 'k' }, signal: AbortSignal.timeout(500),
    });
    const response = await post(Buffer.from('order-1'));
    console.log(response.ok, await response.text());
    await post('order-2').catch((error) => console.log(error.name, performance.now()));`);
  assert.deepEqual(program.outputs, [{ type: 'post', request: 1, url: EFFECT_URL, body: 'order-1', body_base64: null, idempotency_key: 'k' }]);
  await program.step({ type: 'response', request: 1, status: 400, body: 'invalid' });
  await program.advance();
  assert.deepEqual([program.text, program.exitCode], ['false invalid\nTimeoutError 500\n', 0]);
});

test('fetch keeps a binary body, and rejects as Node.js does if the connection closes', async (t) => {
  const code = `fetch(process.env.KAFKA_LAB_EFFECT_URL, { method: 'POST', body: Buffer.from([0xff, 0]) })
    .catch((error) => console.log(error instanceof TypeError, error.message, error.cause.code));`;
  const program = await start(t, code);
  assert.deepEqual(program.outputs.map((output) => output.type === 'post' && output.body_base64), ['/wA=']);
  await program.step({ type: 'response', request: 1, status: 0, body: '' });
  assert.deepEqual([program.text, program.exitCode], ['true fetch failed UND_ERR_SOCKET\n', 0]);
});

test('a logged error is reported only if it is a coding mistake, or the program then fails', async (t) => {
  for (const [code, expected] of [
    ['try { JSON.parse("{") } catch (error) { console.error(error) }', []],
    ['try { JSON.parse("{") } catch (error) { console.error(error); process.exit(1) }', ['2:12 SyntaxError']],
    ['try { mesage.value } catch (error) { console.error("skipped", error) }', ['2:7 ReferenceError']],
  ]) {
    const { errors, outputs } = await start(t, `\n${code}`);
    assert.deepEqual(errors.map(({ line, column, name }) => `${line}:${column} ${name}`), expected);
    assert.ok(outputs.every(({ type }) => type !== 'error'), 'the grader does not know this output');
  }
});

test('an error without a position is reported, unless it comes from the cluster', async (t) => {
  for (const [error, expected] of [
    ['new TypeError("mine")', ['0 TypeError']],
    ['new kafkajs.KafkaJSNonRetriableError("Invalid topic")', ['0 KafkaJSNonRetriableError']],
    ['new kafkajs.KafkaJSConnectionError("Closed connection")', []],
  ]) {
    const { errors } = await start(t, `import kafkajs from 'kafkajs'; throw Object.assign(${error}, { stack: '' })`);
    assert.deepEqual(errors.map(({ line, name }) => `${line} ${name}`), expected);
  }
});

test('SIGTERM runs a listener, and otherwise ends the process', async (t) => {
  const program = await start(t, 'setInterval(() => {}, 1000); process.once("SIGTERM", console.log)');
  assert.deepEqual(await program.step({ type: 'terminate' }), [{ type: 'print', text: 'SIGTERM 15\n' }]);
  assert.deepEqual(await program.step({ type: 'terminate' }), [{ type: 'exit', code: 143 }]);
});

test('KafkaJS connects, and does not wake up while it is idle', async (t) => {
  const program = await start(t, `
    await new (require('kafkajs').Kafka)({ brokers: ['broker-1:9092'] }).admin().connect();
    console.log('connected');`);
  assert.deepEqual(program.outputs, [{ type: 'connect', socket: 1, host: 'broker-1', port: 9092 }]);
  const [request] = await program.step({ type: 'connected', socket: 1 });
  assert.ok(request.type === 'write');
  assert.equal(Buffer.from(request.bytes, 'base64').readInt16BE(4), 18, 'the first request is ApiVersions');
  // Length, correlation ID, no error, one API (ApiVersions 0 to 2), and no throttling.
  const response = ['00000014', '00000000', '0000', '00000001', '001200000002', '00000000'].join('');
  await program.step({ type: 'data', socket: 1, bytes: Buffer.from(response, 'hex').toString('base64') });
  assert.deepEqual([program.text, program.deadlineMs], ['connected\n', 30_000]);
});

test('a request times out at the first 100 ms check after its requestTimeout', async (t) => {
  const program = await start(t, `
    const config = { brokers: ['broker-1:9092'], requestTimeout: 2050, retry: { retries: 0 }, logLevel: 0 };
    await new (require('kafkajs').Kafka)(config).admin().connect().catch((error) => console.log(error.message, performance.now()));`);
  await program.step({ type: 'connected', socket: 1 });
  await program.advance(3000);
  assert.match(program.text, /ApiVersions.* timed out 2100\n/);
});

test('the watchdog stops an endless loop', async (t) => {
  const loops = ['for (;;);', 'for (;;) await null;'];
  for (const { outputs } of await Promise.all(loops.map((code) => start(t, code, { stepTimeoutMs: 100 })))) {
    assert.deepEqual(outputs, [{ type: 'hang' }]);
  }
});

test('output is truncated, but not the reason for a crash', async (t) => {
  const { text } = await start(t, 'for (let i = 0; i < 1e4; i++) console.log("x".repeat(99)); throw new Error("last")');
  assert.ok(text.length < 33_000);
  assert.match(text, /\[output truncated\][^]*Error: last/);
});
