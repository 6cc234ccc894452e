// Gives errors the same stack trace in every browser: the message, and then only the program's frames, because the
// runtime's frames are minified.

const MAX_FRAMES = 10;

/**
 * Returns the places in the program that `error` came from, innermost first, as `main.js:LINE` or `main.js:LINE:COLUMN`.
 * @param {Error & { line?: unknown, sourceURL?: unknown }} error
 * @returns {string[]}
 */
export function placesOf(error) {
  const places = String(error.stack).match(/main\.js:\d{1,6}(:\d{1,6})?/g);
  if (places) return places;

  // JavaScriptCore gives evaluated code no position in a stack, but an error that it creates has a line and no URL.
  // Line 1 is unreliable, because the implicit constructor of a subclass also reports it.
  const hasLine = error.sourceURL === undefined && /^\d{1,6}$/.test(String(error.line)) && error.line !== 1;
  return hasLine ? [`main.js:${error.line}`] : [];
}

export function installStackTraces() {
  // KafkaJS calls this unguarded. An error has a stack without it.
  Error.captureStackTrace ??= () => {};
  Error.stackTraceLimit = 40;
  Error.prepareStackTrace = (error, frames) => trace(error, frames.map(String).filter((frame) => /(^|[ (])main\.js:/.test(frame)));

  // Only V8 calls `prepareStackTrace`. Elsewhere, the stack is replaced just before the error is printed.
  if (!new Error('probe').stack?.startsWith('Error: probe')) {
    Object.defineProperty(Error.prototype, Symbol.for('nodejs.util.inspect.custom'), { value: replaceStack, writable: true });
  }
}

/** @this {Error} */
function replaceStack() {
  Reflect.defineProperty(this, 'stack', { value: trace(this, placesOf(this)), configurable: true, enumerable: false, writable: true });
  return this;
}

/**
 * @param {Error} error
 * @param {string[]} frames
 */
function trace(error, frames) {
  return [Error.prototype.toString.call(error), ...frames.slice(0, MAX_FRAMES)].join('\n    at ');
}
