import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { listings } from '../../../scripts/generate/lab-listings.ts';
import { testsFolder } from '../../../src/break-my-service/setup/service-file/saved-tests.ts';
import { defaultAppFile } from '../../../src/break-my-service/setup/service-file/schema.ts';
import { manualScheme } from '../../../src/common/course/manual-scheme.ts';
import { parseSettings } from '../../../src/common/protocol/settings.ts';
import { folderName } from '../../../src/common/workspace/exercise-paths.ts';
import { catalogueOf } from '../../../src/course/catalogue.ts';
import { oldFolderName } from '../../../src/course/exercises/migrate-workspace.ts';
import {
  appCommands,
  commands,
  contexts,
  inspectorCommands,
  inspectorPanelTypes,
  panelType,
  scheme,
  settingKeys,
  startPrefix,
  views,
} from '../../../src/extension/manifest-ids.ts';
import { labs } from '../../../src/labs/index.ts';

const root = join(import.meta.dirname, '..', '..', '..');
const catalogue = await catalogueOf(labs);

/** Reads a file with its generated sections updated, as they would be after a build. */
function read(file: string): string {
  const content = readFileSync(join(root, file), 'utf8');
  return listings[file]?.(content, catalogue) ?? content;
}

const json = <T>(file: string): T => JSON.parse(read(file)) as T;

interface Property {
  readonly default: unknown;
}
interface Manifest {
  readonly name: string;
  readonly publisher: string;
  readonly icon: string;
  readonly activationEvents: string[];
  readonly capabilities: { readonly untrustedWorkspaces: { readonly restrictedConfigurations: string[] } };
  readonly contributes: {
    readonly commands: { readonly command: string }[];
    readonly menus: Record<string, { readonly command: string }[]>;
    readonly views: Record<string, { readonly id: string; readonly icon: string }[]>;
    readonly configurationDefaults: { readonly 'remote.portsAttributes': Record<string, object> };
    readonly configuration: { readonly properties: Record<string, Property> };
    readonly walkthroughs: {
      readonly steps: { readonly completionEvents: string[]; readonly description: string }[];
    }[];
  };
}

const manifest = json<Manifest>('package.json');
const { contributes } = manifest;
const extensionId = 'distributed-lab.distributed-lab';
const commandIds = [commands, inspectorCommands, appCommands].flatMap((ids) => Object.values(ids));
const english = json<Record<string, string>>('package.nls.json');
const chinese = json<Record<string, string>>('package.nls.zh-cn.json');

