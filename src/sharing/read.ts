/** Reads the data that a shared page holds besides its history. */
import * as v from 'valibot';
import { dataElement } from '../history/page.ts';
import { savedContent } from '../history/saved-file.ts';
import { type SharedRun, sharedIds, sharedRun } from '../protocol/shared-run.ts';
import { checkNesting } from '../user-files.ts';

/**
 * Returns the lab and the code that came with a run, or undefined if the file is not a page or that part is damaged.
 * Never rejects: `readHistory` explains why a file cannot be read.
 */
export async function readShared(path: string): Promise<SharedRun | undefined> {
  try {
    for await (const content of savedContent(path)) {
      if (typeof content !== 'string') break;
      const json = dataElement(content, sharedIds.run)?.content ?? '';
      checkNesting(json, path);
      return v.parse(sharedRun, JSON.parse(json));
    }
    return undefined;
  } catch {
    return undefined;
  }
}
