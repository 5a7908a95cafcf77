/** Lints Go with gofmt and go vet. */
import { copyFileSync, existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, posix } from 'node:path';
import { provideGo } from '../setup/go.ts';
import { root } from '../setup/project-paths.ts';
import { run } from '../setup/run-command.ts';
import { type Check, type Problem, runTool } from './check.ts';
import { checkInProject } from './exercise-project.ts';
import { exemptFiles, isLabCode } from './source-files.ts';

export const gofmt: Check = async (files, { repository, scratch }) => {
  await provideGo();
  const program = join((await run('go', ['env', 'GOROOT'])).trim(), 'bin', 'gofmt');
  const problems: Problem[] = [];
  for (const file of files) {
    const source = readFileSync(join(repository, file), 'utf8');
    // Starter code and frames have no package clause, which gofmt requires.
    const header = isLabCode(file) && !/^package /m.test(source) ? ['package main', ''] : [];
    const before = [...header, ...source.split(/\r?\n/)];
    writeFileSync(join(scratch, 'copy.go'), before.join('\n'));
    const found = await runTool(program, ['-w', 'copy.go'], { cwd: scratch });
    const after = readFileSync(join(scratch, 'copy.go'), 'utf8').split('\n');
    const changed = before.findIndex((line, index) => line !== after[index]);
    if (changed >= 0) found.push({ file, line: changed + 1, message: 'The file is not formatted. Run gofmt -w.' });
    problems.push(...found.map(({ line, message }) => ({ file, line: line - header.length, message })));
  }
  return problems;
};

export const goVet: Check = async (files, context) => {
  await provideGo();
  const { repository, scratch } = context;
  const problems: Problem[] = [];
  for (const file of files.filter(isLabCode)) {
    const { located, elsewhere } = await checkInProject(file, context, vet);
    // A compile error anywhere in the project, such as a name that lab.go also declares, prevents the analysis.
    problems.push(...located, ...elsewhere);
  }
  const programs = files.filter((file) => !isLabCode(file));
  for (const [folder, group] of Map.groupBy(programs, (file) => dirname(file))) {
    const inFolder = (problem: Problem): Problem => ({ ...problem, file: posix.join(folder, problem.file) });
    if (isInModule(repository, folder)) {
      problems.push(...(await vet(join(repository, folder))).map(inFolder));
      continue;
    }
    // A file outside a module is a single-file program, which the lab builds with its usual dependencies.
    for (const file of group) {
      const module = mkdtempSync(join(scratch, 'program-'));
      for (const name of ['go.mod', 'go.sum'])
        copyFileSync(join(root, 'src/libraries/usual', name), join(module, name));
      copyFileSync(join(repository, file), join(module, basename(file)));
      problems.push(...(await vet(module)).map(inFolder));
    }
  }
  return problems.filter(({ file }) => !exemptFiles.has(file));
};

/** go vet compiles every dependency, which takes much longer with optimizations and debug information. */
const vetArguments = ['vet', '-gcflags=all=-N -l -dwarf=false', '.'];
const vet = (cwd: string): Promise<Problem[]> => runTool('go', vetArguments, { cwd, env: { GOWORK: 'off' } });

function isInModule(repository: string, folder: string): boolean {
  return existsSync(join(repository, folder, 'go.mod')) || (folder !== '.' && isInModule(repository, dirname(folder)));
}
