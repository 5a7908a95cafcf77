/** Lists the public names of a built checkout, one per line, so that two versions can be compared. */
import { globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';

const readJson = (file: string) => JSON.parse(readFileSync(file, 'utf8'));

export async function publicNames(checkout: string): Promise<string[]> {
  const names = [...editorNames(checkout), ...labNames(checkout), ...learnerApiNames(checkout)];
  for await (const name of exportedNames(checkout)) names.push(name);
  return [...new Set(names)].sort();
}

function* editorNames(checkout: string) {
  const { publisher, name, bin, contributes } = readJson(join(checkout, 'package.json'));
  yield `extension ${publisher}.${name}`;
  for (const program of Object.keys(bin)) yield `program ${program}`;
  for (const { command } of contributes.commands) yield `command ${command}`;
  for (const { id } of Object.values<{ id: string }[]>(contributes.views).flat()) yield `view ${id}`;
  for (const { properties } of [contributes.configuration].flat()) {
    for (const [id, setting] of Object.entries<{ type: string; enum?: string[] }>(properties)) {
      yield `setting ${id}: ${setting.type}`;
      for (const value of setting.enum ?? []) yield `setting ${id} = ${value}`;
    }
  }
}

/** Yields the scene and client IDs, which appear in progress files, histories and CLI calls. */
function* labNames(checkout: string) {
  for (const lab of readJson(join(checkout, 'dist/catalogue.json'))) {
    for (const { id } of lab.scenes) yield `scene ${lab.id}/${id}`;
    for (const { id } of lab.clients) yield `client ${lab.id}/${id}`;
  }
}

function* learnerApiNames(checkout: string) {
  const source = readFileSync(join(checkout, 'dist/types/index.d.ts'), 'utf8');
  for (const [, name, body = ''] of source.matchAll(/^export interface (\w+).*\{\n([\s\S]*?)^\}/gm)) {
    for (const [, member] of body.matchAll(/^ {2}(?:readonly )?(\w+)/gm)) yield `learner API ${name}.${member}`;
  }
}

async function* exportedNames(checkout: string) {
  const { exports = { '.': { types: 'dist/types/index.d.ts' } } } = readJson(join(checkout, 'package.json'));
  for (const [subpath, target] of Object.entries<{ types?: string; default?: string }>(exports)) {
    yield `export ${subpath}`;
    for (const types of globSync(target.types ?? [], { cwd: checkout })) {
      const resolved = (pattern: string) => pattern.replace('*', basename(types, '.d.ts'));
      const module = target.default ? await import(pathToFileURL(join(checkout, resolved(target.default))).href) : {};
      for (const name of [...Object.keys(module), ...typeNames(join(checkout, types))]) {
        yield `export ${resolved(subpath)} ${name}`;
      }
    }
  }
}

function* typeNames(file: string): Generator<string> {
  const source = readFileSync(file, 'utf8');
  yield* source.match(/(?<=^export (?:interface|type) )\w+/gm) ?? [];
  for (const [list] of source.matchAll(/^export (?:type )?\{[^}]*\}/gm)) yield* list.match(/\w+(?=\s*[,}])/g) ?? [];
  for (const [, module] of source.matchAll(/^export \* from '(.*)\.js'/gm)) {
    yield* typeNames(join(file, '..', `${module}.d.ts`));
  }
}
