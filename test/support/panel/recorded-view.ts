import type { View } from '../../../src/common/protocol/panel-state.ts';
import { describeLab } from '../../../src/course/catalogue.ts';
import { findById } from '../../../src/course/lookup.ts';
import { labs } from '../../../src/labs/index.ts';
import { rechecked } from '../histories/recheck-recording.ts';
import { viewOf } from './panel-views.ts';

/** Returns the panel's view of a recorded run, such as 'saga/naive/late-step'. */
export async function recordedView(name: string): Promise<View> {
  const lab = findById('lab', labs, name.slice(0, name.indexOf('/')));
  return viewOf(rechecked(lab, name).run, { lab: await describeLab(lab) });
}
