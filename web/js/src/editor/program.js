// Finds the uses of KafkaJS in a program. It reads the editor's syntax tree, which exists even for unfinished code.

import { MEMBERS, OPTIONS } from './api.js';

/** @typedef {ReturnType<typeof import('@codemirror/language').syntaxTree>} Tree */
/** @typedef {Tree['topNode']} Node */

/** Limits how many variables are followed, because they may refer to each other. */
const MAX_DEPTH = 8;
const PUNCTUATION = /^([()[\]{},]|LineComment|BlockComment|⚠)$/;
/** The kinds of object that a variable is assumed to hold if it has such a name and its value is unknown. */
const CONVENTIONAL = /(kafka|producer|consumer|admin|transaction|message|batch)$/i;

/**
 * Returns the children of `node` without punctuation and comments.
 * @param {Node | null | undefined} node
 */
export function children(node) {
  const found = [];
  for (let child = node?.firstChild; child; child = child.nextSibling) if (!PUNCTUATION.test(child.name)) found.push(child);
  return found;
}

/**
 * Returns `table[name]`, unless that is inherited, as `constructor` is.
 * @template T
 * @param {Record<string, T> | undefined} table
 * @param {string} name
 */
export function lookUp(table, name) {
  return table && Object.hasOwn(table, name) ? table[name] : undefined;
}

export class Program {
  /** @type {Map<string, Node[]>} */
  #nodes = new Map();
  /** @type {Map<string, (Node | null)[]>} The values that each variable is given, in any scope. Null is an unknown value. */
  #values = new Map();
  /** @type {Map<number, { node: Node, place: string }>} The objects that are passed to KafkaJS, by position. */
  options = new Map();

  /**
   * @param {Tree} tree
   * @param {string} code
   */
  constructor(tree, code) {
    this.tree = tree;
    this.code = code;
    tree.iterate({
      enter: ({ name, node }) => {
        if (!this.#nodes.has(name)) this.#nodes.set(name, []);
        this.#nodes.get(name)?.push(node);
      },
    });
    this.#findVariables();
    for (const call of [...this.all('NewExpression'), ...this.all('CallExpression')]) this.#findOptions(call);
  }

  /** @param {string} type */
  all(type) {
    return this.#nodes.get(type) ?? [];
  }

  /** @param {Node | null | undefined} node */
  text(node) {
    return node ? this.code.slice(node.from, node.to) : '';
  }

  /** Returns the names of all variables. */
  variables() {
    return [...this.#values.keys()];
  }

  /**
   * Returns the properties of an object literal whose names are not computed. A shorthand has no `value`.
   * @param {Node} object
   */
  properties(object) {
    return object.getChildren('Property').flatMap((property) => {
      const key = property.getChild('PropertyDefinition') ?? property.firstChild;
      if (key?.name !== 'PropertyDefinition' && key?.name !== 'String') return [];
      const name = key.name === 'String' ? this.text(key).slice(1, -1) : this.text(key);
      const value = property.lastChild?.from === key.from ? null : property.lastChild;
      return [{ key, name, value }];
    });
  }

  /**
   * Follows `await`, parentheses and variables with a single value to the expression behind `node`.
   * @param {Node | null | undefined} node
   * @returns {Node | null}
   */
  resolve(node, depth = 0) {
    if (!node || depth > MAX_DEPTH) return null;
    if (node.name === 'AwaitExpression' || node.name === 'ParenthesizedExpression') return this.resolve(children(node).at(-1), depth + 1);
    if (node.name !== 'VariableName' && node.name !== 'PropertyDefinition') return node;
    const values = this.#values.get(this.text(node)) ?? [];
    return values.length === 1 && values[0] ? this.resolve(values[0], depth + 1) : node;
  }

  /**
   * Returns the key in `MEMBERS` of the object that `expression` evaluates to, or ''.
   * @param {Node | null | undefined} expression
   * @param {boolean} mayGuess Whether a variable of unknown value is judged by its name.
   * @returns {string}
   */
  kindOf(expression, mayGuess, depth = 0) {
    const node = this.resolve(expression);
    if (!node || depth > MAX_DEPTH) return '';
    if (node.name === 'NewExpression') return /(^|\.)Kafka$/.test(this.text(children(node)[1])) ? 'kafka' : '';
    if (node.name === 'VariableName') {
      const name = this.text(node);
      if (['process', 'Partitioners', 'CompressionTypes', 'logLevel'].includes(name)) return name;
      return mayGuess ? (name.match(CONVENTIONAL)?.[1].toLowerCase() ?? '') : '';
    }
    if (/^require\(\s*['"]kafkajs['"]\s*\)$/.test(this.text(node))) return 'kafkajs';
    const member = node.name === 'CallExpression' ? node.firstChild : node;
    if (member?.name !== 'MemberExpression') return '';
    const owner = this.kindOf(member.firstChild, mayGuess, depth + 1);
    const name = this.text(member.getChild('PropertyName'));
    if (node.name === 'CallExpression') return lookUp(MEMBERS[owner], name) !== undefined && lookUp(MEMBERS, name) ? name : '';
    if (lookUp(MEMBERS, `${owner}.${name}`)) return `${owner}.${name}`;
    return mayGuess && ['message', 'batch'].includes(name) ? name : '';
  }

  #findVariables() {
    /** @type {(name: Node, value: Node | null) => void} */
    const add = (name, value) => void this.#values.set(this.text(name), [...(this.#values.get(this.text(name)) ?? []), value]);
    for (const name of this.all('VariableDefinition')) {
      const isDeclared = name.parent?.name === 'VariableDeclaration';
      const value = isDeclared && name.nextSibling?.name === 'Equals' ? name.nextSibling.nextSibling : null;
      // `let producer;` gets its value from an assignment.
      if (value || !isDeclared) add(name, value);
      else if (!this.#values.has(this.text(name))) this.#values.set(this.text(name), []);
    }
    for (const assignment of this.all('AssignmentExpression')) {
      const name = assignment.firstChild;
      if (name?.name === 'VariableName') add(name, assignment.getChild('Equals') && assignment.lastChild);
    }
  }

  /** @param {Node} call */
  #findOptions(call) {
    const [argument] = children(call.getChild('ArgList'));
    if (call.name === 'NewExpression') {
      if (this.kindOf(call, false) === 'kafka') this.#addOptions(argument, 'new Kafka()');
    } else if (call.firstChild?.name === 'MemberExpression') {
      const method = this.text(call.firstChild.getChild('PropertyName'));
      const members = MEMBERS[this.kindOf(call.firstChild.firstChild, true)];
      if (lookUp(members, method) !== undefined && OPTIONS[`${method}()`]) this.#addOptions(argument, `${method}()`);
    }
  }

  /**
   * Records the object literals in `expression`, and the nested ones that KafkaJS also reads.
   * @param {Node | null | undefined} expression
   * @param {string} place
   */
  #addOptions(expression, place, depth = 0) {
    const node = this.resolve(expression);
    if (!node || depth > MAX_DEPTH) return;
    if (node.name === 'ArrayExpression') for (const element of children(node)) this.#addOptions(element, place, depth + 1);
    if (node.name !== 'ObjectExpression' || this.options.has(node.from)) return;
    this.options.set(node.from, { node, place });
    for (const property of node.getChildren('Property')) {
      if (property.firstChild?.name === 'Spread') this.#addOptions(property.lastChild, place, depth + 1);
    }
    for (const { key, name, value } of this.properties(node)) {
      if (lookUp(OPTIONS, name) && lookUp(OPTIONS[place], name)) this.#addOptions(value ?? key, name, depth + 1);
    }
  }
}
