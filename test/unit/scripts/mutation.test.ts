import assert from 'node:assert/strict';
import fc from 'fast-check';
import type { Operator } from '../../../scripts/mutation/edit.ts';
import { sqlEdits } from '../../../scripts/mutation/embedded-operators.ts';
import { mutantsOf } from '../../../scripts/mutation/mutants.ts';

/** Asserts that an operator turns a function body into exactly the expected bodies. */
function assertMutants(operator: Operator, body: string, expected: readonly string[]): void {
  const mutants = mutantsOf(`async function f(): Promise<void> {\n${body}\n}`).filter(
    (one) => one.operator === operator,
  );
  assert.deepEqual(
    mutants.map(({ source }) => source.split('\n')[1]?.trim()),
    expected,
  );
}

describe('mutation operators', () => {
  it('drop statements, but not declarations', () => {
    assertMutants('drop-statement', 'const a = b(); c(a);', ['const a = b();']);
    assertMutants('drop-statement', 'if (a) b(); return;', ['if (a) {} return;']);
  });

  it('drop an await unless a field of its result is read', () => {
    assertMutants('drop-await', 'await a();', ['a();']);
    assertMutants('drop-await', 'const { rows } = await a(); (await b()).rows;', []);
  });

  it('swap only commands that are distinct and independent', () => {
    assertMutants('swap-commands', 'const x = await a(); await b();', ['await b(); const x = await a();']);
    assertMutants('swap-commands', 'const { y: x } = await a(); await b({ x });', []);
    assertMutants('swap-commands', 'await a(); await a();', []);
    assertMutants('swap-commands', 'const g = async () => await a(); await b();', []);
  });

  it('swallow rejections and thrown errors', () => {
    assertMutants('swallow-error', 'await a();', ['await Promise.resolve(a()).catch(() => {});']);
    assertMutants('swallow-error', 'if (a) throw e;', ['if (a) {}']);
    assertMutants('swallow-error', 'await pause(1); await a().catch(b);', []);
  });

  it('weaken conditions and keep the commands in them', () => {
    assertMutants('weaken-condition', 'return a && b < c;', ['return a;', 'return b < c;', 'return a && b <= c;']);
    assertMutants('weaken-condition', 'if (a) b();', ['if (true) b();', 'if (false) b();']);
    assertMutants('weaken-condition', 'if (await a) b();', ['if ((await a, true)) b();', 'if ((await a, false)) b();']);
  });

  it('weaken SQL predicates and keep their parameters', () => {
    assertMutants('weaken-sql', 'q("UPDATE t SET a = $1 WHERE b <= $2");', [
      'q("UPDATE t SET a = $1 WHERE (b <= $2 OR TRUE)");',
    ]);
    assertMutants('weaken-sql', 'q("SELECT 1 WHERE a = b + 1 AND c BETWEEN d AND e"); log("See where a = 1");', []);
  });

  it('find every simple predicate in a WHERE clause', () => {
    const predicate = fc.constantFrom('a = $1', 't.b <> ?', "c IN ('x', 'y')", 'd <= now()', 'NOT e', 'f IS NULL');
    const ending = fc.constantFrom('', ' LIMIT 1', '\n RETURNING a', ' FOR UPDATE');
    const property = fc.property(fc.array(predicate, { minLength: 1 }), ending, (predicates, rest) => {
      const sql = `SELECT a FROM t WHERE ${predicates.join(' AND ')}${rest}`;
      assert.deepEqual(
        sqlEdits(sql).map(({ start, end }) => sql.slice(start, end)),
        predicates,
      );
    });
    fc.assert(property, { seed: 1 });
  });

  it('weaken conditions and drop commands in Lua', () => {
    const script = (condition: string, command = "redis.call('del', k)"): string =>
      `return "if ${condition} then ${command} end";`;
    assertMutants('weaken-lua', script('a == b'), [script('true'), script('false')]);
    assertMutants('drop-statement', script('a'), [script('a', '')]);
  });

  it('discard a mutant that does not parse', () => {
    assertMutants('drop-await', 'await { a: 1, b: 2 };', []);
  });

  it('report the line and the diff', () => {
    const { line, diff } = mutantsOf('const a = 1;\nconst b = a < 2;\n')[0] ?? {};
    assert.deepEqual({ line, diff }, { line: 2, diff: ['-const b = a < 2;', '+const b = a <= 2;'] });
  });
});
