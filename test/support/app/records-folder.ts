import { type ScratchFolder, scratchFolder } from '../scratch-folder.ts';

/** Creates a folder outside the project for each test, in which the fixture services keep files that no reset undoes. */
export function recordsFolder(): ScratchFolder {
  const folder = scratchFolder();
  beforeEach(() => void Object.assign(process.env, { RECORDS: folder.path('.') }));
  afterEach(() => void delete process.env.RECORDS);
  return folder;
}
