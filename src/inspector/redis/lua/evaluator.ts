/**
 * Evaluates a Lua syntax tree. Unlike a real Lua VM, this evaluator supports unknown values. A script can access only
 * its `Host`, which also limits the number of evaluation steps.
 */
import type { Chunk, Expression, FunctionDeclaration, Statement } from 'luaparse';
import { binary, type LuaFunction, library, numberOf, Table, unknown, type Value } from './values.ts';

export interface Host {
  /** `redis.call` */
  call(args: Value[]): Value;
  /** Chooses true or false for a condition whose value is unknown. */
  guess(): boolean;
  /**
   * Deducts `steps` from the evaluation budget.
   * @throws Error if the budget is exhausted.
   */
  spend(steps: number): void;
}

interface Scope {
  readonly variables: Map<string, Value>;
  readonly parent?: Scope;
}

/** A block's result: an array of values after `return`, 'break' after `break`, or undefined if it ended normally. */
type Exit = Value[] | 'break' | undefined;

const inside = (parent: Scope): Scope => ({ variables: new Map(), parent });

function declaring(scope: Scope | undefined, name: string): Scope | undefined {
  return !scope || scope.variables.has(name) ? scope : declaring(scope.parent, name);
}

export function evaluate(script: Chunk, keys: readonly string[], args: readonly string[], host: Host): Value {
  const variables = new Map<string, Value>().set('KEYS', Table.of(keys)).set('ARGV', Table.of(args));
  const exit = new Evaluator(host).block(script.body, { variables });
  return Array.isArray(exit) ? exit[0] : undefined;
}

class Evaluator {
  readonly #host: Host;

  constructor(host: Host) {
    this.#host = host;
  }

  block(body: readonly Statement[], scope: Scope): Exit {
    this.#host.spend(1 + body.length);
    for (const statement of body) {
      const exit = this.#statement(statement, scope);
      if (exit) return exit;
    }
    return undefined;
  }

