import type { Lab } from '../../engine/lab.ts';
import { requestOrder } from '../request-order/lab.ts';

export const overtaking: Lab = { ...requestOrder, id: 'overtaking', position: 171 };
