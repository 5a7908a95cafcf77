/** Lua values for simulating a script whose inputs are only partly known. `undefined` is nil. */

export const unknown: unique symbol = Symbol('unknown');

/** A positive number whose exact value only the server knows, such as a remaining TTL. */
export class Estimate {
  readonly value: number;

  constructor(value: number) {
    this.value = value;
  }
}

export class Table extends Map<Value, Value> {
  static of(items: readonly Value[]): Table {
    const table = new Table();
    for (const item of items) table.set(table.size + 1, item);
    return table;
  }

  items(): Value[] {
    const items: Value[] = [];
    while (this.get(items.length + 1) !== undefined) items.push(this.get(items.length + 1));
    return items;
  }
}

export type LuaFunction = (args: Value[]) => Value[];
export type Value = undefined | boolean | number | string | typeof unknown | Estimate | Table | LuaFunction;

export function numberOf(value: Value): number | undefined {
  if (value instanceof Estimate) return value.value;
  if (typeof value === 'number') return value;
  return typeof value === 'string' && value !== '' && !Number.isNaN(Number(value)) ? Number(value) : undefined;
}

export function stringOf(value: Value): string | undefined {
  return typeof value === 'string' ? value : numberOf(value)?.toString();
}

export function tableOf(fields: Readonly<Record<string, Value>>): Table {
  return new Table(Object.entries(fields));
}

const maxStringLength = 4096;

export function binary(operator: string, left: Value, right: Value): Value {
  if (left === unknown || right === unknown) return unknown;
  if (operator === '==' || operator === '~=') {
    const equal = (left instanceof Estimate ? left.value : left) === (right instanceof Estimate ? right.value : right);
    return equal === (operator === '==');
  }
  if (operator === '..') {
    const [a, b] = [stringOf(left), stringOf(right)];
    return a === undefined || b === undefined || a.length + b.length > maxStringLength ? unknown : a + b;
  }
  const [a, b] = [numberOf(left), numberOf(right)];
  if (a === undefined || b === undefined) return unknown;
  const result = numeric[operator]?.(a, b) ?? unknown;
  const isEstimate = left instanceof Estimate || right instanceof Estimate;
  return isEstimate && typeof result === 'number' ? new Estimate(result) : result;
}

const numeric: Readonly<Record<string, (a: number, b: number) => Value>> = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '/': (a, b) => a / b,
  '%': (a, b) => a - Math.floor(a / b) * b,
  '^': (a, b) => a ** b,
  '<': (a, b) => a < b,
  '<=': (a, b) => a <= b,
  '>': (a, b) => a > b,
  '>=': (a, b) => a >= b,
};

const math =
  (calculate: (...numbers: number[]) => number): LuaFunction =>
  (args) => {
    const result = calculate(...args.map((arg) => numberOf(arg) ?? Number.NaN));
    if (Number.isNaN(result)) return [unknown];
    return [args.some((arg) => arg instanceof Estimate) ? new Estimate(result) : result];
  };

function typeOf(value: Value): Value {
  if (value === unknown) return unknown;
  if (value === undefined) return 'nil';
  return value instanceof Table ? 'table' : value instanceof Estimate ? 'number' : typeof value;
}

/**
 * The Lua library functions that lock scripts need. Any other function returns `unknown`. `pairs` and `ipairs` return
 * their arguments unchanged, because the evaluator iterates over tables directly.
 */
export const library: ReadonlyMap<string, LuaFunction> = new Map(
  Object.entries<LuaFunction>({
    tonumber: ([value]) => [value === unknown || value instanceof Estimate ? value : numberOf(value)],
    tostring: ([value]) => [value instanceof Estimate ? value : (stringOf(value) ?? unknown)],
    type: ([value]) => [typeOf(value)],
    ipairs: (args) => args,
    pairs: (args) => args,
    unpack: ([table, from, to]) =>
      table instanceof Table ? table.items().slice((numberOf(from) ?? 1) - 1, numberOf(to)) : [unknown],
    'table.insert': ([table, value]) => {
      if (table instanceof Table) table.set(table.size + 1, value);
      return [];
    },
    'string.len': ([value]) => [stringOf(value)?.length ?? unknown],
    'string.sub': ([value, from, to = -1]) => {
      const [start, end] = [numberOf(from), numberOf(to)];
      if (typeof value !== 'string' || start === undefined || end === undefined) return [unknown];
      return [value.slice(start > 0 ? start - 1 : start, end < 0 ? value.length + end + 1 : end)];
    },
    'math.min': math(Math.min),
    'math.max': math(Math.max),
    'math.floor': math(Math.floor),
    'math.ceil': math(Math.ceil),
    'redis.status_reply': ([ok]) => [tableOf({ ok })],
    'redis.error_reply': ([err]) => [tableOf({ err })],
  }),
);
