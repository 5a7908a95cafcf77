import assert from 'node:assert/strict';
import fc from 'fast-check';
import { compileProblems } from '../../../../src/engine/toolchains/compile-problems.ts';

describe('compileProblems', () => {
  it('names the missing symbol in a javac error, and skips warnings', () => {
    const output = [
      'exercise/Exercise.java:3: warning: [removal] Long(long) has been deprecated',
      'exercise/Exercise.java:27: error: cannot find symbol',
      'client.evl(key);',
      '^',
      'symbol:   method evl(String)',
      'location: variable client of type RedisClient',
      '1 error',
    ];
    assert.deepEqual(compileProblems(output), [
      { file: 'exercise/Exercise.java', line: 27, message: 'cannot find symbol: method evl(String)' },
    ]);
  });

  it('does not report a failed Go download as a compile error', () => {
    assert.deepEqual(compileProblems(['lab.go:5:2: github.com/lib/pq@v1.10.9: dial tcp: no such host']), []);
  });

  it('finds every error among other output, on any platform', () => {
    const problem = fc.record({
      file: fc.constantFrom(
        'C:\\My Labs\\exercise.go',
        '/home/张三/a:b/exercise.py',
        'exercise/Exercise.java',
        'C:\\Program Files (x86)\\a b\\Exercise.java',
        '../lab (1)/实验（二）/exercise.go',
      ),
      line: fc.integer({ min: 1, max: 99_999 }),
      message: fc.stringMatching(/^undefined: [a-z .:()]{0,20}[a-z]$/),
    });
    const printed = fc.tuple(problem, fc.constantFrom('', '7:'), fc.stringMatching(/^[\w ^#]{0,30}$/));
    const property = fc.property(fc.array(printed), (errors) => {
      const output = errors.flatMap(([{ file, line, message }, column, noise]) => [
        `${file}:${line}:${column} ${message}`,
        noise,
      ]);
      assert.deepEqual(
        compileProblems(output),
        errors.map(([expected]) => ({ ...expected })),
      );
    });
    fc.assert(property, { seed: 49 });
  });
});
