/** Adds a scenario that sends an imported request twice. */

import { resolve } from 'node:path';
import * as v from 'valibot';
import { joinSentences, type Language, type Text, text } from '../../../../common/text/text.ts';
import { editJsonFile } from '../../service-file/edit.ts';
import { parseExact, stringifyExact } from '../../service-file/exact-json.ts';
import { toPlainJson, validate } from '../../service-file/json-file.ts';
import { readAppSource } from '../../service-file/read.ts';
import {
  type AppRequest,
  type AppScenario,
  appFile,
  defaultAppFile,
  type WrittenFile,
} from '../../service-file/schema.ts';
import { addSecrets, describeSecrets, readSecrets, type Secrets } from '../../service-file/secrets-file.ts';
import { variablesUnder } from '../../service-file/variables.ts';
import type { Answers } from '../project/choices.ts';
import { isExampleScenario, scaffoldApp } from '../scaffold.ts';
import { directRequest } from './direct-request.ts';
import { hideCredentials, secretNamer } from './hide-credentials.ts';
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
 * Uses `target.file`, or else the default service file, which is created with `target.answers` if necessary.
 * @throws AppFileError if the file is invalid, or HumanError if it cannot be read, created or written.
 */
export async function addScenario(
  target: { readonly root: string; readonly file?: string | undefined; readonly answers?: Answers },
  original: ImportedRequest,
  language: Language,
): Promise<AddedScenario> {
  const { root, answers = {} } = target;
  const file = resolve(root, target.file ?? defaultAppFile);
  const { imported, request } = directRequest({ root, file, answers }, original);
  const stored = await readSecrets(file);
  let draft = draftOf(imported, stored, []);
  const label = requestLabel(draft.send.replace(/\$\{env:\w+\}/g, '…'));
  const name = text(`${label} twice`, `${label} 发送两次`)[language];
  const { created, notes } = target.file
    ? { created: false, notes: [] }
    : await scaffoldApp(root, language, { ...answers, scenarios: { [name]: draft.scenario }, request });
  const finish = async (scenario: string, added: boolean): Promise<AddedScenario> => {
    await addSecrets(file, new Map([...draft.secrets].filter(([variable]) => !stored.has(variable))));
    return {
      file,
      created,
      scenario,
      added,
      requestNotes: [...notesOn(draft), ...imported.notes],
      projectNotes: notes,
    };
  };
  if (created) return finish(name, true);

  // The rest of the file may be unfinished.
  const source = toPlainJson(await readAppSource(root, target.file ?? file));
  validate(v.pick(v.object(appFile.entries), ['scenarios']), source);
  const config = parseExact(source.json) as WrittenFile;
  const existing = Object.entries(config.scenarios ?? {});
  const same = existing.find(
    ([, { together }]) => stringifyExact(together) === stringifyExact(draft.scenario.together),
  );
  if (same) return finish(same[0], false);
  // In a new clone, other scenarios refer to variables that have no value yet.
  draft = draftOf(imported, stored, variablesUnder(config));
  let unique = name;
  for (let n = 2; existing.some(([taken]) => taken === unique); n++) unique = `${name} (${n})`;
  const result = await finish(unique, true);
  const examples = existing.filter(([, scenario]) => isExampleScenario(scenario));
  await editJsonFile(file, [
    { path: ['scenarios', unique], value: draft.scenario },
    ...examples.map(([example]) => ({ path: ['scenarios', example], value: undefined })),
  ]);
  return result;
}

interface Draft {
  readonly scenario: AppScenario;
  readonly send: string;
  readonly secrets: Secrets;
}

/** @param reserved the variables that must not get a new value */
function draftOf({ request, before, privateValues = [] }: ImportedRequest, stored: Secrets, reserved: string[]): Draft {
  const secrets = new Map<string, string>();
  const variableFor = secretNamer(secrets, stored, reserved);
  const hide = (one: AppRequest): AppRequest => hideCredentials(one, privateValues, variableFor);
  const [steps, main] = [before.map(hide), hide(request)];
  const scenario = { ...(steps.length > 0 && { before: steps }), together: [{ ...main, times: 2 }], proposed: {} };
  return { scenario, send: main.send, secrets };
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

function notesOn({ scenario, secrets }: Draft): Text[] {
  if (secrets.size === 0) return [];
  const advice = scenario.before
    ? text('The account must exist in the seed data.', '该账号必须存在于初始数据中。')
    : text(
        'The sandbox has none of your sessions, so the request may need a login step in "before".',
        '沙箱中没有你的会话，因此可能需要在 "before" 中添加登录步骤。',
      );
  return [joinSentences([describeSecrets(secrets), advice])];
}