  #statement(node: Statement, scope: Scope): Exit {
    switch (node.type) {
      case 'LocalStatement':
      case 'AssignmentStatement': {
        const values = this.#list(node.init, scope);
        for (const [index, target] of node.variables.entries()) {
          const value = index >= values.length && values.at(-1) === unknown ? unknown : values[index];
          this.#assign(target, value, scope, node.type === 'LocalStatement');
        }
        return undefined;
      }
      case 'FunctionDeclaration':
        if (node.identifier) this.#assign(node.identifier, this.#closure(node, scope), scope, node.isLocal);
        return undefined;
      case 'CallStatement':
        this.#value(node.expression, scope);
        return undefined;
      case 'ReturnStatement':
        return this.#list(node.arguments, scope);
      case 'BreakStatement':
        return 'break';
      case 'DoStatement':
        return this.block(node.body, inside(scope));
      case 'IfStatement': {
        const taken = node.clauses.find(
          (clause) => clause.type === 'ElseClause' || this.#test(clause.condition, scope),
        );
        return taken && this.block(taken.body, inside(scope));
      }
      case 'WhileStatement':
      case 'RepeatStatement':
      case 'ForNumericStatement':
      case 'ForGenericStatement':
        for (const iteration of this.#iterations(node, scope)) {
          const exit = this.block(node.body, iteration);
          if (exit) return exit === 'break' ? undefined : exit;
        }
        return undefined;
      default:
        return undefined;
    }
  }

  /** A `for` loop over an unknown range or table is skipped. */
  *#iterations(node: Statement, scope: Scope): Generator<Scope> {
    if (node.type === 'WhileStatement') {
      while (this.#test(node.condition, scope)) yield inside(scope);
    } else if (node.type === 'RepeatStatement') {
      const body = inside(scope);
      do yield body;
      while (!this.#test(node.condition, body));
    } else if (node.type === 'ForNumericStatement') {
      const [start, end, step] = [node.start, node.end, node.step].map((part) =>
        part ? numberOf(this.#value(part, scope)) : 1,
      );
      if (start === undefined || end === undefined || step === undefined) return;
      for (let index = start; step > 0 ? index <= end : index >= end; index += step)
        yield { variables: new Map([[node.variable.name, index]]), parent: scope };
    } else if (node.type === 'ForGenericStatement') {
      const [table] = this.#list(node.iterators, scope);
      for (const entry of table instanceof Table ? table : [])
        yield { variables: new Map(node.variables.map(({ name }, index) => [name, entry[index]])), parent: scope };
    }
  }

  #assign(target: Expression, value: Value, scope: Scope, isLocal: boolean): void {
    if (target.type === 'Identifier')
      (isLocal ? scope : declaring(scope, target.name))?.variables.set(target.name, value);
    else if (target.type === 'IndexExpression' || target.type === 'MemberExpression') {
      const table = this.#value(target.base, scope);
      const index = target.type === 'IndexExpression' ? this.#value(target.index, scope) : target.identifier.name;
      if (table instanceof Table) table.set(index, value);
    }
  }

  #closure({ parameters, body }: FunctionDeclaration, parent: Scope): LuaFunction {
    return (args) => {
      const scope = inside(parent);
      for (const [index, parameter] of parameters.entries()) this.#assign(parameter, args[index], scope, true);
      const exit = this.block(body, scope);
      return Array.isArray(exit) ? exit : [];
    };
  }

  #test(condition: Expression, scope: Scope): boolean {
    return this.#isTrue(this.#value(condition, scope));
  }

  #isTrue(value: Value): boolean {
    return value === unknown ? this.#host.guess() : value !== undefined && value !== false;
  }

  /** Evaluates an expression list. If the last expression is a function call, all of its return values are included. */
  #list(nodes: readonly Expression[], scope: Scope): Value[] {
    const values: Value[] = [];
    for (const node of nodes) {
      if (node.type === 'CallExpression' && node === nodes.at(-1)) {
        const called = this.#value(node.base, scope);
        const args = this.#list(node.arguments, scope);
        values.push(...(typeof called === 'function' ? called(args) : ([unknown] as const)));
      } else values.push(this.#value(node, scope));
    }
    this.#host.spend(values.length);
    return values;
  }

  #value(node: Expression, scope: Scope): Value {
    this.#host.spend(1);
    switch (node.type) {
      case 'NilLiteral':
        return undefined;
      case 'BooleanLiteral':
      case 'NumericLiteral':
        return node.value;
      case 'StringLiteral':
        return node.raw.startsWith('[') || node.raw.includes('\\') ? unknown : node.raw.slice(1, -1);
      case 'Identifier': {
        const owner = declaring(scope, node.name);
        return owner ? owner.variables.get(node.name) : (library.get(node.name) ?? unknown);
      }
      case 'MemberExpression': {
        const table = this.#value(node.base, scope);
        if (table instanceof Table) return table.get(node.identifier.name);
        const name = node.base.type === 'Identifier' ? `${node.base.name}.${node.identifier.name}` : '';
        return /^(redis|server)\.p?call$/.test(name)
          ? (args) => [this.#host.call(args)]
          : (library.get(name) ?? unknown);
      }
      case 'IndexExpression': {
        const table: Value = this.#value(node.base, scope);
        const index: Value = this.#value(node.index, scope);
        return table instanceof Table && index !== unknown ? table.get(index) : unknown;
      }
      case 'CallExpression':
        return this.#list([node], scope)[0];
      case 'FunctionDeclaration':
        return this.#closure(node, scope);
      case 'BinaryExpression':
        return binary(node.operator, this.#value(node.left, scope), this.#value(node.right, scope));
      case 'LogicalExpression': {
        const left = this.#value(node.left, scope);
        if (this.#isTrue(left) === (node.operator === 'and')) return this.#value(node.right, scope);
        return left === unknown && node.operator === 'and' ? false : left;
      }
      case 'UnaryExpression': {
        const value = this.#value(node.argument, scope);
        if (node.operator === 'not') return !this.#isTrue(value);
        if (node.operator === '-') return binary('-', 0, value);
        return value instanceof Table ? value.items().length : typeof value === 'string' ? value.length : unknown;
      }
      case 'TableConstructorExpression': {
        const items = node.fields.filter(({ type }) => type === 'TableValue').map(({ value }) => value);
        const table = Table.of(this.#list(items, scope));
        for (const field of node.fields) {
          if (field.type === 'TableValue') continue;
          table.set(
            field.type === 'TableKey' ? this.#value(field.key, scope) : field.key.name,
            this.#value(field.value, scope),
          );
        }
        return table;
      }
      default:
        return unknown;
    }
  }
}
