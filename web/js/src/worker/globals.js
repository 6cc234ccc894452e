// Replaces the worker's globals with those of Node.js. This makes programs deterministic and their errors clear. It is
// not the security boundary: that is the frame's origin and Content Security Policy (host/sandbox.js).

import { Buffer } from 'buffer';
import { EXPLAINED, RETAINED } from '../globals.js';
import { builtins } from './builtins.js';
import { console } from './console.js';
import { fetch } from './fetch.js';
import { timerFunctions } from './loop.js';
import { process } from './process.js';
import { random } from './random.js';
import { installStackTraces } from './stack.js';
import { unsupported } from './subset.js';
import { SimulatedDate, performance, timeoutSignal } from './time.js';

/** @type {(name: string, descriptor: PropertyDescriptor) => void} */
const define = (name, descriptor) => void Object.defineProperty(globalThis, name, { configurable: true, ...descriptor });

// A worker inherits many of its globals, such as `importScripts`, from its prototypes.
const shared = [EventTarget.prototype, Object.prototype];
for (let scope = globalThis; scope && !shared.includes(scope); scope = Object.getPrototypeOf(scope)) {
  for (const name of Object.getOwnPropertyNames(scope)) if (!RETAINED.has(name)) Reflect.deleteProperty(scope, name);
}
for (const name of EXPLAINED) define(name, { get: () => unsupported(name) });

const crypto = builtins.get('crypto');
const added = { ...timerFunctions, Buffer, Date: SimulatedDate, console, crypto, fetch, global: globalThis, performance, process };
for (const [name, value] of Object.entries(added)) define(name, { value, writable: true });
Math.random = random;
AbortSignal.timeout = timeoutSignal;
installStackTraces();
