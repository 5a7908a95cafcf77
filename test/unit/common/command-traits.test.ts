import assert from 'node:assert/strict';
import { exists, getKeyIndexes, hasFlag, list } from '@ioredis/commands';
import { redisCommands } from '../../../src/common/commands/table.ts';
import { commandRole, hasTrait, knownOperations, usesFirstKey } from '../../../src/common/commands/traits.ts';
import { effectOf, isPreparation } from '../../../src/common/run-model/command-classification.ts';

const listed = knownOperations.flatMap((operation) => /^redis\.(\w+)$/.exec(operation)?.[1] ?? []);
const has = (name, ...traits) => hasTrait(`redis.${name}`, ...traits);
const flagged = listed.filter((name) => exists(name) && has(name, 'readonly', 'write', 'denyoom'));

describe('the table of command traits', () => {
  it('lists only real commands, once for each trait', () => {
    // DELIFEQ is Valkey's.
    assert.deepEqual(
      listed.filter((name) => !exists(name)),
      ['delifeq'],
    );
    for (const [trait, text] of Object.entries(redisCommands)) {
      const names = text.split(/\s+/);
      assert.deepEqual(names, [...new Set(names)], trait);
    }
  });

  it("agrees with Redis's flags", () => {
    const flagsOf = (name) => ({
      readonly: has(name, 'readonly'),
      write: has(name, 'write', 'denyoom'),
      denyoom: has(name, 'denyoom'),
      loading: has(name, 'loading'),
    });
    const differences = flagged.flatMap((name) =>
      Object.entries(flagsOf(name)).flatMap(([flag, isSet]) =>
        isSet === hasFlag(name, flag) ? [] : `${name} ${flag}`,
      ),
    );
    // Redis flags the subcommands of XINFO and XGROUP instead, and keeps `readonly` for commands that read keys' data.
    assert.deepEqual(differences, ['xinfo readonly', 'watch readonly', 'time readonly', 'xgroup write']);
  });

  it('treats every write and every unknown command as a write', () => {
    for (const name of [...list.filter((one) => hasFlag(one, 'write')), 'json.set', 'future.get', 'constructor'])
      assert.equal(commandRole(`redis.${name}`), 'write', name);
    assert.ok(!usesFirstKey('redis.future'));
  });

  it('knows the blocking commands', () => {
    // WAIT and WAITAOF wait for replicas, not for data.
    const blocking = list.filter((name) => hasFlag(name, 'blocking') && !name.startsWith('wait'));
    assert.deepEqual(listed.filter((name) => has(name, 'blocks')).sort(), blocking.sort());
  });

  it('knows which arguments are keys', () => {
    for (const name of flagged) {
      const keys = getKeyIndexes(name, ['2', '2', 'a', 'b']).join();
      assert.equal(usesFirstKey(`redis.${name}`), keys === '0', name);
      assert.equal(has(name, 'onlyKeys'), keys === '0,1,2,3', name);
    }
  });

  it('gives saved schedules a move for the same commands', () => {
    const isAutomatic = (name) => isPreparation(`redis.${name}`) || effectOf(`redis.${name}`, '') === 'none';
    const automatic = [...list, ...list.map((name) => name.toUpperCase())].filter(isAutomatic);
    assert.equal(automatic.sort().join(' '), 'client function ping psubscribe script ssubscribe subscribe time');
  });

  it('ignores the case in which a client spelled a command', () => {
    assert.equal(commandRole('redis.MGET'), 'read');
  });
});
