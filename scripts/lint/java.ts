/** Lints Java with Checkstyle. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { findJdk } from '../../src/common/platform/executables/find-java.ts';
import { root } from '../setup/project-paths.ts';
import { type Check, runTool } from './check.ts';
import { isFrame } from './source-files.ts';
import { installCheckstyle } from './tools.ts';

export const checkstyle: Check = async (files, { repository, scratch }) => {
  const [jdk, jars] = await Promise.all([findJdk('Checkstyle'), installCheckstyle()]);
  const classLines = new Map<string, number>();
  for (const file of files) {
    const source = readFileSync(join(repository, file), 'utf8');
    const wrapped = isFrame(file) ? wrapInClass(source) : undefined;
    if (wrapped) classLines.set(file, wrapped.classLine);
    mkdirSync(dirname(join(scratch, file)), { recursive: true });
    writeFileSync(join(scratch, file), wrapped?.source ?? source);
  }
  const jvm = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-cp', join(jars, '*')];
  const args = [...jvm, 'com.puppycrawl.tools.checkstyle.Main', '-c', join(root, 'checkstyle.xml'), ...files];
  const problems = await runTool(jdk.path, args, { cwd: scratch });
  return problems.map(({ file: absolute, line, message }) => {
    const file = absolute.slice(scratch.length + 1);
    return { file, line: line > (classLines.get(file) ?? line) ? line - 1 : line, message };
  });
};

/**
 * Turns a frame, which consists of imports and class members, into a compilation unit. The members are indented as in
 * the generated `Lab.java`. The class declaration is the only line inserted before them.
 */
function wrapInClass(frame: string): { source: string; classLine: number } {
  const lines = frame.trimEnd().split(/\r?\n/);
  const imports = lines.splice(0, lines.findLastIndex((line) => line.startsWith('import ')) + 1);
  const members = lines.map((line) => line && `    ${line}`);
  return { source: [...imports, 'class Lab {', ...members, '}', ''].join('\n'), classLine: imports.length + 1 };
}
