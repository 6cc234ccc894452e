// Validates the replies of a worker. The program shares the worker's globals, so a reply can contain anything.

import { MAX_OUTPUTS, MAX_REPLY_CHARS } from '../limits.js';

/** @typedef {(value: unknown) => boolean} Check */

/** @type {(max: number) => Check} */
const integer = (max) => (value) => Number.isInteger(value) && Number(value) >= 0 && Number(value) <= max;
const id = integer(2 ** 31 - 1);
/** @type {Check} */
const text = (value) => typeof value === 'string';
/** @type {Check} */
const base64 = (value) => typeof value === 'string' && value.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(value);
/** @type {(check: Check) => Check} */
const nullable = (check) => (value) => value === null || check(value);

/** The fields of each output that a worker may send. Only the host reports `hang`. */
const FIELDS = new Map(
  Object.entries({
    connect: { socket: id, host: text, port: integer(65_535) },
    write: { socket: id, bytes: base64 },
    close: { socket: id },
    post: { request: id, url: text, body: text, body_base64: nullable(base64), idempotency_key: nullable(text) },
    print: { text },
    error: { line: id, column: id, name: text, message: text },
    exit: { code: integer(255) },
  }),
);

/**
 * Returns the known fields of the reply `data`, or null if it is invalid. A deadline is always after `nowMs`.
 * @param {unknown} data
 * @param {number} nowMs
 * @returns {Omit<Stepped, 'run'> | null}
 */
export function parseReply(data, nowMs) {
  if (typeof data !== 'string' || data.length > MAX_REPLY_CHARS) return null;
  let reply;
  try {
    reply = JSON.parse(data);
  } catch {
    return null;
  }
  if (!Array.isArray(reply?.outputs) || reply.outputs.length > MAX_OUTPUTS) return null;
  if (reply.deadline_ms !== null && !Number.isSafeInteger(reply.deadline_ms)) return null;
  const outputs = [];
  for (const candidate of reply.outputs) {
    const output = parseOutput(candidate);
    if (!output) return null;
    outputs.push(output);
    if (output.type === 'exit') return { deadline_ms: null, outputs };
  }
  return { deadline_ms: reply.deadline_ms === null ? null : Math.max(reply.deadline_ms, nowMs + 1), outputs };
}

/**
 * Replaces lone surrogates, which the grader's JSON parser rejects.
 * @param {string} string
 */
export function wellFormed(string) {
  return string.replace(/\p{Surrogate}/gu, '\uFFFD');
}

/**
 * @param {Record<string, unknown> | null} candidate
 * @returns {Output | null}
 */
function parseOutput(candidate) {
  const fields = typeof candidate?.type === 'string' && FIELDS.get(candidate.type);
  if (!fields) return null;
  /** @type {Record<string, unknown>} */
  const output = { type: candidate.type };
  for (const [name, check] of Object.entries(fields)) {
    const value = candidate[name];
    if (!check(value)) return null;
    output[name] = typeof value === 'string' ? wellFormed(value) : value;
  }
  return /** @type {Output} */ (output);
}
