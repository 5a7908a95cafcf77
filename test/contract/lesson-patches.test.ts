/** Compiles the results of all the lessons' patches, in one call per language. test/labs/course/fixes.test.ts runs them. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { root } from '../../scripts/setup/project-paths.ts';
import { oldestJava } from '../../src/common/platform/executables/find-java.ts';
import { labsFolder } from '../../src/common/platform/package-paths.ts';
import { fileIn } from '../../src/common/protocol/exercise-languages.ts';
import { catalogueOf } from '../../src/course/catalogue.ts';
import { readLabFile } from '../../src/course/documents/read-document.ts';
import { starterProject } from '../../src/course/exercises/starter-code.ts';
import { clientJdk } from '../../src/engine/toolchains/builders.ts';
import { fetchJavaLibraries } from '../../src/engine/toolchains/java-jars.ts';
import { javaLibrariesUsedBy, pinnedFile } from '../../src/engine/toolchains/pinned-libraries.ts';
import { labs } from '../../src/labs/index.ts';
import { scratchFolder } from '../support/scratch-folder.ts';

describe('every patch in the lessons compiles', function () {
  this.timeout(600_000);
  const scratch = scratchFolder();
  let fixes = [];

  before(async () => {
    fixes = (await catalogueOf(labs)).flatMap(({ exercise, scenes }) =>
      scenes.flatMap(({ lesson }) => (lesson.fix ? { ...lesson.fix, starter: exercise.file } : [])),
    );
  });

  function write(path: string, content: string): string {
    mkdirSync(dirname(scratch.path(path)), { recursive: true });
    writeFileSync(scratch.path(path), content);
    return path;
  }

  /** Returns the source files of each patched project, in a folder that is named after its patch. */
  async function sourcesIn(language): Promise<{ name: string; path: string; code: string }[]> {
    const projects = fixes
      .filter(({ ports }) => ports[language])
      .map(async ({ ports, starter }) => {
        const port = await readLabFile(ports[language]);
        const { files } = starterProject(join(labsFolder, fileIn(language, starter)), labsFolder, 'en', port);
        const name = dirname(ports[language]).replaceAll('-', '_');
        return [...files]
          .filter(([path]) => /\.(java|py|go)$/.test(path))
          .map(([path, code]) => ({ name, path: join(name, path), code }));
      });
    assert.ok(projects.length > 0);
    return (await Promise.all(projects)).flat();
  }

  async function assertSucceeds(program: string, args: string[]): Promise<void> {
    const options = { cwd: scratch.path('.'), env: { ...process.env, GOWORK: 'off' } };
    await promisify(execFile)(program, args, options).catch(({ stdout, stderr, message }) =>
      assert.fail(`${stdout}${stderr}` || message),
    );
  }

  it('in TypeScript', async () => {
    const config = {
      extends: join(root, 'tsconfig.json'),
      compilerOptions: { typeRoots: [join(root, 'node_modules', '@types')] },
      include: [],
      files: fixes.map(({ file }) => join(labsFolder, file)),
    };
    const tsc = join(root, 'node_modules', 'typescript', 'bin', 'tsc');
    await assertSucceeds(process.execPath, [tsc, '-p', write('tsconfig.json', JSON.stringify(config))]);
  });

  it('in Java', async () => {
    const sources = await sourcesIn('java');
    const libraries = javaLibrariesUsedBy(sources.map(({ code }) => code).join('\n'));
    const jars = await fetchJavaLibraries(libraries, () => {}, new AbortController().signal);
    const files = sources.map(({ name, path, code }) =>
      write(path, code.replace(/^(package|import static) exercise\b/gm, `$1 ${name}`)),
    );
    const options = ['--release', String(oldestJava), '-encoding', 'UTF-8', '-proc:none', '-cp', jars.join(delimiter)];
    await assertSucceeds((await clientJdk('the patches')).path, [
      '-m',
      'jdk.compiler/com.sun.tools.javac.Main',
      ...options,
      ...files,
    ]);
  });

  it('in Python', async () => {
    const files = (await sourcesIn('python')).map(({ path, code }) => write(path, code));
    await assertSucceeds('python3', ['-m', 'py_compile', ...files]);
  });

  it('in Go', async () => {
    for (const { path, code } of await sourcesIn('go')) write(path, code);
    for (const name of ['go.mod', 'go.sum']) write(name, pinnedFile(name));
    await assertSucceeds('go', ['build', './...']);
  });
});
