/**
 * Installs the oldest VS Code version allowed by `engines.vscode`. The editor runs as code-server, using the Node
 * version that shipped with that release.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { cacheFolder } from '../../src/common/platform/files/cache-folder.ts';
import { text } from '../../src/common/text/text.ts';
import { codeServerEntry, installCodeServerIn } from './code-server.ts';
import { makeFolder, npm } from './npm-packages.ts';
import { step } from './progress.ts';

export const oldestEditor = { codeServer: '4.104.0', node: '22.18.0' } as const;

/**
 * Newer versions of the native packages. The versions that this code-server release requires have no prebuilt binaries
 * on npm.
 */
const prebuilt = { pty: '1.2.0-beta.15', argon2: '0.44.0', ripgrep: '1.18.0' } as const;

/** The name includes every pinned version, so that changing one causes a new installation. */
const folder = (): string =>
  join(cacheFolder(), 'code-server', Object.values({ ...oldestEditor, ...prebuilt }).join('_'));

export function oldestEditorCommand(): [node: string, entry: string] {
  return [join(folder(), 'node', 'node_modules', 'node', 'bin', 'node'), codeServerEntry(folder())];
}

/** Installs the oldest supported editor unless it is already cached. */
export async function installOldestEditor(): Promise<void> {
  if (existsSync(folder())) return;
  const title = text(
    'Installing the oldest supported VS Code (first run only)',
    '安装支持的最低版本 VS Code（仅此一次）',
  );
  await step(title, (detail) =>
    makeFolder(folder(), async (dir) => {
      const node = join(dir, 'node');
      await makeFolder(
        node,
        async (inner) => void (await npm(inner, ['install', `node@${oldestEditor.node}`], detail)),
      );
      writeFileSync(join(dir, 'package.json'), JSON.stringify({ overrides: { argon2: prebuilt.argon2 } }));
      const vscode = await installCodeServerIn(dir, oldestEditor.codeServer, detail);
      const replacements = [`node-pty@${prebuilt.pty}`, `@vscode/ripgrep@${prebuilt.ripgrep}`];
      await npm(vscode, ['install', '--ignore-scripts', '--omit=dev', ...replacements], detail);
    }),
  );
}
