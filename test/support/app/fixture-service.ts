/** Runs Break My Service on `test/fixtures/app/service.mjs`. */
import { join } from 'node:path';
import type { AppOptions } from '../../../src/break-my-service/deploy/sandbox.ts';
import { type App, parseApp } from '../../../src/break-my-service/setup/service-file/read.ts';
import { resolveFile } from '../../../src/break-my-service/setup/service-file/resolve.ts';
import type { AppFile } from '../../../src/break-my-service/setup/service-file/schema.ts';
import { parseSettings } from '../../../src/common/protocol/settings.ts';

const folder = join(import.meta.dirname, '../../fixtures/app');
export const serviceCommand: string[] = [process.execPath, join(folder, 'service.mjs')];

export const notOverdrawn = { 'not overdrawn': 'SELECT id, balance FROM account WHERE balance < 0' };

/** Returns a variable in the syntax of a service file. */
export const variable = (name: string): string => `\${${name}}`;

/** Resolves part of a service file, without validating it. */
export const resolved = (file: Partial<AppFile> = {}, root = '.', servers: App['servers'] = []): App['config'] =>
  resolveFile({ start: 'node', scenarios: {}, ...file }, root, servers);

export function fixtureOptions(root: string, config: Partial<AppFile>): AppOptions {
  const whole = {
    start: serviceCommand,
    ready: 'GET /health',
    prepare: [{ sql: join(folder, 'schema.sql') }],
    scenarios: { spend: { together: [{ send: 'POST /spend' }, { send: 'POST /spend' }], noRows: notOverdrawn } },
    ...config,
  };
  return {
    app: parseApp(root, { file: 'app.json', json: JSON.stringify(whole, null, 2) }),
    settings: parseSettings({ runtime: 'processes', historyFolder: join(root, 'histories') }),
    owner: { window: `test-${process.pid}` },
    signal: new AbortController().signal,
    progress: () => {},
    log: () => {},
  };
}
