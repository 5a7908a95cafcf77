import type { JsonPath } from '../../../common/history/json-position.ts';
import type { Text } from '../../../common/text/text.ts';

/** A mistake in a service file. */
export type Problem = readonly [path: JsonPath, why: Text, next?: Text];
