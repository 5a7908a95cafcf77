/** Recognizes the files of Break My Service. This module is loaded at activation, so it imports no schemas. */
import { folderName } from '../../common/workspace/exercise-paths.ts';

export const testsFolderName = 'app-tests';
export const testsGlob: string = `**/${folderName}/${testsFolderName}`;
export const skippedFolders = '**/{node_modules,.git,.venv,target,dist}/**';
export const serviceFileGlobs: readonly string[] = [`**/${folderName}/app.json`, '**/*.app.json'];

/**
 * Other tools use the same suffix, as in `tsconfig.app.json`, so such a file must also look like a service file.
 * @param path a path with '/' as the separator
 */
export function isServiceFile(path: string, content: () => string): boolean {
  return (
    path.endsWith(`/${folderName}/app.json`) ||
    (path.endsWith('.app.json') && /"(?:start|scenarios)"\s*:/.test(content()))
  );
}
