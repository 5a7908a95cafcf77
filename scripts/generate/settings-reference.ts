/** Generates the settings reference from the extension manifest and its translations. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import manifest from '../../package.json' with { type: 'json' };
import { type Language, text } from '../../src/common/text/text.ts';
import { root } from '../setup/project-paths.ts';
import { code, codeList, localizedTable } from './markdown.ts';

interface Setting {
  readonly default: unknown;
  readonly markdownDescription: string;
  readonly enum?: readonly string[];
  readonly enumDescriptions?: readonly string[];
  readonly items?: { readonly type: string; readonly enum?: readonly string[] };
  readonly minItems?: number;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly ignoreSync?: boolean;
}

/**
 * Returns a table of all settings. Each setting with `enumDescriptions` also gets a separate table that lists its
 * allowed values.
 * @throws Error if a description has no translation.
 */
export function settingsReference(language: Language): string {
  const settings = Object.entries<Setting>(manifest.contributes.configuration.properties);
  const translate = translator(language);
  const description = text('Description', '说明');
  const rows = settings.map(([id, setting]) => [
    code(id),
    code(JSON.stringify(setting.default).replaceAll('","', '", "')),
    translate(setting.markdownDescription) + constraints(setting, language),
  ]);
  const valueTables = settings.flatMap(([id, { enum: values = [], enumDescriptions }]) => {
    if (!enumDescriptions) return [];
    const described = values.map((value, i) => [code(value), translate(enumDescriptions[i] ?? '')]);
    return [
      `## ${text(`Values of ${code(id)}`, `${code(id)} 的取值`)[language]}\n`,
      localizedTable([text('Value', '取值'), description], described, language),
    ];
  });
  const head = [text('Setting', '设置项'), text('Default', '默认值'), description];
  return [localizedTable(head, rows, language), ...valueTables].join('\n');
}

/** Returns a function that resolves the manifest's `%key%` placeholders. */
function translator(language: Language): (placeholder: string) => string {
  const file = language === 'en' ? 'package.nls.json' : `package.nls.${language}.json`;
  const messages: Record<string, string> = JSON.parse(readFileSync(join(root, file), 'utf8'));
  return (placeholder) => {
    const message = messages[placeholder.slice(1, -1)];
    if (message === undefined) throw new Error(`${file} has no entry for '${placeholder}'. Add the translation.`);
    // Only VS Code renders `#setting.id#` as a link.
    return message.replace(/`#([\w.]+)#`/g, '`$1`');
  };
}

function constraints(setting: Setting, language: Language): string {
  const { minimum, maximum, minItems, ignoreSync } = setting;
  const values = setting.enum ?? setting.items?.enum;
  const notes = [
    values && text(` Values: ${codeList(values, 'en')}.`, `可选值：${codeList(values, 'zh-cn')}。`),
    minItems !== undefined && text(` Choose at least ${minItems}.`, `至少选择 ${minItems} 项。`),
    minimum !== undefined && text(` Minimum: ${minimum}.`, `最小值：${minimum}。`),
    maximum !== undefined && text(` Maximum: ${maximum}.`, `最大值：${maximum}。`),
    ignoreSync && text(' Excluded from Settings Sync.', '不参与设置同步。'),
  ];
  return notes.map((note) => (note ? note[language] : '')).join('');
}
