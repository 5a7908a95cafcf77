import assert from 'node:assert/strict';
import fc from 'fast-check';
import { commandNames, commands } from '../../../src/cli/arguments/command-definitions.ts';
import { helpLines } from '../../../src/cli/arguments/help.ts';
import { parse, requestOf } from '../../../src/cli/arguments/parse.ts';
import { globalOptions } from '../../../src/cli/arguments/shared-options.ts';
import { widthOf } from '../../../src/common/platform/wrap-text.ts';
import { HumanError } from '../../../src/common/text/errors.ts';

function read(line: string | string[]): object {
  const request = requestOf(typeof line === 'string' ? (line.match(/"[^"]*"|\S+/g) ?? []) : line);
  return request.action === 'command' ? parse(request.name, request.args) : request;
}

describe('the command line', () => {
  it("explains that a command's option belongs after the command", () => {
    assert.throws(
      () => requestOf(['--runtime', 'processes', 'run', 'redis-lock']),
      /--runtime must come after the command/,
    );
  });

  it('converts values, and accepts global options before the command', () => {
    assert.deepEqual(read('--json break x --client=mine --seed 0 -q'), {
      values: { json: true, client: 'mine', seed: 0, quiet: true },
      positionals: ['x'],
      program: undefined,
    });
  });

  it('leaves the arguments after -- to the program', () => {
    assert.deepEqual(read('up --lock-key a --lock-key b -- node --version --locale cn'), {
      values: { 'lock-key': ['a', 'b'] },
      positionals: [],
      program: ['node', '--version', '--locale', 'cn'],
    });
  });

  it('shows help even if other arguments are wrong', () => {
    for (const line of ['help run', '--help run', 'run --sceen -h'])
      assert.deepEqual(read(line), { action: 'help', name: 'run' });
  });

  it('accepts POSIX and BCP 47 locale names', () => {
    for (const locale of ['zh', 'zh_CN.UTF-8', 'ZH-Hans', 'en', 'en-US', 'C.UTF-8', 'POSIX', 'de_DE']) {
      assert.deepEqual(read(`list --locale ${locale}`), read('list'));
    }
  });

  for (const [line, message] of [
    ['rnu', /Did you mean 'run'/],
    ['help brake', /Did you mean 'break'/],
    ['--verison', /Did you mean '--version'/],
    ['run x --sceen a', /Did you mean '--scene'/],
    ['run x -json', /Did you mean '--json'/],
    ['run x --constructor', /Run 'dlab run --help'/],
    ['run x --runtime process', /Did you mean 'processes'/],
    ['exercise x --language pyhton', /Did you mean 'python'/],
    ['exercise x --language constructor', /Choose from: typescript/],
    ['run x --scene --json', /Missing value: --scene/],
    ['break x --client a --require-complete', /Unknown option/],
    ['run x --json=false', /takes no value/],
    ['run x --seed 1', /--seed requires --places/],
    ['run x --client a --command b', /not both/],
    ['run x y', /Unexpected argument 'y'/],
    ['verify --seed -1', /integer from 0/],
    ['list --locale cn', /Unknown locale 'cn'/],
    ['list --locale', /Missing value/],
  ] as const) {
    it(`rejects: ${line}`, () => assert.throws(() => read(line), { code: 'wrong-use', message }));
  }

  it('either parses any arguments or explains the error', () => {
    const flags = commandNames.flatMap((name) => Object.keys(commands[name].options).map((option) => `--${option}`));
    const word = fc.oneof(fc.constantFrom(...flags, '--', '-', '--locale', '--__proto__', '1'), fc.string());
    fc.assert(
      fc.property(fc.constantFrom(...commandNames), fc.array(word, { maxLength: 5 }), (name, args) => {
        try {
          read([name, ...args]);
        } catch (error) {
          assert.ok(error instanceof HumanError && ['wrong-use', 'bad-path'].includes(error.code), String(error));
        }
      }),
      { seed: 1, numRuns: 500 },
    );
  });

  for (const name of commandNames) {
    it(`has complete help with valid examples for ${name}`, () => {
      for (const example of commands[name].examples) assert.doesNotThrow(() => read(`${name} ${example} --json`));
      for (const language of ['en', 'zh-cn'] as const) {
        const lines = helpLines(name, language);
        const listed = lines.flatMap((line) => /^ {2}(?:-\w, )?--([\w-]+)/.exec(line)?.[1] ?? []);
        assert.deepEqual(listed, Object.keys({ ...commands[name].options, ...globalOptions }));
        assert.deepEqual(
          lines.filter((line) => widthOf(line) > 80),
          [],
        );
      }
    });
  }
});
