/** Creates lab sessions for tests, using the stand-in images. */

import type { ViewMessage } from '../../../src/common/protocol/panel-state.ts';
import { catalogueOf } from '../../../src/course/catalogue.ts';
import type { Lab } from '../../../src/course/lab.ts';
import { LabSession, type LabSessionOptions } from '../../../src/course/session/lab-session.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import { chooseRuntime } from '../../../src/servers/runtimes/choose-runtime.ts';
import { standInImages } from '../servers/images.ts';

export async function testLabSession(
  labs: readonly Lab[],
  settings: object,
  onView: (message: ViewMessage) => void = () => {},
  serviceOf: typeof adminOf = adminOf,
  catalogue?: LabSessionOptions['catalogue'],
): Promise<LabSession> {
  const session = new LabSession({
    labs,
    catalogue: catalogue ?? (await catalogueOf(labs)),
    chooseRuntime: (chosen) => chooseRuntime(chosen, { window: `test-${process.pid}` }),
    serviceOf,
    onView,
  });
  session.configure({ images: standInImages, ...settings });
  return session;
}
