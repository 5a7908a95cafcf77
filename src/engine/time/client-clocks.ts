export { ClientClocks } from '../processes/client-clocks.ts';
