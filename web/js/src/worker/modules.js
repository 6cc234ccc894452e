// `require` and `import`, for KafkaJS and the built-in modules.

import library from 'kafkajs';
import './idle.js';
import { builtins } from './builtins.js';
import { watched } from './errors.js';
import { unsupported } from './subset.js';

/** KafkaJS's client, without the options that need a real network. It reports the errors of a consumer's handlers. */
class Kafka extends library.Kafka {
  /** @param {import('kafkajs').KafkaConfig} config */
  constructor(config) {
    for (const option of /** @type {const} */ (['ssl', 'sasl', 'socketFactory'])) {
      if (config?.[option]) unsupported(`The KafkaJS option ${option}`);
    }
    super(config);
  }

  /** @param {import('kafkajs').ConsumerConfig} config */
  consumer(config) {
    const consumer = super.consumer(config);
    const { run } = consumer;
    consumer.run = (options) => run({ ...options, eachMessage: watched(options?.eachMessage), eachBatch: watched(options?.eachBatch) });
    return consumer;
  }
}

// Only gzip is part of KafkaJS. The other codecs are separate packages.
for (const codec of /** @type {const} */ (['Snappy', 'LZ4', 'ZSTD'])) {
  library.CompressionCodecs[library.CompressionTypes[codec]] = () => unsupported(`${codec} compression`);
}

const kafkajs = { ...library, Kafka };

// Minifying renames the classes, whose names programs and error messages read. esbuild's `keepNames` would instead
// name every closure at run time, for every request.
for (const [name, value] of Object.entries(kafkajs)) {
  if (typeof value === 'function') Object.defineProperty(value, 'name', { value: name });
}

/**
 * @param {string} name
 * @returns {object}
 */
export function requireModule(name) {
  if (name === 'kafkajs') return kafkajs;
  return builtins.get(String(name).replace(/^node:/, '')) ?? unsupported(`The module '${name}'`);
}

/**
 * Returns one binding of the import declaration on `line`.
 * @param {number} line
 * @param {string} name
 * @param {string} binding
 */
export function importBinding(line, name, binding) {
  try {
    const module = requireModule(name);
    if (binding === 'default') return module;
    const value = Reflect.get(module, binding);
    if (!(binding in module)) throw new SyntaxError(`The module '${name}' has no export named '${binding}'`);
    return value;
  } catch (error) {
    // Imports are hoisted to the first line, so the stack does not show the declaration.
    throw Object.assign(/** @type {Error} */ (error), { stack: `${error}\n    at main.js:${line}` });
  }
}

/**
 * The replacement for `import()`.
 * @param {string} name
 */
export async function importModule(name) {
  const module = requireModule(name);
  return new Proxy(module, { get: (target, key) => (key === 'default' ? target : Reflect.get(target, key)) });
}
