/** Tests how the sandbox provides the Java and Python hooks, and what it concludes from their source lines. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { createServer, type Server, type ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { actorOf } from '../../../src/inspector/locks/actors.ts';
import { SourceLines } from '../../../src/inspector/origins/source-lines.ts';
import type { Command } from '../../../src/inspector/traffic.ts';
import { channelVariable } from '../../../src/servers/driver-hooks/channel.ts';
import { listenOnLoopback } from '../../../src/servers/network/listen.ts';

describe("the sandbox's hooks for Java and Python", () => {
  const { DISTRIBUTED_LAB_MAVEN: configured } = process.env;
  let cache: string;
  let mirror: Server;
  let lines: SourceLines;

  beforeEach(async () => {
    cache = mkdtempSync(join(tmpdir(), 'dlab-hooks '));
    mirror = createServer();
    process.env.DISTRIBUTED_LAB_MAVEN = `http://127.0.0.1:${await listenOnLoopback(mirror)}`;
    lines = await SourceLines.open({ cache });
  });
  afterEach(async () => {
    await lines.close();
    mirror.close().closeAllConnections();
    if (configured === undefined) delete process.env.DISTRIBUTED_LAB_MAVEN;
    else process.env.DISTRIBUTED_LAB_MAVEN = configured;
    rmSync(cache, { recursive: true });
  });

  it('keep PYTHONPATH, and leave Java unchanged if the agent cannot be downloaded', async () => {
    mirror.on('request', (_, response: ServerResponse) => response.writeHead(404).end());
    await lines.prepareJava();
    const { PYTHONPATH = '', JAVA_TOOL_OPTIONS } = lines.environment({
      PYTHONPATH: '/own',
      JAVA_TOOL_OPTIONS: '-Xmx1g',
    });
    const [hooks = '', ...others] = PYTHONPATH.split(delimiter);
    assert.ok(existsSync(join(hooks, 'sitecustomize.py')));
    assert.deepEqual([others, JAVA_TOOL_OPTIONS], [['/own'], undefined]);
  });

  it('cancel a stalled download when the sandbox stops', async () => {
    const prepared = lines.prepareJava();
    await Promise.race([once(mirror, 'request'), prepared]);
    await lines.close();
    await prepared;
    const installed = readdirSync(lines.environment({})[channelVariable] ?? '');
    assert.deepEqual(
      installed.filter((name) => name.startsWith('java')),
      [],
    );
  });
});

describe('the actor of a command', () => {
  it('is identified by its connection only in a Node program, because other drivers use pools', () => {
    const connectionOf = (file: string): unknown =>
      actorOf({ connection: { client: { id: 'shop' }, clientPort: 7 }, origin: { line: { file, line: 1 } } } as Command)
        .connection;
    assert.deepEqual(['/shop.mjs', '/Shop.java', '/shop.py'].map(connectionOf), [7, undefined, undefined]);
  });
});
