// Completes the names of KafkaJS and of the program's environment.

import { PROVIDED } from '../globals.js';
import { MEMBERS, OPTIONS } from './api.js';

/** @typedef {import('./program.js').Node} Node */
/** @typedef {import('./program.js').Program} Program */

/**
 * Returns the names that fit at `position` with their descriptions, or null if the API has none to offer there.
 * @param {Program} program
 * @param {number} position The end of the word that is being typed.
 * @returns {import('./api.js').Names | null}
 */
export function namesAt(program, position) {
  const node = program.tree.resolveInner(position, -1);
  const isShorthand = node.name === 'VariableDefinition' && node.parent?.name === 'PatternProperty' && !node.prevSibling;
  const isName = isShorthand || ['PropertyName', 'PropertyDefinition'].includes(node.name);
  const container = isName || ['.', '?.', '{', ','].includes(node.name) ? node.parent : node;
  const owner = container?.name === 'Property' || container?.name === 'PatternProperty' ? container.parent : container;
  if (owner?.name === 'MemberExpression') return MEMBERS[program.kindOf(owner.firstChild, true)] ?? null;
  if (owner?.name === 'ObjectPattern') return MEMBERS[destructured(program, owner)] ?? null;
  if (node.name === 'VariableName') return Object.fromEntries(PROVIDED.map((name) => [name, '']));
  // After a colon, the cursor is in a property but at its value.
  const isAtKey = owner?.name === 'ObjectExpression' && (isName || container?.name !== 'Property');
  if (!isAtKey) return null;
  const place = program.options.get(owner.from)?.place;
  // Until its arrow is typed, a handler's parameter parses as an object.
  if (!place) return MEMBERS[destructured(program, owner)] ?? null;
  const others = program.properties(owner).filter(({ key }) => key.to !== position);
  return Object.fromEntries(Object.entries(OPTIONS[place]).filter(([option]) => others.every(({ name }) => name !== option)));
}

/**
 * Returns the kind of object that `pattern` takes apart.
 * @param {Program} program
 * @param {Node} pattern
 */
function destructured(program, pattern) {
  if (pattern.nextSibling?.name === 'Equals') return program.kindOf(pattern.nextSibling.nextSibling, true);
  const head = program.code.slice(0, pattern.from).slice(-80);
  return head.match(/\b(eachMessage|eachBatch)\s*[:=]?\s*(async\s*)?(function\s*)?\(\s*$/)?.[1] ?? '';
}
