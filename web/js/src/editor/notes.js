// Finds what is wrong with a program before it runs: its syntax error, and the names and values that KafkaJS would ignore or misread.

import { EXPLAINED, PROVIDED, RETAINED } from '../globals.js';
import { findSyntaxError } from '../host/compile.js';
import { BOOLEANS, FOREIGN_METHODS, FOREIGN_OPTIONS, MEMBERS, OPTIONS } from './api.js';
import { lookUp } from './program.js';

/** @typedef {import('./program.js').Node} Node */
/** @typedef {import('./program.js').Program} Program */

const MAX_NOTES = 20;
const GLOBALS = [...RETAINED, ...PROVIDED, ...EXPLAINED, 'arguments'];
const CLIENTS = ['kafka', 'producer', 'consumer', 'admin', 'transaction'];
const CLOSING = new Map([['(', ')'], ['[', ']'], ['{', '}']]);

/**
 * Returns the syntax error of `program`, or null.
 * @param {Program} program
 * @returns {Problem | null}
 */
export function syntaxError(program) {
  const error = findSyntaxError(program.code);
  if (!error) return null;
  // An error at the end of the input is shown at the last character, because there is nothing to mark after it.
  const from = Math.max(0, Math.min(error.position, program.code.trimEnd().length - 1));
  const sentence = error.message.endsWith('.') ? error.message : `${error.message}.`;
  const advice = error.message === 'Unexpected token' ? missingBracket(program) : '';
  return { ...tokenAt(program.code, from), kind: 'error', title: error.name, message: sentence + advice };
}

/**
 * Returns the range of the word or the character at `from`.
 * @param {string} code
 * @param {number} from
 */
export function tokenAt(code, from) {
  return { from, to: from + (code.slice(from).match(/^([\w$]+|.)/u)?.[0].length ?? 0) };
}

/**
 * Returns the notes on `program`, in the order of its text.
 * @param {Program} program
 * @returns {Problem[]}
 */
export function notes(program) {
  const found = [...optionNotes(program), ...memberNotes(program), ...variableNotes(program)];
  found.sort(([a], [b]) => a.from - b.from);
  return found.slice(0, MAX_NOTES).map(([{ from, to }, message]) => ({ from, to, kind: 'note', title: 'Note', message }));
}

/**
 * Returns a question about a kind of bracket that is opened more often than it is closed, or ''.
 * @param {Program} program
 */
function missingBracket(program) {
  for (const [opening, closing] of CLOSING) {
    if (program.all(opening).length > program.all(closing).length) return ` Is a \`${closing}\` missing?`;
  }
  return '';
}

/**
 * @param {Program} program
 * @returns {Generator<[Node, string]>}
 */
function* optionNotes(program) {
  for (const { node, place } of program.options.values()) {
    const properties = program.properties(node);
    for (const { key, name, value } of properties) {
      if (lookUp(OPTIONS[place], name) === undefined) {
        yield [key, `KafkaJS ignores \`${name}\` in \`${place}\`. ${replacement(name, place)}`];
      } else if (name === 'eachBatch' && properties.some((other) => other.name === 'eachMessage')) {
        yield [key, 'KafkaJS ignores `eachBatch` if there is also an `eachMessage`. Keep one of them.'];
      } else {
        const message = misreading(program, name, program.resolve(value ?? key));
        if (message) yield [value ?? key, message];
      }
    }
  }
}

/**
 * Returns what to write instead of the option `name`, which `place` does not have.
 * @param {string} name
 * @param {string} place
 */
