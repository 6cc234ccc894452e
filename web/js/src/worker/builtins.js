// The built-in modules of Node.js that the program and KafkaJS can load.

import { Buffer } from 'buffer';
import { EventEmitter } from 'events';
import { decompressSync, gzipSync } from 'fflate';
import { format, inspect } from 'node-inspect-extracted';
import { console } from './console.js';
import { isUtf8 } from './fetch.js';
import { queueIo, timerFunctions } from './loop.js';
import { connect } from './net.js';
import { process } from './process.js';
import { randomFunctions } from './random.js';
import { createInterface, readFileSync, stdin } from './stdin.js';
import { guarded, unsupported } from './subset.js';
import { performance, timerPromises } from './time.js';

/** @typedef {import('./loop.js').Callback} Callback */

/** @param {Callback} original */
function promisify(original) {
  if (original === timerFunctions.setTimeout) return timerPromises.setTimeout;
  if (original === timerFunctions.setImmediate) return timerPromises.setImmediate;
  /** @type {(this: unknown, ...args: unknown[]) => Promise<unknown>} */
  return function (...args) {
    return new Promise((resolve, reject) => {
      /** @type {(error: unknown, value: unknown) => void} */
      const callback = (error, value) => (error ? reject(error) : resolve(value));
      original.call(this, ...args, callback);
    });
  };
}

/**
 * @param {unknown} condition
 * @param {string | Error} message
 */
function assert(condition, message = 'The expression evaluated to a falsy value') {
  if (condition) return;
  throw message instanceof Error ? message : Object.assign(new Error(message), { name: 'AssertionError', code: 'ERR_ASSERTION' });
}

/**
 * Returns a function in the style of `zlib.gzip`.
 * @param {(bytes: Uint8Array) => Uint8Array} convert
 * @returns {(bytes: Uint8Array, callback: Callback) => void}
 */
function withCallback(convert) {
  return (bytes, callback) => {
    try {
      const result = Buffer.from(convert(bytes));
      queueIo(() => callback(null, result));
    } catch (error) {
      queueIo(() => callback(error));
    }
  };
}

/** @param {unknown} path */
function createReadStream(path) {
  return path === '/dev/stdin' ? stdin : unsupported(`Reading the file ${path}`);
}

const modules = {
  assert: Object.assign(assert, { ok: assert }),
  buffer: { Buffer, isUtf8 },
  crypto: randomFunctions,
  events: EventEmitter,
  fs: { readFileSync, createReadStream },
  os: { EOL: '\n', hostname: () => 'localhost' },
  perf_hooks: { performance },
  readline: { createInterface },
  'readline/promises': { createInterface },
  timers: { ...timerFunctions, promises: guarded('timers/promises', timerPromises) },
  'timers/promises': timerPromises,
  url: { URL, URLSearchParams },
  util: { format, inspect, promisify, TextDecoder, TextEncoder },
};

/** @type {Map<string, object>} The modules that the program can load, by name. */
export const builtins = new Map(Object.entries(modules).map(([name, module]) => [name, guarded(name, module)]));
builtins.set('console', console).set('process', process);

/** The modules that the build links to KafkaJS. */
export const kafkajsBuiltins = {
  assert,
  crypto: randomFunctions,
  net: { connect },
  tls: guarded('tls', {}),
  util: modules.util,
  zlib: { gzip: withCallback((bytes) => gzipSync(bytes, { mtime: 0 })), unzip: withCallback(decompressSync) },
};
