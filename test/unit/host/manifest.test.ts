import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { listings } from '../../../scripts/generate/lab-listings.ts';
import { catalogueOf } from '../../../src/course/catalogue.ts';
import {
  commands,
  contexts,
  inspectorCommands,
  inspectorPanelTypes,
  panelType,
  scheme,
  settingKeys,
  startPrefix,
  views,
} from '../../../src/host/manifest-ids.ts';
import { labs } from '../../../src/labs/index.ts';
import { folderName, legacyFolderName } from '../../../src/platform/files/exercise-paths.ts';
import { parseSettings } from '../../../src/protocol/settings.ts';

const root = join(import.meta.dirname, '..', '..', '..');
const catalogue = await catalogueOf(labs);

/** As the build leaves it. */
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
const commandIds = [...Object.values(commands), ...Object.values(inspectorCommands)];
const english = json<Record<string, string>>('package.nls.json');
const chinese = json<Record<string, string>>('package.nls.zh-cn.json');
const sources = globSync('src/{extension.ts,host/**/*.ts}', { cwd: root }).map((file) => read(file));

describe('package.json', () => {
  it('keeps the published extension ID', () => {
    assert.equal(`${manifest.publisher}.${manifest.name}`, extensionId);
  });

  it('has a command for each one in the code, and one for each lab, and no other', () => {
    const inCode = [...commandIds, ...labs.map(({ id }) => startPrefix + id)];
    assert.deepEqual(contributes.commands.map(({ command }) => command).sort(), inCode.sort());
  });

  it('offers to start a lab before all else: a palette sorts by title, and a space comes first', () => {
    for (const words of [english, chinese]) {
      const titles = Object.entries(words).filter(([name]) => name.startsWith('command.'));
      const [first] = titles.sort(([, a], [, b]) => a.localeCompare(b));
      assert.equal(first?.[0], 'command.start');
    }
  });

  it('names only commands that there are, in menus, welcome texts and the walkthrough', () => {
    const there = new Set(contributes.commands.map(({ command }) => command));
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
      [...inMenus, ...inTexts, ...inEvents].filter((command) => !there.has(command)),
      [],
    );
  });

  it('names only context keys that the code sets', () => {
    const known = new Set<string>([...Object.values(contexts), ...commandIds, ...Object.values(views)]);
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

  it('has the views and the activation events that the code says', () => {
    assert.deepEqual(
      contributes.views[views.container]?.map(({ id }) => id),
      [views.labs, views.services],
    );
    assert.deepEqual(manifest.activationEvents, [
      `onFileSystem:${scheme}`,
      `onWebviewPanel:${panelType}`,
      ...Object.values(inspectorPanelTypes).map((type) => `onWebviewPanel:${type}`),
      'onDebugResolve',
      `workspaceContains:${folderName}/tsconfig.json`,
      `workspaceContains:${legacyFolderName}/tsconfig.json`,
      'workspaceContains:node_modules/.bin/dlab',
    ]);
  });

  it('has every setting with the default of the schema, and all of them are restricted in an untrusted workspace', () => {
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
    for (const file of ['lab-process.mjs', 'inspector-process.mjs', 'client.cjs']) {
      const rule = rules.find(([pattern]) => new RegExp(pattern).test(`node /extensions/${extensionId}/dist/${file}`));
      assert.deepEqual(rule?.[1], { onAutoForward: 'ignore' }, file);
    }
  });

  it('has the files that it names', () => {
    const pages = Object.entries({ ...english }).filter(([key]) => key.endsWith('.page'));
    const files = [manifest.icon, ...pages.flatMap(([key, page]) => [page, chinese[key] ?? ''])];
    assert.ok(pages.length >= 5);
    assert.deepEqual(
      files.filter((file) => !existsSync(join(root, file))),
      [],
    );
  });
});

describe('texts of the editor', () => {
  it('exist in both languages, and none is left over', () => {
    const used = [...read('package.json').matchAll(/"%([\w.-]+)%"/g)].map((match) => match[1] ?? '');
    const keys = [...new Set(used)].sort();
    assert.deepEqual(Object.keys(english).sort(), keys);
    assert.deepEqual(Object.keys(chinese).sort(), keys);
    assert.deepEqual(
      Object.entries({ ...english, ...chinese }).filter(([, text]) => text.trim() === ''),
      [],
    );
  });

  it('of the code are all in the Chinese bundle, and none is left over', () => {
    const calls = sources.join('\n').match(/l10n\.t\(/g) ?? [];
    const texts = [...sources.join('\n').matchAll(/l10n\.t\(\s*'((?:[^'\\]|\\.)+)'/g)].map((match) => match[1] ?? '');
    assert.equal(texts.length, calls.length, 'a text that is not written out cannot be checked');
    const bundle = json<Record<string, string>>('l10n/bundle.l10n.zh-cn.json');
    assert.deepEqual(Object.keys(bundle).sort(), [...new Set(texts)].sort());
    for (const [english, chinese] of Object.entries(bundle)) {
      assert.deepEqual(chinese.match(/\{\d\}/g), english.match(/\{\d\}/g), english);
    }
  });
});
