// Runs the bundled worker in a thread of Node.js, and drives it as the grader does.

import { MessageChannel, Worker } from 'node:worker_threads';
import { bundleWorker } from '../bundle.js';
import { createSupervisor } from '../src/host/supervisor.js';

export const EFFECT_URL = 'http://effects/orders';
export const EPOCH_MS = Date.UTC(2026, 0, 1);

/** The events of a browser's worker, from those of Node.js. */
const PRELUDE = `{
  const { parentPort } = require('node:worker_threads');
  const thread = process;
  const preventDefault = () => {};
  globalThis.addEventListener = (type, listener) => ({
    message: () => parentPort.once('message', (port) => listener({ ports: [port] })),
    error: () => thread.on('uncaughtException', (error) => listener({ error, preventDefault })),
    unhandledrejection: () => thread.on('unhandledRejection', (reason) => listener({ reason, preventDefault })),
  })[type]();
  // Node.js loads these on first use, which needs globals that the worker removes. Its HTTP parser is never needed.
  WebAssembly.compile = () => new Promise(() => {});
  void [Headers, MessageEvent, DOMException];
  // As in Safari before 17.2 and Firefox before 138.
  delete Error.captureStackTrace;
}`;
const script = PRELUDE + (await bundleWorker()).text;

/** @type {import('../src/host/sandbox.js').Sandbox} */
const threads = {
  spawn() {
    const { port1, port2 } = new MessageChannel();
    const worker = new Worker(script, { eval: true });
    worker.postMessage(port2, [port2]);
    return { port: /** @type {MessagePort} */ (/** @type {unknown} */ (port1)), terminate: () => void worker.terminate() };
  },
  dispose() {},
};

/**
 * Starts `code`, and disposes of its runtime when the test ends.
 * @param {import('node:test').TestContext} context
 * @param {string} code
 * @param {{ stdin?: string, seed?: number, run?: number, stepTimeoutMs?: number }} options
 */
export async function start(context, code, { stdin = '', seed = 1, run = 1, stepTimeoutMs = 30_000 } = {}) {
  /** @type {ProgramError[]} */
  const errors = [];
  const runtime = createSupervisor(code, threads, (error) => errors.push(error), stepTimeoutMs);
  context.after(() => runtime.dispose());
  const program = {
    nowMs: 0,
    /** @type {number | null} */
    deadlineMs: null,
    /** @type {Output[]} The outputs of the last step. */
    outputs: [],
    text: '',
    errors,
    /** @type {number | undefined} */
    exitCode: undefined,
    /** @param {Input[]} inputs */
    async step(...inputs) {
      const step = { run, now_ms: program.nowMs, wall_ms: EPOCH_MS + program.nowMs, inputs };
      /** @type {Stepped} */
      const reply = JSON.parse(await runtime.step(JSON.stringify(step)));
      program.deadlineMs = reply.deadline_ms;
      program.outputs = reply.outputs;
      for (const output of reply.outputs) {
        if (output.type === 'print') program.text += output.text;
        if (output.type === 'exit') program.exitCode = output.code;
      }
      return reply.outputs;
    },
    /** Fires timers until none is due by `untilMs`. */
    async advance(untilMs = Infinity) {
      while (program.deadlineMs !== null && program.deadlineMs <= untilMs) {
        program.nowMs = program.deadlineMs;
        await program.step();
      }
      return program;
    },
  };
  await program.step({ type: 'start', env: { KAFKA_LAB_EFFECT_URL: EFFECT_URL }, stdin, seed });
  return program;
}