describe('package.json', () => {
  it('keeps the published extension ID', () => {
    assert.equal(`${manifest.publisher}.${manifest.name}`, extensionId);
  });

  it('declares exactly the commands in the code, plus one for each lab', () => {
    const inCode = [...commandIds, ...labs.map(({ id }) => startPrefix + id)];
    assert.deepEqual(contributes.commands.map(({ command }) => command).sort(), inCode.sort());
  });

  it('puts Start a Lab first in the Command Palette, which sorts by title', () => {
    for (const strings of [english, chinese]) {
      const titles = Object.entries(strings).filter(([name]) => name.startsWith('command.'));
      const [first] = titles.sort(([, a], [, b]) => a.localeCompare(b));
      assert.equal(first?.[0], 'command.start');
    }
  });

  it('refers only to existing commands in menus, welcome views and the walkthrough', () => {
    const declared = new Set(contributes.commands.map(({ command }) => command));
    const inMenus = Object.values(contributes.menus)
      .flat()
      .map(({ command }) => command);
    const texts = [...Object.values(english), ...Object.values(chinese)].join('\n');
    const inTexts = [...texts.matchAll(/\(command:([\w.-]+)\)/g)].map((match) => match[1] ?? '');
    const events = contributes.walkthroughs.flatMap(({ steps }) => steps.flatMap((step) => step.completionEvents));
    const inEvents = events
      .filter((event) => event.startsWith('onCommand:'))
      .map((event) => event.slice('onCommand:'.length));
    assert.ok(inMenus.length > 0 && inTexts.length > 0 && inEvents.length > 0);
    assert.deepEqual(
      [...inMenus, ...inTexts, ...inEvents].filter((command) => !declared.has(command)),
      [],
    );
  });

  it('refers only to context keys that the code sets', () => {
    const known = new Set<string>([...Object.values(contexts), ...commandIds, ...Object.values(views), panelType]);
    const text = JSON.stringify([
      contributes.menus,
      contributes.commands.map((command) => ({ ...command, command: '' })),
    ]);
    const events = contributes.walkthroughs.flatMap(({ steps }) => steps.flatMap((step) => step.completionEvents));
    const keys = [
      ...[...text.matchAll(/distributedLab\.[\w.-]+/g)].map((match) => match[0]),
      ...events.filter((event) => event.startsWith('onContext:')).map((event) => event.slice('onContext:'.length)),
    ];
    assert.ok(keys.includes(contexts.phase));
    assert.deepEqual(
      keys.filter((key) => !known.has(key)),
      [],
    );
  });

  it('declares the views and activation events that the code expects', () => {
    assert.deepEqual(
      contributes.views[views.container]?.map(({ id }) => id),
      [views.labs, views.services],
    );
    assert.deepEqual(manifest.activationEvents, [
      `onFileSystem:${scheme}`,
      `onFileSystem:${manualScheme}`,
      `onWebviewPanel:${panelType}`,
      ...Object.values(inspectorPanelTypes).map((type) => `onWebviewPanel:${type}`),
      'onDebugResolve',
      `workspaceContains:${folderName}/tsconfig.json`,
      `workspaceContains:${oldFolderName}/tsconfig.json`,
      'workspaceContains:node_modules/.bin/dlab',
      `workspaceContains:${defaultAppFile}`,
      `workspaceContains:${testsFolder}`,
    ]);
  });

  it('declares every setting with its schema default, and restricts them all in an untrusted workspace', () => {
    const { properties } = contributes.configuration;
    const keys = settingKeys.map((key) => `distributedLab.${key}`);
    assert.deepEqual(Object.keys(properties), keys);
    const defaults: unknown = parseSettings({});
    for (const key of settingKeys) {
      const value = key.split('.').reduce((at, part) => (at as Record<string, unknown>)[part], defaults);
      assert.deepEqual(properties[`distributedLab.${key}`]?.default, value, key);
    }
    assert.deepEqual(manifest.capabilities.untrustedWorkspaces.restrictedConfigurations, keys);
  });

  it('turns off automatic port forwarding for the child processes', () => {
    const rules = Object.entries(contributes.configurationDefaults['remote.portsAttributes']);
    for (const file of ['lab-process.mjs', 'inspector-process.mjs', 'app-process.mjs', 'client.cjs']) {
      const rule = rules.find(([pattern]) => new RegExp(pattern).test(`node /extensions/${extensionId}/dist/${file}`));
      assert.deepEqual(rule?.[1], { onAutoForward: 'ignore' }, file);
    }
  });

  it('refers only to files that exist', () => {
    const pages = Object.entries({ ...english }).filter(([key]) => key.endsWith('.page'));
    const files = [manifest.icon, ...pages.flatMap(([key, page]) => [page, chinese[key] ?? ''])];
    assert.ok(pages.length >= 5);
    assert.deepEqual(
      files.filter((file) => !existsSync(join(root, file))),
      [],
    );
  });
});

describe('localized editor strings', () => {
  it('cover the manifest in both languages, with no unused entries', () => {
    const used = [...read('package.json').matchAll(/"%([\w.-]+)%"/g)].map((match) => match[1] ?? '');
    const keys = [...new Set(used)].sort();
    assert.deepEqual(Object.keys(english).sort(), keys);
    assert.deepEqual(Object.keys(chinese).sort(), keys);
    assert.deepEqual(
      Object.entries({ ...english, ...chinese }).filter(([, text]) => text.trim() === ''),
      [],
    );
  });

  it('follow the language setting, which vscode.l10n ignores', () => {
    const files = globSync('src/extension/**/*.ts', { cwd: root });
    assert.ok(files.length > 50);
    assert.deepEqual(
      files.filter((file) => read(file).includes('l10n.t(')),
      [],
    );
  });
});
