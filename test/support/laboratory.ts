/** A laboratory for tests, on a runtime by name. */
import { catalogueOf } from '../../src/engine/catalogue.ts';
import type { Lab } from '../../src/engine/lab.ts';
import { Laboratory, type LaboratoryOptions } from '../../src/engine/laboratory.ts';
import type { ViewMessage } from '../../src/protocol/view.ts';
import { chooseRuntime } from '../../src/runtimes/choose.ts';
import { serviceOf as ours } from '../../src/servers/servers.ts';
import { standInImages } from './images.ts';

export async function testLaboratory(
  labs: readonly Lab[],
  settings: object,
  onView: (message: ViewMessage) => void = () => {},
  serviceOf: typeof ours = ours,
  catalogue?: LaboratoryOptions['catalogue'],
): Promise<Laboratory> {
  const laboratory = new Laboratory({
    labs,
    catalogue: catalogue ?? (await catalogueOf(labs)),
    chooseRuntime: (chosen) => chooseRuntime(chosen, { window: `test-${process.pid}` }),
    serviceOf,
    onView,
  });
  laboratory.configure({ images: standInImages, ...settings });
  return laboratory;
}