function replacement(name, place) {
  const own = Object.keys(OPTIONS[place]);
  const same = own.find((option) => normalize(option) === normalize(name));
  if (same) return `Write \`${same}\`.`;
  const foreign = Object.keys(FOREIGN_OPTIONS).find((option) => normalize(option) === normalize(name));
  if (foreign) return FOREIGN_OPTIONS[foreign];
  const elsewhere = Object.entries(OPTIONS).flatMap(([other, options]) => Object.keys(options).map((option) => ({ other, option })));
  const moved = elsewhere.find(({ option }) => normalize(option) === normalize(name));
  const similar = nearest(name, own);
  if (similar && !moved) return `Did you mean \`${similar}\`?`;
  const misspelled = nearest(name, elsewhere.map(({ option }) => option));
  const target = moved ?? elsewhere.find(({ option }) => option === misspelled);
  if (target) return `Write \`${target.option}\` in \`${target.other}\`.`;
  return `Its options are ${own.map((option) => `\`${option}\``).join(', ')}.`;
}

/**
 * Returns how KafkaJS misreads `value` as the option `name`, or '' if it does not or the value is unknown.
 * @param {Program} program
 * @param {string} name
 * @param {Node | null} value
 */
function misreading(program, name, value) {
  const source = program.text(value);
  const isString = value?.name === 'String' || (value?.name === 'TemplateString' && !value.firstChild);
  const content = source.slice(1, -1);
  const isVariable = value?.name === 'MemberExpression' && program.kindOf(value.firstChild, false) === 'process.env';
  if (name === 'brokers' && (isString || isVariable)) {
    return "KafkaJS takes each character of a string for a broker. Pass an array, such as the result of `.split(',')`.";
  }
  if (name === 'brokers' && /^\[\s*[\w.]*\.KAFKA_BOOTSTRAP_SERVERS\s*\]$/.test(source)) {
    return "This variable may list several brokers, which KafkaJS would take for one. Write `.split(',')` instead of the brackets.";
  }
  if (name === 'acks' && value?.name === 'Number' && Number(source) > 1) {
    return '`acks` is not a number of replicas. Write `acks: -1` for all in-sync replicas, `1` for the leader, or `0`.';
  }
  if (!isString) return '';
  if (name === 'acks' && Number.isNaN(Number(content))) {
    return `KafkaJS sends \`${source}\` as acks=0, and then waits for a response that never comes. Write \`acks: -1\` for all in-sync replicas.`;
  }
  if (name === 'acks') return `KafkaJS compares \`acks\` with numbers. Write \`acks: ${Number(content)}\`, without quotes.`;
  if (name === 'topics') return `\`topics\` must be an array. Write \`topics: [${source}]\`.`;
  if (name === 'compression') return 'KafkaJS does not know codecs by name. Write `compression: CompressionTypes.GZIP`.';
  if (name === 'logLevel') return 'KafkaJS does not know levels by name, and would log everything. Write a constant such as `logLevel.WARN`.';
  if (BOOLEANS.has(name) && content !== 'true' && content !== '') {
    return `KafkaJS reads the string \`${source}\` as true. Write \`${name}: true\` or \`${name}: false\`, without quotes.`;
  }
  return '';
}

/**
 * @param {Program} program
 * @returns {Generator<[Node, string]>}
 */
function* memberNotes(program) {
  for (const member of program.all('MemberExpression')) {
    const property = member.getChild('PropertyName');
    const name = program.text(property);
    const kind = program.kindOf(member.firstChild, false);
    if (!property || !kind || name in MEMBERS[kind]) continue;
    const names = Object.keys(MEMBERS[kind]);
    const isCalled = member.nextSibling?.name === 'ArgList';
    if (CLIENTS.includes(kind) && isCalled) {
      yield [property, `KafkaJS has no \`${kind}.${name}()\`. ${lookUp(FOREIGN_METHODS[kind], name) ?? suggestion(name, names)}`.trim()];
    } else if (kind === 'process.env' && name.startsWith('KAFKA_')) {
      yield [property, `\`${name}\` is not set. The program gets ${names.map((variable) => `\`${variable}\``).join(', ')}.`];
    }
  }
}

/**
 * Finds the variables that no scope declares. A program may catch their ReferenceError, and so hide it.
 * @param {Program} program
 * @returns {Generator<[Node, string]>}
 */
function* variableNotes(program) {
  // In unfinished code, a declaration may not have been recognized.
  if (program.all('⚠').length > 0) return;
  const known = new Set([...program.variables(), ...GLOBALS]);
  for (const node of program.all('VariableName')) {
    const name = program.text(node);
    const isRead = node.prevSibling?.name !== 'typeof' && node.parent?.name !== 'ImportGroup';
    if (!isRead || known.has(name)) continue;
    const advice = lookUp(MEMBERS.kafkajs, name) === undefined ? suggestion(name, [...known]) : "Take it from `require('kafkajs')`.";
    yield [node, `\`${name}\` is not defined. ${advice}`.trim()];
    known.add(name);
  }
}

/** @type {(name: string, candidates: string[]) => string} */
function suggestion(name, candidates) {
  const similar = nearest(name, candidates);
  return similar ? `Did you mean \`${similar}\`?` : '';
}

/**
 * Removes what differs between the clients' spellings: `session.timeout.ms` and `sessionTimeout` become the same.
 * @param {string} name
 */
function normalize(name) {
  return name.replace(/([._-]ms|Ms)$/, '').replace(/[._-]/g, '').toLowerCase();
}

/**
 * Returns the candidate that `name` is most likely a misspelling of.
 * @param {string} name
 * @param {string[]} candidates
 */
function nearest(name, candidates) {
  let best;
  let limit = Math.min(3, Math.floor(name.length / 3));
  for (const candidate of candidates) {
    if (Math.abs(candidate.length - name.length) > limit) continue;
    const edits = editDistance(name.toLowerCase(), candidate.toLowerCase());
    if (edits > limit) continue;
    best = candidate;
    limit = edits - 1;
  }
  return best;
}

/** @type {(a: string, b: string) => number} */
function editDistance(a, b) {
  let previous = Array.from({ length: b.length + 1 }, (_, index) => index);
  for (let i = 0; i < a.length; i++) {
    const row = [i + 1];
    for (let j = 0; j < b.length; j++) row.push(Math.min(row[j] + 1, previous[j + 1] + 1, previous[j] + Number(a[i] !== b[j])));
    previous = row;
  }
  return previous[b.length];
}
