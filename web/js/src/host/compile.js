// Turns a script or an ES module into a function expression with the same line numbers. It only parses the code.

import { getLineInfo, parse } from 'acorn';
import { full } from 'acorn-walk';
import { outsideSubset } from '../limits.js';

/** @typedef {Error & { pos?: number }} ParseError */

/**
 * Returns the program, or the message to print if `code` cannot run.
 * @param {string} code
 * @returns {Program | { error: string }}
 */
export function compile(code) {
  try {
    return { code, compiled: wrap(code) };
  } catch (thrown) {
    const error = /** @type {ParseError} */ (thrown);
    const { line, column } = getLineInfo(code, error.pos ?? 0);
    const excerpt = column < 200 ? `${code.split('\n')[line - 1]?.slice(0, 200)}\n${' '.repeat(column)}^\n` : '';
    return { error: `${excerpt}${error.name}: ${error.message.replace(/ \(\d+:\d+\)$/, '')}\n    at main.js:${line}:${column + 1}` };
  }
}

/**
 * Returns the reason why `code` cannot run and its position, or null.
 * @param {string} code
 */
export function findSyntaxError(code) {
  try {
    wrap(code);
    return null;
  } catch (thrown) {
    const { name, message, pos } = /** @type {ParseError} */ (thrown);
    return { name, message: message.replace(/ \(\d+:\d+\)$/, ''), position: pos ?? 0 };
  }
}

/** @param {string} source */
function wrap(source) {
  const code = source.replace(/^#!/, '//');
  /** @type {{ start: number, end: number, text: string }[]} */
  const edits = [];
  /** @type {string[]} */
  const imports = [];
  full(parseEither(code), (node) => {
    const { start, end } = node;
    if (node.type === 'ImportDeclaration') {
      imports.push(...bindings(node));
      edits.push({ start, end, text: `;${code.slice(start + 1, end).replace(/./g, ' ')}` });
    } else if (node.type === 'ImportExpression') {
      edits.push({ start, end: start + 'import'.length, text: '$async' });
    } else if (node.type.startsWith('Export') || (node.type === 'MetaProperty' && node.meta.name === 'import')) {
      throw Object.assign(new Error(outsideSubset(node.type === 'MetaProperty' ? 'import.meta' : 'export')), { pos: start });
    }
  });
  let body = code;
  for (const { start, end, text } of edits.sort((a, b) => b.start - a.start)) {
    body = body.slice(0, start) + text + body.slice(end);
  }
  // Imports are hoisted, and a module is strict. `$import` takes the line of the statement for its error message.
  const prologue = imports.length > 0 ? `'use strict';${imports.join('')}` : '';
  return `(function (require, module, exports, $import, $async) { return async function () {${prologue}${body}\n}; })\n//# sourceURL=main.js`;
}

/**
 * Parses `code` as a module or else as a script. If both fail, it throws the error that is further into the code.
 * @param {string} code
 */
function parseEither(code) {
  /** @type {import('acorn').Options} */
  const options = { ecmaVersion: 'latest', locations: true, allowReturnOutsideFunction: true, allowAwaitOutsideFunction: true };
  /** @type {ParseError[]} */
  const errors = [];
  for (const sourceType of /** @type {const} */ (['module', 'script'])) {
    try {
      return parse(code, { ...options, sourceType });
    } catch (error) {
      errors.push(/** @type {ParseError} */ (error));
    }
  }
  throw errors.sort((a, b) => (b.pos ?? 0) - (a.pos ?? 0))[0];
}

/**
 * Returns the statements that replace an import declaration.
 * @param {import('acorn').ImportDeclaration} node
 */
function bindings(node) {
  /** @type {(name: unknown) => string} */
  const load = (name) => `$import(${node.loc?.start.line}, ${JSON.stringify(node.source.value)}, ${JSON.stringify(name)});`;
  if (node.specifiers.length === 0) return [load('default')];
  return node.specifiers.map((specifier) => {
    const imported = specifier.type === 'ImportSpecifier' ? specifier.imported : null;
    const name = imported?.type === 'Literal' ? imported.value : (imported?.name ?? 'default');
    return `const ${specifier.local.name} = ${load(name)}`;
  });
}
