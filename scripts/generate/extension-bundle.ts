/** The esbuild options that keep the extension's activation short. */
import { writeFile } from 'node:fs/promises';
import { basename, relative, resolve } from 'node:path';
import { type BuildOptions, type Plugin, transform } from 'esbuild';
import { root } from '../setup/project-paths.ts';

const main = 'src/extension/main.ts';

/**
 * Requires the most common modules once instead of once per source file, because VS Code intercepts every `require`.
 * For each import, esbuild also copies a module's own properties, of which `vscode` has hundreds. Inherited ones are free.
 */
const requireOnce: Plugin = {
  name: 'require-once',
  setup(build) {
    build.onResolve({ filter: /^(vscode|node:(crypto|path|fs|fs\/promises))$/ }, ({ path, kind }) =>
      kind === 'import-statement' ? { path, namespace: 'once' } : { path, external: true },
    );
    build.onLoad({ filter: /.*/, namespace: 'once' }, ({ path }) => ({
      contents: `module.exports = Object.create(require('${path}'));`,
    }));
  },
};

/**
 * Puts everything that activation needs in one chunk. esbuild groups files by the entry points that reach them, so every
 * module that is loaded on demand is made to reach the main module.
 */
const oneActivationChunk: Plugin = {
  name: 'one-activation-chunk',
  setup(build) {
    build.onResolve({ filter: /\.ts$|^glob$/ }, ({ path, kind, resolveDir }) => {
      const target = path.endsWith('.ts') ? `./${relative(root, resolve(resolveDir, path))}` : path;
      return kind === 'dynamic-import' ? { path: target, namespace: 'lazy' } : undefined;
    });
    build.onLoad({ filter: /.*/, namespace: 'lazy' }, ({ path }) => ({
      contents: `import './${main}'; export * from ${JSON.stringify(path)};`,
      resolveDir: root,
    }));
  },
};

/** VS Code loads an extension with `require`, but esbuild can split only ES modules. */
const writeAsCommonJs: Plugin = {
  name: 'write-as-commonjs',
  setup(build) {
    const { minifyWhitespace = false } = build.initialOptions;
    build.onEnd(async ({ outputFiles = [] }) => {
      for (const { path, text } of outputFiles) {
        const supported = { 'dynamic-import': false };
        const { code, map } = await transform(text, {
          format: 'cjs',
          banner: "'use strict';",
          sourcemap: true,
          minifyWhitespace,
          supported,
        });
        await writeFile(path, `${code}//# sourceMappingURL=${basename(path)}.map\n`);
        await writeFile(`${path}.map`, map);
      }
    });
  },
};

/** Modules that are imported with `import()` get their own files, which V8 does not parse until they are used. */
export const extensionBundle: BuildOptions = {
  entryPoints: { extension: main },
  outdir: 'dist',
  outExtension: { '.js': '.cjs' },
  chunkNames: 'extension-[name]-[hash]',
  format: 'esm',
  splitting: true,
  write: false,
  sourcemap: 'inline',
  platform: 'node',
  // The Node version that ships with VS Code 1.104.
  target: 'node22.18',
  plugins: [requireOnce, oneActivationChunk, writeAsCommonJs],
  define: { 'import.meta.dirname': '__dirname', 'import.meta.filename': '__filename' },
};
