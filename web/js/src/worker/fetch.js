// `fetch`, for POST requests to the grader's effect endpoint only.

import { Buffer } from 'buffer';
import { handles, queueIo } from './loop.js';
import { emit } from './output.js';
import { guarded, unsupported } from './subset.js';

/** @typedef {Extract<Input, { type: 'response' }>} ResponseInput */

const STATUS_TEXT = new Map([[200, 'OK'], [400, 'Bad Request'], [404, 'Not Found'], [503, 'Service Unavailable']]);
/** The status with which the grader closes the connection instead of responding. */
const CLOSED = 0;

/** @type {Map<number, (response: ResponseInput) => void>} */
const pending = new Map();
let nextId = 1;
/** @type {string | undefined} */
let effectUrl;

/** @param {string | undefined} url */
export function setEffectUrl(url) {
  effectUrl = url;
}

/**
 * @param {string | URL} resource
 * @param {{ method?: string, headers?: HeadersInit, body?: unknown, signal?: AbortSignal }} options
 */
export async function fetch(resource, { method = 'GET', headers, body, signal } = {}) {
  const url = effectUrl;
  if (!url || (String(resource) !== url && String(resource) !== new URL(url).href)) {
    unsupported(`fetch of ${String(resource).slice(0, 200)}, which is not KAFKA_LAB_EFFECT_URL,`);
  }
  if (method.toUpperCase() !== 'POST') unsupported(`fetch with the method ${method}`);
  signal?.throwIfAborted();
  const request = nextId++;
  const bytes = toBytes(body);
  /** @type {Output} */
  const post = {
    type: 'post',
    request,
    url,
    body: bytes.toString(),
    body_base64: isUtf8(bytes) ? null : bytes.toString('base64'),
    idempotency_key: new Headers(headers).get('idempotency-key'),
  };

  /** @type {ResponseInput} */
  const response = await new Promise((resolve, reject) => {
    const release = () => {
      pending.delete(request);
      handles.delete(post);
      signal?.removeEventListener('abort', abort);
    };
    const abort = () => {
      release();
      reject(signal?.reason);
    };
    pending.set(request, (input) => {
      release();
      resolve(input);
    });
    handles.add(post);
    signal?.addEventListener('abort', abort);
    // As in Node.js, the request is not sent if the program exits or aborts it immediately.
    queueIo(() => pending.has(request) && emit(post));
  });
  if (response.status === CLOSED) {
    const cause = Object.assign(new Error('other side closed'), { name: 'SocketError', code: 'UND_ERR_SOCKET' });
    throw new TypeError('fetch failed', { cause });
  }
  return toResponse(url, response);
}

/** @param {ResponseInput} input */
export function receiveResponse(input) {
  pending.get(input.request)?.(input);
}

/** @param {Uint8Array} bytes */
export function isUtf8(bytes) {
  // Decoding replaces every invalid sequence, so only valid text is encoded to the same bytes again.
  const original = Buffer.from(bytes);
  return Buffer.from(original.toString()).equals(original);
}

/** @param {unknown} body */
function toBytes(body) {
  if (ArrayBuffer.isView(body)) return Buffer.from(body.buffer, body.byteOffset, body.byteLength);
  return body instanceof ArrayBuffer ? Buffer.from(body) : Buffer.from(String(body ?? ''));
}

/**
 * @param {string} url
 * @param {ResponseInput} input
 */
function toResponse(url, { status, body }) {
  return guarded('Response', {
    url,
    status,
    statusText: STATUS_TEXT.get(status) ?? '',
    ok: status >= 200 && status < 300,
    headers: new Headers({ 'content-type': 'text/plain' }),
    body: guarded('Response.body', { cancel: async () => {} }),
    text: async () => body,
    json: async () => JSON.parse(body),
    arrayBuffer: async () => new TextEncoder().encode(body).buffer,
  });
}
