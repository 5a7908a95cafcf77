/** Verifies which servers a smoke test used, so that a fallback or a stand-in image cannot pass unnoticed. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import type { RunHeader } from '../../src/common/protocol/history.ts';
import { allKinds, type ServerKind, serverKindInfo } from '../../src/common/servers/server-kinds.ts';
import { text } from '../../src/common/text/text.ts';
import { step } from '../setup/progress.ts';
import { run } from '../setup/run-command.ts';

export interface Servers {
  readonly runtime: 'processes' | 'containers';
  /** Runs a test, which returns the path of its history, and throws unless that run used these servers. */
  verify(test: () => Promise<string>): Promise<void>;
  /** Says what the tests have and have not used so far. */
  describe(): string;
}

async function readHeader(history: string, runtime: Servers['runtime']): Promise<RunHeader> {
  const header: RunHeader = JSON.parse((await readFile(history, 'utf8')).split('\n', 1)[0] ?? '');
  assert.ok(header.runtime === runtime, `The run used ${header.runtime} instead of ${runtime}.`);
  assert.ok(header.services.length > 0, 'The run used no server.');
  return header;
}

export const localProcesses: Servers = {
  runtime: 'processes',
  verify: async (test) => void (await readHeader(await test(), 'processes')),
  describe: () => 'local processes (the official images were not tested)',
};

const defaultImages: readonly string[] = [...new Set(allKinds.map((kind) => serverKindInfo[kind].image))];

/** Always pulls the default images, because a local image with the same name could be anything. */
export async function officialImages(): Promise<Servers> {
  for (const image of defaultImages) {
    await step(text(`Pulling ${image}`, `拉取 ${image}`), () => run('docker', ['pull', image], { limit: 15 * 60_000 }));
  }
  const used = new Set<string>();
  return {
    runtime: 'containers',
    async verify(test) {
      for (const image of await imagesUsedBy(test)) used.add(image);
    },
    describe: () =>
      `${[...used].join(', ')} (not tested: ${defaultImages.filter((image) => !used.has(image)).join(', ') || 'none'})`,
  };
}

/** Runs a test, and throws unless Docker started the default image of each server in its history, and no other image. */
export async function imagesUsedBy(test: () => Promise<string>): Promise<string[]> {
  const since = new Date().toISOString();
  const { services } = await readHeader(await test(), 'containers');
  const filters = ['type=container', 'event=start', 'label=distributed-lab.window'].map((one) => `--filter=${one}`);
  const period = ['--since', since, '--until', new Date().toISOString()];
  const events = await run('docker', ['events', ...period, ...filters, '--format', '{{.Actor.Attributes.image}}'], {
    limit: 30_000,
  });
  const started = [...new Set(events.match(/\S+/g))].sort();
  const expected = [...new Set(services.map(({ kind }) => serverKindInfo[kind as ServerKind].image))].sort();
  assert.ok(
    started.join() === expected.join(),
    `The run needs ${expected.join(', ')}, but Docker started ${started.join(', ') || 'no container'}.`,
  );
  return started;
}
