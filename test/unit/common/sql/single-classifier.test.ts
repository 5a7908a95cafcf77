import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { exists, list } from '@ioredis/commands';
import { root } from '../../../../scripts/setup/project-paths.ts';
import { findFiles } from '../../../support/import-graph.ts';

const regexLiteral = /(?<=[ (!])\/[^/ *\n][^/\n]*\/[a-z]*(?=[.,;)])/g;
/** Omits the verbs that other servers also use, such as DELETE and COMMIT. */
const sqlKeyword = /(?<=\\b|[^\w.])(select|insert|update|begin|into|snapshot|savepoint|prepared|discard all)\b/i;

const exceptions = {
  'src/break-my-service/setup/init/project/spring.ts': 'matches the values of a Hibernate setting',
  'src/break-my-service/setup/init/project/sql-files.ts': 'matches file names',
  'src/common/servers/sql-error-rules.ts': "follows a session's isolation settings",
  'src/engine/coverage/instrument.ts': 'matches JavaScript syntax',
  'src/engine/toolchains/program-hosts.ts': 'matches Java syntax',
  'src/inspector/sampling/errors.ts': 'matches a Redis error',
  'src/servers/mariadb/connector/statement.ts': "recognizes the drivers' handshakes",
  'src/servers/mariadb/innodb-status.ts': "parses InnoDB's status report",
  'src/servers/mariadb/script-session.ts': 'extracts the database that a dump statement changes',
  'src/servers/postgres/external/run-traffic.ts': 'searches raw bytes without statement boundaries',
  'src/servers/postgres/script-session.ts': 'recognizes the cleanup statements of pg_dump',
  'webview/sequence/model/app/commands.ts': 'shortens statements for display',
};

const hasSqlRegex = (code: string): boolean => code.match(regexLiteral)?.some((one) => sqlKeyword.test(one)) ?? false;

/** Returns the source files outside some folders whose code passes a test. Patterns stand alone, so they never count. */
const filesWhere = (test: (code: string) => boolean, ...folders: string[]): string[] =>
  findFiles('{src,webview}/**/*.ts')
    .filter((file) => ![...folders, 'src/patterns/'].some((folder) => file.startsWith(folder)))
    .filter((file) => test(readFileSync(join(root, file), 'utf8')))
    .sort();

describe('code outside the SQL analyzer', () => {
  it('does not classify statements with regular expressions', () => {
    assert.ok(hasSqlRegex(String.raw`verb === 'SELECT' && !/[(…]|\b(for|into|lock)\b/i.test(shape)`));
    assert.deepEqual(filesWhere(hasSqlRegex, 'src/common/sql/'), Object.keys(exceptions));
  });
});

/** These alone can be about anything, such as HTTP, ZooKeeper or the options of a command line. */
const everydayWords = `append auth client cluster command config copy debug digest dump echo exists function get hello
  info keys memory module move multi object rename reset role save script select set shutdown sort sync time ttl type
  wait watch`.split(/\s+/);
const wordsIn = (code: string): string[] => code.toLowerCase().replaceAll('\\b', ' ').match(/\w+/g) ?? [];
const isRedisOnly = (word: string): boolean => exists(word) && !everydayWords.includes(word);

/** Matches the words of one string, or the strings of an array, a comparison or a series of cases. */
const series = /(['`])[a-z_]+\s[a-z_\s]+\1|(?:'[\w.]+'(?:,\s*|:\s*case |\s*[|&]{2}\s*[\w.]+ [!=]== ))+'[\w.]+'/g;

function matchesSeveralCommands(literal: string): boolean {
  if (!wordsIn(literal).some(isRedisOnly)) return false;
  const regex = new RegExp(literal.slice(1, literal.lastIndexOf('/')), 'i');
  return list.filter((name) => regex.test(name) || regex.test(`redis.${name}`)).length > 1;
}

function namesSeveralCommands(found: string): boolean {
  const words = [...new Set(wordsIn(found))];
  const names = words.filter((word) => exists(word));
  return names.length >= Math.max(3, words.length / 3) && names.some(isRedisOnly);
}

const listsRedisCommands = (code: string): boolean =>
  (code.match(regexLiteral) ?? []).some(matchesSeveralCommands) ||
  (code.match(series) ?? []).some(namesSeveralCommands);

const redisExceptions = {
  'src/break-my-service/setup/init/project/workers.ts': 'lists the commands of a shell',
  'src/course/workloads/locks/summary/takeovers.ts': 'matches keyspace notifications',
  'src/engine/checkers/locks/model/server-grants.ts': 'matches keyspace notifications',
  'src/engine/diagnosis/expiry-reaction.ts': 'parses the arguments that set a time to live',
  'src/inspector/redis/lua/keyspace.ts': 'implements each command for simulated scripts',
  'src/servers/driver-hooks/node/unfenced.ts': 'lists the built-in commands of a shell',
  'src/servers/redis/observer.ts': 'matches keyspace notifications',
  'src/servers/redis/sampler-commands.ts': 'lists the commands that the sampler itself may send',
  'webview/sequence/model/command-rows.ts': 'names the labels that describe their effect',
};

describe('code outside the table of command traits', () => {
  it('does not list Redis commands', () => {
    for (const code of [
      String.raw`(/\.(h?get|mget)$/.test(name))`,
      '(/^P?EXPIRE/.test(shape))',
      "['eval', 'evalsha', 'fcall']",
      "names('lpop rpop spop')",
      "name === 'exec' || name === 'discard' || name === 'reset'",
      "case 'redis.mset':\n case 'redis.del':\n case 'redis.unlink':",
    ])
      assert.ok(listsRedisCommands(code), code);
    assert.deepEqual(filesWhere(listsRedisCommands, 'src/common/commands/'), Object.keys(redisExceptions));
  });
});
