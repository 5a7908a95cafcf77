/**
 * Mutation operators for TypeScript. No operator removes a declaration or moves one past a statement that uses it, so
 * mutants do not refer to undefined names.
 */
import * as t from '@babel/types';
import type { Edit, Operator } from './edit.ts';
import { luaEdits, sqlEdits } from './embedded-operators.ts';

/** Returns every edit that applies to a parsed file. */
export function editsOf(file: t.Node, source: string): Edit[] {
  const edits: Edit[] = [];
  t.traverse(file, (node, path) => {
    const site = { node, source, ancestors: path.map((step) => step.node) };
    for (const operator of [dropStatement, changeAwait, swapCommands, weakenCondition, changeString])
      edits.push(...operator(site));
  });
  return edits;
}

interface Site {
  readonly node: t.Node;
  /** Ordered from the root to the parent. */
  readonly ancestors: readonly t.Node[];
  readonly source: string;
}

function dropStatement({ node, ancestors }: Site): Edit[] {
  const parent = ancestors.at(-1);
  const empty = t.isBlockStatement(parent) ? '' : '{}';
  if (t.isThrowStatement(node)) return [replace('swallow-error', node, empty)];
  const jumps = t.isBreakStatement(node) || t.isContinueStatement(node);
  return t.isExpressionStatement(node) || jumps ? [replace('drop-statement', node, empty)] : [];
}

function changeAwait({ node, ancestors, source }: Site): Edit[] {
  if (!t.isAwaitExpression(node)) return [];
  const parent = ancestors.findLast((ancestor) => !t.isParenthesizedExpression(ancestor));
  // Reading a field of a promise or of undefined is a type error, which the editor already reports.
  if (t.isMemberExpression(parent) || (t.isVariableDeclarator(parent) && t.isPattern(parent.id))) return [];
  const promise = textOf(node.argument, source);
  const edits = [replace('drop-await', node, promise)];
  if (canReject(node)) edits.push(replace('swallow-error', node, `await Promise.resolve(${promise}).catch(() => {})`));
  return edits;
}

function canReject({ argument }: t.AwaitExpression): boolean {
  if (!t.isCallExpression(argument)) return true;
  const name = t.isMemberExpression(argument.callee) ? argument.callee.property : argument.callee;
  return !(t.isIdentifier(name) && ['pause', 'catch', 'allSettled'].includes(name.name));
}

/** Swaps adjacent statements that both await something, unless the second uses a name that the first declares. */
function swapCommands({ node, source }: Site): Edit[] {
  if (!t.isBlockStatement(node)) return [];
  return node.body.flatMap((first, i): Edit[] => {
    const second = node.body[i + 1];
    if (!second || !awaits(first) || !awaits(second) || t.isReturnStatement(second)) return [];
    const declared = Object.keys(t.getBindingIdentifiers(first));
    if (uses(second, declared)) return [];
    const [a, b] = [rangeOf(first), rangeOf(second)];
    const replacement = textOf(second, source) + source.slice(a.end, b.start) + textOf(first, source);
    return [{ operator: 'swap-commands', start: a.start, end: b.end, replacement }];
  });
}

/** Forces a branch either way, removes one operand of `&&` or `||`, or makes a strict comparison inclusive. */
function weakenCondition({ node, source }: Site): Edit[] {
  if (t.isIfStatement(node) || t.isConditionalExpression(node)) {
    // Keep any command in the condition, so that the mutant only ignores its result.
    const forced = (value: boolean): string =>
      awaits(node.test) ? `(${textOf(node.test, source)}, ${value})` : `${value}`;
    return [true, false].map((value) => replace('weaken-condition', node.test, forced(value)));
  }
  if (t.isLogicalExpression(node) && node.operator !== '??') {
    return [node.left, node.right].map((kept) => replace('weaken-condition', node, textOf(kept, source)));
  }
  if (t.isBinaryExpression(node) && (node.operator === '<' || node.operator === '>')) {
    return [
      replace('weaken-condition', node, `${textOf(node.left, source)} ${node.operator}= ${textOf(node.right, source)}`),
    ];
  }
  return [];
}

function changeString({ node, source }: Site): Edit[] {
  if (!t.isStringLiteral(node) && !t.isTemplateLiteral(node)) return [];
  const content = textOf(node, source).slice(1, -1);
  const offset = rangeOf(node).start + 1;
  return [...sqlEdits(content), ...luaEdits(content)].map((edit) => ({
    ...edit,
    start: edit.start + offset,
    end: edit.end + offset,
  }));
}

/** Returns whether the node contains an `await` outside of nested functions. */
function awaits(root: t.Node): boolean {
  let found = false;
  t.traverse(root, (node, path) => {
    found ||= t.isAwaitExpression(node) && !path.some((step) => t.isFunction(step.node));
  });
  return found;
}

function uses(root: t.Node, names: readonly string[]): boolean {
  return t.traverseFast(root, (node) =>
    t.isIdentifier(node) && names.includes(node.name) ? t.traverseFast.stop : undefined,
  );
}

function rangeOf({ start, end }: t.Node): Pick<Edit, 'start' | 'end'> {
  return { start: start ?? 0, end: end ?? 0 };
}

function textOf(node: t.Node, source: string): string {
  const { start, end } = rangeOf(node);
  return source.slice(start, end);
}

function replace(operator: Operator, node: t.Node, replacement: string): Edit {
  return { operator, ...rangeOf(node), replacement };
}
