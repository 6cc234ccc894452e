// The names of the globals that a program has.

/** The browser's globals that a worker keeps. None of them does I/O or schedules a task in real time. */
export const RETAINED = new Set(
  `globalThis undefined NaN Infinity eval isFinite isNaN parseFloat parseInt escape unescape decodeURI encodeURI
  decodeURIComponent encodeURIComponent Object Function Boolean Symbol Number BigInt Math String RegExp Array Map Set
  WeakMap WeakSet WeakRef Iterator Promise Proxy Reflect JSON Intl Error AggregateError EvalError RangeError
  ReferenceError SyntaxError TypeError URIError ArrayBuffer DataView Int8Array Uint8Array Uint8ClampedArray Int16Array
  Uint16Array Int32Array Uint32Array BigInt64Array BigUint64Array Float32Array Float64Array AbortController AbortSignal
  DOMException Event EventTarget Headers TextDecoder TextEncoder URL URLSearchParams atob btoa queueMicrotask
  structuredClone`.split(/\s+/),
);

/** The removed globals that a program is likely to try. */
export const EXPLAINED = `Atomics Blob BroadcastChannel EventSource FormData MessageChannel ReadableStream Request Response
  WebAssembly WebSocket Worker XMLHttpRequest importScripts __dirname __filename`.split(/\s+/);

/** The names of Node.js that the runtime provides. */
export const PROVIDED = `Buffer Date clearImmediate clearInterval clearTimeout console crypto exports fetch global module
  performance process require setImmediate setInterval setTimeout`.split(/\s+/);
