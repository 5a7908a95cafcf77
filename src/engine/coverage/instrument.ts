/**
 * Inserts coverage probes into TypeScript or JavaScript. Probes add no line breaks, so stack traces keep their line
 * numbers. V8's own coverage is not used, because its counters are lost when a fault kills the process.
 */
import { parse } from '@babel/parser';
import type { BlockStatement, Node } from '@babel/types';
import { probeFunction } from '../../common/protocol/coverage-probes.ts';

/**
 * Every statement is a branch of its own, because a fault can make the previous statement throw or never return.
 * 'catch' is a catch clause, 'block' is an empty block or case, and 'else' is the path that skips an `if` without an
 * `else`. 'expression' is an arrow function's body or a conditionally evaluated operand.
 */
export type BranchKind = 'statement' | 'catch' | 'block' | 'else' | 'expression';

export interface Probe {
  readonly kind: BranchKind;
  /** The line on which the branch starts, numbered from 1. */
  readonly line: number;
  /** The lines that contain the branch's code, excluding nested branches. */
  readonly lines: Set<number>;
}

export interface InstrumentedModule {
  readonly code: string;
  readonly probes: readonly Probe[];
  /** The specifiers of the module's static imports, excluding type-only imports. */
  readonly imports: readonly string[];
}

/** The TypeScript nodes that can contain branches. Enums are left alone, so that their members remain constants. */
const executableTypeScript = /^TS(\w+Expression|Module(Declaration|Block)|ParameterProperty|ExportAssignment)$/;
/** Operands of `&&`, `||` and `??` that do something. A default value such as `?? 0` is not worth reporting. */
const effectfulOperand = /^(Await|Call|OptionalCall|Assignment|Update)Expression$/;

/**
 * @param firstIndex The index that the first probe reports.
 * @throws SyntaxError if the source cannot be parsed.
 */
export function instrument(source: string, isTypeScript: boolean, firstIndex = 0): InstrumentedModule {
  const { program } = parse(source, {
    sourceType: 'unambiguous',
    attachComment: false,
    plugins: isTypeScript ? ['typescript'] : [],
  });
  const probes: Probe[] = [];
  const imports: string[] = [];
  const insertions: { readonly at: number; readonly text: string }[] = [];

  function insert(at: number | null | undefined, text: string): void {
    insertions.push({ at: at ?? 0, text });
  }

  function addProbe(kind: BranchKind, node: Node): { probe: Probe; call: string } {
    const line = node.loc?.start.line ?? 1;
    const probe = { kind, line, lines: new Set(kind === 'else' ? [] : [line]) };
    // The call is optional, so that a function still works if its text is evaluated in a worker thread.
    return { probe, call: `globalThis.${probeFunction}?.(${firstIndex + probes.push(probe) - 1})` };
  }

  function statement(node: Node): void {
    if (isInert(node)) return;
    const { probe, call } = addProbe('statement', node);
    insert(node.start, `${call};`);
    visit(node, probe);
  }

  function expression(node: Node): void {
    const { probe, call } = addProbe('expression', node);
    insert(node.start, `(${call},`);
    visit(node, probe);
    insert(node.end, ')');
  }

  /** Instruments the body of a loop or an `if`, adding braces if it has none. */
  function body(node: Node): void {
    if (node.type === 'BlockStatement') {
      block(node);
      return;
    }
    insert(node.start, '{');
    statement(node);
    insert(node.end, '}');
  }

  function block(node: BlockStatement): void {
    node.body.forEach(statement);
    if (node.body.every(isInert)) insert((node.end ?? 0) - 1, `;${addProbe('block', node).call};`);
  }

  /** @param owner The innermost branch that contains the node. */
  function visit(node: Node, owner: Probe): void {
    if (isInert(node)) return;
    if (node.type !== 'BlockStatement' && node.type !== 'CatchClause')
      for (const n of linesOf(node)) owner.lines.add(n);
    switch (node.type) {
      case 'BlockStatement':
        block(node);
        break;
      case 'StaticBlock':
      case 'TSModuleBlock':
        node.body.forEach(statement);
        break;
      case 'CatchClause':
        insert((node.body.start ?? 0) + 1, `${addProbe('catch', node).call};`);
        node.body.body.forEach(statement);
        break;
      case 'SwitchCase':
        node.consequent.forEach(statement);
        if (node.consequent.length === 0) insert(node.end, `${addProbe('block', node).call};`);
        break;
      case 'IfStatement':
        visit(node.test, owner);
        body(node.consequent);
        if (node.alternate) body(node.alternate);
        else insert(node.end, `else{${addProbe('else', node).call}}`);
        break;
      default:
        for (const child of childrenOf(node)) {
          if (isLoopBody(child, node)) body(child);
          else if (isExpressionBranch(child, node)) expression(child);
          else visit(child, owner);
        }
    }
  }

  for (const node of program.body) {
    if (!('source' in node && node.source)) statement(node);
    else if (!isInert(node)) imports.push(node.source.value);
  }
  // The sort is stable, so insertions at the same offset stay properly nested.
  insertions.sort((a, b) => a.at - b.at);
  const parts = insertions.map(({ at, text }, i) => source.slice(insertions[i - 1]?.at ?? 0, at) + text);
  return { code: parts.join('') + source.slice(insertions.at(-1)?.at ?? 0), probes, imports };
}

/** Returns whether a node has nothing to measure, such as a type declaration. */
function isInert(node: Node): boolean {
  if ('declare' in node && node.declare) return true;
  if ('importKind' in node && node.importKind === 'type') return true;
  if ('exportKind' in node && node.exportKind === 'type') return true;
  if ('declaration' in node) return node.declaration ? isInert(node.declaration) : false;
  // A probe inside a type-only namespace would turn the namespace into a value.
  if (node.type === 'TSModuleDeclaration') return !node.body || isInert(node.body);
  if (node.type === 'TSModuleBlock') return node.body.every(isInert);
  return node.type === 'EmptyStatement' || (node.type.startsWith('TS') && !executableTypeScript.test(node.type));
}

function isLoopBody(child: Node, parent: Node): boolean {
  return /^(For|ForIn|ForOf|While|DoWhile)Statement$/.test(parent.type) && 'body' in parent && parent.body === child;
}

function isExpressionBranch(child: Node, parent: Node): boolean {
  if (parent.type === 'ConditionalExpression') return child !== parent.test;
  if (parent.type === 'LogicalExpression') return child === parent.right && effectfulOperand.test(child.type);
  return parent.type === 'ArrowFunctionExpression' && child === parent.body && child.type !== 'BlockStatement';
}

function childrenOf(node: Node): Node[] {
  const values: unknown[] = Object.values(node).flat();
  return values.filter((value): value is Node => typeof value === 'object' && value !== null && 'type' in value);
}

/** Returns a node's first line, or every line of a template's text, such as a multiline SQL statement. */
function linesOf({ type, loc }: Node): number[] {
  if (!loc) return [];
  const length = type === 'TemplateElement' ? loc.end.line - loc.start.line + 1 : 1;
  return Array.from({ length }, (_, i) => loc.start.line + i);
}
