/** Adds a scenario that sends an imported request twice. */

import { resolve } from 'node:path';
import * as v from 'valibot';
import { type Language, type Text, text } from '../../../common/protocol/text.ts';
import { credentialsIn, credentialsInHeader } from '../../../common/redaction/http-credentials.ts';
import { editJsonFile } from '../edit.ts';
import { parseExact, stringifyExact } from '../exact-json.ts';
import { toPlainJson, validate } from '../json-file.ts';
import { readAppSource } from '../read.ts';
import { isExampleScenario, scaffoldApp } from '../scaffold.ts';
import { type AppConfig, type AppRequest, appFile } from '../schema.ts';
import { variablesIn } from '../variables.ts';
import { type ImportedRequest, requestLabel } from './request.ts';

export interface AddedScenario {
  /** The absolute path of the service file. */
  readonly file: string;
  readonly created: boolean;
  readonly scenario: string;
  /** False if the file already had a scenario with the same request. */
  readonly added: boolean;
  readonly requestNotes: readonly Text[];
  readonly projectNotes: readonly Text[];
}

/**
 * Uses `target.file`, or else the default service file, which is created for `target.service` if necessary.
 * @throws AppFileError if the file is invalid, or HumanError if it cannot be read or written.
 */
export async function addScenario(
  target: { readonly root: string; readonly file?: string | undefined; readonly service?: string | undefined },
  imported: ImportedRequest,
  language: Language,
): Promise<AddedScenario> {
  const { root, service } = target;
  const { request, before, port } = imported;
  const label = requestLabel(request.send);
  const name = text(`${label} twice`, `${label} 发送两次`)[language];
  const value = { ...(before.length > 0 && { before }), together: [{ ...request, times: 2 }], proposed: {} };
  const path = request.send.replace(/^\w+ /, '');
  const { file, created, notes } = target.file
    ? { file: resolve(root, target.file), created: false, notes: [] }
    : await scaffoldApp(root, language, { service, scenarios: { [name]: value }, request: { path, port } });
  const result = { file, created, scenario: name, added: true, requestNotes: notesOn(imported), projectNotes: notes };
  if (created) return result;

  // The rest of the file may be unfinished.
  const source = toPlainJson(await readAppSource(root, target.file ?? file));
  validate(v.pick(v.object(appFile.entries), ['scenarios']), source);
  const existing = Object.entries((parseExact(source.json) as AppConfig).scenarios);
  const same = existing.find(([, { together }]) => stringifyExact(together) === stringifyExact(value.together));
  if (same) return { ...result, scenario: same[0], added: false };
  for (let n = 2; existing.some(([taken]) => taken === result.scenario); n++) result.scenario = `${name} (${n})`;
  const examples = existing.filter(([, scenario]) => isExampleScenario(scenario));
  await editJsonFile(file, [
    { path: ['scenarios', result.scenario], value },
    ...examples.map(([example]) => ({ path: ['scenarios', example], value: undefined })),
  ]);
  return result;
}

/** @param file the service file as the user knows it */
export function describeAddition({ created, added, scenario }: AddedScenario, file: string): Text {
  if (created)
    return text(`Created ${file} with the scenario "${scenario}".`, `已创建 ${file}，其中包含场景“${scenario}”。`);
  return added
    ? text(`Added the scenario "${scenario}" to ${file}.`, `已把场景“${scenario}”添加到 ${file}。`)
    : text(
        `${file} already has this request, in the scenario "${scenario}".`,
        `${file} 的场景“${scenario}”中已有这个请求。`,
      );
}

/** Returns the headers and fields of a request in which a credential is written out. */
function credentialPlaces({ headers = {}, ...fields }: AppRequest): string[] {
  const isLiteral = (value: string): boolean => variablesIn(value).length === 0;
  return [
    ...Object.keys(headers).filter((name) => credentialsInHeader(name, String(headers[name])).some(isLiteral)),
    ...(['send', 'json', 'form', 'body'] as const).filter((name) => credentialsIn(fields[name]).some(isLiteral)),
  ];
}

function notesOn({ request, before, notes }: ImportedRequest): Text[] {
  const places = [...new Set([request, ...before].flatMap(credentialPlaces))].map((name) => `"${name}"`);
  if (places.length === 0) return [...notes];
  const advice =
    credentialPlaces(request).length > 0
      ? text(
          'The sandbox has none of your sessions, so the request may need a login step in "before".',
          '沙箱中没有你的会话，因此可能需要在 "before" 中添加登录步骤。',
        )
      : text('The account must exist in the seed data.', '该账号必须存在于初始数据中。');
  const warning = text(
    `The file now holds a credential (in ${places.join(', ')}); check it before you commit. ${advice.en}`,
    `文件中现在含有凭据（位于 ${places.join('、')}），提交前请检查。${advice['zh-cn']}`,
  );
  return [warning, ...notes];
}
