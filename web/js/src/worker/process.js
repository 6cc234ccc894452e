// The `process` object, and the ways in which a process ends.

import { EventEmitter } from 'events';
import { inspect } from 'node-inspect-extracted';
import { outputStream } from './console.js';
import { reportError, reportLogged } from './errors.js';
import { nextTick, queueIo } from './loop.js';
import { printFatal } from './output.js';
import { stdin } from './stdin.js';
import { guarded, unsupported } from './subset.js';
import { hrtime, uptimeMs } from './time.js';

const SIGNALS = new Map(Object.entries({ SIGHUP: 1, SIGINT: 2, SIGQUIT: 3, SIGKILL: 9, SIGUSR2: 12, SIGTERM: 15 }));

/** The state of the process that the program does not see. `onExit` is called once. */
export const lifecycle = {
  exiting: false,
  exited: false,
  code: '',
  /** @type {(code: number) => void} */
  onExit: () => {},
};

const fields = {
  /** @type {Record<string, string | undefined>} */
  env: {},
  argv: ['node', 'main.js'],
  pid: 0,
  platform: 'linux',
  /** @type {number | undefined} */
  exitCode: undefined,
  stdin,
  stdout: outputStream('process.stdout'),
  stderr: outputStream('process.stderr'),
  nextTick,
  hrtime,
  uptime: () => uptimeMs() / 1000,
  /** @param {number} [code] */
  exit(code) {
    exit(code);
    // The reply has been sent, so it does not matter if the program catches this.
    throw new Error('The process has exited');
  },
  /**
   * @param {number} pid
   * @param {string} name
   */
  kill(pid, name = 'SIGTERM') {
    if (pid !== process.pid || !SIGNALS.has(name)) unsupported(`process.kill(${pid}, ${inspect(name)})`);
    if (isHandled(name)) queueIo(() => signal(name));
    else signal(name);
    return true;
  },
};

/** @type {EventEmitter & typeof fields} */
export const process = guarded('process', Object.assign(new EventEmitter(), fields));

/**
 * Runs the `exit` listeners and ends the process.
 * @param {number} [code]
 */
export function exit(code) {
  process.exitCode = code ?? process.exitCode;
  if (!lifecycle.exiting && !lifecycle.exited) {
    lifecycle.exiting = true;
    try {
      process.emit('exit', process.exitCode ?? 0);
    } catch (error) {
      crash(error);
    }
  }
  const status = Number(process.exitCode) & 255;
  if (status !== 0) reportLogged();
  terminate(status);
}

/**
 * Delivers a signal. Without a listener, the process ends with the status that a shell would report.
 * @param {string} name
 */
export function signal(name) {
  if (isHandled(name)) process.emit(name, name, SIGNALS.get(name));
  else terminate(128 + Number(SIGNALS.get(name)));
}

/**
 * @param {unknown} error
 * @param {string} origin
 */
export function uncaughtException(error, origin = 'uncaughtException') {
  if (lifecycle.exited) return;
  try {
    if (!process.emit('uncaughtException', error, origin)) crash(error);
  } catch (listenerError) {
    crash(listenerError);
  }
}

/**
 * @param {unknown} reason
 * @param {Promise<unknown>} promise
 */
export function unhandledRejection(reason, promise) {
  if (lifecycle.exited) return;
  try {
    if (!process.emit('unhandledRejection', reason, promise)) uncaughtException(reason, 'unhandledRejection');
  } catch (listenerError) {
    uncaughtException(listenerError);
  }
}

/** @param {string} name */
function isHandled(name) {
  return name !== 'SIGKILL' && process.listenerCount(name) > 0;
}

/** @param {number} code */
function terminate(code) {
  if (lifecycle.exited) return;
  lifecycle.exited = true;
  lifecycle.onExit(code);
}

/**
 * Prints `error` with the line of the program that it came from, and exits with 1.
 * @param {unknown} error
 */
function crash(error) {
  reportError(error);
  let text = inspect(error, { depth: 1 });
  // KafkaJS replaces some stacks, which then lack the message.
  if (error instanceof Error && !text.includes(error.message)) text = `${error}\n${text}`;
  const line = Number(text.match(/main\.js:(\d+)/)?.[1]);
  const source = lifecycle.code.split('\n')[line - 1];
  printFatal(`${source ? `main.js:${line}: ${source.trim().slice(0, 200)}\n` : ''}Uncaught ${text}`);
  exit(1);
}
